//! The log records of three-phase commit, and the durable state that replaying them restores.
//!
//! The committable state is not logged. Recovery would not use it, because a process that crashes
//! while undecided learns the outcome from the others.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::TransactionId;
use crate::protocol::{DiskState, ProcessId};

/// A log record. A *forced* record must be durable before the process acts on it.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Record {
    /// The coordinator began a new epoch for transaction ids. Forced whenever it starts.
    Started {
        /// The epoch.
        epoch: u64,
    },
    /// Forced by the coordinator before it requests votes, and by a participant before it votes
    /// Yes. After a crash, the process cannot decide unilaterally, and must ask the others.
    Prepared {
        /// The transaction.
        transaction: TransactionId,
        /// The transaction's participants, excluding the coordinator.
        participants: BTreeSet<ProcessId>,
    },
    /// The transaction committed. The record is forced, so that a reported commit is not lost even
    /// if all processes crash.
    Committed {
        /// The transaction.
        transaction: TransactionId,
    },
    /// The transaction aborted. The record is forced if this process made the decision, and written
    /// lazily if another process did.
    Aborted {
        /// The transaction.
        transaction: TransactionId,
    },
}

/// The state that a process recovers after a failure.
#[derive(Clone, Default, Eq, Hash, PartialEq)]
pub struct Durable {
    /// The coordinator's last epoch, 0 if it never started.
    pub epoch: u64,
    /// The durable status of each transaction.
    pub transactions: BTreeMap<TransactionId, Remembered>,
}

/// The durable status of a transaction.
#[derive(Clone, Eq, Hash, PartialEq)]
pub enum Remembered {
    /// The transaction is prepared, and its outcome is not known yet.
    Prepared {
        /// The transaction's participants, excluding the coordinator.
        participants: BTreeSet<ProcessId>,
    },
    /// The transaction committed.
    Committed,
    /// The transaction aborted.
    Aborted,
}

impl DiskState for Durable {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        let (transaction, remembered) = match record {
            Record::Started { epoch } => {
                self.epoch = *epoch;
                return;
            }
            Record::Prepared {
                transaction,
                participants,
            } => {
                let participants = participants.clone();
                (transaction, Remembered::Prepared { participants })
            }
            Record::Committed { transaction } => (transaction, Remembered::Committed),
            Record::Aborted { transaction } => (transaction, Remembered::Aborted),
        };
        self.transactions.insert(*transaction, remembered);
    }

    fn records(&self) -> Vec<Record> {
        let epoch = self.epoch;
        let started = (epoch > 0).then_some(Record::Started { epoch });
        let transactions = self.transactions.iter().map(|(transaction, remembered)| {
            let transaction = *transaction;
            match remembered {
                Remembered::Prepared { participants } => Record::Prepared {
                    transaction,
                    participants: participants.clone(),
                },
                Remembered::Committed => Record::Committed { transaction },
                Remembered::Aborted => Record::Aborted { transaction },
            }
        });
        started.into_iter().chain(transactions).collect()
    }

    fn sums_up(_: &Record) -> bool {
        false
    }
}
