//! Why an attempt or a request of a client fails.

use std::fmt::{self, Debug, Display};
use std::sync::Arc;

use thiserror::Error;

use super::Error;
use crate::advice::Audience;
use crate::backoff::Clue;
use crate::cause::{Cause, CauseKind};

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
                | Error::NoTls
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

    /// The cause, with advice that the audience can follow.
    pub(crate) fn cause_for(&self, audience: Audience) -> Cause {
        let error = match self {
            Self::NotConnected(error) => error,
            Self::Broken => return "the connection was lost before a response arrived".into(),
            Self::Silent => return "timed out waiting for a response".into(),
        };
        let text = error.text_for(audience);
        let kind = match **error {
            Error::Denied { .. } | Error::NoTls => CauseKind::Denied,
            Error::WrongStore { .. } => CauseKind::WrongStore,
            Error::Rejected { .. } | Error::OtherLayout(_) | Error::Unsendable { .. } => {
                CauseKind::Other
            }
            _ => return format!("cannot connect: {text}").into(),
        };
        Cause { kind, text }
    }
}

impl Display for NoAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.cause_for(Audience::Command))
    }
}

/// Words the cause for the `quorate` program.
impl From<NoAnswer> for Cause {
    fn from(why: NoAnswer) -> Self {
        why.cause_for(Audience::Command)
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
        why: Cause,
    },
    /// The request has no effect on the data, for example because it was rejected, was never sent,
    /// or was a read.
    #[error("the request failed and has no effect: {why}")]
    NotDone {
        /// Why the last attempt failed.
        why: Cause,
    },
}

impl CallError {
    pub(crate) fn new(is_unknown: bool, why: impl Into<Cause>) -> Self {
        let why = why.into();
        match is_unknown {
            true => Self::Unknown { why },
            false => Self::NotDone { why },
        }
    }

    pub(crate) fn not_done(why: impl Into<Cause>) -> Self {
        Self::new(false, why)
    }

    /// The error for a response that does not match the request. The outcome is unknown.
    pub(crate) fn senseless(answer: &impl Debug) -> Self {
        Self::new(true, format!("unexpected response: {answer:?}"))
    }

    /// Whether the request was denied because of a rejected certificate, a missing role, or a
    /// mismatch between TLS and plain text. It had no effect, and retrying does not help.
    pub fn is_denied(&self) -> bool {
        matches!(self, Self::NotDone { why } if why.kind == CauseKind::Denied)
    }

    /// Whether the request was withheld because the node's store belongs to a different cluster
    /// with the same name.
    pub fn is_wrong_store(&self) -> bool {
        matches!(self, Self::NotDone { why } if why.kind == CauseKind::WrongStore)
    }

    /// Why the last attempt failed.
    pub fn why(&self) -> &str {
        match self {
            Self::Unknown { why } | Self::NotDone { why } => why.as_str(),
        }
    }

    pub(crate) fn into_cause(self) -> Cause {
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
