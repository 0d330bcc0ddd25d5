//! Leaderless registers that are read and written at quorums of replicas.
//!
//! *Sources.*
//!
//! - H. Attiya, A. Bar-Noy, D. Dolev: *Sharing Memory Robustly in Message-Passing Systems*, JACM
//!   42(1), 1995 (ABD), for a single writer.
//! - N. Lynch, A. Shvartsman: *Robust Emulation of Shared Memory Using Dynamic Quorum-Acknowledged
//!   Broadcasts*, FTCS 1997, for multiple writers and the names of the phases.
//! - G. DeCandia et al.: *Dynamo: Amazon's Highly Available Key-value Store*, SOSP 2007, for
//!   quorums of any size and read repair.
//!
//! # Operations
//!
//! The process that receives a client's request coordinates the operation. Each version of a
//! register has a [`Tag`], and the version with the highest tag wins.
//!
//! ```text
//! client       coordinator                                            replicas
//! Write(v)  →  query phase: what is the latest tag?               ⇄   Latest, from a read quorum
//!              propagation phase: v, with a tag above it          ⇄   Stored, durably, at a write quorum
//! Written   ←
//!
//! Read      →  query phase: what is the latest version?           ⇄   Latest, from a read quorum
//!              propagation phase, unless a write quorum has it    ⇄   Stored, durably, at a write quorum
//! Value     ←
//! ```
//!
//! If read and write quorums intersect, these registers are linearizable. An operation completes
//! only when a write quorum holds its version, so every later query phase finds that version or a
//! newer one.
//!
//! # Weaker variants
//!
//! Many systems skip a phase to save a round trip. [`Configuration`] offers both shortcuts:
//!
//! - A write may skip the query phase and take its tag from the coordinator's [clock](Tags::Clock).
//!   If that clock is behind, the write loses to an earlier write.
//! - A read may return immediately and leave the propagation to [read repair](Repair::Background).
//!   A later read may then return an older version.
//!
//! A replica misses versions while it is down or partitioned. It catches up when a later read
//! repairs it, or sooner with [hinted handoff](Configuration::hands_off).

use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::{NumberLimit, Output, Request, Ticket};
use crate::protocol::{Data, DiskState, Effects, Input, ProcessId, ProcessSet, Protocol, Step};

mod coordinator;
mod display;
mod hints;
mod replica;
mod rules;

pub use coordinator::{Pending, Phase};
pub use hints::{HANDED_OFF_MAX, Hint, Hints};
pub use rules::{Published, Rules};

/// A version's logical timestamp. The highest tag wins, and no two writes have equal tags.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Tag {
    /// The logical time, starting at 1.
    pub number: u64,
    /// The coordinator of the write.
    pub writer: ProcessId,
    /// The write's ticket, which distinguishes concurrent writes of one coordinator.
    pub ticket: Ticket,
}

/// A version of a register.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Version<V> {
    /// The logical timestamp that orders this version among the others.
    pub tag: Tag,
    /// The value that was written.
    pub value: V,
}

/// How the coordinator chooses a write's tag.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Tags {
    /// The coordinator queries a read quorum for the highest tag, and increments its number.
    Queried,
    /// The coordinator increments the tag of its own stored version. This is correct for a single
    /// writer (Attiya, Bar-Noy, Dolev 1995). With several writers, a write may be lost if its
    /// coordinator has not seen the latest version.
    Clock,
}

/// Whether a read waits for its write-back. A read writes back the latest version unless a write
/// quorum is already known to hold it.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Repair {
    /// The read returns once a write quorum holds the version.
    Awaited,
    /// The read returns immediately, and the stale replicas are updated in the background.
    Background,
}

/// The number of processes, the quorum sizes and the protocol variant.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Configuration {
    /// The number of replicas. They have the ids `0..replicas`, and also coordinate operations.
    pub replicas: u16,
    /// The number of additional processes that coordinate operations but hold no replica.
    pub coordinators: u16,
    /// The number of replicas that a query phase waits for.
    pub read_quorum: u16,
    /// The number of replicas that a propagation phase waits for.
    pub write_quorum: u16,
    /// How the coordinator chooses a write's tag.
    pub tags: Tags,
    /// Whether a read waits for its write-back.
    pub repair: Repair,
    /// Enables hinted handoff (DeCandia et al. 2007, section 4.6). After responding, the
    /// coordinator keeps resending the version until all replicas hold it.
    pub hands_off: bool,
}

/// The reason why a configuration is invalid.
#[derive(Clone, Copy, Debug, Eq, Error, PartialEq)]
pub enum ConfigurationError {
    /// There is no replica, or there are too many.
    #[error("cannot have {0} replicas: use 1 to {max}", max = ProcessSet::PROCESSES_MAX)]
    Replicas(u16),
    /// There are too many coordinators for every process to have a 16-bit id.
    #[error("too many coordinators ({0}): process ids have only 16 bits")]
    Coordinators(u16),
    /// A quorum size is outside `1..=replicas`.
    #[error("invalid quorum of {quorum} among {replicas} replicas: use 1 to {replicas}")]
    Quorum {
        /// The size of the quorum.
        quorum: u16,
        /// The number of replicas.
        replicas: u16,
    },
}

