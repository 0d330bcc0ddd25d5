//! The requests of clients and the answers of nodes. Their encoding is the client wire.

use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Index, Origin, Term};
use serde::{Deserialize, Serialize};

use super::{Chunk, Command, Query, Reply, Summary};

/// A request of a client.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Operation {
    /// To open a session. Answered by [`Answer::Opened`].
    Open {
        /// The client.
        client: ClientId,
    },
    /// To change the map. Answered by [`Answer::Replied`].
    Execute {
        /// The session, and the number of the command in it.
        origin: Origin,
        /// The command.
        command: Command,
    },
    /// To read. Answered by [`Answer::Replied`].
    Read(Query),
    /// To get the status of this node, whether it leads or not. Answered by [`Answer::Status`].
    Status,
    /// To transfer leadership. Answered by [`Answer::Leads`].
    TransferLeadership {
        /// The target. `None`: the first node that has the whole log.
        to: Option<ProcessId>,
    },
    /// To begin a backup: a copy of the map as it is at one index, with all writes that were acknowledged before. Answered by
    /// [`Answer::Backup`].
    BeginBackup {
        /// The number of the backup, which the client has drawn.
        backup: u64,
    },
    /// To copy a part of a backup. Answered by [`Answer::Part`].
    CopyPart {
        /// The number of the backup.
        backup: u64,
        /// The number of the part, from 0.
        part: u64,
    },
    /// To compare the maps of nodes. Answered by [`Answer::Hashes`].
    Hashes,
}

/// A node's answer to a client.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    /// A session, by its name.
    Opened(Index),
    /// The map's reply.
    Replied(Reply),
    /// The node's status.
    Status(Status),
    /// The leader after a leadership transfer.
    Leads(ProcessId),
    /// A backup has begun.
    Backup {
        /// The contents, in short.
        summary: Summary,
        /// The number of parts.
        parts: u64,
    },
    /// A part of a backup.
    Part(Chunk),
    /// The [hash](super::Map::pairs_hash) of the map after each of its latest changes, with the index of the last entry that was applied then.
    Hashes(Vec<(Index, u64)>),
}

/// Why a node does not do what it is asked.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Refusal {
    /// It does not lead. It is not done.
    NotLeader {
        /// The leader, if the node knows one.
        leader: Option<ProcessId>,
    },
    /// It has led when it was asked, and does no more. Whether it is done is not known.
    Deposed {
        /// The leader, if the node knows one.
        leader: Option<ProcessId>,
    },
    /// Too much is under way. It is not done.
    Full,
    /// The session has ended, or never was. It is not done; of the same command asked earlier that is not known.
    Ended,
    /// A key or value is too long. It is not done.
    TooLong {
        /// Of how many bytes a key may be.
        key_max: u64,
        /// Of how many bytes a value may be.
        value_max: u64,
    },
    /// The leadership transfer has failed: there is no such node, or it was not elected in time.
    NotTransferred,
    /// The node does not have this backup, or not any more.
    NoBackup,
    /// The leader's disk is nearly full, or that of a follower which it needs. The request has no effect.
    DiskNearlyFull,
}

/// The status of a node.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Status {
    /// The node.
    pub node: ProcessId,
    /// The node's role in its term.
    pub role: Role,
    /// The latest term that it has seen.
    pub term: Term,
    /// The leader, if the node knows one.
    pub leader: Option<ProcessId>,
    /// The index up to which it has committed, and applied.
    pub commit: Index,
    /// The last index in its log.
    pub last: Index,
    /// The index up to which a snapshot has taken the log's place.
    pub snapshot: Index,
    /// How many keys there are.
    pub keys: u64,
    /// If it leads, up to where the others' logs are known to agree.
    pub matched: Vec<(ProcessId, Index)>,
    /// If it leads, the others that have lost entries which they had acknowledged: their disks are older copies.
    pub forgetful: Vec<ProcessId>,
    /// Whether the node's disk is nearly full. A leader then accepts no writes except deletes.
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
    /// It leads in its term, but no quorum has responded for an election timeout: another node may lead already, in a later term.
    LeaderWithoutQuorum,
}
