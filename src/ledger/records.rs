//! The ledger's log records, and the durable state that replaying them restores.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::{Amount, Change, shard};
use crate::atomic_commit::TransactionId;
use crate::protocol::DiskState;

/// A record that a process writes to disk. `R` is the atomic commit protocol's record type.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Record<R> {
    /// A record of the atomic commit protocol.
    Commitment(R),
    /// A shard's part of a transaction. This record is lazy, but the forced Prepared record follows
    /// it. Both are therefore durable before the shard votes Yes.
    Work {
        /// The transaction.
        transaction: TransactionId,
        /// The changes to the shard's accounts.
        changes: Vec<Change>,
    },
    /// The shard has applied the changes to its balances. Written lazily, after the commit record.
    Applied {
        /// The transaction.
        transaction: TransactionId,
    },
    /// The shard has discarded the changes. Written lazily.
    Dropped {
        /// The transaction.
        transaction: TransactionId,
    },
    /// An account's balance. Compaction writes it in place of the applied changes.
    Balance {
        /// The account.
        account: String,
        /// Its balance.
        balance: Amount,
    },
}

/// The state that a process recovers after a crash. `D` is the atomic commit protocol's part.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Durable<D> {
    /// The state of the atomic commit protocol.
    pub commitment: D,
    /// The balance of each account that was ever changed. Empty on the coordinator.
    pub balances: BTreeMap<String, Amount>,
    /// The changes that have not yet been applied or dropped. Empty on the coordinator.
    pub work: BTreeMap<TransactionId, Vec<Change>>,
}

impl<D: DiskState> DiskState for Durable<D> {
    type Record = Record<D::Record>;

    fn apply(&mut self, record: &Record<D::Record>) {
        match record {
            Record::Commitment(record) => self.commitment.apply(record),
            Record::Work {
                transaction,
                changes,
            } => {
                self.work.insert(*transaction, changes.clone());
            }
            Record::Applied { transaction } => {
                let changes = self.work.remove(transaction).unwrap_or_default();
                shard::change(&mut self.balances, &changes);
            }
            Record::Dropped { transaction } => {
                self.work.remove(transaction);
            }
            Record::Balance { account, balance } => {
                self.balances.insert(account.clone(), *balance);
            }
        }
    }

    fn records(&self) -> Vec<Record<D::Record>> {
        let work = self.work.iter().map(|(transaction, changes)| {
            let (transaction, changes) = (*transaction, changes.clone());
            Record::Work {
                transaction,
                changes,
            }
        });
        let balances = self.balances.iter().map(|(account, balance)| {
            let (account, balance) = (account.clone(), *balance);
            Record::Balance { account, balance }
        });
        let commitment = self.commitment.records().into_iter();
        let commitment = commitment.map(Record::Commitment);
        work.chain(balances).chain(commitment).collect()
    }

    fn sums_up(record: &Record<D::Record>) -> bool {
        match record {
            Record::Commitment(record) => D::sums_up(record),
            Record::Work { .. }
            | Record::Applied { .. }
            | Record::Dropped { .. }
            | Record::Balance { .. } => false,
        }
    }
}
