//! Leadership transfers. A leader starts one when a client requests it, before shutting down, or
//! when its disk is nearly full.

use quorate::protocol::ProcessId;
use quorate::replicated_log::{Request, Term};

use super::waiting::WaitingClient;
use super::{Machine, Refusal, View};
use crate::environment::Levels;

/// The progress of the leadership transfer that a leader attempts before it shuts down.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
enum Departure {
    /// The node is not stopping, or is not the leader.
    #[default]
    None,
    /// The leadership transfer is under way.
    HandsOver,
    /// The leadership transfer has failed.
    Alone,
}

#[derive(Debug, Default)]
pub(super) struct Transfers {
    /// The targets of the transfers that have not been submitted yet. `None` means any follower.
    requested: Vec<Option<ProcessId>>,
    /// The clients that are waiting for a transfer, each with the term in which it asked.
    waiting: Vec<(Term, WaitingClient)>,
    departure: Departure,
}

impl Transfers {
    pub(super) fn request(&mut self, to: Option<ProcessId>, term: Term, client: WaitingClient) {
        self.requested.push(to);
        self.waiting.push((term, client));
    }

    /// Queues a transfer on the node's own initiative, so there is no client to respond to.
    pub(super) fn hand_over(&mut self, to: ProcessId) {
        self.requested.push(Some(to));
    }

    pub(super) fn add_levels(&self, levels: &mut Levels) {
        let transfers = self.requested.len() + self.waiting.len();
        levels.empty("requests to transfer leadership", transfers);
    }

    /// Whether no client waits for a transfer.
    pub(super) fn is_idle(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(super) fn has_requests(&self) -> bool {
        !self.requested.is_empty()
    }

    pub(super) fn take_requests<M: Machine>(&mut self) -> impl Iterator<Item = Request<M>> {
        self.requested.drain(..).map(Request::Transfer)
    }

    /// Handles a failed transfer. Returns the clients that were waiting for it.
    pub(super) fn on_failure(&mut self) -> Vec<WaitingClient> {
        if self.departure == Departure::HandsOver {
            self.departure = Departure::Alone;
        }
        self.waiting.drain(..).map(|(_, client)| client).collect()
    }

    /// Called when this node becomes leader. Reports the transfers from earlier terms as failed.
    pub(super) fn on_election(&mut self, term: Term) {
        for (_, client) in self.waiting.extract_if(.., |(asked, _)| *asked < term) {
            client.refuse(Refusal::NotTransferred);
        }
    }

    pub(super) fn on_other_leader(&mut self, leader: ProcessId) {
        for (_, client) in self.waiting.drain(..) {
            client.name_leader(leader);
        }
    }

    /// Prepares for shutdown, and returns whether the node may stop now. A leader first tries to
    /// transfer leadership, and keeps running until it can redirect clients to the new leader.
    /// `is_alone` means that no other voter is connected.
    pub(super) fn leave(&mut self, state: &View<'_, impl Machine>, is_alone: bool) -> bool {
        if state.leadership.is_none() {
            return self.departure == Departure::None || state.leader.is_some() || is_alone;
        }
        if self.departure == Departure::None {
            self.departure = Departure::HandsOver;
            self.requested.push(None);
        }
        is_alone || self.departure == Departure::Alone
    }
}
