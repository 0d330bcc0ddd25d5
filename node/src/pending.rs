//! Admission control and queues for clients' pending requests.
//!
//! Some protocols keep a retransmission timer for each request. Under overload, requests slow down
//! and trigger retransmissions, which add even more load. Services therefore limit the number of
//! concurrent requests with a [`Window`], and queue the rest outside the protocol.
//!
//! Requests that need the same nodes share a *lane*, so a failed node delays only the lanes that
//! need it. Each lane has a queue and two windows:
//!
//! * `started_window` limits the requests that the protocol is running. Further requests queue.
//! * `accepted_window` limits the total of running and queued requests. Further requests are
//!   refused.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::time::{Duration, Instant};

use derive_where::derive_where;
use metrics::{Gauge, Histogram, gauge, histogram};
use serde::Serialize;

use crate::environment::{Levels, Tunable, elapsed, now};
use crate::storage::DiskSpace;
use crate::transport::Caller;
use crate::window::{ACCEPTED, Arrival, STARTED, Window, count_shed};

/// The maximum number of pending requests at a node, across all lanes.
const PENDING_MAX: Tunable = Tunable::new("pending requests", 1 << 8, 1 << 16);
/// A node refuses further writes once its pending requests total this many bytes. The outbox for
/// each peer must be several times larger, so that retransmissions leave space for responses.
const PENDING_BYTES_MAX: Tunable = Tunable::new("bytes of pending requests", 1 << 20, 16 << 20);
/// How long a request may be queued before it is refused. The time counts from the request's
/// arrival or from `Lane::peak`, whichever is later.
const WAIT_MAX: Duration = Duration::from_secs(1);
/// Above this number of lanes, the lanes that have been idle for [`WAIT_MAX`] are dropped.
const LANES_MAX: usize = 64;

/// The error message for a request that is refused because of these limits.
pub(crate) const FULL: &str = "the node is overloaded with pending requests: try again later";
/// The error message for a write that is refused because the node is low on disk space.
pub(crate) const DISK_NEARLY_FULL: &str =
    "the node's disk is nearly full: free some space to resume writes";

/// The client requests that a node has accepted but not answered yet. Their count and latency are
/// exported as metrics.
#[derive_where(Debug)]
pub(crate) struct PendingRequests<R> {
    #[derive_where(skip)]
    lanes: BTreeMap<u64, Lane<R>>,
    /// The requests submitted to the process, by ticket.
    started: HashMap<u64, Started>,
    queued: usize,
    /// The total number of requests accepted so far.
    accepted: u64,
    /// The total size of the names and values in all pending requests.
    bytes: usize,
    count: Gauge,
    latency: Histogram,
    /// The node's disk. While it is nearly full, the node accepts no writes.
    pub(crate) disk: DiskSpace,
}

struct Lane<R> {
    queue: VecDeque<(Accepted, R)>,
    started: usize,
    accepted_window: Window,
    started_window: Window,
    /// The highest limit that `started_window` has reached since the queue was last empty, and the
    /// time of that peak. Queueing before that time does not count as overload, because the window
    /// was still growing.
    peak: (usize, Instant),
    last_used: Instant,
}

#[derive(Debug)]
struct Accepted {
    caller: Caller,
    /// The request's sequence number, assigned in order of acceptance across all lanes.
    number: u64,
    arrival: Arrival,
    bytes: usize,
}

#[derive(Debug)]
struct Started {
    accepted: Accepted,
    lane: u64,
    arrival: Arrival,
    /// The start of the latency measurement for `accepted_window`. This is the request's arrival or
    /// the time of `Lane::peak`, whichever is later.
    loaded: Arrival,
}

impl<R> Lane<R> {
    fn new() -> Self {
        Self {
            queue: VecDeque::new(),
            started: 0,
            accepted_window: Window::new(&ACCEPTED),
            started_window: Window::new(&STARTED),
            peak: (0, now()),
            last_used: now(),
        }
    }

    fn len(&self) -> usize {
        self.queue.len() + self.started
    }
}

impl<R> PendingRequests<R> {
    pub(crate) fn new() -> Self {
        Self {
            lanes: BTreeMap::new(),
            started: HashMap::new(),
            queued: 0,
            accepted: 0,
            bytes: 0,
            count: gauge!("quorate_requests_waiting"),
            latency: histogram!("quorate_request_seconds"),
            disk: DiskSpace::default(),
        }
    }

