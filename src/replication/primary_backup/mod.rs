//! Primary–backup registers. The primary orders all writes and replicates them to the backups.
//!
//! *Sources.* P. Alsberg, J. Day: *A Principle for Resilient Sharing of Distributed Resources*,
//! ICSE 1976; N. Budhiraja, K. Marzullo, F. Schneider, S. Toueg: *The Primary-Backup Approach*, in:
//! Distributed Systems, 1993.
//!
//! ```text
//! client       any process                primary                          backups
//! Write(v)  →  Forward                →   applies it, durably
//!                                         Replicate, to each backup    ⇄   Replicated, durably
//! Written   ←  Respond                ←   at once, or once all have it
//!
//! Read      →  Forward                →   Respond with the value
//! ```
//!
//! With [`Reads::Any`], a backup answers reads from its own copy instead of forwarding them.
//!
//! Membership is fixed, and there is no failover. No write completes while the primary is down.
//! With [synchronous](Replication::Synchronous) replication, a backup that is down also blocks
//! writes.
//!
//! # Duplicates and ordering
//!
//! Messages may be lost, so a process resends a request until it receives the response. To apply
//! each write only once, the primary remembers the tickets of forwarded writes. Each write carries
//! its sender's lowest pending ticket, and the primary forgets the tickets below it.
//!
//! The primary numbers the writes and sends them in order, one per message. A lagging backup
//! receives only the latest write to each register, so it may pass through states that the primary
//! never had. It therefore delays reads until it has caught up.

use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::{Output, Request, Ticket};
use crate::protocol::{Data, Effects, Input, ProcessId, Protocol, Step, with_timers};

mod display;
mod member;
mod primary;
mod records;
mod rules;

pub use member::Member;
pub use primary::Primary;
pub use records::{Copies, Durable, Record, Replicated, Written};
pub use rules::{Published, Rules};

/// The primary's id.
pub const PRIMARY: ProcessId = ProcessId(0);

/// The maximum number of writes resent to one backup per timeout.
pub const RESENT_MAX: usize = 1024;

/// Whether the primary waits for the backups before it responds to a write.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Replication {
    /// The primary responds once the write is also durable on all backups.
    Synchronous,
    /// The primary responds as soon as the write is durable on its own disk.
    Asynchronous,
}

/// The processes that answer reads.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Reads {
    /// Only the primary answers reads.
    Primary,
    /// The primary and the backups answer reads locally. Other processes forward them to the
    /// primary.
    Any,
}

/// The cluster size, the replication mode and the read mode.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Configuration {
    /// The number of processes. The first is the primary.
    pub processes: u16,
    /// The number of backups. The backups have the ids `1..=backups`. Any remaining processes store
    /// no registers and only forward requests.
    pub backups: u16,
    /// Whether the primary waits for the backups before it responds to a write.
    pub replication: Replication,
    /// The processes that answer reads.
    pub reads: Reads,
}

/// The reason why a configuration is invalid.
#[derive(Clone, Copy, Debug, Eq, Error, PartialEq)]
pub enum ConfigurationError {
    /// There is no primary.
    #[error("primary-backup needs at least 1 process")]
    NoPrimary,
    /// There are too few processes for a primary and this many backups.
    #[error(
        "{backups} backups and a primary do not fit in {processes} processes: use fewer backups"
    )]
    Backups {
        /// The number of backups.
        backups: u16,
        /// The number of processes.
        processes: u16,
    },
}

/// Registers with primary–backup replication. Keys have type `K`, and values have type `V`.
///
/// ```
/// use quorate::cluster::Cluster;
/// use quorate::protocol::ProcessId;
/// use quorate::replication::primary_backup::{Configuration, PrimaryBackup, Reads, Replication};
/// use quorate::replication::{Operation, Output, Request, Response};
///
/// let configuration = Configuration {
///     processes: 3,
///     backups: 2,
///     replication: Replication::Synchronous,
///     reads: Reads::Any,
/// };
/// let mut cluster = Cluster::new(PrimaryBackup::new(configuration)?, 0);
/// let (writer, reader) = (ProcessId(1), ProcessId(2));
/// cluster.submit(writer, Request { ticket: 1, key: 'x', operation: Operation::Write(7) });
/// cluster.settle();
/// cluster.submit(reader, Request { ticket: 1, key: 'x', operation: Operation::Read });
/// cluster.settle();
/// let [written, read] = [Response::Written, Response::Value(Some(7))].map(|response| Output { ticket: 1, response });
/// assert_eq!(cluster.outputs, [(writer, written), (reader, read)]);
/// # Ok::<(), quorate::replication::primary_backup::ConfigurationError>(())
/// ```
#[derive_where(Clone, Debug; R)]
pub struct PrimaryBackup<K, V, R = Published> {
    configuration: Configuration,
    rules: R,
    registers: core::marker::PhantomData<fn() -> (K, V)>,
}

