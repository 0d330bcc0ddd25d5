//! A replicated map from keys to values, over Raft or Multi-Paxos.
//!
//! [`Map`] is the state machine. [`KeyValue`] is a node's service: it batches the requests of each
//! iteration of the event loop into one proposal and one round of reads. [`Client`] finds the
//! leader, retries requests, and reports unknown outcomes.
//!
//! Within a [`Session`], a write is applied at most once, however often it is retried. Reads are
//! linearizable, and all pages of a [range](Client::range) show one moment.
//!
//! [`MemberService`] wraps [`KeyValue`] for a Raft cluster, which can [change](Client::change) its
//! members. [`assemble`] builds a node with that service. [`assemble_multi_paxos`] builds a node
//! for a Multi-Paxos cluster, whose members are fixed.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use quorate::multi_paxos::MultiPaxos;
use quorate::raft::Raft;

use crate::log_service;

mod answer;
mod assembly;
mod backup;
mod backup_file;
mod client;
mod machine;
mod map;
mod migration;
mod packed;
mod page;
mod pairs;
mod readers;
mod recovery;
mod views;

pub use crate::log_service::{
    KeyValueSettings, Located, MemberSettings, Overview, Progress, Refusal, Role, StartError,
    Startup, Status, ViewId,
};
pub use answer::Answer;
pub use assembly::{assemble, assemble_multi_paxos};
pub use backup::{Backup, Summary};
pub use backup_file::{BackupError, BackupHeader, BackupReader, BackupWriter};
pub use client::{Client, Session};
pub use map::Map;
pub use pairs::Chunk;
pub use quorate::roster::Change;
pub use readers::{Download, Pages};
pub use recovery::Survivor;

/// A node's key-value service, on Raft or Multi-Paxos.
pub type KeyValue = log_service::LogService<Map>;

/// [`KeyValue`] with Raft's membership changes.
pub type MemberService = log_service::MemberService<Map>;

/// A client's request. The page on the wire protocol describes each variant.
pub type Operation = log_service::OperationOf<Map>;

/// The protocol that the nodes of a Raft cluster run.
pub type Protocol = Raft<Map>;

/// The name by which nodes and clients identify the Raft-based protocol in handshakes.
pub const PROTOCOL: &str = crate::compatibility::RAFT_KEY_VALUE;

/// The protocol of the nodes that [`assemble_multi_paxos`] builds.
pub type MultiPaxosProtocol = MultiPaxos<Map>;

/// The name of [`MultiPaxosProtocol`] in handshakes and stores.
pub const MULTI_PAXOS: &str = "multi-paxos key-value";

/// The maximum size of a key, in bytes.
pub const KEY_MAX: usize = 1 << 10;
/// The maximum size of a value, in bytes.
pub const VALUE_MAX: usize = 1 << 20;

/// A command that changes the map.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Command {
    /// Sets the value of a key. Answered by [`Reply::Done`].
    Put {
        /// The key.
        #[serde(deserialize_with = "packed::deserialize")]
        key: Bytes,
        /// The value.
        #[serde(deserialize_with = "packed::deserialize")]
        value: Bytes,
    },
    /// Deletes a key. Answered by [`Reply::Swapped`], which says whether the key existed.
    Delete {
        /// The key.
        key: Bytes,
    },
    /// Sets or deletes a key if it has the expected value. Answered by [`Reply::Swapped`].
    CompareAndSwap {
        /// The key.
        key: Bytes,
        /// The value that the key must have; `None` if the key must be absent.
        expected: Option<Bytes>,
        /// The new value; `None` removes the key.
        new: Option<Bytes>,
    },
}

/// A read-only query of the map.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Query {
    /// Reads the value of a key. Answered by [`Reply::Value`].
    Get {
        /// The key.
        key: Bytes,
    },
    /// Reads one page of a range of keys and their values, in key order. Answered by
    /// [`Reply::Pairs`]. [`Client::range`] reads all pages.
    Range {
        /// The lower bound, inclusive.
        from: Bytes,
        /// The upper bound, exclusive. `None` means no bound.
        to: Option<Bytes>,
        /// The maximum number of pairs to return. A reply also ends after 32,768 pairs or about
        /// 1 MiB.
        limit: u64,
    },
}

/// The map's reply to a command or a query.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Reply {
    /// The put was applied.
    Done,
    /// For a compare-and-swap, whether the comparison succeeded. For a delete, whether the key
    /// existed.
    Swapped(bool),
    /// The key's value, or `None` if the key is absent.
    Value(Option<Bytes>),
    /// One page of results from a range query.
    Pairs {
        /// The pairs, in ascending order of keys.
        pairs: Vec<(Bytes, Bytes)>,
        /// Whether the range has further pairs. A further query would see a later moment, so use
        /// [`Client::range`] to read them all.
        more: bool,
    },
}
