//! The reads that a node has accepted, but not served yet.
//!
//! The log only confirms that the node's state is current, with one empty query for all reads of an
//! iteration of the event loop. The service then evaluates a few reads in each iteration, so that no
//! number of readers can delay a heartbeat. Such a read is still linearizable, because any later state
//! also includes all writes that were acknowledged before the read began.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use derive_where::derive_where;
use quorate::raft::Ticket;

use super::{NewView, PageRequest, WaitingClient};
use crate::environment::{Tunable, elapsed};

/// An iteration begins no further read after it has spent this time on reads.
const READING_MAX: Duration = Duration::from_millis(2);
/// The most reads that one iteration serves.
const SERVED_MAX: Tunable = Tunable::new("reads in an iteration", 1, 1 << 10);

/// What a client wants to read.
#[derive(Debug)]
pub(super) enum Read<Q> {
    Query(Q),
    /// The beginning of a backup or a range.
    NewView(Box<NewView<Q>>),
    /// A page of a view, which needs no confirmation.
    Page(Box<PageRequest<Q>>),
    /// Whether this node is still the leader.
    Leadership,
}

#[derive(Debug)]
pub(super) struct Reader<Q> {
    pub(super) read: Read<Q>,
    pub(super) client: WaitingClient,
}

#[derive_where(Default)]
#[derive(Debug)]
pub(super) struct Reads<Q> {
    /// The reads that have arrived in this iteration.
    unsubmitted: Vec<Reader<Q>>,
    /// The reads that await the log's response, by the ticket of their empty query.
    unconfirmed: BTreeMap<Ticket, Vec<Reader<Q>>>,
    /// The reads that can be served, oldest first.
    ready: VecDeque<Reader<Q>>,
    /// The number of reads in all three stages.
    count: usize,
    last_ticket: Ticket,
}

impl<Q> Reads<Q> {
    pub(super) fn count(&self) -> usize {
        self.count
    }

    pub(super) fn has_ready(&self) -> bool {
        !self.ready.is_empty()
    }

    pub(super) fn push(&mut self, read: Read<Q>, client: WaitingClient) {
        self.count += 1;
        let reader = Reader { read, client };
        if matches!(reader.read, Read::Page(_)) {
            self.ready.push_back(reader);
        } else {
            self.unsubmitted.push(reader);
        }
    }

    /// Returns the ticket of the query that confirms the new reads, if there are any.
    pub(super) fn submit(&mut self) -> Option<Ticket> {
        if self.unsubmitted.is_empty() {
            return None;
        }
        self.last_ticket += 1;
        let readers = std::mem::take(&mut self.unsubmitted);
        self.unconfirmed.insert(self.last_ticket, readers);
        Some(self.last_ticket)
    }

    pub(super) fn on_confirmed(&mut self, ticket: Ticket) {
        let readers = self.unconfirmed.remove(&ticket);
        self.ready.extend(readers.unwrap_or_default());
    }

    /// Takes the clients whose query the log has refused.
    pub(super) fn take_refused(&mut self, ticket: Ticket) -> Vec<WaitingClient> {
        let readers = self.unconfirmed.remove(&ticket).unwrap_or_default();
        self.count -= readers.len();
        readers.into_iter().map(|reader| reader.client).collect()
    }

    /// Takes the clients of all queries that the log has not answered.
    pub(super) fn take_unconfirmed(&mut self) -> Vec<WaitingClient> {
        let tickets = Vec::from_iter(self.unconfirmed.keys().copied());
        let clients = tickets.into_iter().map(|ticket| self.take_refused(ticket));
        clients.flatten().collect()
    }

    /// Takes the next read, unless this iteration has read enough. It has served `served` reads,
    /// and the first of them began at `since`.
    pub(super) fn next(&mut self, served: usize, since: Instant) -> Option<Reader<Q>> {
        if served >= SERVED_MAX.get() || served > 0 && elapsed(since) >= READING_MAX {
            return None;
        }
        let reader = self.ready.pop_front()?;
        self.count -= 1;
        Some(reader)
    }
}
