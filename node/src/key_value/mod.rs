//! A replicated map from keys to values, over Raft or Multi-Paxos.
//!
//! [`Map`] is the state machine: what the log's commands do. [`KeyValue`] is what a node offers to clients: it collects what
//! they ask, so that all of a turn is one proposal and one round of reads, and answers when the process tells. [`Client`] is
//! the other end: it finds the leader, asks again within its session, and says so when an outcome is unknown.
//!
//! Writes are applied once, however often they are asked, within a [`Session`]. Reads are linearizable.
//!
//! [`MemberService`] wraps [`KeyValue`] for a cluster that can [change](Client::change) its members.
//! [`assemble`] builds a node with that service. [`assemble_multi_paxos`] builds one of Multi-Paxos, whose
//! members are fixed. The service knows either protocol as a [`ReplicatedLog`].

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use quorate::multi_paxos::MultiPaxos;
use quorate::raft::Raft;

mod access;
mod assembly;
mod backup;
mod backups;
mod client;
mod compaction;
mod extension;
mod forwarding;
mod map;
mod member_service;
mod metrics;
mod migration;
mod operations;
mod packed;
mod page;
mod pairs;
mod reclaim;
mod recovery;
mod replica;
mod routing;
mod service;
mod settings;
mod space;
mod start;
mod status;
mod transfers;
mod waiting;
mod wire;

pub use assembly::{MemberSettings, assemble, assemble_multi_paxos};
pub use backup::{Backup, BackupError, Summary};
pub use client::{Client, Session};
pub use extension::{MemberRequest, Overview, Progress};
pub use map::Map;
pub use member_service::MemberService;
pub use operations::{Answer, Operation, Refusal, Role, Status};
pub use pairs::Chunk;
pub use quorate::roster::Change;
pub use recovery::Survivor;
pub use replica::{Replica, ReplicatedLog};
pub use service::KeyValue;
pub use settings::KeyValueSettings;
pub use start::{Located, StartError, Startup};

/// The protocol that the nodes run.
pub type Protocol = Raft<Map>;

/// The name of the protocol in the handshakes of nodes and clients.
pub const PROTOCOL: &str = "raft key-value";

/// The protocol of the nodes that [`assemble_multi_paxos`] builds.
pub type MultiPaxosProtocol = MultiPaxos<Map>;

/// The name of that protocol in handshakes and in stores.
pub const MULTI_PAXOS: &str = "multi-paxos key-value";

/// Bytes of the longest key.
pub const KEY_MAX: usize = 1 << 10;
/// Bytes of the longest value.
pub const VALUE_MAX: usize = 1 << 20;

/// A command: it changes the map.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Command {
    /// Gives a key a value. Answered by [`Reply::Done`].
    Put {
        /// The key.
        #[serde(deserialize_with = "packed::deserialize")]
        key: Bytes,
        /// The value.
        #[serde(deserialize_with = "packed::deserialize")]
        value: Bytes,
    },
    /// Takes a key out. Answered by [`Reply::Swapped`]: whether it was there.
    Delete {
        /// The key.
        key: Bytes,
    },
    /// Gives a key a value, or takes it out, if it has the value that is expected. Answered by [`Reply::Swapped`].
    CompareAndSwap {
        /// The key.
        key: Bytes,
        /// The value that the key must have; `None` if the key must be absent.
        expected: Option<Bytes>,
        /// The new value; `None` removes the key.
        new: Option<Bytes>,
    },
}

impl Command {
    /// Whether a nearly full disk refuses the command. Deletes, and the sessions that they need, must
    /// stay possible, because they are the way to get space back.
    fn stores_a_value(&self) -> bool {
        matches!(
            self,
            Self::Put { .. } | Self::CompareAndSwap { new: Some(_), .. }
        )
    }
}

/// A query: it reads the map.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Query {
    /// The value of a key. Answered by [`Reply::Value`].
    Get {
        /// The key.
        key: Bytes,
    },
    /// Keys and their values, in order. Answered by [`Reply::Pairs`].
    Range {
        /// From this key on.
        from: Bytes,
        /// And before this one, if there is one.
        to: Option<Bytes>,
        /// At most so many.
        limit: u64,
    },
}

/// The map's reply to a command or a query.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Reply {
    /// It is done.
    Done,
    /// Whether it was done.
    Swapped(bool),
    /// The value, if the key is there.
    Value(Option<Bytes>),
    /// Keys and values, and whether there are more: ask again from behind the last.
    Pairs {
        /// In order.
        pairs: Vec<(Bytes, Bytes)>,
        /// Whether there are more.
        more: bool,
    },
}
