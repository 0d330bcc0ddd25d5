//! The service of replicated objects, and its client protocol.

use std::any::Any;
use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::Objects;
use crate::pending::PendingRequests;
use crate::runtime::{self, draw};
use crate::storage::DiskSpace;
use crate::tls::ClientRole;
use crate::transport::{self, Caller, Outbox, Wire};
use quorate::protocol::{Protocol, ValueChecks};
use quorate::replication::{self, Output, Request, Response, Ticket, primary_backup};
use quorate::timing::{ReplicationTimeouts, Timeouts};

/// The handshake name of [primary-backup](quorate::replication::primary_backup) registers.
pub const PRIMARY_BACKUP_REGISTERS: &str = "primary-backup registers";
/// The handshake name of [t-connected](quorate::replication::t_connected) registers.
pub const T_CONNECTED_REGISTERS: &str = "t-connected registers";
/// The handshake name of [quorum](quorate::replication::quorum) registers.
pub const QUORUM_REGISTERS: &str = "quorum registers";
/// The handshake name of [causal memory](quorate::replication::operation_based::Register).
pub const CAUSAL_REGISTERS: &str = "causal registers";
/// The handshake name of [state-based](quorate::replication::state_based) registers.
pub const MERGED_REGISTERS: &str = "merged registers";
/// The handshake name of state-based sets.
pub const MERGED_SETS: &str = "merged sets";
/// The handshake name of state-based counters.
pub const MERGED_COUNTERS: &str = "merged counters";

/// The maximum size of an object's name, in bytes.
pub const NAME_MAX: usize = 1 << 10;
/// The maximum size of a register's value, a set's element or a whole set, in bytes.
pub const VALUE_MAX: usize = 1 << 20;

/// A client's request to its node.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Operation<W> {
    /// Writes to an object, or reads it. Answered by [`Answer::Done`].
    Request {
        /// The object's name.
        name: String,
        /// A read or a write.
        operation: replication::Operation<W>,
    },
    /// Requests the node's status. Answered by [`Answer::Status`].
    Status,
}

/// A node's answer to a client.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Answer<T> {
    /// The object's response.
    Done(Response<T>),
    /// The node's status.
    Status(Status),
    /// A name or a value is too long, or a set would grow too large. The request has no effect.
    TooLong,
    /// Too many requests are pending. This one has no effect.
    Full,
    /// The node's disk is nearly full. The write has no effect.
    DiskNearlyFull,
}

/// The status of a node.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub struct Status {
    /// The number of pending requests.
    pub pending: u64,
    /// Whether the node's disk is nearly full, in which case the node refuses writes.
    pub is_disk_low: bool,
}

/// The timeouts of a node.
#[derive(Clone, Debug)]
pub struct ReplicationSettings {
    /// The interval between retransmissions. For t-connected registers, this is also how long a
    /// node waits for the central node to respond.
    pub resend: Duration,
}

impl Default for ReplicationSettings {
    fn default() -> Self {
        let resend = ReplicationTimeouts::default().resend;
        Self { resend }
    }
}

impl From<ReplicationSettings> for ReplicationTimeouts {
    fn from(settings: ReplicationSettings) -> Self {
        let mut timeouts = Self::default();
        timeouts.resend = settings.resend;
        timeouts
    }
}

/// Decides whether a request keeps its object within a size limit, given the process's state.
pub type Limit<S, W> = fn(&S, &Request<String, W>) -> bool;

/// The number of tickets (request ids) that a node can issue between restarts.
const TICKETS: u64 = 1 << 42;

/// A node's service for replicated objects. `S` is the type of the protocol's state.
#[derive_where(Debug)]
pub struct Service<O: Objects, S> {
    timeouts: ReplicationTimeouts,
    /// The tickets that remain available until the next restart.
    tickets: Range<Ticket>,
    #[derive_where(skip)]
    has_room: Limit<S, O::Write>,
    /// The requests that have left their queues and received tickets, but have not been submitted
    /// yet.
    requests: VecDeque<Request<String, O::Write>>,
    pending: PendingRequests<(String, replication::Operation<O::Write>)>,
}

impl<O: Objects, S> Service<O, S> {
    /// Creates the service. `opened` must come from
    /// [`Store::opened`](crate::storage::Store::opened), so that tickets (request ids) keep
    /// increasing across restarts, as the protocols require.
    pub fn new(settings: ReplicationSettings, opened: u64) -> Self {
        let first = opened.saturating_mul(TICKETS);
        Self {
            timeouts: settings.into(),
            tickets: first..first.saturating_add(TICKETS),
            has_room: |_, _| true,
            requests: VecDeque::new(),
            pending: PendingRequests::new(),
        }
    }

    /// Refuses requests for which `has_room` returns false.
    #[must_use]
    pub fn with_limit(self, has_room: Limit<S, O::Write>) -> Self {
        Self { has_room, ..self }
    }

