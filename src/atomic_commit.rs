//! The types that the atomic commit protocols share: transaction ids, votes, decisions, requests
//! and outputs.

use alloc::borrow::ToOwned;
use alloc::collections::BTreeSet;
use alloc::format;
use alloc::string::String;
use core::fmt::{self, Debug, Display};

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::protocol::{Permute, ProcessId};

/// The coordinator's id. Participants are numbered from 1.
pub const COORDINATOR: ProcessId = ProcessId(0);

/// A transaction id. Ids are never reused, and are ordered by epoch, then by number.
#[derive(
    Clone, Copy, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
pub struct TransactionId {
    /// The coordinator's epoch, starting at 1. Each restart of the coordinator begins a new epoch.
    pub epoch: u64,
    /// The sequence number within the epoch, starting at 1.
    pub number: u64,
}

/// A participant's response to a `Prepare` message.
#[derive(
    Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
pub enum Vote {
    /// The participant is prepared. It will follow the decision, even after a crash.
    Yes,
    /// The participant has aborted.
    No,
}

/// A transaction's outcome.
#[derive(
    Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
pub enum Decision {
    /// The transaction's effects are permanent.
    Commit,
    /// The transaction has no effect.
    Abort,
}

/// A request from the application to a process. Each variant names the role that accepts it.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
pub enum Request {
    /// Coordinator: allocate a new transaction id. Answered by [`Output::Begun`].
    Begin,
    /// Participant: start working on this transaction. Answered by [`Output::Working`].
    ///
    /// Submit `Work` only with the transaction's first operation at the participant. If a crash
    /// loses the work, the application may resubmit `Work`, but must then redo all lost operations.
    ///
    /// The participant keeps unprepared work until it receives [`Request::Abort`] or
    /// [`Request::Abandon`].
    Work(TransactionId),
    /// Coordinator: try to commit the transaction, now that all participants have done their work.
    /// Answered by [`Output::Decided`].
    Commit {
        /// The transaction.
        transaction: TransactionId,
        /// All participants that worked on the transaction, at least one. An omitted participant
        /// does not vote, and is not sent the decision. Repeating the request while the coordinator
        /// collects votes has no effect.
        participants: BTreeSet<ProcessId>,
    },
    /// Coordinator or participant: abort the transaction. A coordinator aborts an undecided
    /// transaction if the protocol still allows that. A participant aborts only if it is not yet
    /// prepared.
    Abort(TransactionId),
    /// Coordinator or participant: forget the transaction without writing a log record. Answered by
    /// [`Output::Decided`] if the process is working on the transaction.
    ///
    /// The application promises that it has not requested a commit, and never will. No process will
    /// therefore ask for the outcome.
    Abandon(TransactionId),
}

/// An output from a process to the application. It may be repeated after a restart.
#[derive(
    Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
pub enum Output {
    /// Coordinator: the id of a new transaction.
    Begun(TransactionId),
    /// Participant: work on the transaction has started.
    Working(TransactionId),
    /// Participant: the transaction is prepared. The application must keep the transaction's locks
    /// until the participant learns the decision.
    Prepared(TransactionId),
    /// Coordinator or participant: the final outcome. A participant does not force a received abort
    /// decision to disk. After a crash, it may therefore be in doubt until it receives the decision
    /// again.
    Decided(TransactionId, Decision),
    /// The request was refused and has no effect.
    Refused(TransactionId, Refusal),
}

/// Why a request was refused.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Refusal {
    /// This process does not know the transaction. It was never begun, was lost in a crash, or has
    /// finished and been forgotten.
    Unknown,
    /// The process is prepared, so it can no longer abort unilaterally.
    Prepared,
    /// The transaction has already finished at this process.
    Finished,
    /// The set of participants is empty, or contains a process that is not a participant.
    Participants,
    /// The request is meant for the other role.
    Role,
}

/// An invalid configuration.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Error)]
#[non_exhaustive]
pub enum ConfigurationError {
    /// The number of participants is zero.
    #[error("atomic commit needs at least 1 participant")]
    NoParticipants,
    /// There are over 65,535 participants. Process ids have 16 bits, and the coordinator uses one.
    #[error("atomic commit supports at most 65,535 participants")]
    TooManyParticipants,
}

/// Checks that the number of participants is between 1 and 65,535.
pub(crate) fn participants(count: usize) -> Result<u16, ConfigurationError> {
    match u16::try_from(count) {
        Ok(0) => Err(ConfigurationError::NoParticipants),
        Ok(count) => Ok(count),
        Err(_) => Err(ConfigurationError::TooManyParticipants),
    }
}

/// The display name of a process, such as `participant 2`.
pub fn name(process: ProcessId) -> String {
    match process {
        COORDINATOR => "coordinator".to_owned(),
        ProcessId(number) => format!("participant {number}"),
    }
}

impl Display for TransactionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "t{}.{}", self.epoch, self.number)
    }
}

impl Debug for TransactionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(self, f)
    }
}

impl Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Request::Begin => write!(f, "Begin"),
            Request::Work(transaction) => write!(f, "Work({transaction})"),
            Request::Commit {
                transaction,
                participants,
            } => write!(f, "Commit({transaction} at {participants:?})"),
            Request::Abort(transaction) => write!(f, "Abort({transaction})"),
            Request::Abandon(transaction) => write!(f, "Abandon({transaction})"),
        }
    }
}
