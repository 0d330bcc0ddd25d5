//! Client requests and the responses to them, for any machine. Their encoding is part of the wire
//! format.

use std::fmt::Debug;

use bytes::Bytes;
use quorate::protocol::{Data, ProcessId};
use quorate::raft::{ClientId, Index, Origin, Term};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The types that a machine's clients send and receive.
pub trait Values: Debug + 'static {
    type Command: Data;
    type Query: Data;
    type Reply: Data;
    /// [`Answer`], or an enum that appends variants to it.
    type Answer: Debug + DeserializeOwned + Serialize + Send + Sync + 'static;

    /// Fails for an appended variant.
    fn common(answer: Self::Answer) -> Result<Answer<Self::Reply>, Self::Answer>;
}

/// Values that are already encoded. All machines of users share them, and therefore one client.
#[derive(Debug)]
pub(crate) struct Encoded;

impl Values for Encoded {
    type Command = Bytes;
    /// `None` only confirms the leadership.
    type Query = Option<Bytes>;
    /// The error says why the reply cannot be sent.
    type Reply = Result<Bytes, String>;
    type Answer = Answer<Self::Reply>;

    fn common(answer: Self::Answer) -> Result<Self::Answer, Self::Answer> {
        Ok(answer)
    }
}

pub(crate) type OperationOf<V> = Operation<<V as Values>::Command, <V as Values>::Query>;

/// A client's request, with a command `C` or a query `Q`. Only the key-value store has backups,
/// ranges and hashes.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Operation<C, Q> {
    /// Opens a session. Answered by `Answer::Opened`.
    Open {
        /// The client that will own the session.
        client: ClientId,
    },
    /// Changes the machine. Answered by `Answer::Replied`.
    Execute {
        /// The session, and the command's sequence number.
        origin: Origin,
        /// The command.
        command: C,
    },
    /// Performs a linearizable read. Answered by `Answer::Replied`.
    Read(Q),
    /// Requests the status of this node, which need not be the leader. Answered by
    /// `Answer::Status`.
    Status,
    /// Transfers leadership. Answered by `Answer::Leads`.
    TransferLeadership {
        /// The node that should take over. `None` selects the first follower to catch up.
        to: Option<ProcessId>,
    },
    /// Begins a consistent backup, which includes all writes acknowledged so far. Answered by
    /// `Answer::Backup`.
    BeginBackup {
        /// A random id that the client has chosen for the backup.
        backup: u64,
    },
    /// Requests one part of a backup. Answered by `Answer::Part`.
    CopyPart {
        /// The backup's id.
        backup: u64,
        /// The zero-based index of the part.
        part: u64,
    },
    /// Requests the recent hashes of this node's map, to compare replicas. Answered by
    /// `Answer::Hashes`.
    Hashes,
    /// On the wire, this position is taken by a call with the version of the client's roster.
    #[doc(hidden)]
    Versioned(Never),
    /// Performs a linearizable read, like `Read`. If further pages follow within the query's limit,
    /// the node keeps a view of that moment, and answers with `Answer::FirstPage`.
    BeginRange {
        /// A random id that the client has chosen for the range.
        range: u64,
        /// The query for the whole range.
        query: Q,
    },
    /// Requests the next page from a range's view. Answered by `Answer::Replied`.
    ContinueRange {
        /// The range's id.
        range: u64,
        /// The index in `Answer::FirstPage`.
        index: Index,
        /// The query for the rest of the range.
        query: Q,
    },
    /// Ends a backup or a range. Answered by `Answer::Released`.
    ReleaseView(ViewId),
}

/// A type without values.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Never {}

/// The id of a *view*: a snapshot of the map, which a node holds for one reader.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum ViewId {
    /// The view of the backup with this id.
    Backup(u64),
    /// The view of the range with this id.
    Range(u64),
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Answer<R> {
    Opened(Index),
    Replied(R),
    Status(Status),
    Leads(ProcessId),
}

/// The reason why a node refuses a request.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Refusal {
    /// The node is not the leader. The request has no effect.
    NotLeader {
        /// The leader, if the node knows one.
        leader: Option<ProcessId>,
    },
    /// The node lost its leadership while the request was pending. The outcome is unknown.
    Deposed {
        /// The leader, if the node knows one.
        leader: Option<ProcessId>,
    },
    /// The node is overloaded, is transferring leadership, or has no free view. The request has no
    /// effect.
    Full,
    /// The session has expired or never existed. This attempt has no effect, but an earlier attempt
    /// of the same command may have been applied.
    Ended,
    /// A key or a value is too long. The request has no effect.
    TooLong {
        /// The maximum size of a key, in bytes.
        key_max: u64,
        /// The maximum size of a value, in bytes.
        value_max: u64,
    },
    /// The leadership transfer has failed: the target does not exist, or was not elected in time.
    NotTransferred,
    /// The node has no view for this backup or range.
    NoView,
    /// The disk is nearly full on the leader, or on a follower that is needed for a quorum. The
    /// request has no effect.
    DiskNearlyFull,
}

/// The status of a node.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Status {
    /// The node's id.
    pub node: ProcessId,
    /// The node's role in its term.
    pub role: Role,
    /// The node's current term, or its promised ballot with Multi-Paxos.
    pub term: Term,
    /// The leader, if the node knows one.
    pub leader: Option<ProcessId>,
    /// The commit index. All entries up to it have been applied.
    pub commit: Index,
    /// The last index in the node's log.
    pub last: Index,
    /// The last index that the node's snapshot covers, or 0 without a snapshot.
    pub snapshot: Index,
    /// The number of keys, or 0 for a state machine of your own.
    pub keys: u64,
    /// The match index of each follower. Empty unless the node is the leader.
    pub matched: Vec<(ProcessId, Index)>,
    /// Keeps the position of the following field in the encoding.
    pub(super) unused: Vec<ProcessId>,
    /// Whether the node's disk is nearly full. If so, a leader accepts no writes except deletes.
    pub is_disk_low: bool,
}

/// The role of a node in its term.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Role {
    /// A follower.
    Follower,
    /// A candidate or a pre-candidate.
    Candidate,
    /// The leader.
    Leader,
    /// A leader that has not heard from a quorum for an election timeout, and for at least a
    /// second. Another node may already lead a later term.
    LeaderWithoutQuorum,
}
