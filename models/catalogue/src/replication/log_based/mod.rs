//! Registers that are stored in a log, which Raft replicates.
//!
//! Each process forwards its clients' requests to the leader, and answers them from its own replica
//! once that is recent enough.

use quorate::protocol::{ProcessId, Protocol};
use quorate::raft;
use quorate::replication::log_based::{LogBased, Message, Rules, State, Timer};
use quorate_actors::renumber::Renumber;
use quorate_actors::shown::raft as shown;
use quorate_checker::shown::Fact;

use super::objects::{Objects, Reply};
use super::{Copies, Key, Renumbering, Replicated, Value};

pub(super) mod instances;
pub mod mutants;
pub(crate) mod parameters;

/// The protocol. A mutant plants its bug by overriding a method of `Rules`.
pub(crate) type Registers = LogBased<Key, Value, &'static dyn Rules>;

impl Replicated for Registers {
    const OBJECTS: Objects = Objects::Registers;

    const TERMS: Option<Renumbering<Self>> = Some(Renumbering {
        state: |state, to| state.server.renumber(to),
        message: |message, to| {
            if let Message::Raft(message) = message {
                message.renumber(to);
            }
        },
    });

    fn copies(&self, _: ProcessId, state: &State<Key, Value>) -> Option<Copies> {
        let registers = state.server.applied.machine.registers.iter();
        Some(
            registers
                .map(|(key, it)| (*key, Reply::Number((*it).into())))
                .collect(),
        )
    }

    fn facts(&self, process: ProcessId, state: &State<Key, Value>) -> Vec<Fact> {
        shown::facts(process, &state.server, &self.durable(state))
    }

    fn round(state: &State<Key, Value>) -> u64 {
        state.server.term
    }

    fn entries(state: &State<Key, Value>) -> u64 {
        state.server.log.last().index
    }

    fn request_answered_by(message: &Message<Key, Value>) -> Option<u64> {
        match message {
            Message::Version { ticket, .. } => Some(*ticket),
            Message::Raft(_) | Message::Forward { .. } => None,
        }
    }

    fn is_spent(state: &State<Key, Value>, message: &Message<Key, Value>) -> bool {
        matches!(message, Message::Raft(it) if quorate_actors::raft::is_spent(&state.server, it))
    }

    fn is_postponed(timer: &Timer) -> bool {
        *timer != Timer::Raft(raft::Timer::Election)
    }

    fn election() -> Vec<Timer> {
        // The heartbeat tells the followers that the leader's first entry is committed.
        vec![
            Timer::Raft(raft::Timer::Election),
            Timer::Raft(raft::Timer::Heartbeat),
        ]
    }
}
