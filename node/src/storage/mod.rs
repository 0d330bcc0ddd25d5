//! Durable storage for the records of a node's processes.
//!
//! A [`Store`] holds a separate log for each process of one node. A [`Batch`] of records is written
//! atomically with one sync, and is durable when [`Store::write`] returns. A [`Writer`] adds group
//! commit: it merges the batches that arrive during a sync.
//!
//! After a crash, a process recovers its state by replaying its records in order
//! ([`DiskState::apply`]). A [checkpoint](Blobs::checkpoint) bounds the log by replacing it with
//! the fewest records that give the same state ([`DiskState::records`]).
//!
//! # Identity
//!
//! A store's [`Identity`] names the node, cluster and protocol that it belongs to. A node refuses a
//! store with a different identity.
//!
//! An existing node must not rejoin with an empty store, because the node would have forgotten its
//! votes and promises. The identity cannot reveal such a replacement, so each new store also gets a
//! random id: its [`Incarnation`]. Every node records the incarnations of all nodes' stores
//! ([`Store::keep_disks`]).
//!
//! A store also records the cluster's [`FixedSettings`], and refuses other values. Its format
//! says [whether the cluster has leases](Store::keep_leases). Unknown formats and record versions
//! are refused too. Records of version 1 are [migrated](Store::migrate).
//!
//! # Faults
//!
//! After a power cut, the store recovers a prefix of its log that includes every record reported
//! durable. If its files are corrupted, it either fails with an error or still returns the original
//! records. It verifies checksums on opening and on every later read from the disk.
//! `docs/operating/disks.md` lists the faults that remain undetected.
//!
//! After a failed sync, the store stops writing, because even a successful retry would not prove
//! that the data reached the disk. When the store is next opened, it rewrites any data that may
//! exist only in the page cache.
//!
//! Like PostgreSQL and etcd, the store assumes that a power cut during an append does not damage
//! the bytes that were already in the same sector.
//!
//! `tests/nodes/storage.rs` cuts the power after every operation, and lets any unsynced data
//! survive, whole or torn. `tests/nodes/failed_syncs.rs` fails each sync in turn.
//!
//! # On disk
//!
//! A record is stored as a version byte followed by its [postcard] encoding. A store has three
//! files:
//!
//! * The log file, to which each batch is appended. Stores of formats 2 and 3 have none until they
//!   are [converted](Store::add_log_file), and commit their batches to the tables instead.
//! * The tables, in a [redb] file. They hold the identity, the log file's layout, records older
//!   than those in the log file, and [blobs](Blobs). A blob is a snapshot or checkpoint to which a
//!   record refers. Long values are split into pieces, because redb rounds each page up to a power
//!   of two.
//! * The high-water mark, which reveals the loss of the last commit.
//!
//! A new store can preallocate space, so that syncs need not allocate blocks, and a disk that is
//! too small is noticed at once.
//!
//! # Why a custom log
//!
//! A redb commit issues about ten writes, so format 4 uses redb only for data that changes rarely.
//! None of the log libraries that we examined offers both a pluggable disk and the above guarantee
//! about corruption. `fjall`, `raft-log` and `okaywal` cannot use a simulated disk, and
//! `raft-engine` has 67 dependencies.
//!
//! [postcard]: https://docs.rs/postcard

use std::sync::{Arc, RwLock};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::environment::Tunable;
use batch::Write;
use engine::{Engine, shared};
use entry::Numbering;
pub(crate) use integrity::Integrity;
use log::Log;
use mark::{Mark, Progress};
use quorate::protocol::{DiskState, ProcessId, Protocol, RecordOf};
use reader::Reader;
use tables::{CLOSED_KEY, DISKS_KEY, INCARNATION_KEY};

mod application;
mod batch;
mod blobs;
mod contradiction;
mod conversion;
mod directory;
mod engine;
mod entry;
mod error;
mod forgetful;
mod integrity;
mod log;
mod mark;
mod migration;
mod opening;
mod overlay;
mod reader;
mod record;
mod roster;
mod settings;
mod space;
mod stall;
mod tables;
mod verified;
mod writer;

pub use quorate::roster::{Disks, Incarnation};

