//! Why an attempt or a request of a client fails.

use std::fmt::{self, Debug, Display};
use std::sync::Arc;

use thiserror::Error;

use super::Error;
use crate::advice;
use crate::backoff::Clue;
use crate::compatibility::{DENIED, WRONG_STORE};

/// The reason why one attempt got no response.
#[derive(Debug)]
pub enum NoAnswer {
    /// The request was not sent, or the node has [denied](Error::Denied) it, or its response is
    /// [unsendable](Error::Unsendable).
    NotConnected(Arc<Error>),
    /// The connection broke after the request was sent.
    Broken,
    /// The request was sent, but timed out.
    Silent,
}

impl NoAnswer {
    /// Whether the failure suggests overload: the node refused or closed the connection, or the
    /// send queue is full.
    pub(crate) fn is_overload(&self) -> bool {
        match self {
            Self::NotConnected(error) => matches!(**error, Error::Refused { .. } | Error::Full),
            Self::Broken => true,
            Self::Silent => false,
        }
    }

    pub(crate) fn clue(&self) -> Clue {
        match self {
            Self::NotConnected(error) => match **error {
                Error::Network(_) | Error::Silent | Error::Closed => Clue::Unreachable,
                Error::Denied { .. }
                | Error::Rejected { .. }
                | Error::OtherApplication { .. }
                | Error::OtherLayout(_) => Clue::Denied,
                _ => Clue::Reason,
            },
            Self::Broken | Self::Silent => Clue::Unanswered,
        }
    }

    pub(crate) fn is_denied(&self) -> bool {
        self.clue() == Clue::Denied
    }

    /// Whether the request may have taken effect.
    pub fn is_unknown(&self) -> bool {
        match self {
            Self::NotConnected(error) => matches!(**error, Error::Unsendable { .. }),
            Self::Broken | Self::Silent => true,
        }
    }
}

impl Display for NoAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotConnected(error)
                if matches!(
                    **error,
                    Error::Denied { .. }
                        | Error::WrongStore { .. }
                        | Error::Rejected { .. }
                        | Error::OtherLayout(_)
                        | Error::Unsendable { .. }
                ) =>
            {
                write!(f, "{error}")
            }
            Self::NotConnected(error) => write!(f, "cannot connect: {error}"),
            Self::Broken => write!(f, "the connection was lost before a response arrived"),
            Self::Silent => write!(f, "timed out waiting for a response"),
        }
    }
}

/// The final error of a request, after any retries.
#[derive(Clone, Debug, Eq, PartialEq, Error)]
pub enum CallError {
    /// The request was sent, but its outcome is unknown. It may have taken effect, or may still do
    /// so.
    #[error(
        "the outcome is unknown: the request was sent and may take effect ({why}); read the data \
         to find out"
    )]
    Unknown {
        /// Why the last attempt failed.
        why: String,
    },
    /// The request has no effect on the data, for example because it was rejected, was never sent,
    /// or was a read.
    #[error("the request failed and has no effect: {why}")]
    NotDone {
        /// Why the last attempt failed.
        why: String,
    },
}

impl CallError {
    pub(crate) fn new(is_unknown: bool, why: impl Display) -> Self {
        let why = why.to_string();
        match is_unknown {
            true => Self::Unknown { why },
            false => Self::NotDone { why },
        }
    }

    pub(crate) fn not_done(why: impl Display) -> Self {
        Self::new(false, why)
    }

    /// The same error, with advice for a user's own cluster.
    pub(crate) fn for_library(self) -> Self {
        let is_unknown = matches!(self, Self::Unknown { .. });
        Self::new(is_unknown, advice::for_library(self.why()))
    }

    /// The error for a response that does not match the request. The outcome is unknown.
    pub(crate) fn senseless(answer: &impl Debug) -> Self {
        Self::new(true, format!("unexpected response: {answer:?}"))
    }

    /// Whether the request was denied because of a rejected certificate, a missing role, or a
    /// mismatch between TLS and plain text. It had no effect, and retrying does not help.
    pub fn is_denied(&self) -> bool {
        matches!(self, Self::NotDone { why } if why.starts_with(DENIED))
    }

    /// Whether the request was withheld because the node's store belongs to a different cluster
    /// with the same name.
    pub fn is_wrong_store(&self) -> bool {
        matches!(self, Self::NotDone { why } if why.starts_with(WRONG_STORE))
    }

    /// Why the last attempt failed.
    pub fn why(&self) -> &str {
        match self {
            Self::Unknown { why } | Self::NotDone { why } => why,
        }
    }
}

/// Converts the failure of a request's only attempt into its final error.
impl From<NoAnswer> for CallError {
    fn from(why: NoAnswer) -> Self {
        Self::new(why.is_unknown(), why)
    }
}
