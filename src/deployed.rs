//! The options of Quorate's nodes, which `cargo actors --deployed` checks.

use crate::multi_paxos::{self, MultiPaxos};
use crate::raft::{self, Extensions, Raft};
use crate::replicated_log::StateMachine;
use crate::timing::LogTimeouts;

impl<M: StateMachine, R: raft::Rules> Raft<M, R> {
    /// Enables the options of Quorate's nodes, whose timers follow [`LogTimeouts::deployed`].
    #[must_use]
    pub fn deployed(self, timeouts: &LogTimeouts) -> Self {
        let extensions = Extensions {
            check_quorum: Some(timeouts.check_quorum()),
            ..Extensions::all(timeouts.heartbeats())
        };
        self.with_extensions(extensions)
            .with_minimum_timeout()
            .with_tie_breaking()
    }
}

impl<M: StateMachine, R: multi_paxos::Rules> MultiPaxos<M, R> {
    /// Enables the options of Quorate's nodes.
    #[must_use]
    pub fn deployed(self, timeouts: &LogTimeouts) -> Self {
        self.with_pre_vote()
            .with_back_off()
            .with_check_quorum(timeouts.check_quorum())
            .with_transfer(timeouts.heartbeats())
            .with_snapshot_spans()
    }
}
