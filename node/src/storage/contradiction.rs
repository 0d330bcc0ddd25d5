//! The file `contradicted`, which keeps a node from running on a store that its cluster has
//! contradicted.
//!
//! The proof that stopped the node need not survive a restart. For example, the commit index is
//! written lazily. The file therefore has one line of text that names the cause.

use std::io::{self, ErrorKind};
use std::path::Path;

use quorate::protocol::ProcessId;
use quorate::replicated_log::{Alarm, Index};
use thiserror::Error;

use super::{Error, Integrity, directory};
use crate::environment::{Access, file_system};

/// The name of the file that records a [`Contradiction`].
pub const CONTRADICTED_FILE_NAME: &str = "contradicted";

/// The beginnings of the lines for the two alarms. The entry's index follows.
const LOST: &str = "lost entry ";
const COMMITTED: &str = "contradicted entry ";
/// The end of the line for [`Contradiction::OtherStore`].
const OTHER_STORE: &str = "has a different store";
/// No more of the file is read.
const BYTES_MAX: u64 = 256;

/// Why a node must not run on its store again.
#[derive(Clone, Debug, Eq, Error, PartialEq)]
#[non_exhaustive]
pub enum Contradiction {
    /// A running peer has recorded a different store id (incarnation) for this node, so this node
    /// may have lost its data. The text names both nodes.
    #[error("{0}")]
    OtherStore(String),
    /// The store lacks the entry with this index, which the node has acknowledged.
    #[error(
        "this store is an older copy: it lacks entry {0}, which the node has acknowledged. The node \
         must not run on it, because it could help elect a leader that lacks acknowledged writes"
    )]
    OlderCopy(Index),
    /// A leader has contradicted the entry with this index, which the node has committed.
    #[error(
        "the leader contradicts entry {0}, which this node has committed, so some node has run \
         on an older copy of its directory. This store may hold the only copy of acknowledged \
         writes, so keep it"
    )]
    OnlyCopy(Index),
    /// The file does not name the cause, for example because the disk was full.
    #[error(
        "the file `contradicted` shows that a peer has contradicted this node, and the node's last \
         error says how. This store may hold the only copy of acknowledged writes, so keep it"
    )]
    Unknown,
}

impl From<Alarm> for Contradiction {
    fn from(alarm: Alarm) -> Self {
        match alarm {
            Alarm::Lost { index } => Self::OlderCopy(index),
            Alarm::Contradicted { index } => Self::OnlyCopy(index),
        }
    }
}

impl Contradiction {
    pub(crate) fn other_store(node: ProcessId, peer: ProcessId) -> Self {
        Self::OtherStore(format!(
            "node {} runs in a cluster of the same name, in which node {} {OTHER_STORE}",
            peer.0, node.0
        ))
    }

    /// Returns the contradiction that a node's directory records, if any.
    pub fn recorded_in(directory: &Path) -> Option<Self> {
        let path = directory.join(CONTRADICTED_FILE_NAME);
        // If the directory itself cannot be searched, opening the store reports that.
        file_system().file_id(&path).ok()?;
        let line = read_line(&path).ok();
        Some(
            line.and_then(|it| Self::parse(&it))
                .unwrap_or(Self::Unknown),
        )
    }

    /// Keeps the node from starting again, and returns the error with which it stops.
    pub(crate) fn record(self, store: &Integrity) -> Error {
        if let Some(directory) = store.directory()
            && let Err(error) = self.write(directory)
        {
            tracing::error!(%error, "cannot write the file `{CONTRADICTED_FILE_NAME}`");
        }
        Error::Contradicted(self)
    }

    fn write(&self, directory: &Path) -> io::Result<()> {
        let path = directory.join(CONTRADICTED_FILE_NAME);
        let file = file_system().open(&path, Access::Create)?;
        // The name alone keeps the node from starting, and it may fit on a full disk.
        file_system().sync_directory(directory)?;
        file.write(0, format!("{}\n", self.line()).as_bytes())?;
        file.sync_data()?;
        directory::share(directory, CONTRADICTED_FILE_NAME)
    }

    fn line(&self) -> String {
        match self {
            Self::OtherStore(text) => text.clone(),
            Self::OlderCopy(index) => format!("{LOST}{index}"),
            Self::OnlyCopy(index) => format!("{COMMITTED}{index}"),
            Self::Unknown => String::new(),
        }
    }

    fn parse(line: &str) -> Option<Self> {
        if let Some(index) = line.strip_prefix(LOST) {
            index.parse().ok().map(Self::OlderCopy)
        } else if let Some(index) = line.strip_prefix(COMMITTED) {
            index.parse().ok().map(Self::OnlyCopy)
        } else if line.ends_with(OTHER_STORE) {
            Some(Self::OtherStore(line.to_owned()))
        } else {
            None
        }
    }
}

fn read_line(path: &Path) -> io::Result<String> {
    let file = file_system().open(path, Access::Read)?;
    let mut bytes = vec![0; file.len()?.min(BYTES_MAX) as usize];
    file.read(0, &mut bytes)?;
    let text = String::from_utf8(bytes).map_err(|_| ErrorKind::InvalidData)?;
    Ok(text.trim().to_owned())
}
