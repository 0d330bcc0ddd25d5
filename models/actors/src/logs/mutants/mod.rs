//! What the mutants of Raft and Multi-Paxos share.

use quorate::replicated_log::StateMachine;
use quorate::{multi_paxos, raft};

use crate::service::{Replicated, Tagged, Versioned};

pub mod clients;
pub mod properties;
pub mod summaries;
pub mod timers;
pub mod wrong_rules;

type Raft<M> = raft::Raft<M, &'static dyn raft::Rules>;
type MultiPaxos<M> = multi_paxos::MultiPaxos<M, &'static dyn multi_paxos::Rules>;

/// The state machine of the models with clients.
pub type Machine = Replicated<Versioned>;

/// A machine for which a bug can invent a command.
pub trait Forged: StateMachine {
    fn command(value: u8) -> Self::Command;
}

impl Forged for raft::Register {
    fn command(value: u8) -> u8 {
        value
    }
}

impl Forged for Machine {
    fn command(command: u8) -> Self::Command {
        raft::OrMembership::Machine(Tagged { ticket: 0, command })
    }
}
