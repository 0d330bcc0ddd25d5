//! The requests of readers that need several pages of one moment, as the service passes them to
//! the key-value store.

use quorate::raft::Index;

use super::ViewId;

/// A request to begin a backup or a range.
#[derive(Debug)]
pub enum NewView<Q> {
    Backup { backup: u64 },
    Range { range: u64, query: Q },
}

impl<Q> NewView<Q> {
    pub(crate) fn id(&self) -> ViewId {
        match *self {
            Self::Backup { backup } => ViewId::Backup(backup),
            Self::Range { range, .. } => ViewId::Range(range),
        }
    }
}

/// A request for one page of a view.
#[derive(Debug, Eq, PartialEq)]
pub enum PageRequest<Q> {
    Backup { backup: u64, part: u64 },
    Range { range: u64, index: Index, query: Q },
}

impl<Q> PageRequest<Q> {
    pub(crate) fn id(&self) -> ViewId {
        match *self {
            Self::Backup { backup, .. } => ViewId::Backup(backup),
            Self::Range { range, .. } => ViewId::Range(range),
        }
    }
}
