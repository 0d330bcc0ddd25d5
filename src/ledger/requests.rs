//! The interface to the application.

use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::Obstacle;
use crate::atomic_commit::{Decision, TransactionId};

/// An amount of money, in the smallest unit of the currency.
pub type Amount = i64;

/// A request id, which matches a response to its request.
pub type Ticket = u64;

/// A change of an account's balance. An account that was never changed has the balance 0.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Change {
    /// The account.
    pub account: String,
    /// The amount that is added; negative for a withdrawal.
    pub by: Amount,
}

/// A request of the application.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Request {
    /// Coordinator: makes all these changes, or none. Answered by [`Output::Finished`].
    Transfer {
        /// The request's ticket.
        ticket: Ticket,
        /// At least one change, and at most one per account.
        changes: Vec<Change>,
    },
    /// Shard: reads the balance of an account. Answered by [`Output::Balance`].
    Balance {
        /// The request's ticket.
        ticket: Ticket,
        /// The account.
        account: String,
    },
}

/// An output of a process.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Output {
    /// Coordinator: the outcome of a transfer.
    Finished {
        /// The request's ticket.
        ticket: Ticket,
        /// The transaction, if one was begun.
        transaction: Option<TransactionId>,
        /// The outcome.
        decision: Decision,
        /// Why the transfer was aborted, if that was decided before the participants were asked to
        /// vote.
        obstacle: Option<Obstacle>,
    },
    /// Shard: a balance.
    Balance {
        /// The request's ticket.
        ticket: Ticket,
        /// The balance, or the reason why it is unavailable, such as a transaction in doubt.
        balance: Result<Amount, Obstacle>,
    },
    /// The shard has voted Yes, and is in doubt until it learns the outcome.
    Prepared(TransactionId),
    /// Shard: the outcome of a transaction.
    Decided(TransactionId, Decision),
}
