//! Client requests and the responses to them. Their encoding is part of the wire format.

use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Index, Origin, Term};
use serde::{Deserialize, Serialize};

use super::{Chunk, Command, Query, Reply, Summary};

/// A client request.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Operation {
    /// Opens a session. Answered by [`Answer::Opened`].
    Open {
        /// The client that will own the session.
        client: ClientId,
    },
    /// Changes the map. Answered by [`Answer::Replied`].
    Execute {
        /// The session, and the command's sequence number.
        origin: Origin,
        /// The command.
        command: Command,
    },
    /// Performs a linearizable read. Answered by [`Answer::Replied`].
    Read(Query),
    /// Requests the status of this node, which need not be the leader. Answered by
    /// [`Answer::Status`].
    Status,
    /// Transfers leadership. Answered by [`Answer::Leads`].
    TransferLeadership {
        /// The node that should take over. `None` selects the first follower to catch up.
        to: Option<ProcessId>,
    },
    /// Begins a consistent backup, which includes all writes acknowledged so far. Answered by
    /// [`Answer::Backup`].
    BeginBackup {
        /// A random id that the client has chosen for the backup.
        backup: u64,
    },
    /// Requests one part of a backup. Answered by [`Answer::Part`].
    CopyPart {
        /// The backup's id.
        backup: u64,
        /// The zero-based index of the part.
        part: u64,
    },
    /// Requests the recent hashes of this node's map, to compare replicas. Answered by
    /// [`Answer::Hashes`].
    Hashes,
}

/// A node's answer to a client.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    /// The id of the new session.
    Opened(Index),
    /// The map's reply.
    Replied(Reply),
    /// The node's status.
    Status(Status),
    /// The leader after a leadership transfer.
    Leads(ProcessId),
    /// A backup has begun.
    Backup {
        /// The log index at which the backup was taken, its number of keys and its hash.
        summary: Summary,
        /// The number of parts.
        parts: u64,
    },
    /// A part of a backup.
    Part(Chunk),
    /// The recent [hashes](super::Map::pairs_hash) of the map, oldest first. Each is paired with
    /// the index of the last log entry that it reflects.
    Hashes(Vec<(Index, u64)>),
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
    /// The node is overloaded, or is transferring leadership. The request has no effect.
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
    /// The backup is unknown to the node, or has been discarded.
    NoBackup,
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
    /// The number of keys.
    pub keys: u64,
    /// The match index of each follower. Empty unless the node is the leader.
    pub matched: Vec<(ProcessId, Index)>,
    /// The followers that have lost acknowledged entries, which indicates that their disks were
    /// restored from older copies. Empty unless the node is the leader.
    pub forgetful: Vec<ProcessId>,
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