    /// Refuses writes while this disk is nearly full.
    #[must_use]
    pub fn with_disk(mut self, disk: DiskSpace) -> Self {
        self.pending.disk = disk;
        self
    }

    fn next_request(&mut self) -> Option<Request<String, O::Write>> {
        if self.requests.is_empty() {
            let next_ticket = || (self.tickets.next()).expect("each accepted request has one");
            let started = self.pending.start(next_ticket, &Answer::<O::Value>::Full);
            let request = |(ticket, (key, operation))| Request {
                ticket,
                key,
                operation,
            };
            self.requests.extend(started.into_iter().map(request));
        }
        self.requests.pop_front()
    }
}

/// The sequence number by which the transport recognises a retransmitted primary-backup message. A
/// hash would not work, because a retransmission carries the sender's latest counters, and may
/// therefore differ from the original.
fn position(message: &dyn Any) -> Option<u64> {
    match message.downcast_ref::<primary_backup::Message<String, Bytes>>()? {
        // No link carries both `Forward` and `Replicate` messages, so their numbers cannot collide.
        primary_backup::Message::Forward { request, .. } => Some(request.ticket),
        primary_backup::Message::Replicate { write, .. } => Some(write.written.number),
        _ => None,
    }
}

impl<O, P> runtime::Service<P> for Service<O, P::State>
where
    O: Objects,
    P: Protocol<Request = Request<String, O::Write>, Output = Output<O::Value>>,
    P::State: Send + 'static,
{
    type Request = transport::Request<Operation<O::Write>>;

    fn ask(&mut self, _: &P::State, client: &Arc<Outbox>, request: Self::Request) {
        let role = match request.query {
            Operation::Request {
                operation: replication::Operation::Read,
                ..
            }
            | Operation::Status => ClientRole::Read,
            Operation::Request { .. } => ClientRole::Write,
        };
        let Some(caller) = Caller::new(client, request.number).require(role) else {
            return;
        };
        let (key, operation) = match request.query {
            Operation::Request { name, operation } => (name, operation),
            Operation::Status => {
                return caller.answer(Answer::<O::Value>::Status(Status {
                    pending: self.pending.len(),
                    is_disk_low: self.pending.disk.is_low(),
                }));
            }
        };
        let is_write = matches!(operation, replication::Operation::Write(_));
        if is_write && self.pending.disk.is_low() {
            return caller.answer(Answer::<O::Value>::DiskNearlyFull);
        }
        let size = match &operation {
            replication::Operation::Write(write) => O::size(write),
            replication::Operation::Read => 0,
        };
        if key.len() > NAME_MAX || size > VALUE_MAX {
            return caller.answer(Answer::<O::Value>::TooLong);
        }
        // Reads and writes use separate lanes, so that reads do not queue behind blocked writes.
        // For example, a write may wait for a failed primary while reads are served locally.
        let lane = u64::from(is_write);
        let has_ticket = self.tickets.end - self.tickets.start > self.pending.len();
        if !has_ticket || self.pending.refuses(lane, is_write) {
            return caller.answer(Answer::<O::Value>::Full);
        }
        let bytes = key.len() + size;
        self.pending.accept(lane, caller, bytes, (key, operation));
    }

    fn value_checks(&self) -> Option<ValueChecks<P>> {
        None
    }

    fn wire(&self) -> Wire<P::Message> {
        let mut wire = Wire::<P::Message>::without_repeats();
        wire.position = Some(|message| position(message));
        wire
    }

    fn screen(&mut self, message: P::Message) -> Option<P::Message> {
        (!self.pending.disk.is_exhausted()).then_some(message)
    }

    /// Submits one request at a time, because the size check must see the effects of all earlier
    /// requests.
    fn submit(&mut self, state: &P::State) -> Vec<Request<String, O::Write>> {
        while let Some(request) = self.next_request() {
            if (self.has_room)(state, &request) {
                return vec![request];
            }
            self.pending
                .answer(request.ticket, Answer::<O::Value>::TooLong);
        }
        Vec::new()
    }

    fn tell(&mut self, Output { ticket, response }: Output<O::Value>) {
        self.pending.answer(ticket, Answer::Done(response));
    }

    fn inspect(&mut self, inspection: runtime::Inspection<'_, P>) {
        if let runtime::Inspection::Levels(_, levels) = inspection {
            self.pending.add_levels(levels);
        }
    }

    fn disk_space(&self) -> DiskSpace {
        self.pending.disk.clone()
    }

    fn leave(&mut self, _: &P::State) -> bool {
        true
    }

    fn turned(&mut self, _: &P::State) {
        self.pending.count();
    }

    fn duration(&mut self, _: &P::State, timer: &P::Timer) -> Duration {
        draw(self.timeouts.range(&(), timer))
    }
}
