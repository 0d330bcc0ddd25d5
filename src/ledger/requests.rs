//! The interface to the application.

use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::Obstacle;
use crate::atomic_commit::{Decision, TransactionId};

/// An amount of money, in the smallest unit of the currency.
pub type Amount = i64;

/// A request id. The response carries the same id, so that the client can match the two.
pub type Ticket = u64;

/// A change to an account's balance. Every account starts with a balance of 0.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Change {
    /// The account.
    pub account: String,
    /// The amount that is added; negative for a withdrawal.
    pub by: Amount,
}

/// A request from the application.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Request {
    /// Asks the coordinator to apply the changes atomically. Answered by [`Output::Finished`].
    Transfer {
        /// The id of the client's request.
        ticket: Ticket,
        /// At least one change, and at most one per account.
        changes: Vec<Change>,
    },
    /// Asks a shard for the balance of an account. Answered by [`Output::Balance`].
    Balance {
        /// The id of the client's request.
        ticket: Ticket,
        /// The account.
        account: String,
    },
}

/// An output of a process.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Output {
    /// The coordinator reports the outcome of a transfer.
    Finished {
        /// The id of the client's request.
        ticket: Ticket,
        /// The transaction, if one was begun.
        transaction: Option<TransactionId>,
        /// The outcome.
        decision: Decision,
        /// The reason for the abort, if the transfer was aborted before voting began.
        obstacle: Option<Obstacle>,
    },
    /// A shard responds to a balance query.
    Balance {
        /// The id of the client's request.
        ticket: Ticket,
        /// The balance, or the reason why it is unavailable, such as a transaction in doubt.
        balance: Result<Amount, Obstacle>,
    },
    /// The shard has voted Yes, and is in doubt until it learns the outcome.
    Prepared(TransactionId),
    /// A shard reports the outcome of a transaction.
    Decided(TransactionId, Decision),
}
