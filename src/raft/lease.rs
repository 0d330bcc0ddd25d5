//! Leader leases: linearizable reads without any message, if clocks are accurate (thesis §6.4.1).
//!
//! ```text
//! client      leader                             follower
//! Read     →  starts Lease (270 ms), a round  →  starts Promise (300 ms), echoes the round
//! Answered ←  a quorum has echoed the round   ←
//! Read     →
//! Answered ←  at once, until Lease fires         grants no vote until Promise fires
//! ```
//!
//! The lease starts before the round is sent, and each promise starts after it has arrived. The
//! lease is shorter, so it ends before any of the quorum's promises. A new leader needs a vote from
//! that quorum, and therefore cannot be elected during the lease. The leader itself votes only after
//! it has stepped down, which ends its lease.
//!
//! The argument needs no bound on delays or pauses. It needs clocks that drift by at most
//! [`LEASE_DRIFT`], and a leader that handles an overdue `Lease` before any other input.

use super::roles::{LeaderStep, ServerStep};
use super::{Message, Raft, Rules, StateMachine, Timer};
use crate::protocol::{ClockAssumptions, Permute};
use crate::timing::LEASE_DRIFT;

/// The state of a leader's lease.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq, Permute)]
#[permute(no_ids)]
pub enum Lease {
    /// The next read starts a lease, if [leases](super::Extensions::leases) are enabled.
    Absent,
    /// [`Timer::Lease`] is running. The lease is valid once a quorum has echoed `round`.
    Running {
        /// The round that began together with the timer.
        round: u64,
    },
    /// The leader has asked another server to take over, and has no lease for the rest of its term.
    Renounced,
}

impl<M: StateMachine, R: Rules> Raft<M, R> {
    pub(super) fn lease_assumptions(&self) -> ClockAssumptions<Timer> {
        let is_handled_first = self.rules.handles_overdue_lease_first();
        ClockAssumptions::with_drift(LEASE_DRIFT)
            .never_early(|timer| *timer == Timer::Promise)
            .never_late(move |timer| *timer == Timer::Lease && is_handled_first)
    }
}

impl<M: StateMachine, R: Rules> LeaderStep<'_, M, R> {
    /// Whether the leader may answer a read at once.
    pub(super) fn holds_lease(&self) -> bool {
        let leader = &*self.state.role;
        let Lease::Running { round } = leader.lease else {
            return false;
        };
        let rules = &self.protocol.rules;
        let is_echoed = rules.is_confirmed(round, self.confirmed_round());
        rules.reads_by_lease(is_echoed, *self.state.commit, leader.first)
    }

    /// Called when a read begins a round, before the round is sent.
    pub(super) fn request_lease(&mut self) {
        let leader = &mut *self.state.role;
        if self.protocol.extensions.leases {
            leader.lease = (self.protocol.rules).lease_with_round(leader.lease, leader.round);
        }
    }

    pub(super) fn on_lease_timeout(&mut self) {
        self.state.role.lease = Lease::Absent;
    }

    /// Called before `TimeoutNow` is sent, because the votes of a transfer ignore promises.
    pub(super) fn renounce_lease(&mut self) {
        let leader = &mut *self.state.role;
        if self.protocol.extensions.leases {
            leader.lease = self.protocol.rules.lease_in_transfer(leader.lease);
        }
    }
}

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Starts or renews the promise, before a follower responds to its leader.
    pub(super) fn promise(&mut self) {
        if self.protocol.extensions.leases {
            self.state.has_promised = true;
            self.set_timer(Timer::Promise);
        }
    }

    /// A server that starts may have promised just before it crashed.
    pub(super) fn promise_at_start(&mut self) {
        if self.protocol.rules.promises_at_start() {
            self.promise();
        }
    }

    pub(super) fn on_promise_timeout(&mut self) {
        self.state.has_promised = false;
    }

    fn is_bound_by_promise(&self) -> bool {
        let has_leader = self.state.leader(self.me).is_some();
        (self.protocol.rules).is_bound_by_promise(self.state.has_promised, has_leader)
    }

    /// Whether the promise keeps this server from granting `request`. It refuses pre-votes too, so
    /// that no server begins a term that it cannot win.
    pub(super) fn promise_forbids(&self, request: &Message<M>) -> bool {
        let is_transfer = match request {
            Message::RequestVote { .. } | Message::RequestPreVote { .. } => false,
            Message::RequestVoteInTransfer { .. } => true,
            _ => return false,
        };
        self.is_bound_by_promise() && !self.protocol.rules.overrides_promise(is_transfer)
    }

    /// Whether the promise keeps this server from voting for itself at its election timeout.
    pub(super) fn promise_forbids_campaign(&self) -> bool {
        self.is_bound_by_promise() && !self.protocol.rules.campaigns_during_promise()
    }
}
