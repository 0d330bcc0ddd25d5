//! A process's replica: the state machine that applies the log.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use crate::protocol::{Data, ProcessId};
use crate::raft::{Entry, StateMachine};
use crate::replication::{Origin, Repeatable, Ticket};

/// The state of the registers after a prefix of the log has been applied.
#[derive(Clone, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Replica<K, V> {
    /// The number of writes that were applied.
    pub version: u64,
    /// The value of each register that was written.
    pub registers: BTreeMap<K, V>,
    /// The tickets of applied writes that each process may still resend. Used to detect duplicates.
    pub applied: BTreeMap<ProcessId, Repeatable<()>>,
}

/// A write, as stored in the log.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Write<K, V> {
    /// The process that received the write from a client, and the request's ticket.
    pub origin: Origin,
    /// The register.
    pub key: K,
    /// The value.
    pub value: V,
}

impl<K, V> Write<K, V> {
    /// Whether `entry` holds the write that `process` forwarded with `ticket`.
    pub fn is_in(entry: &Entry<Self>, process: ProcessId, ticket: Ticket) -> bool {
        match entry {
            Entry::Command { command, .. } => {
                (command.origin.process, command.origin.ticket) == (process, ticket)
            }
            _ => false,
        }
    }
}

/// The state machine's reply to a read or a write. It reports the replica's version.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Reached {
    /// The process that received the request from a client.
    pub process: ProcessId,
    /// The request's ticket.
    pub ticket: Ticket,
    /// The replica's version just after the request was executed.
    pub version: u64,
}

/// One chunk of a replica's snapshot.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Part<K, V> {
    /// The value of [`Replica::version`]. This is always the first chunk.
    Version(u64),
    /// A register.
    Register(K, V),
    /// One process's entry in [`Replica::applied`].
    Applied(ProcessId, Repeatable<()>),
}

impl<K, V> Replica<K, V> {
    /// Whether the replica remembers applying the write that `process` forwarded with `ticket`. The
    /// replica forgets a write once `process` reports that the write will not be resent.
    pub fn has_applied(&self, process: ProcessId, ticket: Ticket) -> bool {
        let applied = self.applied.get(&process);
        applied.is_some_and(|applied| applied.outcomes.contains_key(&ticket))
    }

    /// Whether `process` has stopped resending `ticket`. The replica learns this from later writes,
    /// which carry their sender's oldest pending ticket.
    pub fn is_past(&self, process: ProcessId, ticket: Ticket) -> bool {
        let applied = self.applied.get(&process);
        applied.is_some_and(|applied| ticket < applied.oldest)
    }
}

impl<K: Data, V: Data> StateMachine for Replica<K, V> {
    type Command = Write<K, V>;
    /// Identifies a read by the process that forwarded it and by its ticket.
    type Query = (ProcessId, Ticket);
    type Reply = Reached;
    type Chunk = Part<K, V>;

    fn apply(&mut self, write: &Write<K, V>) -> Reached {
        let Origin {
            process,
            ticket,
            oldest,
        } = write.origin;
        self.version += 1;
        self.registers
            .insert(write.key.clone(), write.value.clone());
        let _ = (self.applied.entry(process).or_default()).note(ticket, oldest, ());
        self.query(&(process, ticket))
    }

    fn query(&self, &(process, ticket): &(ProcessId, Ticket)) -> Reached {
        Reached {
            process,
            ticket,
            version: self.version,
        }
    }

    fn snapshot(&self) -> Vec<Part<K, V>> {
        let registers = self.registers.iter();
        let registers = registers.map(|(key, value)| Part::Register(key.clone(), value.clone()));
        let applied = self.applied.iter();
        let applied = applied.map(|(process, applied)| Part::Applied(*process, applied.clone()));
        let version = core::iter::once(Part::Version(self.version));
        version.chain(registers).chain(applied).collect()
    }

    fn restore(parts: &[Part<K, V>]) -> Option<Self> {
        let (Part::Version(version), parts) = parts.split_first()? else {
            return None;
        };
        let mut replica = Self {
            version: *version,
            ..Self::default()
        };
        for part in parts {
            match part {
                Part::Version(_) => return None,
                Part::Register(key, value) => {
                    replica.registers.insert(key.clone(), value.clone());
                }
                Part::Applied(process, applied) => {
                    replica.applied.insert(*process, applied.clone());
                }
            }
        }
        Some(replica)
    }
}
