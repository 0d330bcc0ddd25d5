//! The service of write-once registers, and its client protocol.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use metrics::{Gauge, gauge};
use serde::{Deserialize, Serialize};

use super::Name;
use super::resend::ResendTimeout;
use crate::pending::PendingRequests;
use crate::runtime::{self, Inspection, draw};
use crate::storage::{self, DiskSpace, Version1Log};
use crate::tls::ClientRole;
use crate::transport::{self, Caller, Outbox, Wire};
use quorate::paxos::{self, Rules};
use quorate::protocol::{RecordOf, ValueChecks};
use quorate::registers::{Message, Register, Registers, State, Timer};
use quorate::replication::{self, Output, Request};
use quorate::timing::{PaxosTimeouts, Timeouts};

/// The protocol name that nodes and clients exchange in handshakes.
pub const PROTOCOL: &str = "paxos registers";

/// The maximum size of a register's name, in bytes.
pub const NAME_MAX: usize = 1 << 10;
/// The maximum size of a value, in bytes.
pub const VALUE_MAX: usize = 1 << 20;

/// A client's request. Any node can serve it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Operation {
    /// Writes a register, unless it already has a value. Answered by [`Answer::Holds`].
    Write {
        /// The name of the register.
        name: Name,
        /// The value.
        value: Bytes,
    },
    /// Reads a register. Answered by [`Answer::Holds`].
    Read(Name),
    /// Requests the node's status. Answered by [`Answer::Status`].
    Status,
}

/// A node's answer to a client.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    /// The register's value, or `None` if it has none yet. Once set, the value never changes.
    Holds(Option<Bytes>),
    /// The node's status.
    Status(Status),
    /// A name or a value is too long. The request has no effect.
    TooLong,
    /// The node is overloaded. The request has no effect.
    Full,
    /// The node's disk is nearly full. The write has no effect.
    DiskNearlyFull,
}

/// The status of a node.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub struct Status {
    /// The number of registers whose chosen value the node knows.
    pub chosen: u64,
    /// The number of registers for which the node has state, but knows no chosen value.
    pub open: u64,
    /// The number of pending requests.
    pub waiting: u64,
    /// Whether the node's disk is nearly full, in which case the node refuses writes.
    pub is_disk_low: bool,
}

/// The timeouts of a node.
#[derive(Clone, Debug)]
pub struct RegisterSettings {
    /// The minimum back-off of a rejected proposer. In the first round, the back-off is random
    /// between `campaign` and `2 * campaign`. Both bounds double with each further round, up to
    /// `PaxosTimeouts::DOUBLINGS_MAX` times.
    pub campaign: Duration,
    /// The interval between retransmissions. It grows up to tenfold while decrees are slow.
    pub resend: Duration,
}

impl Default for RegisterSettings {
    fn default() -> Self {
        let PaxosTimeouts {
            campaign, resend, ..
        } = PaxosTimeouts::default();
        Self { campaign, resend }
    }
}

impl From<RegisterSettings> for PaxosTimeouts {
    fn from(settings: RegisterSettings) -> Self {
        let mut timeouts = Self::default();
        (timeouts.campaign, timeouts.resend) = (settings.campaign, settings.resend);
        timeouts
    }
}

/// A node's service for write-once registers.
#[derive(Debug)]
pub struct Service {
    timeouts: PaxosTimeouts,
    resend: ResendTimeout,
    pending: PendingRequests<(Name, replication::Operation<Bytes>)>,
    /// The number of registers that the node has heard of.
    registers: Gauge,
}

impl Service {
    /// Creates a service with no pending requests.
    pub fn new(settings: RegisterSettings) -> Self {
        Self {
            resend: ResendTimeout::new(settings.resend),
            timeouts: settings.into(),
            pending: PendingRequests::new(),
            registers: gauge!("quorate_registers"),
        }
    }

    /// Refuses writes while this disk is nearly full.
    #[must_use]
    pub fn with_disk(mut self, disk: DiskSpace) -> Self {
        self.pending.disk = disk;
        self
    }

    fn status(&self, state: &State<Name, Bytes>) -> Status {
        let chosen = state.values();
        let chosen = chosen.filter(|register| matches!(register, Register::Chosen(_)));
        let chosen = chosen.count() as u64;
        Status {
            chosen,
            open: state.len() as u64 - chosen,
            waiting: self.pending.len(),
            is_disk_low: self.pending.disk.is_low(),
        }
    }
}

