//! Tells a model's assertions from its other safety properties.

use quorate::protocol::Protocol;

use super::Model;
use crate::assertions::Assertions;
use crate::mutants::scenarios::{MultiPaxos, Raft};
use crate::service::{Log, Name, Scenario};
use crate::{paxos, two_phase_commit};

fn names<P: Protocol>(assertions: Assertions<P>) -> Vec<&'static str> {
    let all = assertions.with_disk_checks();
    all.iter().map(|(name, _)| name).collect()
}

impl Model {
    /// The names of the assertions that the protocol has with any options.
    pub fn assertions(&self) -> Vec<&'static str> {
        // These scenarios have the nodes' options, and with them every assertion of their log.
        match self {
            Self::TwoPhaseCommit(_) => names(two_phase_commit::assertions()),
            Self::Paxos(flags) => names(paxos::assertions(flags.size)),
            Self::Raft(_) => names(Raft::assertions(&Scenario::named(Name::Membership))),
            Self::MultiPaxos(_) => names(MultiPaxos::assertions(&Scenario::named(Name::Writes))),
        }
    }
}
