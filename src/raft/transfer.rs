//! Leadership transfer (thesis §3.10): a leader makes another server campaign at once, instead of
//! after an election timeout.
//!
//! ```text
//! client       leader                            the target
//! Transfer  →  refuses proposals, heartbeats  →  takes the entries that it lacks; Appended
//!              the target has the whole log   ←
//!              TimeoutNow                     →  campaigns at once: RequestVoteInTransfer
//! ```
//!
//! The other servers may vote for the target even though they have recently heard from the leader.
//! The leader resends [`Message::TimeoutNow`] whenever the target responds. If the transfer has not
//! finished within an election timeout, the leader aborts it and accepts proposals again.

use super::roles::{LeaderStep, ServerStep};
use super::{Message, Refusal, Request, Role, Rules, StateMachine, Term, Timer, Transfer};
use crate::protocol::{ProcessId, ProcessSet};

impl<M: StateMachine, R: Rules> LeaderStep<'_, M, R> {
    /// Handles a request to transfer leadership. If no target is given, the leader picks the first
    /// voter that acknowledges the whole log.
    pub(super) fn on_transfer(&mut self, to: Option<ProcessId>) {
        let request = Request::Transfer(to);
        if self.state.role.transfer.is_some() {
            return self.reject(request, Refusal::Transferring);
        }
        let transfer = Transfer::new(to);
        let has_target = self.other_voters().iter().any(|it| transfer.allows(it));
        if self.protocol.extensions.transfer.is_none() || !has_target {
            return self.reject(request, Refusal::NotTransferred);
        }
        self.state.role.transfer = Some(transfer);
        self.send_heartbeats();
    }

    /// Called when `server` acknowledges entries. Sends `TimeoutNow` if `server` is the transfer's
    /// target and now has the whole log.
    pub(super) fn hand_over(&mut self, server: ProcessId) {
        let Some(transfer) = self.state.role.transfer else {
            return;
        };
        let matched = self.state.role.progress[server].matched;
        let last = self.state.log.last().index;
        let is_target = transfer.allows(server) && self.other_voters().contains(server);
        if is_target && self.protocol.rules.may_take_over(matched, last) {
            let to = Some(server);
            self.state.role.transfer = Some(Transfer { to, ..transfer });
            self.renounce_lease();
            let term = self.state.term;
            self.send(server, Message::TimeoutNow { term });
        }
    }

    /// Called on each heartbeat. Aborts a transfer that has lasted for an election timeout.
    pub(super) fn check_transfer(&mut self) {
        let max = self.protocol.extensions.transfer;
        let (Some(max), Some(transfer)) = (max, &mut self.state.role.transfer) else {
            return;
        };
        let (to, heartbeats) = (transfer.to, transfer.count_heartbeat(max));
        if (self.protocol.rules).gives_up_transfer(heartbeats, max.get()) {
            self.state.role.transfer = None;
            self.reject(Request::Transfer(to), Refusal::NotTransferred);
        }
    }
}

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Handles `TimeoutNow` from the leader by starting an election at once, without a pre-vote.
    pub(super) fn on_timeout_now(&mut self, term: Term) {
        let is_leader = matches!(self.state.role, Role::Leader(_));
        if term == self.state.term && !is_leader && self.may_campaign() {
            self.set_timer(Timer::Election);
            self.become_candidate(ProcessSet::default(), |term, last| {
                Message::RequestVoteInTransfer { term, last }
            });
        }
    }
}
