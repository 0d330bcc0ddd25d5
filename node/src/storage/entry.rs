//! Converts the writes of a batch to *entries*, in which each record has its sequence number.

use std::collections::BTreeMap;

use bytes::Bytes;
use quorate::protocol::ProcessId;
use serde::{Deserialize, Serialize};

use super::{Batch, Write, record};

/// A single change to a store. Its encoding is part of store format 4.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Entry {
    /// A record, or a reserved position.
    Record {
        process: u16,
        number: u64,
        bytes: Bytes,
    },
    Begin {
        process: u16,
        begin: Begin,
    },
    /// The encoded roster.
    Roster(Bytes),
}

/// Marks the new start of a process's log. All earlier records become obsolete.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Begin {
    /// The sequence number of the log's first record.
    pub(super) first: u64,
    /// The records that fill the reserved positions, starting at `first`.
    pub(super) head: Vec<Bytes>,
}

impl Begin {
    pub(super) fn at(first: u64) -> Self {
        let head = Vec::new();
        Self { first, head }
    }

    /// The sequence number of the first record after those in `head`.
    pub(super) fn after_head(&self) -> u64 {
        self.first + self.head.len() as u64
    }
}

/// Assigns sequence numbers to records. A process's numbers keep increasing, even when its log is
/// replaced.
#[derive(Debug, Default)]
pub(super) struct Numbering {
    /// The next sequence number for each process.
    pub(super) next: BTreeMap<u16, u64>,
    /// For each process, the sequence number at which its latest reservation starts.
    reserved: BTreeMap<u16, u64>,
}

impl Numbering {
    pub(super) fn entries(&mut self, batch: Batch) -> Vec<Entry> {
        let mut entries = Vec::with_capacity(batch.0.len());
        for (ProcessId(process), write) in batch.0 {
            let next = self.next.entry(process).or_insert(0);
            let first = *next;
            let mut numbered = |bytes: Vec<u8>| {
                *next += 1;
                Entry::Record {
                    process,
                    number: *next - 1,
                    bytes: bytes.into(),
                }
            };
            match write {
                Write::Append(record) => entries.push(numbered(record)),
                Write::Replace(records) | Write::Begin(records) => {
                    let begin = Begin::at(first);
                    entries.push(Entry::Begin { process, begin });
                    entries.extend(records.into_iter().map(numbered));
                }
                Write::Reserve(places) => {
                    self.reserved.insert(process, first);
                    entries.extend((0..places).map(|_| numbered(record::RESERVED.to_vec())));
                }
                Write::Fill(records) => {
                    let first = self.reserved.remove(&process);
                    let begin = Begin {
                        first: first.expect("places were reserved"),
                        head: records.into_iter().map(Bytes::from).collect(),
                    };
                    entries.push(Entry::Begin { process, begin });
                }
                Write::Roster(roster) => entries.push(Entry::Roster(roster.into())),
            }
        }
        entries
    }
}
