//! Blobs: large records and checkpoints, each written once, beside the log that refers to it.
//!
//! A snapshot takes seconds to write. Other records must not wait so long, and nor must the process. So a thread encodes the blob and writes it in
//! parts, each within about a millisecond, and the log's records are written in between. A blob without a reference has no effect: after a crash it is
//! deleted.

use std::io;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, RwLock};
use std::time::Instant;

use derive_where::derive_where;
use quorate::protocol::{Data, DiskState, ProcessId};
use redb::{
    Database, Durability, Key, ReadTransaction, ReadableDatabase, ReadableTable, TableDefinition,
    WriteTransaction,
};
use serde::Serialize;

use super::engine::{Engine, exclusive, shared};
use super::tables::{self, BEGINS, PIECE, RECORDS};
use super::{Error, Reader, Store, record};
use crate::environment::{Milestone, Worker, block_for, drop_in_background, elapsed, now, reach};

/// By blob, and by the number of the piece.
const BLOBS: TableDefinition<(u64, u32), &[u8]> = TableDefinition::new("blobs");
/// Bytes that are written in one transaction.
const PART: usize = 8 * PIECE;
/// Parts between two syncs. Without these, the last sync, or the next of the log, would take as long as all parts.
const UNSYNCED_MAX: usize = 4;

/// Entries that are deleted in one transaction. Deletion must keep up with a log that is given many short records at once.
const DELETED_MAX: usize = 1 << 11;
/// Bytes of such entries.
const DELETED_BYTES_MAX: usize = 64 * PIECE;
/// Pieces of a blob that are written without pauses: a short one ends soon.
const UNPACED: u32 = 1 << 7;
/// The pause after a part that is written in the background, by the time that this took. The log grows in memory until the blob is written.
const PAUSE: u32 = 1;

/// The number of a blob in its store.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct BlobId(u64);

impl BlobId {
    /// The number of the next blob.
    pub(super) fn next(&self) -> u64 {
        self.0 + 1
    }

    /// The bytes of a reference, behind its version.
    pub(super) fn to_bytes(self) -> [u8; size_of::<u64>()] {
        self.0.to_le_bytes()
    }

    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        Some(Self(u64::from_le_bytes(bytes.try_into().ok()?)))
    }
}

/// A record or a checkpoint that is a blob, or becomes one.
#[derive(Clone, Debug)]
pub struct Blob<R> {
    id: BlobId,
    /// `None` for a checkpoint.
    record: Option<R>,
    is_durable: bool,
    /// Whether the disk is left to others half of the time.
    in_background: bool,
    /// Reset if the blob is not needed any more. Then it is written no further.
    is_wanted: Arc<AtomicBool>,
}

impl<R> Blob<R> {
    fn check_wanted(&self) -> Result<(), Error> {
        let is_wanted = self.is_wanted.load(Ordering::Relaxed);
        is_wanted.then_some(()).ok_or(Error::Stopped)
    }
}

/// The blobs of one process, and the thread that writes and deletes them.
#[derive_where(Debug)]
pub struct Blobs<R> {
    #[derive_where(skip)]
    blobs: Vec<Blob<R>>,
    next: u64,
    pace: Pace,
    writer: Queue<Job<R>>,
}

/// [`fold`], for the disk of some protocol.
type Fold<R> = fn(&Engine, ProcessId, &Blob<R>) -> Result<Vec<R>, Error>;

enum Job<R> {
    Write(Blob<R>, R),
    Checkpoint(Blob<R>, ProcessId, Fold<R>),
    /// Delete these blobs, and all records that were replaced durably.
    Delete(Vec<BlobId>),
    Shrink,
}

