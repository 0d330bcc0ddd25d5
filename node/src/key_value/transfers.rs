//! Leadership transfers: those that clients request, and those of a leader that stops or lacks
//! space.

use quorate::protocol::ProcessId;
use quorate::replicated_log::{Request, Term};

use super::waiting::WaitingClient;
use super::{Answer, Map, Refusal, Replica};
use crate::environment::Levels;
use crate::transport::Reports;

/// The state of a node's departure: a leader transfers leadership before its node stops.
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
    /// The targets of the transfers that were not submitted yet.
    requested: Vec<Option<ProcessId>>,
    /// The waiting clients, each with the term of its request.
    waiting: Vec<(Term, WaitingClient)>,
    departure: Departure,
}

impl Transfers {
    pub(super) fn request(&mut self, to: Option<ProcessId>, term: Term, client: WaitingClient) {
        self.requested.push(to);
        self.waiting.push((term, client));
    }

    /// Requests a transfer for which no client waits.
    pub(super) fn hand_over(&mut self, to: ProcessId) {
        self.requested.push(Some(to));
    }

    pub(super) fn add_levels(&self, levels: &mut Levels) {
        let transfers = self.requested.len() + self.waiting.len();
        levels.empty("requests to transfer leadership", transfers);
    }

    pub(super) fn has_requests(&self) -> bool {
        !self.requested.is_empty()
    }

    /// Chooses a target for each transfer that has none, if some peer runs an older release that
    /// cannot take over. Such a peer is recognised by its missing disk report. If no peer
    /// qualifies, the target is `me`, so the transfer fails at once.
    pub(super) fn avoid_older(&mut self, state: &Replica<'_>, me: ProcessId, reports: Reports) {
        let current = reports
            .connected
            .both(reports.low.either(reports.with_space));
        if let Some(leader) = state
            .leadership
            .as_ref()
            .filter(|_| current != reports.connected)
        {
            let best = leader.most_advanced(current).map_or(me, |(node, _)| node);
            (self.requested.iter_mut()).for_each(|to| _ = to.get_or_insert(best));
        }
    }

    pub(super) fn take_requests(&mut self) -> impl Iterator<Item = Request<Map>> {
        self.requested.drain(..).map(Request::Transfer)
    }

    /// Handles a failed transfer. Returns the clients that were waiting for it.
    pub(super) fn on_failure(&mut self) -> Vec<WaitingClient> {
        if self.departure == Departure::HandsOver {
            self.departure = Departure::Alone;
        }
        self.waiting.drain(..).map(|(_, client)| client).collect()
    }

    /// Called when this node becomes leader. Transfers from earlier terms have then failed.
    pub(super) fn on_election(&mut self, term: Term) {
        for (_, client) in self.waiting.extract_if(.., |(asked, _)| *asked < term) {
            client.answer(Err(Refusal::NotTransferred));
        }
    }

    pub(super) fn on_other_leader(&mut self, leader: ProcessId) {
        for (_, client) in self.waiting.drain(..) {
            client.answer(Ok(Answer::Leads(leader)));
        }
    }

    /// Whether the node may stop. A leader transfers leadership first, and stays until it knows the
    /// new leader, to which it redirects clients.
    pub(super) fn leave(&mut self, state: &Replica<'_>) -> bool {
        let Some(leader) = &state.leadership else {
            return self.departure == Departure::None || state.leader.is_some();
        };
        if self.departure == Departure::None {
            self.departure = Departure::HandsOver;
            self.requested.push(None);
        }
        let is_alone = (leader.transfer).is_some_and(|it| it.to.is_none() && it.heartbeats > 1);
        is_alone || self.departure == Departure::Alone
    }
}
