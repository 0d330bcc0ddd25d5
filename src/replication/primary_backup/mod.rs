//! Registers at a primary, which applies all writes in one order, with copies at backups that follow it.
//!
//! *Sources.* P. Alsberg, J. Day: *A Principle for Resilient Sharing of Distributed Resources*, ICSE 1976; N. Budhiraja,
//! K. Marzullo, F. Schneider, S. Toueg: *The Primary-Backup Approach*, in: Distributed Systems, 1993.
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
//! A process that has a copy may answer reads itself ([`Reads::Any`]).
//!
//! The members are fixed. Nobody takes the primary's place: while it is down no write ends; nor does any while a backup is down, if
//! replication is [synchronous](Replication::Synchronous).
//!
//! # Once and in order
//!
//! Messages may be lost, so a process forwards a request again until it has the response; and the primary applies a write once,
//! although it may arrive several times. It remembers the tickets of forwarded writes until their process forwards a later write, and
//! says with it that it will not repeat them.
//!
//! A backup has all writes up to a number. It is sent those behind that number in order, one in each message: of each register the last
//! one only. So while a backup catches up, its copies may lack a write that was overwritten since, although they have later ones. Until it
//! has caught up its readers wait: what they see is the state after some write.

use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::{Output, Request, Ticket};
use crate::protocol::{Data, Effects, Input, ProcessId, Protocol, Step, TimerKind, with_timers};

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

/// The most writes that the primary sends a backup again before it has heard of them.
pub const RESENT_MAX: usize = 1024;

/// The time at which the primary responds to a write.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Replication {
    /// Once all backups have it on disk.
    Synchronous,
    /// Once the primary has it on disk.
    Asynchronous,
}

/// The processes that answer reads.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Reads {
    /// The primary.
    Primary,
    /// The process that takes the request, if it has a copy; otherwise the primary.
    Any,
}

/// The processes that have copies, and the times at which requests are answered.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Configuration {
    /// The number of processes. The first is the primary.
    pub processes: u16,
    /// The number of backups: the processes behind the primary. The others have no copy, and forward requests.
    pub backups: u16,
    /// The time at which the primary responds to a write.
    pub replication: Replication,
    /// The processes that answer reads.
    pub reads: Reads,
}

/// The reason why a configuration makes no sense.
#[derive(Clone, Copy, Debug, Eq, Error, PartialEq)]
pub enum ConfigurationError {
    /// There is no primary.
    #[error("primary-backup needs at least 1 process")]
    NoPrimary,
    /// There are not so many processes.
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

/// Registers with names `K` and values `V`, at a primary and its backups.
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
    /// Registers by the published rules.
    ///
    /// # Errors
    ///
    /// If the configuration makes no sense.
    pub fn new(configuration: Configuration) -> Result<Self, ConfigurationError> {
        Self::with_rules(configuration, Published)
    }
}

impl<K: Data, V: Data, R: Rules> PrimaryBackup<K, V, R> {
    /// The same by other rules.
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

    /// The processes that have copies, and the times at which requests are answered.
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
    /// Applies writes.
    Primary(Primary<K, V>),
    /// A backup, or a process without a copy.
    Member(Member<K, V>),
}

/// A message.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message<K, V> {
    /// A process forwards a client's request to the primary.
    Forward {
        /// The request.
        request: Request<K, V>,
        /// The lowest ticket to which the process has no response. It does not forward a lower one again.
        oldest: Ticket,
    },
    /// The primary's response to [`Message::Forward`].
    Respond(Output<Option<V>>),
    /// The primary sends a backup a write.
    Replicate {
        /// The number of the last write that the backup needs to have already: those between were overwritten.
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
    /// The request with this ticket was forwarded, and has no response.
    Forward(Ticket),
    /// Primary: a backup may lack writes.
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

    fn timer_kind(&self, _: &State<K, V>, _: &Timer) -> TimerKind {
        TimerKind::Plain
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
