//! The reasons why a ledger request fails, and their error messages.

use alloc::string::String;
use core::fmt::{self, Display};

use serde::{Deserialize, Serialize};

use crate::atomic_commit::TransactionId;

/// The reason why a transfer or a balance query failed.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Obstacle {
    /// The account is locked by another transaction.
    Locked {
        /// The account.
        account: String,
        /// The transaction that has locked it.
        by: TransactionId,
    },
    /// The account has insufficient funds, or its balance would overflow.
    Insufficient {
        /// The account.
        account: String,
    },
    /// The transfer is empty, or names an account twice.
    Malformed,
    /// The process has the wrong role for the request, or does not store the account.
    Role,
    /// A shard did not receive or acknowledge its work in time.
    Late,
}

impl Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Locked { account, by } => write!(
                f,
                "{account} is locked by transaction {by}; if it stays locked, check \
                 `quorate in-doubt`"
            ),
            Self::Insufficient { account } => {
                write!(f, "insufficient funds in {account}, or overflow")
            }
            Self::Malformed => write!(f, "name at least one account, and no account twice"),
            Self::Role => write!(
                f,
                "the node has the wrong role: check that all nodes belong to the same cluster"
            ),
            Self::Late => write!(
                f,
                "a shard did not respond in time: check that all nodes are up"
            ),
        }
    }
}