impl<R: Data> Blobs<R> {
    /// The blobs of a process in this store, as [`Store::read_log`] has returned them. `done` is called when a blob is durable, with its size in
    /// bytes, or when it cannot be written.
    ///
    /// # Panics
    ///
    /// If the operating system has no room for a thread.
    pub fn new(
        store: &Store,
        known: Vec<(BlobId, R)>,
        done: impl Fn(BlobId, Result<usize, Arc<Error>>) + Send + 'static,
    ) -> Self {
        let pace = Pace(Arc::new(AtomicBool::new(true)));
        let (engine, paced) = (Arc::clone(&store.engine), pace.clone());
        let report = move |blob: &Blob<R>, write: &dyn Fn() -> Result<usize, Error>| {
            // After a panic, the node would wait for the blob for ever, while its log grows.
            let written = catch_unwind(AssertUnwindSafe(write)).unwrap_or(Err(Error::Panicked));
            if blob.check_wanted().is_ok() {
                done(blob.id, written.map_err(Arc::new));
            }
        };
        let writer = Queue::start(move |job: Job<R>| match job {
            Job::Write(blob, record) => {
                report(&blob, &|| {
                    write(&shared(&engine).database, &blob, &record, &paced)
                });
            }
            Job::Checkpoint(blob, process, fold) => report(&blob, &|| {
                let engine = shared(&engine);
                write(
                    &engine.database,
                    &blob,
                    &fold(&engine, process, &blob)?,
                    &paced,
                )
            }),
            Job::Delete(blobs) => {
                let engine = shared(&engine);
                note(delete_replaced(&engine, &paced));
                for blob in blobs {
                    note(delete(&engine.database, blob, &paced));
                }
            }
            Job::Shrink => note(shrink(&engine)),
        });
        writer.send(Job::Delete(store.obsolete.clone()));
        let known = known.into_iter().map(|(id, record)| (id, Some(record)));
        let checkpoints = store.checkpoints.iter().map(|id| (*id, None));
        let blobs = known.chain(checkpoints).map(|(id, record)| Blob {
            id,
            record,
            is_durable: true,
            in_background: true,
            is_wanted: Arc::new(AtomicBool::new(true)),
        });
        Self {
            blobs: blobs.collect(),
            next: store.next_blob,
            pace,
            writer,
        }
    }

    /// The blob of a record. It is begun if there is none: in the background, or as fast as possible.
    pub fn write(&mut self, record: &R, in_background: bool) -> BlobId {
        let is_same = |blob: &&Blob<R>| blob.record.as_ref() == Some(record);
        if let Some(blob) = self.blobs.iter().find(is_same) {
            return blob.id;
        }
        let blob = self.begin(Some(record.clone()), in_background);
        let id = blob.id;
        self.writer.send(Job::Write(blob, record.clone()));
        id
    }

    /// Begins a checkpoint of a process's log, in the background: the fewest records whose fold is that of all before the place that was
    /// [reserved](super::Batch::reserve) last. The reservation must be durable.
    ///
    /// The records are read back from the store, so that the process need not stand still while its state is copied.
    pub fn checkpoint<D: DiskState<Record = R>>(&mut self, process: ProcessId) -> BlobId {
        let blob = self.begin(None, true);
        let id = blob.id;
        self.writer.send(Job::Checkpoint(blob, process, fold::<D>));
        id
    }

    fn begin(&mut self, record: Option<R>, in_background: bool) -> Blob<R> {
        let blob = Blob {
            id: BlobId(self.next),
            record,
            is_durable: false,
            in_background,
            is_wanted: Arc::new(AtomicBool::new(true)),
        };
        self.next += 1;
        self.blobs.push(blob.clone());
        blob
    }

    /// Stops writing a blob to which no log will refer, and deletes it.
    pub fn cancel(&mut self, id: BlobId) {
        let removed = self.remove(|other| other == id);
        self.delete(removed);
    }

    /// A blob is durable. Returns whether it is still needed.
    pub fn on_durable(&mut self, id: BlobId) -> bool {
        let mut blobs = self.blobs.iter_mut();
        let blob = blobs.find(|blob| blob.id == id);
        blob.map(|blob| blob.is_durable = true).is_some()
    }

    /// Whether these blobs are durable.
    pub fn are_durable(&self, ids: &[BlobId]) -> bool {
        let mut blobs = self.blobs.iter().filter(|blob| ids.contains(&blob.id));
        blobs.all(|blob| blob.is_durable)
    }

    /// Removes all blobs but these, to which the log will refer. They stay in the store until [`Blobs::delete`].
    pub fn keep(&mut self, ids: &[BlobId]) -> Vec<Blob<R>> {
        self.remove(|id| !ids.contains(&id))
    }

    fn remove(&mut self, is_removed: impl Fn(BlobId) -> bool) -> Vec<Blob<R>> {
        let removed = self.blobs.extract_if(.., |blob| is_removed(blob.id));
        let removed = removed.inspect(|blob| blob.is_wanted.store(false, Ordering::Relaxed));
        removed.collect()
    }

