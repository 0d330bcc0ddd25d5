//! The backup file: all key-value pairs as of one log index.
//!
//! ```text
//! "quorate backup\n"   version   header   part   part   …
//! ```
//!
//! The version is one byte. The header and the parts all have the same layout: a little-endian
//! `u32` length, a little-endian `u64` XXH3 hash, and postcard data. The header's data includes the
//! number of parts and the hash of all key-value pairs, so a reader detects a truncated or damaged
//! file.

use std::io::{self, Read, Write};
use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use thiserror::Error;
use twox_hash::XxHash3_64;

use super::{Chunk, Map};
use crate::storage::{self, Batch, Store};
use quorate::multi_paxos;
use quorate::protocol::{DiskState, ProcessId};
use quorate::raft::{self, Durable, Index, Position, Sessions, Snapshot, StateMachine};

/// The first bytes of a backup, in every version.
const NAME: &[u8] = b"quorate backup\n";
/// The format's version. Other versions are refused.
const VERSION: u8 = 1;
/// The maximum size of a part, in bytes.
const PART_MAX: usize = 8 << 20;

/// A copy of all key-value pairs as of one log index.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Backup {
    /// The name of the cluster.
    pub cluster: String,
    /// The backup's index, number of keys and hash.
    pub summary: Summary,
    /// The key-value pairs, split into chunks.
    pub chunks: Vec<Chunk>,
}

/// A summary of a map at one log index.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Summary {
    /// The index of the last entry that was applied.
    pub index: Index,
    /// The number of keys.
    pub keys: u64,
    /// The [hash](Map::pairs_hash) of all pairs.
    pub hash: u64,
}

#[derive(Serialize, Deserialize)]
struct Header {
    cluster: String,
    summary: Summary,
    parts: u64,
}

/// The reason why a backup cannot be written or read.
#[derive(Debug, Error)]
pub enum BackupError {
    /// The file cannot be written or read.
    #[error(transparent)]
    File(#[from] io::Error),
    /// The file is not a backup.
    #[error("the file is not a Quorate backup")]
    Foreign,
    /// The file has an unsupported version.
    #[error("the backup has version {found}, but this program supports only version {VERSION}")]
    Version {
        /// The file's version.
        found: u8,
    },
    /// The file is truncated or corrupt.
    #[error("the backup is damaged or incomplete: make another backup")]
    Damaged,
}

impl Backup {
    /// Creates a backup of `map`. `index` is the log index of the last entry applied to the map.
    pub(super) fn of(cluster: String, map: &Map, index: Index) -> Self {
        let (summary, chunks) = contents(map, index);
        Self {
            cluster,
            summary,
            chunks,
        }
    }

    /// Whether the chunks match the key count and the hash in the summary.
    fn is_whole(&self) -> bool {
        let map = Map::restore(&self.chunks);
        map.is_some_and(|map| {
            (map.len() as u64, map.pairs_hash()) == (self.summary.keys, self.summary.hash)
        })
    }

    /// Writes a backup.
    ///
    /// # Errors
    ///
    /// If the chunks do not match the summary, or the file cannot be written.
    pub fn write(&self, file: &mut impl Write) -> Result<(), BackupError> {
        if !self.is_whole() {
            return Err(BackupError::Damaged);
        }
        let header = Header {
            cluster: self.cluster.clone(),
            summary: self.summary,
            parts: self.chunks.len() as u64,
        };
        file.write_all(NAME)?;
        file.write_all(&[VERSION])?;
        write_part(file, &header)?;
        for chunk in &self.chunks {
            write_part(file, chunk)?;
        }
        Ok(())
    }

    /// Reads and verifies a backup. Trailing bytes are an error.
    ///
    /// # Errors
    ///
    /// If the file cannot be read, or is not an intact backup of a supported version.
    pub fn read(file: &mut impl Read) -> Result<Self, BackupError> {
        let mut name = [0; NAME.len()];
        let mut version = [0; 1];
        match file.read_exact(&mut name) {
            Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => return Err(error.into()),
            Ok(()) if name == NAME => {}
            _ => return Err(BackupError::Foreign),
        }
        read_exact(file, &mut version)?;
        if version != [VERSION] {
            let [found] = version;
            return Err(BackupError::Version { found });
        }
        let Header {
            cluster,
            summary,
            parts,
        } = read_part(file)?;
        let chunks = (0..parts).map(|_| read_part(file));
        let chunks = chunks.collect::<Result<_, _>>()?;
        let backup = Self {
            cluster,
            summary,
            chunks,
        };
        let has_ended = file.read(&mut version)? == 0;
        match has_ended && backup.is_whole() {
            true => Ok(backup),
            false => Err(BackupError::Damaged),
        }
    }

