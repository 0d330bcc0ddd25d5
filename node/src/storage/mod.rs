//! Storage: what processes have written is read back after a crash.
//!
//! A [`Store`] is the disk of one node. All processes of the node share it, each with a log of its own; a [`Batch`] of what
//! they write is one atomic write, and one sync. What was written is durable when [`Store::write`] returns, and then it
//! is all there or, if the power fails before, none of it is. A [`Writer`] makes one batch of all that many ask it to write
//! while it syncs: group commit.
//!
//! What a process reads back is its records in the order in which it wrote them; their fold
//! ([`DiskState::apply`]) is what it starts with. When its log has grown long, it is replaced by the fewest records of the
//! same fold ([`DiskState::records`]): a [checkpoint](Blobs::checkpoint).
//!
//! # What is refused
//!
//! A store belongs to one node of one cluster, which runs one protocol: its [`Identity`]. A node that finds another's is
//! not started on it, nor on an empty one, unless it is new: a member that has forgotten what it promised is as bad
//! as one that lies. An identity is not enough where a disk was replaced, for the new one has the same. So each store has an
//! [`Incarnation`] as well, and a node keeps those of all nodes ([`Store::keep_disks`]).
//!
//! A store also keeps the cluster's [`FixedSettings`], and refuses other values.
//!
//! Damage is detected when the store is opened, and whenever a page is read later. Versions that are not known are refused too: see
//! [`Error`]. Records of version 1 are [migrated](Store::migrate). After an error nothing more is written: a sync that
//! has failed says nothing about what is on disk, and to try it again says no more. The next start
//! therefore writes again whatever such a sync may have left only in the page cache.
//!
//! # On disk
//!
//! A record is a byte with its version, followed by its [postcard] encoding. A store has three files:
//!
//! * The log file, to which each batch is appended. Stores of formats 2 and 3 have none until they
//!   are [converted](Store::add_log_file), and commit their batches to the tables instead.
//! * The tables, in a [redb] file. They hold the identity, the layout of the log file, the records
//!   that precede it, and [blobs](Blobs): snapshots and checkpoints to which records refer. Long
//!   values are split into pieces, because redb rounds each page up to a power of two.
//! * The high-water mark, which reveals the loss of the last commit.
//!
//! A new store can preallocate space. A sync then allocates no blocks, and a disk that is too small
//! is noticed at once.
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

mod batch;
mod blobs;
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

pub use crate::environment::{create_directory, is_lost_and_found};
pub use batch::Batch;
pub use blobs::{Blob, BlobId, Blobs};
pub use conversion::Conversion;
pub use directory::{FILE_NAME, LOG_FILE_NAME, MARK_FILE_NAME};
pub use error::Error;
pub use forgetful::{ForgetfulDisk, Survives};
pub use mark::Gap;
pub use migration::Version1Log;
pub use record::VERSION;
pub use redb::StorageBackend as Disk;
pub use settings::FixedSettings;
pub use space::{DiskSpace, free_bytes};
pub(crate) use stall::Stall;
pub use writer::{Refused, Writer};

/// The bytes in one sync of a bulk write. Syncs of other nodes on the same disk wait for them.
const UNSYNCED_MAX: Tunable = Tunable::new("bytes in a bulk sync", 1 << 12, 2 << 20);

/// A record, and its blob if it is one.
pub type ReadRecord<P> = (RecordOf<P>, Option<BlobId>);

/// The owner of a store.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Identity {
    /// The cluster's name.
    pub cluster: String,
    /// The node's number in it.
    pub node: u64,
    /// The protocol that the node's processes run.
    pub protocol: String,
}

/// The condition in which a store was found when it was opened.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Recovery {
    /// Whether it had not been closed ([`Store::close`]): of what was being written then nothing is left, or all. It
    /// was reported durable to nobody.
    pub was_interrupted: bool,
    /// How many records there are, of all processes. A checkpoint counts as one.
    pub records: u64,
}

