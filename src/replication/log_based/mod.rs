//! Registers on a replicated log. Each process is a [Raft](crate::raft) server that holds a replica
//! and accepts requests.
//!
//! *Sources.* F. Schneider: *Implementing Fault-Tolerant Services Using the State Machine
//! Approach*, ACM Computing Surveys 22(4), 1990; D. Ongaro: *Consensus: Bridging Theory and
//! Practice*, Stanford, 2014, "the thesis".
//!
//! ```text
//! client       any process                            leader
//! Write(v)  →  Forward                             →  proposes it
//! Written   ←  once its replica has the write      ←  the log, to all processes
//!
//! Read      →  Forward                             →  confirms its leadership (ReadIndex)
//! Value     ←  once its replica catches up         ←  Version of the leader's replica
//! ```
//!
//! Each process answers its clients from its own replica. With [`Reads::Local`], it answers reads
//! without contacting the leader. In that mode, a read may be stale, but clients still see their
//! own writes, and see all writes in log order.
//!
//! A process resends a request after a timeout, and when it learns of a new leader. The leader does
//! not propose a write that is already in its log.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Output, Repeatable, Request, Ticket};
use crate::protocol::{Data, Effects, Input, ProcessId, Protocol, Step, TimerKind};
use crate::raft::{self, Limits, Raft};
use crate::timing::{Durations, ReplicationTimeouts, Timeouts};

pub use crate::raft::ConfigurationError;

mod display;
mod process;
mod replica;
mod rules;

pub use replica::{Part, Reached, Replica, Write};
pub use rules::{Published, Rules};

/// The read mode, which determines whether a read may return a stale value.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Reads {
    /// The latest value, confirmed by the leader. Reads are linearizable.
    Newest,
    /// The value in the local replica, which may be stale.
    Local,
}

/// The cluster size, the read mode and the snapshot threshold.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Configuration {
    /// The number of processes.
    pub processes: u16,
    /// Whether reads are linearizable or may be stale.
    pub reads: Reads,
    /// A process takes a snapshot when its log has more than this many committed entries.
    pub entries_max: u64,
}

/// Registers that are replicated through a Raft log, with keys of type `K` and values of type `V`.
///
/// ```
/// use quorate::cluster::Cluster;
/// use quorate::protocol::ProcessId;
/// use quorate::raft;
/// use quorate::replication::log_based::{Configuration, LogBased, Reads, Timer};
/// use quorate::replication::{Operation, Output, Request, Response};
///
/// let configuration = Configuration { processes: 3, reads: Reads::Newest, entries_max: 1000 };
/// let mut cluster = Cluster::new(LogBased::new(configuration)?, 0);
/// let [leader, writer, reader] = [0, 1, 2].map(ProcessId);
/// cluster.expire(leader, Timer::Raft(raft::Timer::Election));
/// cluster.settle();
/// cluster.submit(writer, Request { ticket: 1, key: 'x', operation: Operation::Write(7) });
/// cluster.settle();
/// cluster.submit(reader, Request { ticket: 1, key: 'x', operation: Operation::Read });
/// cluster.settle();
/// let [written, read] = [Response::Written, Response::Value(Some(7))].map(|response| Output { ticket: 1, response });
/// assert_eq!(cluster.outputs, [(writer, written), (reader, read)]);
/// # Ok::<(), quorate::replication::log_based::ConfigurationError>(())
/// ```
#[derive_where(Clone, Debug; R)]
pub struct LogBased<K: Data, V: Data, R = Published> {
    configuration: Configuration,
    raft: Raft<Replica<K, V>>,
    rules: R,
}

impl<K: Data, V: Data> LogBased<K, V> {
    /// Creates the protocol with its default rules, as published in the literature.
    ///
    /// # Errors
    ///
    /// If there are no processes, or more than [`ProcessSet`](crate::protocol::ProcessSet) holds.
    pub fn new(configuration: Configuration) -> Result<Self, ConfigurationError> {
        Self::with_rules(configuration, Published)
    }
}

