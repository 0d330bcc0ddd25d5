//! Leadership transfer (thesis §3.10): a leader makes another server begin phase 1 at once.
//!
//! 1. The leader stops accepting proposals.
//! 2. The leader waits until the target has the whole log. The target then has nothing to fetch in
//!    phase 1.
//! 3. The leader answers each acknowledgement from the target with `TimeoutNow`.
//!
//! The leader aborts an unfinished transfer after an election timeout.

use super::{Ballot, Message, Role, Rules, ServerStep};
use crate::protocol::ProcessId;
use crate::replicated_log::{Refusal, Request, StateMachine, Transfer};

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Starts a leadership transfer. `to` is the target, or `None` for the first follower to catch
    /// up.
    pub(super) fn on_transfer(&mut self, to: Option<ProcessId>) {
        let (request, transfer) = (Request::Transfer(to), Transfer::new(to));
        let has_target = self.peers().any(|peer| transfer.allows(peer));
        match &mut self.state.role {
            _ if self.protocol.extensions.transfer.is_none() => {
                self.refuse(request, Refusal::NotTransferred)
            }
            Role::Leader(it) if it.transfer.is_some() => {
                self.refuse(request, Refusal::Transferring)
            }
            Role::Leader(leader) if has_target => {
                leader.transfer = Some(transfer);
                self.send_heartbeats();
            }
            Role::Leader(_) => self.refuse(request, Refusal::NotTransferred),
            _ => self.redirect(request),
        }
    }

    /// Sends `TimeoutNow` if `server` is the transfer's target and has acknowledged the whole log.
    /// If the transfer names no target, the first server to catch up becomes the target.
    pub(super) fn hand_over(&mut self, server: ProcessId) {
        let (ballot, last) = (self.state.promised, self.state.log.last());
        if let Role::Leader(leader) = &mut self.state.role
            && let Some(transfer) = &mut leader.transfer
            && transfer.allows(server)
            && (self.protocol.rules).may_take_over(leader.progress[server].matched, last)
        {
            transfer.to = Some(server);
            self.send(server, Message::TimeoutNow { ballot });
        }
    }

    /// Counts a heartbeat, and aborts a transfer that has lasted too long.
    pub(super) fn check_transfer(&mut self) {
        let rules = &self.protocol.rules;
        if let (Some(max), Role::Leader(leader)) =
            (self.protocol.extensions.transfer, &mut self.state.role)
            && let Some(transfer) = (leader.transfer)
                .take_if(|it| rules.gives_up_transfer(it.count_heartbeat(max), max.get()))
        {
            self.refuse(Request::Transfer(transfer.to), Refusal::NotTransferred);
        }
    }

    /// Handles a leadership transfer to this server: begins phase 1 at once, skipping Pre-Vote.
    pub(super) fn on_timeout_now(&mut self, ballot: Ballot) {
        if (self.protocol.rules).takes_over(self.state.promised, ballot) {
            self.become_follower(None);
            self.postpone_campaign();
            self.prepare();
        }
    }
}