/// The size of the fewest records that hold this, in bytes, without those that are blobs of their own.
///
/// # Errors
///
/// If one has no encoding.
pub fn size<D: DiskState>(
    durable: &D,
    is_blob: impl Fn(&D::Record) -> bool,
) -> Result<usize, Error> {
    let records = durable.records();
    let in_log = records.iter().filter(|record| !is_blob(record));
    in_log.map(record::size).sum()
}

/// The disk of a node.
#[derive(Debug)]
pub struct Store {
    engine: Arc<RwLock<Engine>>,
    integrity: Integrity,
    /// `None` for a store that is read-only or has no directory.
    mark: Option<Mark>,
    numbering: Numbering,
    /// The number of the next blob.
    next_blob: u64,
    /// The blobs to which no log refers: earlier runs have not deleted them. [`Blobs`] do.
    obsolete: Vec<BlobId>,
    /// The checkpoints of earlier runs to which a log refers.
    checkpoints: Vec<BlobId>,
    has_failed: bool,
    is_read_only: bool,
    opened: u64,
}

impl Store {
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

    /// A handle that reports damage, or the removal of the file, while others own the store.
    pub(crate) fn integrity(&self) -> Integrity {
        self.integrity.clone()
    }

    /// The incarnation of this store.
    ///
    /// # Errors
    ///
    /// If it cannot be read.
    pub fn incarnation(&self) -> Result<Incarnation, Error> {
        let incarnation = self.read_identity(INCARNATION_KEY)?;
        incarnation.ok_or_else(|| tables::unreadable(INCARNATION_KEY))
    }

    /// The stores of all nodes, as they were when the node first ran; `None` before.
    ///
    /// # Errors
    ///
    /// If they cannot be read.
    pub fn disks(&self) -> Result<Option<Disks>, Error> {
        self.read_identity(DISKS_KEY)
    }

    /// Keeps the stores of all nodes, of which this is that of the node `me`.
    ///
    /// # Errors
    ///
    /// If this is another store, or the node has run with others before.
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

    /// How often the store was opened since it was created: more than in all earlier runs of the node.
    pub fn opened(&self) -> u64 {
        self.opened
    }

    /// The records of a process, in order.
    ///
    /// # Errors
    ///
    /// If it cannot be read, or was not written by this version.
    pub fn read<P: Protocol>(&self, process: ProcessId) -> Result<Vec<RecordOf<P>>, Error> {
        let records = self.read_log::<P>(process)?.into_iter();
        Ok(records.map(|(record, _)| record).collect())
    }

    /// The records of a process, in order, each with its blob if it is one.
    ///
    /// # Errors
    ///
    /// If it cannot be read, or was not written by this version.
    pub fn read_log<P: Protocol>(&self, process: ProcessId) -> Result<Vec<ReadRecord<P>>, Error> {
        let mut records = Vec::new();
        Reader::new(&shared(&self.engine), process)?.visit(|record, blob| {
            records.push((record, blob));
            Ok(())
        })?;
        Ok(records)
    }

    /// The size of a process's records, in bytes: with those in a checkpoint, and without those that are blobs of their own.
    ///
    /// # Errors
    ///
    /// If it cannot be read.
    pub fn bytes(&self, process: ProcessId) -> Result<usize, Error> {
        Reader::new(&shared(&self.engine), process)?.bytes()
    }

    /// Writes a batch: it is durable when this returns.
    ///
    /// # Errors
    ///
    /// If it could not be written: then nobody knows whether it is durable, and nothing more is written.
    pub fn write(&mut self, batch: Batch) -> Result<(), Error> {
        self.check_writable()?;
        if self.has_failed {
            return Err(Error::Stopped);
        }
        let committed = self.commit(batch);
        // After the sync: a file that was removed meanwhile has not kept the batch.
        let written = self.integrity.check().and(committed);
        self.has_failed = written.is_err();
        let progress = self.progress();
        if let (Ok(()), Some(mark)) = (&written, &mut self.mark) {
            mark.write(progress);
        }
        written
    }

    /// Notes that it was not interrupted.
    ///
    /// # Errors
    ///
    /// If it could not be written, now or before.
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
        match deletes {
            true => blobs::delete_replaced_now(&engine),
            false => Ok(()),
        }
    }
}
