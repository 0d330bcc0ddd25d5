//! The requests of clients that a node has not answered yet, and the limits on further ones.

use std::collections::HashMap;
use std::time::Instant;

use metrics::{Gauge, Histogram, gauge, histogram};
use serde::Serialize;

use crate::environment::{elapsed, now};
use crate::storage::DiskSpace;
use crate::transport::Caller;

/// The most requests that may be pending at a node.
const PENDING_MAX: usize = 1 << 16;
/// The size of pending requests, in bytes, at which a node refuses further writes. Their messages must fit the outbox for a peer several times:
/// otherwise those that are resent displace the answers.
const PENDING_BYTES_MAX: usize = 16 << 20;

/// The error message for a request that is refused because of these limits.
pub(crate) const FULL: &str = "the node is overloaded with pending requests: try again later";
/// The error message for a write that is refused because of the node's disk.
pub(crate) const DISK_NEARLY_FULL: &str =
    "the node's disk is nearly full: free some space to resume writes";

/// The pending requests of a node's clients, by the ticket that its process knows each by. Their number and latency are
/// metrics of the node.
#[derive(Debug)]
pub(crate) struct PendingRequests {
    requests: HashMap<u64, PendingRequest>,
    /// The bytes of all of them.
    bytes: usize,
    count: Gauge,
    latency: Histogram,
    /// The node's disk. While it is nearly full, the node accepts no writes.
    pub(crate) disk: DiskSpace,
}

#[derive(Debug)]
struct PendingRequest {
    caller: Caller,
    since: Instant,
    bytes: usize,
}

impl PendingRequests {
    pub(crate) fn new() -> Self {
        Self {
            requests: HashMap::new(),
            bytes: 0,
            count: gauge!("quorate_requests_waiting"),
            latency: histogram!("quorate_request_seconds"),
            disk: DiskSpace::default(),
        }
    }

    pub(crate) fn len(&self) -> u64 {
        self.requests.len() as u64
    }

    /// The size of their names and values.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Whether the node refuses another request. Reads are small: pending writes alone keep none out.
    pub(crate) fn is_full(&self, is_write: bool) -> bool {
        self.requests.len() >= PENDING_MAX || is_write && self.bytes >= PENDING_BYTES_MAX
    }

    /// Adds a request whose names and values have so many bytes.
    pub(crate) fn insert(&mut self, ticket: u64, caller: Caller, bytes: usize) {
        let since = now();
        let request = PendingRequest {
            caller,
            since,
            bytes,
        };
        self.requests.insert(ticket, request);
        self.bytes += bytes;
    }

    /// Answers a request, if it is pending.
    pub(crate) fn answer(&mut self, ticket: u64, answer: impl Serialize) {
        if let Some(request) = self.requests.remove(&ticket) {
            self.bytes -= request.bytes;
            self.latency.record(elapsed(request.since));
            request.caller.answer(answer);
        }
    }

    /// Updates the metric of their number.
    pub(crate) fn count(&self) {
        self.count.set(self.requests.len() as f64);
    }
}
