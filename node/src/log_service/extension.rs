//! The client protocol of a cluster that can change its members. It appends variants to the
//! encodings of [`Operation`] and `Result<Answer, Refusal>`, so a client without a roster works too.

use std::collections::BTreeMap;

use quorate::protocol::ProcessId;
use quorate::raft::Index;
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

pub(super) type CallOf<V> = Call<<V as Values>::Command, <V as Values>::Query>;
pub(super) type ResponseOf<V> = Response<<V as Values>::Answer>;

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Call<C, Q> {
    Operation(Operation<C, Q>),
    Overview,
    Change(Change),
}

/// A response on the wire. The first two variants have the encoding of `Result<Answer, Refusal>`.
/// The key-value store sends the others only to a client that states its roster's version.
#[derive(Debug, Serialize, Deserialize)]
pub enum Response<A> {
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
