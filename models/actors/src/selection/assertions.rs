//! Tells a model's assertions from its other safety properties.

use quorate::protocol::{ProcessSet, Protocol};
use quorate::replicated_log::{Limits, Register};

use super::Model;
use crate::assertions::Assertions;
use crate::{multi_paxos, paxos, raft, two_phase_commit};

fn names<P: Protocol>(assertions: &Assertions<P>) -> Vec<&'static str> {
    let all = assertions.clone().with_disk_checks();
    all.iter().map(|(name, _)| name).collect()
}

impl Model {
    /// The names of the assertions that the protocol has with any options.
    pub fn assertions(&self) -> Vec<&'static str> {
        let mut settings = raft::Size::default().settings;
        settings.deployed = true;
        match self {
            Self::TwoPhaseCommit(_) => names(&two_phase_commit::assertions()),
            Self::Paxos(flags) => names(&paxos::assertions(flags.size)),
            Self::Raft(_) => names(&raft::assertions::<Register>(
                ProcessSet::default(),
                settings.raft_extensions(),
                Limits::default(),
            )),
            Self::MultiPaxos(flags) => names(&multi_paxos::assertions::<Register>(
                flags.size.servers,
                settings.multi_paxos_extensions(),
                Limits::default(),
            )),
        }
    }
}
