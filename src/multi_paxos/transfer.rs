//! Leadership transfer (thesis §3.10): a leader makes another server begin phase 1 at once.
//!
//! The leader refuses proposals until the target has its whole log, so that phase 1 fetches
//! nothing. It resends `TimeoutNow` at each acknowledgement of the target, and gives up after an
//! election timeout.

use super::{Ballot, Message, Role, Rules, ServerStep};
use crate::protocol::ProcessId;
use crate::replicated_log::{Refusal, Request, StateMachine, Transfer};

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// The application requests a transfer: to the server `to`, or to the first that has the whole
    /// log.
    pub(super) fn on_transfer(&mut self, to: Option<ProcessId>) {
        let (request, transfer) = (Request::Transfer(to), Transfer::new(to));
        let has_target = self.peers().any(|peer| transfer.allows(peer));
        match &mut self.state.role {
            _ if self.protocol.transfer.is_none() => self.refuse(request, Refusal::NotTransferred),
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

    /// A server has acknowledged slots. If it is the target and has the whole log, it takes over.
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
        if let (Some(max), Role::Leader(leader)) = (self.protocol.transfer, &mut self.state.role)
            && let Some(transfer) = (leader.transfer)
                .take_if(|it| rules.gives_up_transfer(it.count_heartbeat(max), max.get()))
        {
            self.refuse(Request::Transfer(transfer.to), Refusal::NotTransferred);
        }
    }

    /// The leader of `ballot` transfers leadership to this server, which needs no pre-votes.
    pub(super) fn on_timeout_now(&mut self, ballot: Ballot) {
        if (self.protocol.rules).takes_over(self.state.promised, ballot) {
            self.become_follower(None);
            self.postpone_campaign();
            self.prepare();
        }
    }
}