impl<K: Data, V: Data, R: Rules> LogBased<K, V, R> {
    /// Like [`Self::new`], but with custom rules.
    ///
    /// # Errors
    ///
    /// See [`LogBased::new`].
    pub fn with_rules(configuration: Configuration, rules: R) -> Result<Self, ConfigurationError> {
        Ok(Self {
            configuration,
            raft: Raft::new(configuration.processes.into(), Limits::default())?,
            rules,
        })
    }
}

/// The state of a process.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct State<K: Data, V: Data> {
    /// The Raft server, whose state machine is the replica.
    pub server: raft::State<Replica<K, V>>,
    /// The requests from this process's clients that have not been answered yet, by ticket.
    pub pending: BTreeMap<Ticket, Pending<K, V>>,
    /// The reads that each process has forwarded to this leader. Each read maps to `None` until a
    /// quorum confirms that this server still leads. The read then maps to the version of the
    /// leader's replica.
    pub reads: BTreeMap<ProcessId, Repeatable<Option<u64>>>,
    /// Whether the replica has every write that this process's clients have observed. False after a
    /// restart, until the process answers a request that went through the leader.
    pub is_current: bool,
}

/// A client request that has not been answered yet.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Pending<K, V> {
    /// The request.
    pub request: Request<K, V>,
    /// For a read, the version that the replica must reach before it answers. `None` for a write,
    /// and for a read that awaits the leader's response.
    pub version: Option<u64>,
}

/// A message.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Message<K: Data, V: Data> {
    /// A message between Raft servers.
    Raft(raft::Message<Replica<K, V>>),
    /// A process forwards a client's request to the leader.
    Forward {
        /// The request.
        request: Request<K, V>,
        /// The ticket of the sender's oldest unanswered request. Earlier requests are never resent.
        oldest: Ticket,
    },
    /// The leader's response to a forwarded read.
    Version {
        /// The read's ticket.
        ticket: Ticket,
        /// The version that the receiver's replica must reach before it answers the read.
        version: u64,
    },
}

/// A timer of a process.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Timer {
    /// One of the Raft server's timers.
    Raft(raft::Timer),
    /// Resends the request with this ticket to the leader.
    Forward(Ticket),
}

impl<K: Data, V: Data, R: Rules> Protocol for LogBased<K, V, R> {
    type State = State<K, V>;
    type Message = Message<K, V>;
    type Timer = Timer;
    type Durable = raft::Durable<Replica<K, V>>;
    type Request = Request<K, V>;
    type Output = Output<Option<V>>;

    fn processes(&self) -> usize {
        self.configuration.processes.into()
    }

    fn name(&self, process: ProcessId) -> String {
        self.raft.name(process)
    }

    fn initial(&self, me: ProcessId) -> State<K, V> {
        State {
            server: self.raft.initial(me),
            pending: BTreeMap::new(),
            reads: BTreeMap::new(),
            is_current: false,
        }
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut State<K, V>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        Step::new(self, me, state, effects).on_input(input);
    }

    fn timers(&self, state: &State<K, V>) -> Vec<Timer> {
        let server = self.raft.timers(&state.server).into_iter();
        let pending = state.pending.iter();
        let waiting = pending.filter(|(_, pending)| pending.waits_for_leader());
        let forward = waiting.map(|(ticket, _)| Timer::Forward(*ticket));
        server.map(Timer::Raft).chain(forward).collect()
    }

    fn default_timeout(&self, state: &State<K, V>, timer: &Timer) -> Option<Durations> {
        match timer {
            Timer::Raft(timer) => self.raft.default_timeout(&state.server, timer),
            Timer::Forward(_) => Some(ReplicationTimeouts::default().range(state, timer)),
        }
    }

    fn timer_kind(&self, state: &State<K, V>, timer: &Timer) -> TimerKind {
        match timer {
            Timer::Raft(timer) => self.raft.timer_kind(&state.server, timer),
            Timer::Forward(_) => TimerKind::Plain,
        }
    }

    fn durable(&self, state: &State<K, V>) -> Self::Durable {
        self.raft.durable(&state.server)
    }
}
