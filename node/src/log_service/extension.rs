//! The client protocol, extended for membership changes. Older clients keep working, because the
//! extension only appends variants to the encodings of [`Operation`] and `Result<Answer, Refusal>`.

use std::collections::BTreeMap;

use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Index, Origin};
use quorate::roster::{Change, Roster};
use serde::{Deserialize, Serialize};

use super::{Operation, Refusal, Values};

/// The leader's view of the members.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Overview {
    /// The leader.
    pub leader: ProcessId,
    /// The latest committed membership.
    pub roster: Roster,
    /// The progress of each voter and learner.
    pub progress: BTreeMap<ProcessId, Progress>,
}

/// How far a member has replicated the leader's log.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Progress {
    /// Whether the member is connected, and has responded within two election timeouts.
    pub is_up: bool,
    /// The number of committed entries that the member has not acknowledged.
    pub lag: Index,
    /// If the member is receiving a snapshot, the number of chunks received and the total number.
    pub snapshot: Option<(u64, u64)>,
}

pub(crate) type RequestOf<V> = Request<<V as Values>::Command, <V as Values>::Query>;
pub(super) type CallOf<V> = Call<<V as Values>::Command, <V as Values>::Query>;
pub(super) type ResponseOf<V> = Response<<V as Values>::Answer>;

/// A request on the wire. It repeats the variants of [`Operation`] in the same order, so that their
/// encodings match, and adds `Versioned`.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Request<C, Q, Inner = Call<C, Q>> {
    Open(ClientId),
    Execute(Origin, C),
    Read(Q),
    Status,
    TransferLeadership(Option<ProcessId>),
    BeginBackup(u64),
    CopyPart(u64, u64),
    Hashes,
    /// A call, preceded by the version of the client's roster. A node with a newer roster returns
    /// that roster instead of serving the call.
    Versioned(u64, Inner),
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Call<C, Q> {
    Operation(Operation<C, Q>),
    Overview,
    Change(Change),
}

impl<C, Q> Call<C, Q> {
    /// The request for this call from a client whose roster has this version.
    pub(super) fn versioned(&self, version: u64) -> Request<(), (), &Self> {
        Request::Versioned(version, self)
    }
}

impl<C, Q> Request<C, Q> {
    /// Splits the request into the client's roster version, if it sent one, and the call.
    pub(super) fn into_parts(self) -> (Option<u64>, Call<C, Q>) {
        let operation = match self {
            Self::Versioned(version, call) => return (Some(version), call),
            Self::Open(client) => Operation::Open { client },
            Self::Execute(origin, command) => Operation::Execute { origin, command },
            Self::Read(query) => Operation::Read(query),
            Self::Status => Operation::Status,
            Self::TransferLeadership(to) => Operation::TransferLeadership { to },
            Self::BeginBackup(backup) => Operation::BeginBackup { backup },
            Self::CopyPart(backup, part) => Operation::CopyPart { backup, part },
            Self::Hashes => Operation::Hashes,
        };
        (None, Call::Operation(operation))
    }
}

/// A response on the wire. The first two variants have the encoding of `Result<Answer, Refusal>`.
/// The key-value store sends the others only in response to [`Request::Versioned`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Response<A> {
    Answer(A),
    Refusal(Refusal),
    /// The node has a newer roster than the client, and has ignored the call.
    Outdated(Box<Roster>),
    Overview(Box<Overview>),
    /// The change to this member is committed. A new learner may still have to catch up.
    Accepted(ProcessId),
    /// The leader cannot give a final response yet, so the client should repeat the call.
    Pending,
    /// The call is refused for this reason.
    Rejected(String),
}
