//! The log file of store format 4. Each batch is one frame, and costs one write and one
//! `fdatasync`. A frame that continues in another segment costs an extra write.
//!
//! To read a store, start from its database tables and apply the [frames](frame) of the log file.
//!
//! The file consists of [segments]. A new segment is filled with zeros before use, so that a sync
//! need not update file system metadata. Segments are recycled once their records are replaced. The
//! tables hold the file's [`Layout`], whose segments change only when space is added or recycled.
//!
//! The log ends at its first invalid frame. A crash can tear only the last frame, because each
//! frame is synced before the next is written. An invalid frame is therefore reported as damage in
//! any of these cases:
//!
//! * Another frame follows the invalid frame.
//! * The layout records the invalid frame as synced.
//! * The store is behind its high-water mark.
//!
//! Locks are taken in this order: `reading`, `resizing`, a write transaction, `state`.

use std::io;
use std::ops::ControlFlow;
use std::sync::{Mutex, MutexGuard};

use bytes::Bytes;
use redb::{Database, WriteTransaction};
use serde::{Deserialize, Serialize};

use super::entry::Entry;
use super::integrity::Integrity;
use super::tables::{self, LOG_KEY};
use super::{Disk, Error, LOG_FILE_NAME, UNSYNCED_MAX, record};
use crate::environment::{Tunable, secret};
use crate::locks::lock;
pub(super) use frame::FRAME_MIN;
use frame::Frames;
use segments::Segments;
use summary::Summary;

mod frame;
mod segments;
mod summary;

/// The file grows by multiples of this many bytes.
const PAGE: u64 = 1 << 12;
/// Caps the doubling of a full log file: one step adds at most this many bytes, unless a single
/// frame needs more. The cap keeps latency low, because a batch waits while the file grows.
const GROWTH_MAX: Tunable = Tunable::new("growth of the log file", 1, 2 << 20);
/// The size of each write of zeros during preallocation, in bytes. Larger writes would slow later
/// syncs. The page cache keeps the pages of one write in a group, and a small overwrite makes the
/// kernel scan the whole group.
const ZEROS: Tunable = Tunable::new("zeros in a write", 1 << 12, 1 << 16);

/// The location of the frames in the file. Its encoding is part of store format 4.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Layout {
    salt: u64,
    segments: Segments,
    /// The log's end position when this layout was saved. A log that ends earlier is damaged.
    synced: u64,
}

#[derive(Clone, Debug)]
struct State {
    /// The current layout. Its `synced` field is always the end of the log, whereas the value saved
    /// in the tables may lag behind.
    layout: Layout,
    summary: Summary,
    /// The position of the last frame.
    last: Option<u64>,
    /// Whether saving a new layout has failed. If so, the disk may hold either the old or the new
    /// layout, so further writes are refused.
    has_failed: bool,
}

/// The open log file. One thread may append while others read and recycle.
#[derive(Debug)]
pub(super) struct Log {
    file: Box<dyn Disk>,
    integrity: Integrity,
    /// Held by a [`View`], so that its frames are not recycled.
    reading: Mutex<()>,
    /// Serialises layout changes. Held from before the old segment list is read until the new list
    /// is durable.
    resizing: Mutex<()>,
    /// This lock is never held during I/O.
    state: Mutex<State>,
}

/// A consistent view of the frames that were durable when it was created.
pub(super) struct View<'a> {
    log: &'a Log,
    state: State,
    _reading: MutexGuard<'a, ()>,
}

impl Log {
    /// Creates a log in an empty file, and preallocates about `room` bytes. The log becomes part of
    /// a store only once its layout is [saved](Self::save).
    pub(super) fn create(
        file: Box<dyn Disk>,
        room: u64,
        integrity: Integrity,
    ) -> Result<Self, Error> {
        let file = integrity.watch_log(file);
        if file.len()? != 0 {
            return Err(Error::NotEmpty);
        }
        let mut layout = Layout {
            salt: u128::from_le_bytes(secret()) as u64,
            segments: Segments::default(),
            synced: 0,
        };
        preallocate(&*file, &mut layout.segments, room / PAGE * PAGE)?;
        Ok(Self::new(file, integrity, layout, Summary::default(), None))
    }