pub use contradiction::{CONTRADICTED_FILE_NAME, Contradiction};
pub use conversion::Conversion;
pub use directory::{FILE_NAME, LOG_FILE_NAME, MARK_FILE_NAME};
pub use error::Error;
pub use mark::Gap;
pub use migration::Version1Log;
pub use record::VERSION;
pub use settings::FixedSettings;
pub use space::DiskSpace;
pub use stall::DiskDelay;
pub(crate) use stall::Stall;

// Only Quorate's own programs and tests use these.
#[doc(hidden)]
pub use {
    crate::environment::{create_directory, is_lost_and_found},
    batch::Batch,
    blobs::{Blob, BlobId, Blobs},
    forgetful::{ForgetfulDisk, Survives},
    redb::{BackendError, StorageBackend as Disk},
    space::free_bytes,
    writer::{Refused, Writer},
};

/// The maximum number of bytes that a bulk write accumulates between syncs. Syncing more at once
/// would delay other nodes on the same disk.
const UNSYNCED_MAX: Tunable = Tunable::new("bytes in a bulk sync", 1 << 12, 2 << 20);

/// The result of [`Store::replay`].
#[doc(hidden)]
#[derive(Debug)]
pub struct Replayed<D: DiskState> {
    /// The state after all records.
    pub durable: D,
    /// The records that are stored as blobs.
    pub blobs: Vec<(BlobId, D::Record)>,
}

/// The owner of a store.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Identity {
    /// The cluster's name.
    pub cluster: String,
    /// The node's id in the cluster.
    pub node: u64,
    /// The protocol that the node's processes run.
    pub protocol: String,
}

/// The condition in which a store was found when it was opened.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Recovery {
    /// Whether the last run ended without [`Store::close`]. If so, any batch that was being written
    /// is either complete or absent, and was never reported durable.
    pub was_interrupted: bool,
    /// The total number of records in all processes' logs. A checkpoint counts as one record.
    pub records: u64,
}

/// The encoded size of [`DiskState::records`] in bytes, excluding records that are stored as blobs.
///
/// # Errors
///
/// If a record cannot be encoded.
#[doc(hidden)]
pub fn size<D: DiskState>(
    durable: &D,
    is_blob: impl Fn(&D::Record) -> bool,
) -> Result<usize, Error> {
    let records = durable.records();
    let in_log = records.iter().filter(|record| !is_blob(record));
    in_log.map(record::size).sum()
}

/// A node's durable storage.
#[derive(Debug)]
pub struct Store {
    engine: Arc<RwLock<Engine>>,
    integrity: Integrity,
    /// The high-water mark, or `None` if the store is read-only or has no directory.
    mark: Option<Mark>,
    numbering: Numbering,
    /// The id to assign to the next blob.
    next_blob: u64,
    /// Unreferenced blobs left by earlier runs. [`Blobs`] deletes them when it starts.
    obsolete: Vec<BlobId>,
    /// The checkpoint blobs that were written by earlier runs and are still referenced by a log.
    checkpoints: Vec<BlobId>,
    has_failed: bool,
    is_read_only: bool,
    opened: u64,
}

impl Store {
    pub(crate) fn stall(&self) -> Stall {
        shared(&self.engine).stall.clone()
    }

    fn check_writable(&self) -> Result<(), Error> {
        match self.is_read_only {
            true => Err(Error::ReadOnly),
            false => Ok(()),
        }
    }

    fn progress(&self) -> Progress {
        let logged = shared(&self.engine).log.as_ref().map_or(0, Log::end);
        Progress {
            opened: self.opened,
            written: self.numbering.next.values().sum::<u64>() + logged,
        }
    }

    /// Returns a handle for checking whether the store's files were damaged or removed. It remains
    /// usable after the store has moved to another thread.
    pub(crate) fn integrity(&self) -> Integrity {
        self.integrity.clone()
    }

    /// Returns the store's incarnation: a random id that distinguishes it from any replacement.
    ///
    /// # Errors
    ///
    /// If the store cannot be read.
    pub fn incarnation(&self) -> Result<Incarnation, Error> {
        let incarnation = self.read_identity(INCARNATION_KEY)?;
        incarnation.ok_or_else(|| tables::unreadable(INCARNATION_KEY))
    }

    /// Returns the incarnation (random id) of each node's store, or `None` if [`Store::keep_disks`]
    /// has not recorded them yet.
    ///
    /// # Errors
    ///
    /// If the store cannot be read.
    pub fn disks(&self) -> Result<Option<Disks>, Error> {
        self.read_identity(DISKS_KEY)
    }