    pub(crate) fn len(&self) -> u64 {
        (self.queued + self.started.len()) as u64
    }

    /// The total size of the names and values in all pending requests.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Whether the node must refuse a new request in `lane`. The byte limit applies only to writes,
    /// because reads are small.
    pub(crate) fn refuses(&self, lane: u64, is_write: bool) -> bool {
        let is_full = |lane: &Lane<R>| !lane.accepted_window.has_room(lane.len());
        let refuses = self.lanes.get(&lane).is_some_and(is_full)
            || self.len() >= PENDING_MAX.get() as u64
            || is_write && self.bytes >= PENDING_BYTES_MAX.get();
        if refuses {
            count_shed();
        }
        refuses
    }

    /// Queues a request. `bytes` is the size of its names and values.
    pub(crate) fn accept(&mut self, lane: u64, caller: Caller, bytes: usize, request: R) {
        let lane = self.lanes.entry(lane).or_insert_with(Lane::new);
        let arrival = Arrival::beside(lane.len());
        let accepted = Accepted {
            caller,
            number: self.accepted,
            arrival,
            bytes,
        };
        if lane.queue.is_empty() {
            lane.peak.0 = lane.started_window.limit();
        }
        lane.queue.push_back((accepted, request));
        lane.last_used = arrival.since;
        self.queued += 1;
        self.accepted += 1;
        self.bytes += bytes;
    }

    /// Dequeues the requests that may start, oldest first, and gives each a ticket to identify it.
    /// Requests that have waited too long are refused instead, with `full` as the response.
    pub(crate) fn start(
        &mut self,
        mut next_ticket: impl FnMut() -> u64,
        full: &impl Serialize,
    ) -> Vec<(u64, R)> {
        let (mut requests, now) = (Vec::new(), now());
        let keeps_idle = self.lanes.len() <= LANES_MAX;
        self.lanes.retain(|&number, lane| {
            let is_stale = |(accepted, _): &mut (Accepted, R)| {
                now - accepted.arrival.since.max(lane.peak.1) > WAIT_MAX
            };
            self.queued -= lane.queue.len();
            while let Some((accepted, _)) = lane.queue.pop_front_if(is_stale) {
                self.bytes -= accepted.bytes;
                accepted.caller.answer(full);
                count_shed();
            }
            while lane.started_window.has_room(lane.started)
                && let Some((accepted, request)) = lane.queue.pop_front()
            {
                let started = Started {
                    loaded: accepted.arrival.not_before(lane.peak.1),
                    accepted,
                    lane: number,
                    arrival: Arrival::beside(lane.started),
                };
                lane.started += 1;
                requests.push((started, request));
            }
            self.queued += lane.queue.len();
            keeps_idle || lane.len() > 0 || now - lane.last_used <= WAIT_MAX
        });
        requests.sort_by_key(|(started, _)| started.accepted.number);
        let with_ticket = |(started, request): (Started, R)| {
            let ticket = next_ticket();
            self.started.insert(ticket, started);
            (ticket, request)
        };
        requests.into_iter().map(with_ticket).collect()
    }

    /// Answers the started request with this ticket. Does nothing if the ticket is unknown.
    pub(crate) fn answer(&mut self, ticket: u64, answer: impl Serialize) {
        let Some(started) = self.started.remove(&ticket) else {
            return;
        };
        let Started { accepted, .. } = &started;
        let lane = self.lanes.get_mut(&started.lane);
        let lane = lane.expect("a lane stays while it has requests");
        lane.started -= 1;
        let has_queue = !lane.queue.is_empty();
        lane.started_window.on_response(started.arrival, has_queue);
        if has_queue && lane.started_window.limit() > lane.peak.0 {
            lane.peak = (lane.started_window.limit(), now());
        }
        lane.accepted_window.on_response(started.loaded, false);
        self.bytes -= accepted.bytes;
        self.latency.record(elapsed(accepted.arrival.since));
        accepted.caller.answer(answer);
    }

    pub(crate) fn add_levels(&self, levels: &mut Levels) {
        levels.at_most("pending requests", self.len(), 0);
        levels.empty("bytes of pending requests", self.bytes);
        levels.empty(
            "requests in lanes",
            self.lanes.values().map(Lane::len).sum(),
        );
    }

    /// Updates the gauge of pending requests.
    pub(crate) fn count(&self) {
        self.count.set(self.len() as f64);
    }
}
