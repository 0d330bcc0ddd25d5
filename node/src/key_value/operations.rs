//! Client requests and the responses to them. Their encoding is part of the wire format.

use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Index, Origin};
use serde::{Deserialize, Serialize};

use super::{Chunk, Command, Map, Query, Reply, Summary};
use crate::log_service::{self, OperationOf, Status, Values};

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

impl Values for Map {
    type Command = Command;
    type Query = Query;
    type Reply = Reply;
    type Answer = Answer;

    fn common(answer: Answer) -> Result<log_service::Answer<Reply>, Answer> {
        match answer {
            Answer::Opened(session) => Ok(log_service::Answer::Opened(session)),
            Answer::Replied(reply) => Ok(log_service::Answer::Replied(reply)),
            Answer::Status(status) => Ok(log_service::Answer::Status(status)),
            Answer::Leads(leader) => Ok(log_service::Answer::Leads(leader)),
            Answer::Backup { .. } | Answer::Part(_) | Answer::Hashes(_) => Err(answer),
        }
    }
}

impl From<Operation> for OperationOf<Map> {
    #[inline]
    fn from(operation: Operation) -> Self {
        match operation {
            Operation::Open { client } => Self::Open { client },
            Operation::Execute { origin, command } => Self::Execute { origin, command },
            Operation::Read(query) => Self::Read(query),
            Operation::Status => Self::Status,
            Operation::TransferLeadership { to } => Self::TransferLeadership { to },
            Operation::BeginBackup { backup } => Self::BeginBackup { backup },
            Operation::CopyPart { backup, part } => Self::CopyPart { backup, part },
            Operation::Hashes => Self::Hashes,
        }
    }
}
