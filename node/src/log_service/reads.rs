//! The reads that a node has accepted, but not served yet.
//!
//! The log only confirms that the node's state is current, with one empty query for all reads of an
//! iteration of the event loop. The service then evaluates a few reads in each iteration, so that no
//! number of readers can delay a heartbeat. Such a read is still linearizable, because any later state
//! also includes all writes that were acknowledged before the read began.
//!
//! Each kind of read waits in its own [`Lane`], so that a crowd of one kind starves no other kind.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use derive_where::derive_where;
use quorate::raft::Ticket;

use super::{NewView, PageRequest, WaitingClient};
use crate::environment::{Tunable, elapsed};

/// An iteration begins no further read of a lane after it has spent this time on that lane.
const READING_MAX: Duration = Duration::from_millis(2);
/// The most reads that one iteration serves from a lane.
const SERVED_MAX: Tunable = Tunable::new("reads in an iteration", 1, 1 << 10);
/// The most reads in a lane. Queries instead count towards the service's window, like commands.
const LANE_MAX: Tunable = Tunable::new("reads in a lane", 4, 1 << 10);

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Lane {
    /// All reads that belong to no other lane.
    Queries,
    /// Single pages, and the first pages of ranges.
    Ranges,
    /// The later pages of ranges.
    Pages,
    Backups,
}

impl Lane {
    pub(super) const ALL: [Self; 4] = [Self::Queries, Self::Ranges, Self::Pages, Self::Backups];
}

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
    lane: Lane,
}

#[derive_where(Default)]
#[derive(Debug)]
pub(super) struct Reads<Q> {
    /// The reads that have arrived in this iteration.
    unsubmitted: Vec<Reader<Q>>,
    /// The reads that await the log's response, by the ticket of their empty query.
    unconfirmed: BTreeMap<Ticket, Vec<Reader<Q>>>,
    lanes: [Queue<Q>; Lane::ALL.len()],
    last_ticket: Ticket,
}

#[derive_where(Default)]
#[derive(Debug)]
struct Queue<Q> {
    /// The lane's reads that can be served, oldest first.
    ready: VecDeque<Reader<Q>>,
    /// The number of the lane's reads, including those that are not ready.
    count: usize,
}

impl<Q> Reads<Q> {
    pub(super) fn count(&self, lane: Lane) -> usize {
        self.lanes[lane as usize].count
    }

    pub(super) fn is_full(&self, lane: Lane) -> bool {
        self.count(lane) >= LANE_MAX.get()
    }

    pub(super) fn has_ready(&self, lane: Lane) -> bool {
        !self.lanes[lane as usize].ready.is_empty()
    }

    pub(super) fn push(&mut self, lane: Lane, read: Read<Q>, client: WaitingClient) {
        let queue = &mut self.lanes[lane as usize];
        queue.count += 1;
        let reader = Reader { read, client, lane };
        if matches!(reader.read, Read::Page(_)) {
            queue.ready.push_back(reader);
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
        for reader in self.unconfirmed.remove(&ticket).unwrap_or_default() {
            self.lanes[reader.lane as usize].ready.push_back(reader);
        }
    }

    /// Takes the clients whose query the log has refused.
    pub(super) fn take_refused(&mut self, ticket: Ticket) -> Vec<WaitingClient> {
        let mut clients = Vec::new();
        for reader in self.unconfirmed.remove(&ticket).unwrap_or_default() {
            self.lanes[reader.lane as usize].count -= 1;
            clients.push(reader.client);
        }
        clients
    }

    /// Takes the clients of all queries that the log has not answered.
    pub(super) fn take_unconfirmed(&mut self) -> Vec<WaitingClient> {
        let tickets = Vec::from_iter(self.unconfirmed.keys().copied());
        let clients = tickets.into_iter().map(|ticket| self.take_refused(ticket));
        clients.flatten().collect()
    }

    /// Takes a lane's next read, unless this iteration has read enough. It has served `served` reads
    /// of the lane, and the first of them began at `since`.
    pub(super) fn next(&mut self, lane: Lane, served: usize, since: Instant) -> Option<Reader<Q>> {
        if served >= SERVED_MAX.get() || served > 0 && elapsed(since) >= READING_MAX {
            return None;
        }
        let queue = &mut self.lanes[lane as usize];
        let reader = queue.ready.pop_front()?;
        queue.count -= 1;
        Some(reader)
    }
}