    /// Deletes blobs to which no log refers durably, and all records that were replaced durably. Frees their memory.
    pub fn delete(&self, blobs: Vec<Blob<R>>) {
        let ids = blobs.iter().map(|blob| blob.id);
        self.writer.send(Job::Delete(ids.collect()));
        drop_in_background(blobs);
    }

    /// Returns the store's unused space to the file system, after the deletions that are queued.
    /// This includes the preallocated space. The log's writes wait meanwhile.
    pub fn shrink(&self) {
        self.writer.send(Job::Shrink);
    }
}

impl<R> Drop for Blobs<R> {
    fn drop(&mut self) {
        for blob in &self.blobs {
            blob.is_wanted.store(false, Ordering::Relaxed);
        }
        self.pace.0.store(false, Ordering::Relaxed);
    }
}

fn shrink(engine: &RwLock<Engine>) -> Result<(), Error> {
    let begin = now();
    exclusive(engine).shrink()?;
    reach(Milestone::FileShrunk);
    tracing::info!(took = ?elapsed(begin), "returned free space to the file system");
    Ok(())
}

fn note(deleted: Result<(), Error>) {
    if let Err(error) = deleted {
        tracing::warn!(%error, "obsolete data remains on disk until the node restarts");
    }
}

/// A thread that does one job after the other. When this is dropped, it ends, after those that it was given.
#[derive_where(Debug)]
struct Queue<J> {
    jobs: Sender<J>,
    worker: Worker<Box<dyn FnMut(J) + Send>, J>,
}

impl<J: Send + 'static> Queue<J> {
    fn start(work: impl FnMut(J) + Send + 'static) -> Self {
        let (jobs, queue) = channel();
        let work: Box<dyn FnMut(J) + Send> = Box::new(work);
        let worker = Worker::start("blobs", work, queue, 1, |work, jobs| {
            jobs.drain(..).for_each(work)
        });
        Self { jobs, worker }
    }

    fn send(&self, job: J) {
        let is_sent = self.jobs.send(job).is_ok();
        assert!(is_sent, "a thread that writes to the disk has panicked");
        self.worker.wake();
    }
}

/// Leaves the disk to others half of the time, while there are any.
#[derive(Clone, Debug)]
struct Pace(Arc<AtomicBool>);

impl Pace {
    /// Pauses after a part that was begun at this time.
    fn pause(&self, begin: Instant) {
        if self.0.load(Ordering::Relaxed) {
            block_for(elapsed(begin) * PAUSE);
        }
    }
}

/// The records of a checkpoint.
fn fold<D: DiskState>(
    engine: &Engine,
    process: ProcessId,
    blob: &Blob<D::Record>,
) -> Result<Vec<D::Record>, Error> {
    // Without the place, the log was replaced meanwhile, and the checkpoint is cancelled.
    let log = Reader::new(engine, process)?.before_reserved()?;
    let mut durable = D::default();
    log.ok_or(Error::Stopped)?.visit(|record, _| {
        durable.apply(&record);
        blob.check_wanted()
    })?;
    Ok(durable.records())
}

/// Writes a blob. Returns its size, in bytes.
fn write<R>(
    database: &Database,
    blob: &Blob<R>,
    contents: &impl Serialize,
    pace: &Pace,
) -> Result<usize, Error> {
    let mut parts = Parts {
        database,
        blob,
        pace,
        next: 0,
        bytes: Vec::new(),
        unsynced: 0,
        failure: None,
    };
    let encoded = record::write(contents, &mut parts);
    match parts.failure.take() {
        Some(failure) => return Err(failure),
        None => encoded?,
    }
    let rest = parts.bytes.len();
    let size = parts.next as usize * PIECE + rest;
    parts.commit(rest, Durability::Immediate)?;
    Ok(size)
}

/// The parts of a blob that are not written yet.
struct Parts<'a, R> {
    database: &'a Database,
    blob: &'a Blob<R>,
    pace: &'a Pace,
    /// The number of the next piece.
    next: u32,
    bytes: Vec<u8>,
    /// The number of parts since the last sync.
    unsynced: usize,
    failure: Option<Error>,
}