    /// Records the incarnation (random id) of each node's store, so that a replaced disk can be
    /// detected. `me` is the node that owns this store.
    ///
    /// # Errors
    ///
    /// - If the entry for `me` in `disks` is not this store's incarnation.
    /// - If different incarnations are already recorded.
    /// - If the write fails.
    pub fn keep_disks(&self, me: ProcessId, disks: &Disks) -> Result<(), Error> {
        if disks.get(&me) != Some(&self.incarnation()?) {
            return Err(Error::Replaced { node: me });
        }
        if self.disks()?.is_some_and(|at_first| at_first != *disks) {
            return Err(Error::OtherDisks);
        }
        self.write_identity(DISKS_KEY, disks)
    }

    fn write_identity(&self, key: &str, value: &impl Serialize) -> Result<(), Error> {
        self.check_writable()?;
        shared(&self.engine).save(|transaction| tables::put(transaction, key, value))
    }

    fn read_identity<T: DeserializeOwned>(&self, key: &str) -> Result<Option<T>, Error> {
        tables::get(&shared(&self.engine).database, key)
    }

    /// The number of times the store has been opened. It increases with each run of the node.
    pub fn opened(&self) -> u64 {
        self.opened
    }

    /// The records of a process, in order.
    ///
    /// # Errors
    ///
    /// If a record cannot be read, or has an unsupported version.
    pub fn read<P: Protocol>(&self, process: ProcessId) -> Result<Vec<RecordOf<P>>, Error> {
        let mut records = Vec::new();
        Reader::new(&shared(&self.engine), process)?.visit(|record, _| {
            records.push(record);
            Ok(())
        })?;
        Ok(records)
    }

    /// Applies the records of a process as it reads them, so that the log need not fit in memory.
    ///
    /// # Errors
    ///
    /// If a record cannot be read, or has an unsupported version.
    #[doc(hidden)]
    pub fn replay<D: DiskState>(&self, process: ProcessId) -> Result<Replayed<D>, Error> {
        let mut durable = D::default();
        let mut blobs = Vec::new();
        Reader::new(&shared(&self.engine), process)?.visit(|record, blob| {
            durable.apply(&record);
            if let Some(blob) = blob {
                blobs.push((blob, record));
            }
            Ok(())
        })?;
        Ok(Replayed { durable, blobs })
    }

    /// The size of a process's log in bytes, including its checkpoint but excluding other blobs.
    ///
    /// # Errors
    ///
    /// If the store cannot be read.
    pub fn bytes(&self, process: ProcessId) -> Result<usize, Error> {
        Reader::new(&shared(&self.engine), process)?.bytes()
    }

    /// Writes a batch: it is durable when this returns.
    ///
    /// # Errors
    ///
    /// If the write fails. The batch may or may not be durable, and the store refuses all further
    /// writes.
    pub fn write(&mut self, batch: Batch) -> Result<(), Error> {
        self.check_writable()?;
        if self.has_failed {
            return Err(Error::Stopped);
        }
        let committed = self.commit(batch);
        // Check the files after the sync, because the batch is lost if one of them was removed
        // during the write.
        let mut written = self.integrity.check().and(committed);
        if let (Ok(()), Some(mark)) = (&written, &self.mark) {
            written = mark.write(self.progress()).map_err(Error::Disk);
        }
        self.has_failed = written.is_err();
        written
    }

    /// Closes the store, and records a clean shutdown.
    ///
    /// # Errors
    ///
    /// If this write or an earlier one has failed.
    pub fn close(self) -> Result<(), Error> {
        if self.has_failed {
            return Err(Error::Stopped);
        }
        shared(&self.engine).save(|transaction| tables::put_bytes(transaction, CLOSED_KEY, &[]))
    }

    fn commit(&mut self, batch: Batch) -> Result<(), Error> {
        let deletes = (batch.0.iter()).any(|(_, write)| matches!(write, Write::Replace(_)));
        let engine = shared(&self.engine);
        engine.write(self.numbering.entries(batch))?;
        engine.stall.on_sync();
        match deletes {
            true => blobs::delete_replaced_now(&engine),
            false => Ok(()),
        }
    }
}