    /// Verifies all frames, and finds the end of the log.
    pub(super) fn open(
        file: Box<dyn Disk>,
        database: &Database,
        integrity: Integrity,
    ) -> Result<Self, Error> {
        let file = integrity.watch_log(file);
        let layout = tables::get::<Layout>(database, LOG_KEY)?;
        let mut layout = layout.ok_or_else(|| tables::unreadable(LOG_KEY))?;
        if file.len()? < layout.segments.capacity() {
            return Err(Error::Damaged(format!("{LOG_FILE_NAME} is truncated")));
        }
        let mut summary = Summary::default();
        let positions = layout.segments.start()..layout.segments.limit();
        let mut frames = Frames::new(&*file, &layout, positions);
        let (mut last, mut last_entries) = (None, Vec::new());
        while let (position, Some(entries)) = (frames.position(), frames.read()?) {
            summary.apply(std::mem::replace(&mut last_entries, entries));
            last = Some(position);
        }
        let end = frames.position();
        if end < layout.synced || frame::exists_after(&*file, &layout, end)? {
            return Err(Error::Damaged(describe_damage(&layout, end)));
        }
        // Rewrite the last frame, because it may be only in the page cache. If its sync failed,
        // Linux marked its pages as clean, so another sync alone would not write them.
        if let Some(position) = last.filter(|_| end > layout.synced) {
            let frame = frame::encode(layout.salt, position, &last_entries)?;
            frame::write(&*file, &layout, position, &frame)?;
            file.sync_data()?;
        }
        summary.apply(last_entries);
        layout.synced = end;
        Ok(Self::new(file, integrity, layout, summary, last))
    }

    fn new(
        file: Box<dyn Disk>,
        integrity: Integrity,
        layout: Layout,
        summary: Summary,
        last: Option<u64>,
    ) -> Self {
        Self {
            file,
            integrity,
            reading: Mutex::default(),
            resizing: Mutex::default(),
            state: Mutex::new(State {
                layout,
                summary,
                last,
                has_failed: false,
            }),
        }
    }

    /// The position after the last durable frame.
    pub(super) fn end(&self) -> u64 {
        lock(&self.state).layout.synced
    }

    /// Returns the number of bytes occupied by frames, and the number available for new frames.
    pub(super) fn used_and_spare(&self) -> (u64, u64) {
        let Layout {
            segments, synced, ..
        } = &lock(&self.state).layout;
        (synced - segments.start(), segments.limit() - synced)
    }

    pub(super) fn roster(&self) -> Option<Bytes> {
        lock(&self.state).summary.roster.clone()
    }

