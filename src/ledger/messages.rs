//! Messages between processes, and timers.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::{Change, Obstacle};
use crate::atomic_commit::TransactionId;

/// A message between processes; `M` is a message of the protocol of atomic commit.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message<M> {
    /// A message of the protocol of atomic commit.
    Commitment(M),
    /// The coordinator gives a shard its part of a transaction.
    Work {
        /// The transaction.
        transaction: TransactionId,
        /// The changes of the shard's accounts.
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

/// A timer of a process; `T` is a timer of the protocol of atomic commit.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Timer<T> {
    /// A timer of the protocol of atomic commit.
    Commitment(T),
    /// The deadline for the work, after which the process aborts. The coordinator waits for the
    /// shards' acknowledgements, and a shard waits for Prepare.
    Work(TransactionId),
    /// The coordinator resends the work to the shards that have not acknowledged it.
    Resend(TransactionId),
}