/// Chooses an operation's queue (lane) by the number of round trips that the operation needs. A
/// read needs one, and a write needs two. Neither needs any if the node knows the chosen value.
fn lane(state: &State<Name, Bytes>, operation: &Operation) -> u64 {
    let is_chosen = |name: &Name| matches!(state.get(name), Some(Register::Chosen(_)));
    match operation {
        Operation::Read(name) if !is_chosen(name) => 1,
        Operation::Write { name, .. } if !is_chosen(name) => 2,
        Operation::Read(_) | Operation::Write { .. } | Operation::Status => 0,
    }
}

impl<R: Rules + 'static> runtime::Service<Registers<Name, Bytes, R>> for Service {
    type Request = transport::Request<Operation>;

    fn ask(&mut self, state: &State<Name, Bytes>, client: &Arc<Outbox>, request: Self::Request) {
        let role = match request.query {
            Operation::Write { .. } => ClientRole::Write,
            Operation::Read(_) | Operation::Status => ClientRole::Read,
        };
        let Some(caller) = Caller::new(client, request.number).require(role) else {
            return;
        };
        let is_write = matches!(request.query, Operation::Write { .. });
        let lane = lane(state, &request.query);
        let (key, operation) = match request.query {
            Operation::Status => return caller.answer(Answer::Status(self.status(state))),
            _ if self.pending.refuses(lane, is_write) => return caller.answer(Answer::Full),
            Operation::Write { .. } if self.pending.disk.is_low() => {
                return caller.answer(Answer::DiskNearlyFull);
            }
            Operation::Write { name, value }
                if name.len() <= NAME_MAX && value.len() <= VALUE_MAX =>
            {
                (name, replication::Operation::Write(value))
            }
            Operation::Read(name) if name.len() <= NAME_MAX => (name, replication::Operation::Read),
            Operation::Write { .. } | Operation::Read(_) => {
                return caller.answer(Answer::TooLong);
            }
        };
        let value = match &operation {
            replication::Operation::Write(value) => value.len(),
            replication::Operation::Read => 0,
        };
        let bytes = key.len() + value;
        self.pending.accept(lane, caller, bytes, (key, operation));
    }

    fn value_checks(&self) -> Option<ValueChecks<Registers<Name, Bytes, R>>> {
        None
    }

    fn wire(&self) -> Wire<Message<Name, Bytes>> {
        Wire::without_repeats()
    }

    fn screen(&mut self, message: Message<Name, Bytes>) -> Option<Message<Name, Bytes>> {
        (!self.pending.disk.is_exhausted()).then_some(message)
    }

    fn submit(&mut self, _: &State<Name, Bytes>) -> Vec<Request<Name, Bytes>> {
        // Tickets are random, so that they differ from those used before a crash.
        let started = self.pending.start(|| fastrand::u64(..), &Answer::Full);
        let request = |(ticket, (key, operation))| Request {
            ticket,
            key,
            operation,
        };
        started.into_iter().map(request).collect()
    }

    fn tell(&mut self, Output { ticket, response }: Output<Option<Bytes>>) {
        let value = response.value().flatten();
        self.pending.answer(ticket, Answer::Holds(value));
    }

    /// Version 1 records need no conversion, because their encoding and meaning are unchanged.
    fn migrate(
        &self,
        log: Version1Log,
    ) -> Result<Vec<RecordOf<Registers<Name, Bytes, R>>>, storage::Error> {
        log.decode()
    }

    fn disk_space(&self) -> DiskSpace {
        self.pending.disk.clone()
    }

    fn leave(&mut self, _: &State<Name, Bytes>) -> bool {
        true
    }

    fn turned(&mut self, state: &State<Name, Bytes>) {
        self.registers.set(state.len() as f64);
        self.pending.count();
        self.resend.update(state);
    }

    fn inspect(&mut self, inspection: Inspection<'_, Registers<Name, Bytes, R>>) {
        if let Inspection::Levels(_, levels) = inspection {
            self.pending.add_levels(levels);
            self.resend.add_levels(levels);
        }
    }

    fn duration(&mut self, state: &State<Name, Bytes>, timer: &Timer<Name>) -> Duration {
        let duration = draw(self.timeouts.range(state, timer));
        match timer {
            Timer::Decree {
                timer: paxos::Timer::Campaign,
                ..
            } => duration,
            Timer::Decree { key, .. } | Timer::Read(key) => {
                self.resend.stretch(key, duration, self.pending.bytes())
            }
        }
    }
}
