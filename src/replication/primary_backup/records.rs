//! The registers, their log records, and the durable state that is rebuilt from the records.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use crate::protocol::{Data, DiskState, ProcessId};
use crate::replication::{Origin, Repeatable};

/// A register's last write.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Written<V> {
    /// The write's sequence number. All registers share one sequence.
    pub number: u64,
    /// The value.
    pub value: V,
}

/// A write that the primary sends to a backup.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Replicated<K, V> {
    /// The register.
    pub key: K,
    /// The write.
    pub written: Written<V>,
    /// The primary's highest write number at the time it sent this write.
    pub newest: u64,
}

/// A process's copy of the registers. While a backup catches up, its copy may lack earlier writes
/// that the primary has since overwritten.
#[derive(Clone, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Copies<K, V> {
    /// The number of the last applied write, or 0 if there is none.
    pub number: u64,
    /// The highest write number that the primary is known to have assigned. This copy is consistent
    /// once `number` reaches `newest`.
    pub newest: u64,
    /// The latest write to each register. A register that was never written has no entry.
    pub registers: BTreeMap<K, Written<V>>,
}

impl<K: Data, V: Data> Copies<K, V> {
    /// Applies the next write, and returns its number.
    pub(super) fn write(&mut self, key: K, value: V) -> u64 {
        let number = self.number + 1;
        self.replicate(Replicated {
            key,
            written: Written { number, value },
            newest: number,
        });
        number
    }

    /// Applies a write that the primary has sent.
    pub(super) fn replicate(&mut self, write: Replicated<K, V>) {
        self.number = write.written.number;
        self.newest = self.newest.max(write.newest);
        self.registers.insert(write.key, write.written);
    }

    /// Returns the writes after sequence number `number`, oldest first. Overwritten writes are
    /// omitted.
    pub(super) fn since(&self, number: u64) -> Vec<(&K, &Written<V>)> {
        let all = self.registers.iter();
        let mut later: Vec<_> = all.filter(|(_, written)| written.number > number).collect();
        later.sort_unstable_by_key(|(_, written)| written.number);
        later
    }
}

/// A log record. Every record is forced: later messages and responses wait until it is durable.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Record<K, V> {
    /// The primary has applied the next write.
    Write {
        /// The register.
        key: K,
        /// The value.
        value: V,
        /// The forwarding process and its ticket, or `None` if a client wrote directly to the
        /// primary.
        origin: Option<Origin>,
    },
    /// A backup has applied a write.
    Replicated(Replicated<K, V>),
    /// The tickets of a process's applied writes, kept to detect duplicates. Written by compaction.
    Applied(ProcessId, Repeatable<u64>),
}

/// The contents of a process's disk.
#[derive(Clone, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Durable<K, V> {
    /// The registers.
    pub copies: Copies<K, V>,
    /// The tickets of applied writes that each process may still resend. The primary uses them to
    /// detect duplicates. Empty at a backup.
    pub applied: BTreeMap<ProcessId, Repeatable<u64>>,
}

impl<K: Data, V: Data> DiskState for Durable<K, V> {
    type Record = Record<K, V>;

    fn apply(&mut self, record: &Record<K, V>) {
        match record {
            Record::Write { key, value, origin } => {
                let number = self.copies.write(key.clone(), value.clone());
                if let Some(origin) = origin {
                    let its = self.applied.entry(origin.process).or_default();
                    let _ = its.note(origin.ticket, origin.oldest, number);
                }
            }
            Record::Replicated(write) => self.copies.replicate(write.clone()),
            Record::Applied(process, applied) => {
                self.applied.insert(*process, applied.clone());
            }
        }
    }

    /// Returns a separate record for each register, to keep the records small. Replaying a write
    /// sets `copies.number`, so the most recently applied write must be replayed last.
    fn records(&self) -> Vec<Record<K, V>> {
        let mut writes = self.copies.since(0);
        writes.sort_by_key(|(_, written)| written.number == self.copies.number);
        let writes = writes.into_iter().map(|(key, written)| {
            Record::Replicated(Replicated {
                key: key.clone(),
                written: written.clone(),
                newest: self.copies.newest,
            })
        });
        let applied = self.applied.iter();
        let applied = applied.map(|(process, applied)| Record::Applied(*process, applied.clone()));
        writes.chain(applied).collect()
    }

    fn sums_up(_: &Record<K, V>) -> bool {
        false
    }
}
