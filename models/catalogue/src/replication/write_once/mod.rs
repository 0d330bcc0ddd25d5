//! Write-once registers. Each register runs single-decree Paxos to choose its value.
//!
//! Every node is a proposer, an acceptor and a learner. A read asks a quorum, and completes an
//! interrupted write if it finds one. [`crate::registers`] checks larger sizes of the same model.

use quorate::paxos::{self, Rules};
use quorate::protocol::ProcessId;
use quorate::registers::{self, Register, Role, State, Timer};
use quorate_checker::shown::Fact;

use super::objects::{Objects, Reply};
use super::{Copies, Key, Replicated, Value};
use crate::registers::view;

pub(super) mod instances;
pub(crate) mod mutants;
pub(crate) mod parameters;

/// The protocol. A mutant plants its bug by overriding one of the `Rules` of Paxos.
pub type Registers = registers::Registers<Key, Value, &'static dyn Rules>;

impl Replicated for Registers {
    const OBJECTS: Objects = Objects::WriteOnceRegisters;

    fn copies(&self, _: ProcessId, state: &State<Key, Value>) -> Option<Copies> {
        let chosen = state.iter().filter_map(|(key, register)| match register {
            Register::Chosen(value) => Some((*key, Reply::Number((*value).into()))),
            Register::Open(_) => None,
        });
        Some(chosen.collect())
    }

    fn facts(&self, _: ProcessId, state: &State<Key, Value>) -> Vec<Fact> {
        view::facts(self, state)
    }

    fn round(state: &State<Key, Value>) -> u64 {
        let ballots = state.values().filter_map(|register| match register {
            Register::Open(decree) => match decree.role(Role::Proposer) {
                paxos::State::Proposer(proposer) => proposer.ballot(),
                _ => None,
            },
            Register::Chosen(_) => None,
        });
        ballots.map(|ballot| ballot.round).max().unwrap_or(0)
    }

    fn is_postponed(timer: &Timer<Key>) -> bool {
        matches!(timer, Timer::Decree { timer, .. } if *timer != paxos::Timer::Campaign)
    }
}
