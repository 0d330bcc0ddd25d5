//! The records on a server's disk, and the state that is recovered from them. Only a snapshot
//! record removes votes, and only from the slots that the snapshot covers.

use alloc::sync::Arc;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Ballot, Log, Slot};
use crate::protocol::DiskState;
use crate::replicated_log::{Entries, Snapshot, StateMachine};

/// A record on a server's disk.
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
#[non_exhaustive]
pub enum Record<M: StateMachine> {
    /// A promise, for all slots.
    Promised {
        /// The server accepts nothing in a lower ballot.
        ballot: Ballot,
        /// The commit index. The server acknowledges committed slots without voting for them in the
        /// new ballot, so it must still know after a restart that they are chosen.
        commit: Slot,
    },
    /// Votes in consecutive slots. Each replaces any older vote in its slot. Later slots are kept.
    Accepted {
        /// The slot before the first vote.
        after: Slot,
        /// The values, with the ballot of the votes.
        entries: Entries<M::Command>,
    },
    /// The slots up to and including this one are chosen, so a restarted server applies them at
    /// once.
    Committed(Slot),
    /// A snapshot replaces the slots that it covers. The promise and all later slots stay.
    Snapshot(Arc<Snapshot<M>>),
}

/// The state that a server recovers after a crash.
#[derive_where(Clone, Default, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub struct Durable<M: StateMachine> {
    /// The highest ballot that the server has promised.
    pub promised: Ballot,
    /// The latest vote in each slot after the snapshot.
    pub log: Log<M::Command>,
    /// The latest snapshot.
    pub snapshot: Option<Arc<Snapshot<M>>>,
}

impl<M: StateMachine> DiskState for Durable<M> {
    type Record = Record<M>;

    fn apply(&mut self, record: &Record<M>) {
        match record {
            Record::Promised { ballot, commit } => {
                self.promised = *ballot;
                self.log.mark_committed(*commit);
            }
            Record::Accepted { after, entries } => self.log.write(*after, entries.clone()),
            Record::Committed(slot) => self.log.mark_committed(*slot),
            Record::Snapshot(snapshot) => {
                self.log.compact(snapshot.last.index, snapshot.last.index);
                self.snapshot = Some(Arc::clone(snapshot));
            }
        }
    }

    fn records(&self) -> Vec<Record<M>> {
        let mut records = Vec::from_iter(self.snapshot.clone().map(Record::Snapshot));
        let (after, ballot, commit) = (self.log.before(), self.promised, self.log.committed());
        if self.log.last() > after {
            let entries = self.log.votes_after(after);
            records.push(Record::Accepted { after, entries });
        }
        if ballot > 0 || commit > after {
            records.push(Record::Promised { ballot, commit });
        }
        records
    }

    fn sums_up(record: &Record<M>) -> bool {
        matches!(record, Record::Snapshot(_))
    }
}
