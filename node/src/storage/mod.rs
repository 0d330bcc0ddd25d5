//! Storage: what processes have written is read back after a crash.
//!
//! A [`Store`] is the disk of one node. All processes of the node share it, each with a log of its own; a [`Batch`] of what
//! they write is one transaction, and one sync. What was written is durable when [`Store::write`] returns, and then it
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
//! has failed says nothing about what is on disk, and to try it again says no more.
//!
//! # On disk
//!
//! One file, of [redb]: a table with the identity, and one with the records, by process, number, and number of the piece. A
//! record is a byte with its version and then its [postcard] encoding. A long one is in pieces, for redb gives each a page of
//! the next power of two. A very long one, such as a snapshot, is a [blob](Blobs) in a table of its own, to which the log refers. So is
//! a checkpoint: a version, and a list of records. When a log is
//! replaced, the table `begins` has the number of its new first record, and earlier ones are deleted in the background.
//!
//! A second, small file holds the high-water mark, which reveals the loss of the last commit.
//!
//! A new store can set room aside: the file system then has no blocks to find, and none to note, while records are written,
//! and a disk that is too small is found out at once.
//!
//! [postcard]: https://docs.rs/postcard

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

use redb::{Builder, Database, ReadableDatabase, ReadableTable, Table, TableDefinition};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::environment::{cache_bytes, file_system};
use batch::Write;
use integrity::{Integrity, VerifiedDisk};
use mark::{Mark, Progress};
use quorate::protocol::{DiskState, ProcessId, Protocol, RecordOf};
use reader::Reader;
use record::Reference;

mod batch;
mod blobs;
mod directory;
mod error;
mod forgetful;
mod integrity;
mod mark;
mod migration;
mod overlay;
mod reader;
mod record;
mod roster;
mod settings;
mod space;
mod writer;

pub use quorate::roster::{Disks, Incarnation};

pub use crate::environment::{create_directory, is_lost_and_found};
pub use batch::Batch;
pub use blobs::{Blob, BlobId, Blobs};
pub use directory::{FILE_NAME, MARK_FILE_NAME};
pub use error::Error;
pub use forgetful::{ForgetfulDisk, Survives};
pub use migration::Version1Log;
pub use record::VERSION;
pub use redb::StorageBackend as Disk;
pub use settings::FixedSettings;
pub use space::{DiskSpace, free_bytes};
pub use writer::{Refused, Writer};

/// How the tables are laid out. Another is refused.
const FORMAT: u64 = 2;
/// The same layout, with a roster. The log may hold membership changes, which a program that knows
/// only [`FORMAT`] would take for data.
const FORMAT_WITH_ROSTER: u64 = 3;

const IDENTITY: TableDefinition<&str, &[u8]> = TableDefinition::new("identity");
const FORMAT_KEY: &str = "format";
const IDENTITY_KEY: &str = "identity";
/// Whether nobody has it open: there is something.
const CLOSED_KEY: &str = "closed";
/// The incarnation of the store.
const INCARNATION_KEY: &str = "incarnation";
/// The incarnations of all nodes' stores, as they were when the node first ran.
const DISKS_KEY: &str = "disks";
/// The latest known members of a cluster that has begun to change them.
const ROSTER_KEY: &str = "roster";
/// How often it was opened since it was created.
const OPENED_KEY: &str = "opened";
/// By process, by the record's number in its log, and by the number of the piece.
const RECORDS: TableDefinition<(u16, u64, u32), &[u8]> = TableDefinition::new("records");
/// By process: the number of the first record of its log, if earlier ones may still be there.
const BEGINS: TableDefinition<u16, u64> = TableDefinition::new("begins");
/// How many bytes a piece of a record has, but for the last: with what the engine puts beside them they fill its page.
const PIECE: usize = (1 << 15) - (1 << 6);

/// Filler that makes the file of a new store grow by the preallocated room. It is deleted before the store has any record.
const ROOM: TableDefinition<u64, &[u8]> = TableDefinition::new("room");
/// A table behind the preallocated room: it keeps the file from being truncated when room becomes free.
const END_OF_ROOM: TableDefinition<u64, &[u8]> = TableDefinition::new("end of room");
/// How much of the preallocated room is written at once, in bytes; a page of the engine's, with its header. Of the size that
/// records have, for the system keeps what was written at once together, and looks through all of that when a part is written
/// again.
const PIECE_OF_ROOM: usize = (1 << 16) - (1 << 10);

