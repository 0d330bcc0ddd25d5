//! Blobs: large records and checkpoints, each written once, beside the log that refers to it.
//!
//! A snapshot takes seconds to write. Other records must not wait so long, and nor must the process. So a thread encodes the blob and writes it in
//! parts, each within about a millisecond, and the log's records are written in between. A blob without a reference has no effect: after a crash it is
//! deleted.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, RwLock, Weak};

use derive_where::derive_where;
use quorate::protocol::{Data, DiskState, ProcessId};

use super::engine::{Engine, shared};
use super::{DiskSpace, Error, Reader, Store};
use crate::environment::{Levels, drop_in_background};
use jobs::{Job, Jobs, Queue, Source, fold};
use table::Pace;
pub(super) use table::{all, create_tables, delete_replaced_now, read};

mod headroom;
mod jobs;
mod layout;
mod table;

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
    order: Order,
    /// `None` for a checkpoint.
    record: Option<R>,
    is_durable: bool,
}

/// What the thread that writes a blob knows of it, besides its contents.
#[derive(Clone, Debug)]
struct Order {
    id: BlobId,
    /// Whether the disk is left to others half of the time.
    in_background: bool,
    /// Reset if the blob is not needed any more. Then it is written no further.
    is_wanted: Arc<AtomicBool>,
}

impl Order {
    fn new(id: BlobId, in_background: bool) -> Self {
        Self {
            id,
            in_background,
            is_wanted: Arc::new(AtomicBool::new(true)),
        }
    }

    fn check_wanted(&self) -> Result<(), Error> {
        let is_wanted = self.is_wanted.load(Ordering::Relaxed);
        is_wanted.then_some(()).ok_or(Error::Stopped)
    }

    fn withdraw(&self) {
        self.is_wanted.store(false, Ordering::Relaxed);
    }
}

/// The blobs of one process, and the thread that writes and deletes them.
#[derive_where(Debug)]
pub struct Blobs<R> {
    #[derive_where(skip)]
    blobs: Vec<Blob<R>>,
    next: u64,
    pace: Pace,
    writer: Queue,
    engine: Weak<RwLock<Engine>>,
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
        Self::within(DiskSpace::default(), store, known, done)
    }

    /// Like [`Blobs::new`]. A blob for which the disk lacks space waits until [`Blobs::resume`].
    pub(crate) fn within(
        space: DiskSpace,
        store: &Store,
        known: Vec<(BlobId, R)>,
        done: impl Fn(BlobId, Result<usize, Arc<Error>>) + Send + 'static,
    ) -> Self {
        let pace = Pace(Arc::new(AtomicBool::new(true)));
        let writer = Queue::start(Jobs {
            engine: Arc::clone(&store.engine),
            space,
            pace: pace.clone(),
            done: Box::new(done),
            postponed: Vec::new(),
        });
        writer.send(Job::Delete(store.obsolete.clone()));
        let known = known.into_iter().map(|(id, record)| (id, Some(record)));
        let checkpoints = store.checkpoints.iter().map(|id| (*id, None));
        let blobs = known.chain(checkpoints).map(|(id, record)| Blob {
            order: Order::new(id, true),
            record,
            is_durable: true,
        });
        Self {
            blobs: blobs.collect(),
            next: store.next_blob,
            pace,
            writer,
            engine: Arc::downgrade(&store.engine),
        }
    }

    /// The blob of a record. It is begun if there is none: in the background, or as fast as possible.
    pub fn write(&mut self, record: &R, in_background: bool) -> BlobId {
        let is_same = |blob: &&Blob<R>| blob.record.as_ref() == Some(record);
        if let Some(blob) = self.blobs.iter().find(is_same) {
            return blob.order.id;
        }
        let source = Source::Record(Box::new(record.clone()));
        self.begin(Some(record.clone()), source, in_background)
    }

    /// Begins a checkpoint of a process's log, in the background: the fewest records whose fold is that of all before the place that was
    /// [reserved](super::Batch::reserve) last. The reservation must be durable.
    ///
    /// The records are read back from the store, so that the process need not stand still while its state is copied.
    pub fn checkpoint<D: DiskState<Record = R>>(&mut self, process: ProcessId) -> BlobId {
        self.begin(None, Source::Checkpoint(process, fold::<D>), true)
    }

    fn begin(&mut self, record: Option<R>, source: Source, in_background: bool) -> BlobId {
        let id = BlobId(self.next);
        let order = Order::new(id, in_background);
        self.next += 1;
        self.writer.send(Job::Write(order.clone(), source));
        self.blobs.push(Blob {
            order,
            record,
            is_durable: false,
        });
        id
    }

    /// Tries again to write the blobs that wait for space.
    pub(crate) fn resume(&self) {
        self.writer.send(Job::Resume);
    }

    /// Stops writing a blob to which no log will refer, and deletes it.
    pub fn cancel(&mut self, id: BlobId) {
        let removed = self.remove(|other| other == id);
        self.delete(removed);
    }

    /// A blob is durable. Returns whether it is still needed.
    pub fn on_durable(&mut self, id: BlobId) -> bool {
        let mut blobs = self.blobs.iter_mut();
        let blob = blobs.find(|blob| blob.order.id == id);
        blob.map(|blob| blob.is_durable = true).is_some()
    }

    /// Whether these blobs are durable.
    pub fn are_durable(&self, ids: &[BlobId]) -> bool {
        let mut blobs = self
            .blobs
            .iter()
            .filter(|blob| ids.contains(&blob.order.id));
        blobs.all(|blob| blob.is_durable)
    }

    /// Removes all blobs but these, to which the log will refer. They stay in the store until [`Blobs::delete`].
    pub fn keep(&mut self, ids: &[BlobId]) -> Vec<Blob<R>> {
        self.remove(|id| !ids.contains(&id))
    }

    fn remove(&mut self, is_removed: impl Fn(BlobId) -> bool) -> Vec<Blob<R>> {
        let removed = self.blobs.extract_if(.., |blob| is_removed(blob.order.id));
        let removed = removed.inspect(|blob| blob.order.withdraw());
        removed.collect()
    }

    /// Deletes blobs to which no log refers durably, and all records that were replaced durably. Frees their memory.
    pub fn delete(&self, blobs: Vec<Blob<R>>) {
        let ids = blobs.iter().map(|blob| blob.order.id);
        self.writer.send(Job::Delete(ids.collect()));
        drop_in_background(blobs);
    }

    /// The result of [`Store::bytes`], or 0 if the store cannot be read.
    pub(crate) fn stored_bytes(&self, process: ProcessId) -> usize {
        let read = |engine: Arc<RwLock<Engine>>| Reader::new(&shared(&engine), process)?.bytes();
        self.engine.upgrade().map_or(0, |it| read(it).unwrap_or(0))
    }

    /// A log refers to at most one blob. A store that cannot be read reports that elsewhere.
    pub(crate) fn add_levels(&self, levels: &mut Levels) {
        levels.at_most("blobs in memory", self.blobs.len() as u64, 1);
        if let Some(engine) = self.engine.upgrade()
            && let Ok((blobs, replaced)) = table::count(&shared(&engine))
        {
            levels.at_most("blobs on disk", blobs as u64, self.blobs.len() as u64);
            // Frames with only a roster count too, if they precede all records.
            levels.at_most("bytes of replaced records", replaced, 1 << 11);
        }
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
            blob.order.withdraw();
        }
        self.pace.0.store(false, Ordering::Relaxed);
    }
}
