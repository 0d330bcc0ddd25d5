//! The options of Quorate's nodes, which `cargo actors --deployed` checks.

use crate::multi_paxos::{self, MultiPaxos};
use crate::protocol::Protocol;
use crate::raft::{self, Raft};
use crate::replicated_log::StateMachine;
use crate::timing::LogTimeouts;

impl<M: StateMachine, R: raft::Rules> Raft<M, R> {
    /// Enables the options of Quorate's nodes, whose timers follow [`LogTimeouts::deployed`].
    /// [Leases](Self::with_leases) stay as they are.
    #[must_use]
    pub fn deployed(self, timeouts: &LogTimeouts) -> Self {
        let leases = self.has_leases();
        self.with_extensions(raft::Extensions {
            check_quorum: Some(timeouts.check_quorum()),
            minimum_timeout: true,
            breaks_ties: true,
            rollback_checks: true,
            leases,
            ..raft::Extensions::standard(timeouts.heartbeats())
        })
    }
}

impl<M: StateMachine, R: multi_paxos::Rules> MultiPaxos<M, R> {
    /// Enables the options of Quorate's nodes.
    #[must_use]
    pub fn deployed(self, timeouts: &LogTimeouts) -> Self {
        self.with_extensions(multi_paxos::Extensions {
            pre_vote: true,
            check_quorum: Some(timeouts.check_quorum()),
            transfer: Some(timeouts.heartbeats()),
            back_off: true,
            snapshot_spans: true,
            rollback_checks: true,
        })
    }
}