impl<R> Parts<'_, R> {
    /// Writes the first `length` bytes.
    fn commit(&mut self, length: usize, durability: Durability) -> Result<(), Error> {
        let mut transaction = self.database.begin_write()?;
        let is_set = transaction.set_durability(durability);
        is_set.expect("there are no savepoints, and no other processes");
        {
            let mut table = transaction.open_table(BLOBS)?;
            for piece in self.bytes[..length].chunks(PIECE) {
                table.insert((self.blob.id.0, self.next), piece)?;
                self.next += 1;
            }
        }
        transaction.commit()?;
        self.bytes.drain(..length);
        Ok(())
    }

    fn commit_part(&mut self) -> Result<(), Error> {
        self.blob.check_wanted()?;
        self.unsynced = (self.unsynced + 1) % UNSYNCED_MAX;
        let durability = match self.unsynced {
            0 => Durability::Immediate,
            _ => Durability::None,
        };
        let begin = now();
        self.commit(self.bytes.len() / PIECE * PIECE, durability)?;
        if self.blob.in_background && self.next > UNPACED {
            self.pace.pause(begin);
        }
        Ok(())
    }
}

impl<R> io::Write for Parts<'_, R> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let bytes = &bytes[..bytes.len().min(PART)];
        self.bytes.extend_from_slice(bytes);
        if self.bytes.len() >= PART
            && let Err(error) = self.commit_part()
        {
            let text = error.to_string();
            self.failure = Some(error);
            return Err(io::Error::other(text));
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Deletes a blob.
fn delete(database: &Database, BlobId(id): BlobId, pace: &Pace) -> Result<(), Error> {
    delete_range(database, BLOBS, (id, 0)..(id + 1, 0), pace)
}

/// Deletes entries, a part at a time.
fn delete_range<K: for<'a> Key<SelfType<'a> = K> + Clone>(
    database: &Database,
    table: TableDefinition<'_, K, &'static [u8]>,
    range: Range<K>,
    pace: &Pace,
) -> Result<(), Error> {
    loop {
        let begin = now();
        let mut transaction = database.begin_write()?;
        let is_set = transaction.set_durability(Durability::None);
        is_set.expect("there are no savepoints, and no other processes");
        let keys = {
            let mut table = transaction.open_table(table)?;
            let (mut keys, mut bytes) = (Vec::new(), 0);
            for entry in table.range(range.clone())?.take(DELETED_MAX) {
                let (key, value) = entry?;
                keys.push(key.value());
                bytes += value.value().len();
                if bytes >= DELETED_BYTES_MAX {
                    break;
                }
            }
            for key in &keys {
                table.remove(key)?;
            }
            keys.len()
        };
        transaction.commit()?;
        if keys == 0 {
            return Ok(());
        }
        pace.pause(begin);
    }
}

/// Deletes the records that were replaced, a part at a time, like [`delete`].
fn delete_replaced(engine: &Engine, pace: &Pace) -> Result<(), Error> {
    let database = &engine.database;
    if let Some(log) = &engine.log {
        log.recycle(database)?;
    }
    let begins = tables::begins(&database.begin_read()?)?;
    for (process, begin) in begins {
        let replaced = (process, 0, 0)..(process, begin, 0);
        delete_range(database, RECORDS, replaced, pace)?;
    }
    Ok(())
}

/// Deletes the records that were replaced, without pauses.
pub(super) fn delete_replaced_now(engine: &Engine) -> Result<(), Error> {
    delete_replaced(engine, &Pace(Arc::new(AtomicBool::new(false))))
}

/// The bytes of a blob.
pub(super) fn read(
    transaction: &ReadTransaction,
    BlobId(id): BlobId,
) -> Result<Option<Vec<u8>>, Error> {
    let table = transaction.open_table(BLOBS)?;
    let mut bytes = Vec::new();
    for (number, piece) in (0..).zip(table.range((id, 0)..=(id, u32::MAX))?) {
        let (key, piece) = piece?;
        if key.value() != (id, number) {
            return Ok(None);
        }
        bytes.extend_from_slice(piece.value());
    }
    Ok((!bytes.is_empty()).then_some(bytes))
}

/// Creates the tables of a new store.
pub(super) fn create_tables(transaction: &WriteTransaction) -> Result<(), Error> {
    transaction.open_table(BEGINS)?;
    transaction.open_table(BLOBS)?;
    Ok(())
}

/// All blobs, in order.
pub(super) fn all(database: &Database) -> Result<Vec<BlobId>, Error> {
    let table = database.begin_read()?.open_table(BLOBS)?;
    let mut blobs = Vec::new();
    let mut next = 0;
    while let Some(piece) = table.range((next, 0)..)?.next() {
        let (id, _) = piece?.0.value();
        blobs.push(BlobId(id));
        next = id + 1;
    }
    Ok(blobs)
}
