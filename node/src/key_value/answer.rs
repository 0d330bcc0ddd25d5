//! The answers of the key-value store. Their encoding is part of the wire format.

use quorate::protocol::ProcessId;
use quorate::raft::Index;
use serde::{Deserialize, Serialize};

use super::{Chunk, Command, Map, Query, Reply, Summary};
use crate::log_service::{self, Status, Values};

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
    /// A range of several pages has begun, and the node holds a view for it.
    FirstPage {
        /// The index of the last log entry that the view reflects.
        index: Index,
        /// The first page.
        reply: Reply,
    },
    /// The node no longer holds the view.
    Released,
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
            Answer::Backup { .. }
            | Answer::Part(_)
            | Answer::Hashes(_)
            | Answer::FirstPage { .. }
            | Answer::Released => Err(answer),
        }
    }
}
