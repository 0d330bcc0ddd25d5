//! Messages between processes, and timers.

use alloc::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Decision, Standing, TransactionId, Vote};
use crate::protocol::ProcessId;

/// A message between processes.
///
/// | variant | name in Bernstein, Hadzilacos, Goodman 1987 |
/// | --- | --- |
/// | `Prepare` | VOTE-REQ |
/// | `Vote` | YES, NO |
/// | `PreCommit` | PRE-COMMIT |
/// | `Acknowledge` | ACK |
/// | `Decision` | COMMIT, ABORT |
/// | `Elected` | UR-ELECTED |
/// | `StateRequest` | STATE-REQ |
/// | `StateReport` | state report |
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message {
    /// The coordinator asks a participant to vote.
    Prepare {
        /// The transaction.
        transaction: TransactionId,
        /// The transaction's participants, excluding the coordinator.
        participants: BTreeSet<ProcessId>,
    },
    /// A participant votes.
    Vote {
        /// The transaction.
        transaction: TransactionId,
        /// The vote.
        vote: Vote,
    },
    /// A coordinator announces that all participants have voted Yes.
    PreCommit {
        /// The transaction.
        transaction: TransactionId,
    },
    /// A participant acknowledges PreCommit, and is now committable.
    Acknowledge {
        /// The transaction.
        transaction: TransactionId,
    },
    /// The outcome, announced by a coordinator or sent in response to an inquiry.
    Decision {
        /// The transaction.
        transaction: TransactionId,
        /// The outcome.
        decision: Decision,
    },
    /// Asks the receiver to take over as coordinator. The sender suspects every process with a
    /// lower id than the receiver.
    ///
    /// A waiting participant also sends this message to ask its coordinator for the outcome.
    Elected {
        /// The transaction.
        transaction: TransactionId,
    },
    /// A newly elected coordinator asks a process for its state in the transaction.
    StateRequest {
        /// The transaction.
        transaction: TransactionId,
    },
    /// The response to [`Message::StateRequest`].
    StateReport {
        /// The transaction.
        transaction: TransactionId,
        /// The sender's state: aborted, uncertain, committable or committed.
        standing: Standing,
    },
    /// A process that has failed and recovered asks for the outcome.
    Inquire {
        /// The transaction.
        transaction: TransactionId,
    },
}

impl Message {
    /// The message's transaction.
    pub fn transaction(&self) -> TransactionId {
        match *self {
            Message::Prepare { transaction, .. }
            | Message::Vote { transaction, .. }
            | Message::PreCommit { transaction }
            | Message::Acknowledge { transaction }
            | Message::Decision { transaction, .. }
            | Message::Elected { transaction }
            | Message::StateRequest { transaction }
            | Message::StateReport { transaction, .. }
            | Message::Inquire { transaction } => transaction,
        }
    }
}

/// A timer of a process.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Timer {
    /// The coordinator's deadline for the votes.
    Deadline {
        /// The transaction.
        transaction: TransactionId,
    },
    /// An undecided process resends a message that has not been answered yet.
    Resend {
        /// The transaction.
        transaction: TransactionId,
    },
    /// The failure detector's timeout, after which an undecided process treats `process` as failed.
    Suspect {
        /// The transaction.
        transaction: TransactionId,
        /// The process to suspect when the timer expires.
        process: ProcessId,
    },
    /// A recovering process asks for the outcome again.
    Inquire {
        /// The transaction.
        transaction: TransactionId,
    },
}