    pub(super) fn view(&self) -> View<'_> {
        let reading = lock(&self.reading);
        View {
            log: self,
            state: lock(&self.state).clone(),
            _reading: reading,
        }
    }

    fn layout(&self) -> Result<Layout, Error> {
        let state = lock(&self.state);
        match state.has_failed {
            true => Err(Error::Stopped),
            false => Ok(state.layout.clone()),
        }
    }

    /// Appends one frame, and syncs it.
    pub(super) fn append(&self, database: &Database, entries: Vec<Entry>) -> Result<(), Error> {
        // Another thread may recycle segments meanwhile. This copy of the layout is still safe to
        // use, because recycling never changes the file offsets of unwritten positions.
        let mut layout = self.layout()?;
        self.check_last_frame(&layout)?;
        let frame = frame::encode(layout.salt, layout.synced, &entries)?;
        let positions = layout.synced..layout.synced + frame.len() as u64;
        if positions.end > layout.segments.limit() {
            self.grow(database, positions.end)?;
            layout = self.layout()?;
        }
        frame::write(&*self.file, &layout, positions.start, &frame)?;
        self.file.sync_data()?;
        let mut state = lock(&self.state);
        (state.last, state.layout.synced) = (Some(positions.start), positions.end);
        state.summary.apply(entries);
        Ok(())
    }

    /// Checks that the last frame is still in the file. This detects a file that was overwritten in
    /// place with an older copy, which a check of the inode would miss.
    fn check_last_frame(&self, layout: &Layout) -> io::Result<()> {
        let last = lock(&self.state).last;
        match last.filter(|last| *last >= layout.segments.start()) {
            Some(last) if !frame::exists_at(&*self.file, layout, last)? => {
                Err(self.integrity.report(describe_damage(layout, last)))
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Grows the file so that the log can reach the position `limit`, unless recycling has freed
    /// enough space in the meantime.
    fn grow(&self, database: &Database, limit: u64) -> Result<(), Error> {
        self.change(database, |_, segments| {
            if let missing @ 1.. = limit.saturating_sub(segments.limit()) {
                let bytes = missing.max(segments.capacity().min(GROWTH_MAX.get() as u64));
                preallocate(&*self.file, segments, bytes.next_multiple_of(PAGE))?;
            }
            Ok(())
        })
    }

    /// Commits a change to the tables, and saves the current layout in the same transaction.
    pub(super) fn save(
        &self,
        database: &Database,
        change: impl FnOnce(&WriteTransaction) -> Result<(), Error>,
    ) -> Result<(), Error> {
        self.change(database, |transaction, _| change(transaction))
    }

    /// Changes the tables and the segments atomically. The log uses the new segments only once they
    /// are durable.
    fn change(
        &self,
        database: &Database,
        change: impl FnOnce(&WriteTransaction, &mut Segments) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let _resizing = lock(&self.resizing);
        let mut layout = self.layout()?;
        let committed = tables::commit_twice(database, |transaction| {
            change(transaction, &mut layout.segments)?;
            tables::put(transaction, LOG_KEY, &layout)
        });
        committed.inspect_err(|_| lock(&self.state).has_failed = true)?;
        lock(&self.state).layout.segments = layout.segments;
        Ok(())
    }

    /// Recycles space after a process has replaced its log. All frames before that process's first
    /// live record are recycled.
    ///
    /// Two kinds of records are still needed, and move to the tables:
    ///
    /// * other processes' live records in the recycled frames;
    /// * the records in reserved positions.
    ///
    /// The closure `fits` receives the number of bytes to move. If it returns `false`, nothing is
    /// recycled.
    pub(super) fn recycle(
        &self,
        database: &Database,
        fits: impl FnOnce(u64) -> Result<bool, Error>,
    ) -> Result<(), Error> {
        let view = self.view();
        let Some(replaced) = view.state.summary.replaced else {
            return Ok(());
        };
        let (start, entries) = view.live_entries(Some(replaced))?;
        if !fits(record::size(&entries)? as u64)? {
            return Ok(());
        }
        self.change(database, |transaction, segments| {
            segments.recycle(start);
            tables::apply(transaction, &entries)
        })
    }

    /// The number of bytes that [`Log::recycle`] would free.
    pub(super) fn recyclable(&self) -> Result<u64, Error> {
        let view = self.view();
        let Some(replaced) = view.state.summary.replaced else {
            return Ok(0);
        };
        Ok(view.live_entries(Some(replaced))?.0 - view.state.layout.segments.start())
    }

    /// Moves all live records to the tables, and returns the file's space to the file system.
    pub(super) fn empty(&mut self, database: &Database) -> Result<(), Error> {
        let (end, entries) = self.view().live_entries(None)?;
        self.change(database, |transaction, segments| {
            *segments = Segments::empty(end);
            tables::apply(transaction, &entries)
        })?;
        Ok(self.file.set_len(0)?)
    }
}

impl View<'_> {
    pub(super) fn summary(&self) -> &Summary {
        &self.state.summary
    }

    /// Calls the closure `visit` with the entries of each frame. If the closure returns `Break`,
    /// stops and returns that frame's position. Otherwise returns the end of the log.
    pub(super) fn visit(
        &self,
        mut visit: impl FnMut(Vec<Entry>) -> Result<ControlFlow<()>, Error>,
    ) -> Result<u64, Error> {
        let layout = &self.state.layout;
        let positions = layout.segments.start()..layout.synced;
        let mut frames = Frames::new(&*self.log.file, layout, positions);
        loop {
            let position = frames.position();
            if position == layout.synced {
                return Ok(position);
            }
            let entries = match frames.read() {
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => None,
                read => read?,
            };
            let damage = || self.log.integrity.report(describe_damage(layout, position));
            if visit(entries.ok_or_else(damage)?)?.is_break() {
                return Ok(position);
            }
        }
    }

    /// Determines which frames can be discarded. Returns:
    ///
    /// * The position of the first frame with a live record of the process `until`. This is the end
    ///   of the log if `until` is `None`, or if there is no such frame.
    /// * The entries to move to the tables before discarding the frames that precede that position.
    fn live_entries(&self, until: Option<u16>) -> Result<(u64, Vec<Entry>), Error> {
        let summary = self.summary();
        let mut live = Vec::from_iter(summary.entries());
        let position = self.visit(|mut entries| {
            entries.retain(|entry| summary.live_process(entry).is_some());
            if entries.iter().any(|it| summary.live_process(it) == until) {
                return Ok(ControlFlow::Break(()));
            }
            live.append(&mut entries);
            Ok(ControlFlow::Continue(()))
        })?;
        Ok((position, live))
    }
}

/// Extends the file with a zero-filled segment, and syncs it.
fn preallocate(file: &dyn Disk, segments: &mut Segments, bytes: u64) -> io::Result<()> {
    let step = ZEROS.get() as u64;
    let (start, zeros) = (segments.capacity(), vec![0; step.min(bytes) as usize]);
    let writes_in_sync = UNSYNCED_MAX.get().div_ceil(step as usize);
    for (writes, done) in (0..bytes).step_by(step as usize).enumerate() {
        if writes > 0 && writes.is_multiple_of(writes_in_sync) {
            file.sync_data()?;
        }
        file.write(start + done, &zeros[..step.min(bytes - done) as usize])?;
    }
    segments.grow(bytes);
    Ok(file.sync_data()?)
}

fn describe_damage(layout: &Layout, position: u64) -> String {
    let offsets = layout.segments.locate(position..u64::MAX).next();
    let byte = offsets.map_or(0, |offsets| offsets.start);
    format!("the batch at byte {byte} of {LOG_FILE_NAME} has changed on the disk")
}
