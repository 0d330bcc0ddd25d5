//! The ledger's messages and timers.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::{Change, Obstacle};
use crate::atomic_commit::TransactionId;

/// A message between processes. `M` is the atomic commit protocol's message type.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message<M> {
    /// A message of the atomic commit protocol.
    Commitment(M),
    /// The coordinator gives a shard its part of a transaction.
    Work {
        /// The transaction.
        transaction: TransactionId,
        /// The changes to the shard's accounts.
        changes: Vec<Change>,
    },
    /// A shard has locked the accounts, and can make the changes.
    Worked {
        /// The transaction.
        transaction: TransactionId,
    },
    /// A shard cannot make the changes.
    Declined {
        /// The transaction.
        transaction: TransactionId,
        /// The reason.
        obstacle: Obstacle,
    },
    /// The coordinator has aborted a transaction before it asked for votes.
    Abandon {
        /// The transaction.
        transaction: TransactionId,
    },
}

/// A timer that a process sets. `T` is the atomic commit protocol's timer type.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Timer<T> {
    /// A timer of the atomic commit protocol.
    Commitment(T),
    /// Aborts a transaction that has not reached the voting phase in time. On the coordinator, this
    /// timer limits the wait for acknowledgements. On a shard, it limits the wait for Prepare.
    Work(TransactionId),
    /// The coordinator resends the work to the shards that have not acknowledged it.
    Resend(TransactionId),
}