impl<K: Data, V: Data> PrimaryBackup<K, V> {
    /// Creates the protocol with its default rules, as published in the literature.
    ///
    /// # Errors
    ///
    /// If there are no processes, or too few for the primary and its backups.
    pub fn new(configuration: Configuration) -> Result<Self, ConfigurationError> {
        Self::with_rules(configuration, Published)
    }
}

impl<K: Data, V: Data, R: Rules> PrimaryBackup<K, V, R> {
    /// Like [`Self::new`], but with custom rules.
    ///
    /// # Errors
    ///
    /// See [`PrimaryBackup::new`].
    pub fn with_rules(configuration: Configuration, rules: R) -> Result<Self, ConfigurationError> {
        let Configuration {
            processes, backups, ..
        } = configuration;
        if processes == 0 {
            return Err(ConfigurationError::NoPrimary);
        }
        if backups >= processes {
            return Err(ConfigurationError::Backups { backups, processes });
        }
        Ok(Self {
            configuration,
            rules,
            registers: core::marker::PhantomData,
        })
    }

    /// The cluster size, the replication mode and the read mode.
    pub fn configuration(&self) -> &Configuration {
        &self.configuration
    }

    /// The backups' ids.
    pub fn backups(&self) -> impl Iterator<Item = ProcessId> + use<K, V, R> {
        (1..=self.configuration.backups).map(ProcessId)
    }

    /// Whether a process is a backup.
    pub fn is_backup(&self, process: ProcessId) -> bool {
        process != PRIMARY && process.0 <= self.configuration.backups
    }
}

/// The state of a process, by its role.
#[derive(Clone, Eq, Hash, PartialEq)]
pub enum State<K, V> {
    /// The primary.
    Primary(Primary<K, V>),
    /// A backup, or a process that only forwards requests.
    Member(Member<K, V>),
}

/// A message.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message<K, V> {
    /// A process forwards a client's request to the primary.
    Forward {
        /// The request.
        request: Request<K, V>,
        /// The ticket of the sender's oldest unanswered request. Earlier requests are never resent.
        oldest: Ticket,
    },
    /// The primary's response to [`Message::Forward`].
    Respond(Output<Option<V>>),
    /// The primary sends a write to a backup.
    Replicate {
        /// The backup may apply `write` only if it has the writes up to this sequence number. Any
        /// writes between `after` and `write` have been overwritten, so the primary skips them.
        after: u64,
        /// The write.
        write: Replicated<K, V>,
    },
    /// The response to [`Message::Replicate`].
    Replicated {
        /// The backup has all writes up to this number on disk.
        number: u64,
    },
}

/// A timer of a process.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Timer {
    /// Resends the request with this ticket to the primary.
    Forward(Ticket),
    /// The primary resends the writes that a backup has not acknowledged.
    Replicate,
}

impl<K: Data, V: Data, R: Rules> Protocol for PrimaryBackup<K, V, R> {
    type State = State<K, V>;
    type Message = Message<K, V>;
    type Timer = Timer;
    type Durable = Durable<K, V>;
    type Request = Request<K, V>;
    type Output = Output<Option<V>>;

    fn processes(&self) -> usize {
        self.configuration.processes.into()
    }

    fn name(&self, process: ProcessId) -> String {
        match process {
            PRIMARY => "primary".into(),
            ProcessId(id) if self.is_backup(process) => format!("backup {id}"),
            ProcessId(id) => format!("process {id}"),
        }
    }

    fn initial(&self, me: ProcessId) -> State<K, V> {
        match me {
            PRIMARY => State::Primary(Primary::default()),
            _ => State::Member(Member::default()),
        }
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut State<K, V>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        if let Input::Receive { from, .. } = &input
            && from.index() >= self.processes()
        {
            return;
        }
        match state {
            State::Primary(primary) => {
                let timers = |primary: &Primary<K, V>| self.primary_timers(primary);
                let step = |primary: &mut Primary<K, V>, input, effects: &mut dyn Effects<Self>| {
                    Step::new(self, me, primary, effects).on_input(input);
                };
                with_timers(primary, timers, input, effects, step);
            }
            State::Member(member) => Step::new(self, me, member, effects).on_input(input),
        }
    }

    fn timers(&self, state: &State<K, V>) -> Vec<Timer> {
        match state {
            State::Primary(primary) => self.primary_timers(primary).to_vec(),
            State::Member(member) => member.pending.keys().copied().map(Timer::Forward).collect(),
        }
    }

    fn durable(&self, state: &State<K, V>) -> Durable<K, V> {
        match state {
            State::Primary(Primary {
                copies, applied, ..
            }) => Durable {
                copies: copies.clone(),
                applied: applied.clone(),
            },
            State::Member(member) => Durable {
                copies: member.copies.clone(),
                applied: BTreeMap::new(),
            },
        }
    }
}
