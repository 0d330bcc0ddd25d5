//! The log records of two-phase commit, and the durable state that replaying them restores.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::{Status, TransactionId};
use crate::protocol::{DiskState, Permute, ProcessId};

/// A log record. A *forced* record must be durable before the process acts on it.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
pub enum Record {
    /// The coordinator began a new epoch for transaction ids. Forced whenever it starts.
    Started {
        /// The epoch.
        epoch: u64,
    },
    /// The coordinator's decision to commit. Forced before the decision is sent.
    Commit {
        /// The transaction.
        transaction: TransactionId,
        /// The participants of the transaction.
        participants: BTreeSet<ProcessId>,
    },
    /// All participants have acknowledged the commit, so the coordinator forgets it. Written
    /// lazily.
    End {
        /// The transaction.
        transaction: TransactionId,
    },
    /// The participant is prepared. Forced before it votes Yes.
    Prepared {
        /// The transaction.
        transaction: TransactionId,
        /// The other participants if cooperative termination is enabled, and otherwise empty.
        peers: BTreeSet<ProcessId>,
    },
    /// The participant has committed. Forced before it acknowledges the commit.
    Committed {
        /// The transaction.
        transaction: TransactionId,
    },
    /// The participant has aborted. Forced for a unilateral abort, and otherwise written lazily.
    Aborted {
        /// The transaction.
        transaction: TransactionId,
    },
    /// The participant has raised its watermark. It forgets the outcomes of transactions with lower
    /// ids, and refuses to begin such transactions. Written lazily.
    Retired {
        /// The new watermark.
        below: TransactionId,
    },
}

/// The state that a process recovers after a crash. The first two fields are a coordinator's, the
/// last two a participant's.
#[derive(Clone, Default, Eq, Hash, PartialEq, Permute)]
pub struct Durable {
    /// The coordinator's last epoch, 0 if it never started.
    pub epoch: u64,
    /// The participants of each committed transaction that has no End record yet.
    pub committed: BTreeMap<TransactionId, BTreeSet<ProcessId>>,
    /// The participant's prepared transactions, and the finished ones that it still remembers.
    pub statuses: BTreeMap<TransactionId, Status>,
    /// The id below which the participant forgets outcomes. It is initially zero.
    pub watermark: TransactionId,
}

impl DiskState for Durable {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Started { epoch } => self.epoch = *epoch,
            Record::Commit {
                transaction,
                participants,
            } => {
                self.committed.insert(*transaction, participants.clone());
            }
            Record::End { transaction } => {
                self.committed.remove(transaction);
            }
            Record::Prepared { transaction, peers } => {
                let peers = peers.clone();
                self.statuses
                    .insert(*transaction, Status::Prepared { peers });
            }
            Record::Committed { transaction } => {
                self.statuses.insert(*transaction, Status::Committed);
            }
            Record::Aborted { transaction } => {
                self.statuses.insert(*transaction, Status::Aborted);
            }
            Record::Retired { below } => {
                forget_finished(&mut self.statuses, *below);
                self.watermark = *below;
            }
        }
    }

    fn records(&self) -> Vec<Record> {
        let Self {
            epoch,
            committed,
            statuses,
            watermark,
        } = self;
        let started = (*epoch > 0).then_some(Record::Started { epoch: *epoch });
        let commits = committed.iter().map(|(transaction, participants)| {
            let (transaction, participants) = (*transaction, participants.clone());
            Record::Commit {
                transaction,
                participants,
            }
        });
        let below = *watermark;
        let retired = (below != TransactionId::default()).then_some(Record::Retired { below });
        let statuses = statuses.iter().filter_map(|(transaction, status)| {
            let transaction = *transaction;
            Some(match status {
                // This status is never written to disk.
                Status::Working => return None,
                Status::Prepared { peers } => {
                    let peers = peers.clone();
                    Record::Prepared { transaction, peers }
                }
                Status::Committed => Record::Committed { transaction },
                Status::Aborted => Record::Aborted { transaction },
            })
        });
        let coordinators = started.into_iter().chain(commits);
        coordinators.chain(retired).chain(statuses).collect()
    }

    fn sums_up(_: &Record) -> bool {
        false
    }
}

/// Forgets the outcomes below a watermark, but keeps the transactions in progress.
pub(super) fn forget_finished(
    statuses: &mut BTreeMap<TransactionId, Status>,
    below: TransactionId,
) {
    let finished = statuses.extract_if(..below, |_, status| status.is_finished());
    finished.for_each(drop);
}
