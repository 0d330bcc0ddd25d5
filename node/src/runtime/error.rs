//! Why a node does not start, or comes to an end.

use std::io;
use std::sync::Arc;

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
}

impl From<storage::Error> for Error {
    fn from(error: storage::Error) -> Self {
        Self::Storage(Arc::new(error))
    }
}
