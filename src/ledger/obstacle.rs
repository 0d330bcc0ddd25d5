//! Why a transfer or a balance is not to be had, and how people read that.

use alloc::string::String;
use core::fmt::{self, Display};

use serde::{Deserialize, Serialize};

use crate::atomic_commit::TransactionId;

/// Why something is not done.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Obstacle {
    /// The account is locked by another transaction.
    Locked {
        /// The account.
        account: String,
        /// The transaction that has locked it.
        by: TransactionId,
    },
    /// There is not so much on the account, or, if it is to have more, no number for it.
    Insufficient {
        /// The account.
        account: String,
    },
    /// A transfer changes at least one account, and each once.
    Malformed,
    /// The process asked has another role, or another's accounts.
    Role,
    /// The transaction was given up: somebody did not work in time.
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
