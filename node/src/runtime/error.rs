//! Why a node does not start, or comes to an end.

use std::io;
use std::sync::Arc;

use quorate::protocol::ProcessId;
use quorate::raft::ConfigurationError;
use thiserror::Error;

use crate::storage;

/// Why a node does not start, or comes to an end.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// Its disk.
    #[error(transparent)]
    Storage(Arc<storage::Error>),
    /// The trace cannot be written.
    #[error("cannot write the trace: {0}")]
    Trace(io::Error),
    /// The thread that writes has panicked.
    #[error("the thread that writes to the disk has panicked")]
    WriterPanicked,
    /// A setting makes no sense.
    #[error(transparent)]
    Configuration(#[from] ConfigurationError),
    /// A running peer names another store for this node, which has no evidence against that.
    #[error(
        "node {} runs in a cluster of the same name, in which node {} has a different store",
        .peer.0,
        .node.0
    )]
    Contradicted {
        /// This node.
        node: ProcessId,
        /// The peer.
        peer: ProcessId,
    },
}

impl From<storage::Error> for Error {
    fn from(error: storage::Error) -> Self {
        Self::Storage(Arc::new(error))
    }
}