impl Configuration {
    /// Linearizable registers with majority quorums.
    pub fn linearizable(replicas: u16) -> Self {
        let majority = replicas / 2 + 1;
        Self {
            replicas,
            coordinators: 0,
            read_quorum: majority,
            write_quorum: majority,
            tags: Tags::Queried,
            repair: Repair::Awaited,
            hands_off: false,
        }
    }

    fn validate(&self) -> Result<(), ConfigurationError> {
        let replicas = self.replicas;
        if replicas == 0 || usize::from(replicas) > ProcessSet::PROCESSES_MAX {
            return Err(ConfigurationError::Replicas(replicas));
        }
        if replicas.checked_add(self.coordinators).is_none() {
            return Err(ConfigurationError::Coordinators(self.coordinators));
        }
        for quorum in [self.read_quorum, self.write_quorum] {
            if quorum == 0 || quorum > replicas {
                return Err(ConfigurationError::Quorum { quorum, replicas });
            }
        }
        Ok(())
    }
}

/// Quorum-replicated registers, with keys of type `K` and values of type `V`.
///
/// ```
/// use quorate::cluster::Cluster;
/// use quorate::protocol::ProcessId;
/// use quorate::replication::quorum::{Configuration, QuorumRegisters};
/// use quorate::replication::{Operation, Output, Request, Response};
///
/// let registers = QuorumRegisters::new(Configuration::linearizable(3))?;
/// let mut cluster = Cluster::new(registers, 0);
/// let (writer, reader) = (ProcessId(0), ProcessId(2));
/// cluster.submit(writer, Request { ticket: 1, key: 'x', operation: Operation::Write(7) });
/// cluster.settle();
/// cluster.submit(reader, Request { ticket: 1, key: 'x', operation: Operation::Read });
/// cluster.settle();
/// let [written, read] = [Response::Written, Response::Value(Some(7))].map(|response| Output { ticket: 1, response });
/// assert_eq!(cluster.outputs, [(writer, written), (reader, read)]);
/// # Ok::<(), quorate::replication::quorum::ConfigurationError>(())
/// ```
#[derive_where(Clone, Debug; R)]
pub struct QuorumRegisters<K, V, R = Published> {
    configuration: Configuration,
    rules: R,
    registers: core::marker::PhantomData<fn() -> (K, V)>,
}

impl<K: Data, V: Data> QuorumRegisters<K, V> {
    /// Creates registers with the published rules.
    ///
    /// # Errors
    ///
    /// If the number of replicas, the number of coordinators or a quorum size is out of range.
    pub fn new(configuration: Configuration) -> Result<Self, ConfigurationError> {
        Self::with_rules(configuration, Published)
    }
}

impl<K: Data, V: Data, R: Rules> QuorumRegisters<K, V, R> {
    /// Like [`Self::new`], but with custom rules.
    ///
    /// # Errors
    ///
    /// See [`QuorumRegisters::new`].
    pub fn with_rules(configuration: Configuration, rules: R) -> Result<Self, ConfigurationError> {
        configuration.validate()?;
        Ok(Self {
            configuration,
            rules,
            registers: core::marker::PhantomData,
        })
    }

    /// Returns the configuration that the registers were created with.
    pub fn configuration(&self) -> &Configuration {
        &self.configuration
    }

    /// Whether a process holds a replica.
    pub fn is_replica(&self, process: ProcessId) -> bool {
        process.0 < self.configuration.replicas
    }

    /// The replicas that are not in `processes`.
    fn replicas_beyond(
        &self,
        processes: ProcessSet,
    ) -> impl Iterator<Item = ProcessId> + use<K, V, R> {
        let replicas = (0..self.configuration.replicas).map(ProcessId);
        replicas.filter(move |replica| !processes.contains(*replica))
    }
}

/// The state of a process.
#[derive(Clone, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct State<K, V> {
    /// The latest stored version of each register. A process that is not a replica uses this map
    /// only with [`Tags::Clock`], to store its own writes.
    pub versions: BTreeMap<K, Version<V>>,
    /// The unfinished operations that this process coordinates, by ticket.
    pub pending: BTreeMap<Ticket, Pending<K, V>>,
    /// The versions from completed operations that some replica has not acknowledged yet.
    pub hints: Hints<K, V>,
    /// The limit on the tag numbers accepted from other processes.
    pub number_limit: NumberLimit,
}

