//! The records on a server's disk, and the state that is recovered from them.

use alloc::sync::Arc;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Entries, Index, Log, Snapshot, StateMachine, Term};
use crate::protocol::{DiskState, Permute, ProcessId};

/// A record that a server writes to its disk.
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Permute, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Record<M: StateMachine> {
    /// The current term and the server's vote. They share a record, so that a vote is never durable
    /// without its term.
    Term {
        /// The current term.
        term: Term,
        /// The candidate that received the server's vote in this term.
        voted_for: Option<ProcessId>,
    },
    /// Truncates the log so that its last index is `after`, and then appends entries.
    Append {
        /// The index of the last existing entry to keep.
        after: Index,
        /// The new entries.
        entries: Entries<M::Command>,
    },
    /// A snapshot replaces the part of the log that it covers.
    Snapshot {
        /// The snapshot.
        snapshot: Arc<Snapshot<M>>,
        /// Whether to keep the entries after the snapshot. If not, the whole log is discarded.
        keeps_suffix: bool,
    },
    /// The commit index, written lazily. A restarted server can apply the entries up to it without
    /// waiting for a leader.
    Committed {
        /// The index.
        index: Index,
    },
}

/// The state that a server recovers after a crash: the persistent state of Figure 2, and the
/// snapshot.
#[derive_where(Clone, Default, Eq, Hash, PartialEq)]
#[derive(Permute)]
pub struct Durable<M: StateMachine> {
    /// The latest term that the server has seen.
    pub term: Term,
    /// The candidate that received the server's vote in that term.
    pub voted_for: Option<ProcessId>,
    /// The entries after the snapshot.
    pub log: Log<M::Command>,
    /// The latest snapshot.
    pub snapshot: Option<Arc<Snapshot<M>>>,
}

impl<M: StateMachine> DiskState for Durable<M> {
    type Record = Record<M>;

    fn apply(&mut self, record: &Record<M>) {
        match record {
            Record::Term { term, voted_for } => {
                self.term = *term;
                self.voted_for = *voted_for;
            }
            Record::Append { after, entries } => {
                self.log.truncate(*after);
                self.log.extend(entries);
            }
            Record::Committed { index } => self.log.mark_committed(*index),
            Record::Snapshot {
                snapshot,
                keeps_suffix,
            } => {
                self.log.put_behind(snapshot.last, *keeps_suffix);
                self.snapshot = Some(Arc::clone(snapshot));
            }
        }
    }

    fn records(&self) -> Vec<Record<M>> {
        let mut records = Vec::new();
        if (self.term, self.voted_for) != (0, None) {
            records.push(Record::Term {
                term: self.term,
                voted_for: self.voted_for,
            });
        }
        let snapshot = self.snapshot.iter().map(|snapshot| Record::Snapshot {
            snapshot: Arc::clone(snapshot),
            keeps_suffix: false,
        });
        records.extend(snapshot);
        let after = self.log.before().index;
        let (entries, _) = self.log.slice(after + 1, usize::MAX, |_| 0);
        if !entries.is_empty() {
            records.push(Record::Append { after, entries });
        }
        let index = self.log.committed();
        if index > after {
            records.push(Record::Committed { index });
        }
        records
    }

    fn sums_up(record: &Record<M>) -> bool {
        matches!(record, Record::Snapshot { .. })
    }
}
