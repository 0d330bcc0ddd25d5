//! The interface between a server and the application: requests and outputs.

use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Alarm, Index, Origin, Position, Proposal, StateMachine, Term, Ticket};
use crate::protocol::{LogEvent, Permute, ProcessId};

/// A request from the application to a server.
#[derive_where(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Permute, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Request<M: StateMachine> {
    /// Leader only: replicate these proposals in order.
    Propose(Vec<Proposal<M::Command>>),
    /// Leader only: perform linearizable reads.
    Read(Vec<(Ticket, M::Query)>),
    /// Any server: take a snapshot of the applied state, and hold it until [`Request::Compact`].
    /// Meanwhile, the application may write a large snapshot to disk in the background.
    TakeSnapshot,
    /// Any server: discard the log entries covered by the snapshot from `TakeSnapshot`. If there is
    /// no such snapshot, the server takes one first.
    Compact,
    /// Leader only: transfer leadership to the given server (thesis §3.10). With `None`, the target
    /// is the first voter that acknowledges the whole log.
    Transfer(Option<ProcessId>),
}

/// A response or notification from a server to the application.
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Permute, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Output<M: StateMachine> {
    /// The server has become leader.
    Leads {
        /// The term in which the server was elected.
        term: Term,
    },
    /// A range of entries, all from the same term, has been committed and applied.
    Committed {
        /// The server's current term.
        by: Term,
        /// The entries' term.
        term: Term,
        /// The index of the first entry.
        first: Index,
        /// The index of the last entry.
        last: Index,
    },
    /// A client's session is open. Only the leader emits this.
    Opened {
        /// The ticket of the client's proposal.
        ticket: Ticket,
        /// The session id, which is the index of the entry that opened the session.
        session: Index,
    },
    /// The reply to a command. If the command is a retry that was already applied, the original
    /// reply is repeated. Only the leader emits this.
    Replied {
        /// The command's session and sequence number.
        origin: Origin,
        /// The state machine's reply.
        reply: M::Reply,
    },
    /// A command was skipped, because its session has expired or never existed. Only the leader
    /// emits this.
    Ended {
        /// The command's session and sequence number.
        origin: Origin,
    },
    /// The answer to a query.
    Answered {
        /// The query's ticket.
        ticket: Ticket,
        /// The state machine's reply.
        reply: M::Reply,
    },
    /// This server has replaced a part of its log by a snapshot.
    Compacted {
        /// The position of the last entry that the snapshot covers.
        last: Position,
    },
    /// The request was rejected and has no effect.
    Refused {
        /// The request.
        request: Request<M>,
        /// The reason.
        why: Refusal,
    },
    /// The leader has sent a snapshot that the state machine cannot restore. This server requests
    /// the snapshot again.
    Malformed {
        /// The position of the last entry that the snapshot covers.
        last: Position,
    },
    /// The server has proof that a disk was rolled back, and has stopped.
    Alarm(Alarm),
}

impl<M: StateMachine> Output<M> {
    /// Implements `Protocol::log_event`.
    pub(crate) fn event(&self) -> Option<LogEvent> {
        match self {
            Self::Committed { .. } => Some(LogEvent::Committed),
            Self::Malformed { .. } => Some(LogEvent::RejectedSnapshot),
            Self::Alarm(alarm) => Some(LogEvent::Alarm(*alarm)),
            _ => None,
        }
    }
}

/// Why a server rejects a request.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
pub enum Refusal {
    /// The server is not the leader, or lost its leadership while the request was pending.
    NotLeader {
        /// The current leader, if the server knows it.
        leader: Option<ProcessId>,
    },
    /// Too many requests are pending: retry later.
    Full,
    /// The request is too large, so retrying cannot help: split it into smaller requests.
    TooMuch {
        /// The maximum number of proposals or queries in one request. It is 0 for a membership
        /// change that is never valid, because it names an unknown id or leaves no voter.
        max: u64,
    },
    /// A leadership transfer is under way: retry soon.
    Transferring,
    /// The leadership transfer has failed: transfers are disabled, there is no eligible target, or
    /// the target was not elected within an election timeout.
    NotTransferred,
}