/// How much of the file is kept in memory, in bytes: records are written once and read once.
const CACHE_BYTES: usize = 16 << 20;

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

fn draw_incarnation() -> Incarnation {
    Incarnation::new(format!("{:016x}", fastrand::u64(..)))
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
    /// A transaction holds the read lock. Only shrinking the file takes the write lock.
    database: Arc<RwLock<Database>>,
    integrity: Integrity,
    /// `None` for a store that is read-only or has no directory.
    mark: Option<Mark>,
    /// The number of each process's next record.
    next: BTreeMap<u16, u64>,
    /// The number of the first place that was reserved last, by process.
    reserved: BTreeMap<u16, u64>,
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
    /// A new node's store, in a directory that is empty or does not exist, with so many bytes of room, roughly, set aside.
    ///
    /// # Errors
    ///
    /// If there is something in the directory, or it cannot be written.
    pub fn create(directory: &Path, identity: &Identity, room: u64) -> Result<Self, Error> {
        let disk = directory::create(directory)?;
        let free = free_bytes(directory)?;
        if free < room {
            directory::abandon(directory)?;
            return Err(Error::NoRoom { room, free });
        }
        let mut store = match Self::initialise(disk, identity, room) {
            Ok(store) => store,
            Err(Error::InUse) => return Err(Error::InUse),
            Err(error) => {
                // What it takes up, of a disk that is full perhaps, is of no use.
                directory::abandon(directory)?;
                return Err(error);
            }
        };
        directory::finish(directory)?;
        store.attach(directory)?;
        Ok(store)
    }

    /// The store of a node that has run before.
    ///
    /// # Errors
    ///
    /// If there is none, or it is another's, or it is damaged, or in use.
    pub fn open(directory: &Path, identity: &Identity) -> Result<(Self, Recovery), Error> {
        let (mut store, recovery) =
            Self::open_in(directory, directory::open(directory)?, identity)?;
        store.attach(directory)?;
        Ok((store, recovery))
    }

    /// Opens a store without changing its directory, which may be read-only. The repair after a
    /// crash happens in memory. Writes fail with [`Error::ReadOnly`], and no node can open the
    /// store until it is dropped.
    ///
    /// # Errors
    ///
    /// As for [`Store::open`].
    pub fn open_read_only(
        directory: &Path,
        identity: &Identity,
    ) -> Result<(Self, Recovery), Error> {
        let disk = directory::open_read_only(directory)?;
        let (mut store, recovery) = Self::open_in(directory, disk, identity)?;
        store.is_read_only = true;
        Ok((store, recovery))
    }

    /// Opens a store, unless it is behind the mark in its directory.
    fn open_in(
        directory: &Path,
        disk: Box<dyn Disk>,
        identity: &Identity,
    ) -> Result<(Self, Recovery), Error> {
        let (mut store, records) = Self::load(disk, identity)?;
        // Before this run is counted, so that the next attempt is refused too.
        if let Some(incarnation) = store.read_identity(INCARNATION_KEY)?
            && mark::read(directory, &incarnation) > Some(store.progress())
        {
            return Err(Error::LostCommit);
        }
        let recovery = store.begin_run(records)?;
        Ok((store, recovery))
    }

    fn check_writable(&self) -> Result<(), Error> {
        match self.is_read_only {
            true => Err(Error::ReadOnly),
            false => Ok(()),
        }
    }

    /// Binds the store to its directory: each write then checks the file and advances the mark.
    fn attach(&mut self, directory: &Path) -> Result<(), Error> {
        self.integrity.watch_file(directory)?;
        let mut mark = Mark::new(directory, &self.incarnation()?);
        mark.write(self.progress());
        self.mark = Some(mark);
        // At every start, because the process that named the file may have ended before this sync.
        Ok(file_system().sync_directory(directory)?)
    }

    fn progress(&self) -> Progress {
        Progress {
            opened: self.opened,
            records: self.next.values().sum(),
        }
    }

    /// A handle that reports damage, or the removal of the file, while others own the store.
    pub(crate) fn integrity(&self) -> Integrity {
        self.integrity.clone()
    }

    /// A new node's store, on a disk that is empty, with so many bytes of room, roughly, set aside.
    ///
    /// # Errors
    ///
    /// If there is something on the disk, or it cannot be written.
    pub fn create_on(disk: impl Disk, identity: &Identity, room: u64) -> Result<Self, Error> {
        Self::initialise(Box::new(disk), identity, room)
    }

    fn initialise(disk: Box<dyn Disk>, identity: &Identity, room: u64) -> Result<Self, Error> {
        if disk.len()? != 0 {
            return Err(Error::NotEmpty);
        }
        let (disk, integrity) = VerifiedDisk::new(disk);
        let database = builder().create_with_backend(disk)?;
        set_aside(&database, room)?;
        let transaction = database.begin_write()?;
        {
            let mut table = transaction.open_table(IDENTITY)?;
            table.insert(FORMAT_KEY, &FORMAT.to_le_bytes()[..])?;
            insert(&mut table, IDENTITY_KEY, identity)?;
            insert(&mut table, INCARNATION_KEY, &draw_incarnation())?;
            transaction.open_table(RECORDS)?;
            blobs::create_tables(&transaction)?;
        }
        transaction.commit()?;
        Ok(Self {
            next_blob: 0,
            obsolete: Vec::new(),
            checkpoints: Vec::new(),
            database: Arc::new(RwLock::new(database)),
            integrity,
            mark: None,
            next: BTreeMap::new(),
            reserved: BTreeMap::new(),
            has_failed: false,
            is_read_only: false,
            opened: 0,
        })
    }

    /// The store of a node that has run before, on its disk.
    ///
    /// # Errors
    ///
    /// If there is none, or it is another's, or it is damaged, or in use.
    pub fn open_on(disk: impl Disk, identity: &Identity) -> Result<(Self, Recovery), Error> {
        let (mut store, records) = Self::load(Box::new(disk), identity)?;
        let recovery = store.begin_run(records)?;
        Ok((store, recovery))
    }

    /// Verifies a store, and finds the ends of its logs. Also returns the number of its records.
    fn load(disk: Box<dyn Disk>, identity: &Identity) -> Result<(Self, u64), Error> {
        if disk.len()? == 0 {
            return Err(Error::Empty);
        }
        let mut builder = builder();
        // All of it is read anyway. This way what is damaged is refused, and not taken for a file that was closed.
        builder.set_check_integrity_on_open(true);
        let (disk, integrity) = VerifiedDisk::new(disk);
        let database = builder.create_with_backend(disk)?;
        check_identity(&database, identity)?;
        migration::add_missing_tables(&database)?;
        let begin = blobs::begins(&database)?;
        let mut next = BTreeMap::new();
        let (mut records, mut pieces) = (0, 0);
        let mut referred = Vec::new();
        let transaction = database.begin_read()?;
        for entry in transaction
            .open_table(RECORDS)?
            .range::<(u16, u64, u32)>(..)?
        {
            let (key, bytes) = entry?;
            let (process, number, piece) = key.value();
            // It was replaced, and is to be deleted.
            if begin.get(&process).is_some_and(|begin| number < *begin) {
                continue;
            }
            let missing = |number| Error::Missing {
                process: ProcessId(process),
                number,
            };
            if piece == 0 {
                let expected = next.insert(process, number + 1);
                if expected.is_some_and(|expected| expected != number) {
                    return Err(missing(number - 1));
                }
                records += u64::from(bytes.value() != record::RESERVED);
                pieces = 0;
                referred.extend(Reference::decode(bytes.value()));
            } else if next.get(&process) != Some(&(number + 1)) || piece != pieces {
                return Err(missing(number));
            }
            pieces += 1;
        }
        let opened = number(&transaction.open_table(IDENTITY)?, OPENED_KEY)?.unwrap_or(0);
        drop(transaction);
        // A log may have been replaced by no records.
        for (process, begin) in &begin {
            next.entry(*process).or_insert(*begin);
        }
        let blobs = blobs::all(&database)?;
        let next_blob = blobs.last().map_or(0, BlobId::next);
        let is_obsolete = |blob: &BlobId| referred.iter().all(|other| other.blob() != *blob);
        let obsolete = blobs.into_iter().filter(is_obsolete).collect();
        referred.retain(|reference| matches!(reference, Reference::Checkpoint(_)));
        let store = Self {
            next_blob,
            obsolete,
            checkpoints: referred.into_iter().map(Reference::blob).collect(),
            database: Arc::new(RwLock::new(database)),
            integrity,
            mark: None,
            next,
            reserved: BTreeMap::new(),
            has_failed: false,
            is_read_only: false,
            opened,
        };
        Ok((store, records))
    }

    /// Records durably that the store is open, and counts this run.
    fn begin_run(&mut self, records: u64) -> Result<Recovery, Error> {
        self.opened += 1;
        let transaction = shared(&self.database).begin_write()?;
        let was_closed = {
            let mut table = transaction.open_table(IDENTITY)?;
            table.insert(OPENED_KEY, &self.opened.to_le_bytes()[..])?;
            // A store of an earlier version has none.
            if table.get(INCARNATION_KEY)?.is_none() {
                insert(&mut table, INCARNATION_KEY, &draw_incarnation())?;
            }
            table.remove(CLOSED_KEY)?.is_some()
        };
        transaction.commit()?;
        Ok(Recovery {
            was_interrupted: !was_closed,
            records,
        })
    }

    /// The incarnation of this store.
    ///
    /// # Errors
    ///
    /// If it cannot be read.
    pub fn incarnation(&self) -> Result<Incarnation, Error> {
        let incarnation = self.read_identity(INCARNATION_KEY)?;
        incarnation.ok_or_else(|| Error::Damaged("its incarnation cannot be read".to_owned()))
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
        let database = shared(&self.database);
        let transaction = database.begin_write()?;
        insert(&mut transaction.open_table(IDENTITY)?, key, value)?;
        Ok(transaction.commit()?)
    }

    fn read_identity<T: DeserializeOwned>(&self, key: &str) -> Result<Option<T>, Error> {
        let database = shared(&self.database);
        let transaction = database.begin_read()?;
        let bytes = transaction.open_table(IDENTITY)?.get(key)?;
        let value = bytes.map(|bytes| postcard::from_bytes(bytes.value()));
        let value = value.transpose();
        value.map_err(|_| Error::Damaged(format!("its {key} cannot be read")))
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
        let database = shared(&self.database);
        Reader::new(database.begin_read()?, process)?.visit(|record, blob| {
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
        let database = shared(&self.database);
        Reader::new(database.begin_read()?, process)?.bytes()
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
        let database = shared(&self.database);
        let transaction = database.begin_write()?;
        transaction
            .open_table(IDENTITY)?
            .insert(CLOSED_KEY, &[][..])?;
        transaction.commit()?;
        Ok(())
    }

    fn commit(&mut self, batch: Batch) -> Result<(), Error> {
        let database = shared(&self.database);
        let transaction = database.begin_write()?;
        {
            let mut table = transaction.open_table(RECORDS)?;
            // Each table that is opened adds to the work of the commit.
            let begins = || transaction.open_table(BEGINS);
            for (ProcessId(process), write) in batch.0 {
                let next = self.next.entry(process).or_insert(0);
                let records = match write {
                    Write::Append(record) => vec![record],
                    Write::Replace(records) => {
                        table.retain_in((process, 0, 0)..(process, *next, 0), |_, _| false)?;
                        if records.is_empty() {
                            // Record numbers must never restart, because the mark counts them.
                            begins()?.insert(process, *next)?;
                        }
                        records
                    }
                    Write::Begin(records) => {
                        begins()?.insert(process, *next)?;
                        records
                    }
                    Write::Reserve(records) => {
                        self.reserved.insert(process, *next);
                        (0..records).map(|_| record::RESERVED.to_vec()).collect()
                    }
                    Write::Roster(roster) => {
                        let mut identity = transaction.open_table(IDENTITY)?;
                        identity.insert(FORMAT_KEY, &FORMAT_WITH_ROSTER.to_le_bytes()[..])?;
                        identity.insert(ROSTER_KEY, &roster[..])?;
                        continue;
                    }
                    Write::Fill(records) => {
                        let first = self.reserved.remove(&process);
                        let first = first.expect("places were reserved");
                        begins()?.insert(process, first)?;
                        insert_records(&mut table, process, first, records)?;
                        continue;
                    }
                };
                *next = insert_records(&mut table, process, *next, records)?;
            }
        }
        transaction.commit()?;
        Ok(())
    }
}

/// Puts records into a process's log, from this number on. Returns the next number.
fn insert_records(
    table: &mut Table<'_, (u16, u64, u32), &'static [u8]>,
    process: u16,
    mut number: u64,
    records: Vec<Vec<u8>>,
) -> Result<u64, Error> {
    for record in records {
        for (piece, bytes) in (0..).zip(record.chunks(PIECE)) {
            table.insert((process, number, piece), bytes)?;
        }
        number += 1;
    }
    Ok(number)
}

/// Locks the engine for a transaction.
fn shared(database: &RwLock<Database>) -> RwLockReadGuard<'_, Database> {
    // The engine refuses further transactions itself if a panic has left it inconsistent.
    database.read().unwrap_or_else(PoisonError::into_inner)
}

fn builder() -> Builder {
    let mut builder = Builder::new();
    builder.set_cache_size(cache_bytes().unwrap_or(CACHE_BYTES));
    builder
}

/// Has the engine's file grow, writes all of that, and frees it again.
fn set_aside(database: &Database, room: u64) -> Result<(), Error> {
    let piece = vec![0; PIECE_OF_ROOM];
    let pieces = room / PIECE_OF_ROOM as u64;
    if pieces == 0 {
        return Ok(());
    }
    for (table, pieces) in [(ROOM, pieces), (END_OF_ROOM, 1)] {
        let transaction = database.begin_write()?;
        {
            let mut table = transaction.open_table(table)?;
            for number in 0..pieces {
                table.insert(number, &piece[..])?;
            }
        }
        transaction.commit()?;
    }
    let transaction = database.begin_write()?;
    transaction.delete_table(ROOM)?;
    transaction.commit()?;
    Ok(())
}

/// Puts a value into the table of the identity.
fn insert<T: Serialize + ?Sized>(
    table: &mut Table<'_, &'static str, &'static [u8]>,
    key: &str,
    value: &T,
) -> Result<(), Error> {
    let value = postcard::to_stdvec(value).map_err(Error::NotEncoded)?;
    table.insert(key, &value[..])?;
    Ok(())
}

/// A number in the table of the identity.
fn number(
    table: &impl ReadableTable<&'static str, &'static [u8]>,
    key: &str,
) -> Result<Option<u64>, Error> {
    let bytes = table.get(key)?;
    Ok(bytes.and_then(|bytes| Some(u64::from_le_bytes(bytes.value().try_into().ok()?))))
}

/// Refuses a store of another layout, and another's.
fn check_identity(database: &Database, expected: &Identity) -> Result<(), Error> {
    let transaction = database.begin_read()?;
    let table = match transaction.open_table(IDENTITY) {
        // Nobody ever got as far as to name it: nothing was reported durable.
        Err(redb::TableError::TableDoesNotExist(_)) => return Err(Error::Empty),
        table => table?,
    };
    let format = number(&table, FORMAT_KEY)?;
    if !matches!(format, Some(FORMAT | FORMAT_WITH_ROSTER)) {
        let found = format.unwrap_or_default();
        return Err(Error::Format { found });
    }
    let found = table.get(IDENTITY_KEY)?;
    let found = found.and_then(|bytes| postcard::from_bytes::<Identity>(bytes.value()).ok());
    match found {
        Some(found) if found == *expected => Ok(()),
        Some(found) => Err(Error::Foreign {
            found,
            expected: expected.clone(),
        }),
        None => Err(Error::Damaged("its identity cannot be read".to_owned())),
    }
}