    /// Writes the backup to a new Raft node's store, as a snapshot that covers the whole log.
    /// Restore the same backup on all nodes of the new cluster before starting any of them.
    ///
    /// # Errors
    ///
    /// If the store cannot be written.
    pub fn restore(&self, store: &mut Store, node: ProcessId) -> Result<(), storage::Error> {
        let snapshot = self.snapshot();
        let mut durable = Durable {
            term: snapshot.last.term,
            ..Durable::default()
        };
        durable.apply(&raft::Record::Snapshot {
            snapshot,
            keeps_suffix: false,
        });
        let mut batch = Batch::new();
        batch.replace::<super::Protocol>(node, &durable)?;
        store.write(batch)
    }

    /// Like [`Backup::restore`], but for a Multi-Paxos node.
    ///
    /// # Errors
    ///
    /// If the store cannot be written.
    pub fn restore_multi_paxos(
        &self,
        store: &mut Store,
        node: ProcessId,
    ) -> Result<(), storage::Error> {
        let mut durable = multi_paxos::Durable::default();
        durable.apply(&multi_paxos::Record::Snapshot(self.snapshot()));
        let mut batch = Batch::new();
        batch.replace::<super::MultiPaxosProtocol>(node, &durable)?;
        store.write(batch)
    }

    /// The backup as a snapshot without sessions.
    fn snapshot(&self) -> Arc<Snapshot<Map>> {
        // Term 1 is safe to use, because the new cluster's first election starts a higher term.
        let last = Position {
            term: 1,
            index: self.summary.index.max(1),
        };
        let machine = self.chunks.iter().cloned().map(raft::Chunk::Machine);
        let sessions = raft::Chunk::Sessions(Sessions::default());
        let chunks = std::iter::once(sessions).chain(machine).collect();
        Arc::new(Snapshot { last, chunks })
    }
}

/// Returns the summary and the chunks for a backup of `map` at log index `index`. The chunks share
/// memory with the map instead of copying it.
pub(super) fn contents(map: &Map, index: Index) -> (Summary, Vec<Chunk>) {
    let summary = Summary {
        index,
        keys: map.len() as u64,
        hash: map.pairs_hash(),
    };
    (summary, map.pair_chunks())
}

fn write_part(file: &mut impl Write, part: &impl Serialize) -> Result<(), BackupError> {
    let bytes = postcard::to_stdvec(part).map_err(io::Error::other)?;
    let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
    file.write_all(&length.to_le_bytes())?;
    file.write_all(&XxHash3_64::oneshot(&bytes).to_le_bytes())?;
    Ok(file.write_all(&bytes)?)
}

fn read_part<T: DeserializeOwned>(file: &mut impl Read) -> Result<T, BackupError> {
    let (mut length, mut hash) = ([0; size_of::<u32>()], [0; size_of::<u64>()]);
    read_exact(file, &mut length)?;
    read_exact(file, &mut hash)?;
    let length = u32::from_le_bytes(length) as usize;
    if length > PART_MAX {
        return Err(BackupError::Damaged);
    }
    let mut bytes = vec![0; length];
    read_exact(file, &mut bytes)?;
    match postcard::take_from_bytes(&bytes) {
        Ok((part, [])) if hash == XxHash3_64::oneshot(&bytes).to_le_bytes() => Ok(part),
        Ok(_) | Err(_) => Err(BackupError::Damaged),
    }
}

/// Fills `bytes` from the file, and reports an early end of file as damage.
fn read_exact(file: &mut impl Read, bytes: &mut [u8]) -> Result<(), BackupError> {
    file.read_exact(bytes).map_err(|error| match error.kind() {
        io::ErrorKind::UnexpectedEof => BackupError::Damaged,
        _ => error.into(),
    })
}