/// A message between a coordinator and a replica.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message<K, V> {
    /// A coordinator requests a replica's latest version. A write uses only the version's tag.
    Query {
        /// The operation's ticket.
        ticket: Ticket,
        /// The register.
        key: K,
    },
    /// The response to [`Message::Query`].
    Latest {
        /// The operation's ticket.
        ticket: Ticket,
        /// The replica's version, if it has any.
        version: Option<Version<V>>,
    },
    /// A coordinator sends a version. The replica stores it, unless it has a later one.
    Store {
        /// The operation's ticket.
        ticket: Ticket,
        /// The register.
        key: K,
        /// The version.
        version: Version<V>,
    },
    /// The response to [`Message::Store`]: the replica's disk has this version or a later one.
    Stored {
        /// The operation's ticket.
        ticket: Ticket,
    },
}

/// A timer of a coordinator.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Timer {
    /// Resends the messages of the pending operation with this ticket.
    Resend(Ticket),
    /// Resends the versions that are kept for hinted handoff.
    HandOff,
}

/// The record that a process forces to disk when it stores a version.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Record<K, V> {
    /// The register.
    pub key: K,
    /// The version.
    pub version: Version<V>,
}

/// The versions on a disk, by register.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Durable<K, V>(pub BTreeMap<K, Version<V>>);

impl<K: Data, V: Data> DiskState for Durable<K, V> {
    type Record = Record<K, V>;

    fn apply(&mut self, Record { key, version }: &Record<K, V>) {
        self.0.insert(key.clone(), version.clone());
    }

    fn records(&self) -> Vec<Record<K, V>> {
        let versions = self.0.clone().into_iter();
        versions
            .map(|(key, version)| Record { key, version })
            .collect()
    }

    fn sums_up(_: &Record<K, V>) -> bool {
        false
    }
}

impl<K: Data, V: Data, R: Rules> Protocol for QuorumRegisters<K, V, R> {
    type State = State<K, V>;
    type Message = Message<K, V>;
    type Timer = Timer;
    type Durable = Durable<K, V>;
    type Request = Request<K, V>;
    type Output = Output<Option<V>>;

    fn processes(&self) -> usize {
        usize::from(self.configuration.replicas + self.configuration.coordinators)
    }

    fn name(&self, process: ProcessId) -> String {
        match self.is_replica(process) {
            true => format!("replica {}", process.0),
            false => format!("coordinator {}", process.0),
        }
    }

    fn initial(&self, _: ProcessId) -> State<K, V> {
        State::default()
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut State<K, V>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let mut step = Step::new(self, me, state, effects);
        match input {
            Input::Start(Durable(versions)) => {
                step.resume_hand_off(&versions);
                step.state.versions = versions;
            }
            Input::Receive { from, message } => {
                if from.index() < self.processes() {
                    step.on_message(from, message);
                }
            }
            Input::Timeout(Timer::Resend(ticket)) => step.on_resend(ticket),
            Input::Timeout(Timer::HandOff) => step.on_hand_off(),
            Input::Submit(request) => step.on_request(request),
            Input::Durable(_) => {}
        }
    }

    fn timers(&self, state: &State<K, V>) -> Vec<Timer> {
        let resends = state.pending.keys().copied().map(Timer::Resend);
        let hand_off = (!state.hints.is_empty()).then_some(Timer::HandOff);
        resends.chain(hand_off).collect()
    }

    fn durable(&self, state: &State<K, V>) -> Durable<K, V> {
        Durable(state.versions.clone())
    }
}

type RegistersStep<'a, K, V, R> = Step<'a, QuorumRegisters<K, V, R>, &'a mut State<K, V>>;

impl<K: Data, V: Data, R: Rules> RegistersStep<'_, K, V, R> {
    fn on_message(&mut self, from: ProcessId, message: Message<K, V>) {
        let (to_replica, from_replica) = (
            self.protocol.is_replica(self.me),
            self.protocol.is_replica(from),
        );
        match message {
            Message::Query { ticket, key } if to_replica => self.on_query(from, ticket, &key),
            Message::Store {
                ticket,
                key,
                version,
            } if to_replica => self.on_store(from, ticket, key, version),
            Message::Latest { ticket, version } if from_replica => {
                let pending = self.state.pending.get(&ticket);
                let key = pending.map(|pending| pending.key.clone());
                let allows = match (key, &version) {
                    (Some(key), Some(version)) => self.allows(&key, version),
                    _ => true,
                };
                if allows {
                    self.on_latest(from, ticket, version);
                }
            }
            Message::Stored { ticket } if from_replica => self.on_stored(from, ticket),
            // Ignore a request to, or a response from, a process that is not a replica.
            _ => {}
        }
    }

    /// Whether the version's tag is within the [`NumberLimit`]. A rejection raises the limit, so a
    /// genuine version is eventually accepted when it is resent.
    fn allows(&mut self, key: &K, version: &Version<V>) -> bool {
        let held = self.state.versions.get(key);
        let held = held.map_or(0, |held| held.tag.number);
        (self.state.number_limit).allows(version.tag.number, held)
    }
}
