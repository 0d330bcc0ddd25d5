//! Runtime errors.

use std::io;
use std::sync::Arc;

use quorate::codec;
use quorate::raft::ConfigurationError;
use thiserror::Error;

use crate::storage;

/// An error that stops a node, or prevents it from starting.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// The store has failed.
    #[error(transparent)]
    Storage(Arc<storage::Error>),
    /// The trace cannot be written.
    #[error("cannot write the trace: {0}")]
    Trace(io::Error),
    /// The writer thread has panicked.
    #[error("the thread that writes to the disk has panicked")]
    WriterPanicked,
    /// A setting is invalid.
    #[error(transparent)]
    Configuration(#[from] ConfigurationError),
    /// The process has written a record that does not survive the codec. Nothing that waits for the
    /// record has left the node.
    #[error("a record cannot be stored: {0}")]
    Record(codec::Error),
    /// The process has tried to send a message that does not survive the codec.
    #[error("a message cannot be sent: {0}")]
    Message(codec::Error),
}

impl From<storage::Error> for Error {
    fn from(error: storage::Error) -> Self {
        Self::Storage(Arc::new(error))
    }
}
