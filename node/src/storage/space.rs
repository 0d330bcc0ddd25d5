//! The free space on a node's disk, and the share of it that background writes may take.
//!
//! The *reserve* is the amount of space that a node tries to keep free. A snapshot or a checkpoint
//! may use the larger of two amounts:
//!
//! - All free space beyond the reserve.
//! - A third of the free space. This lets a node with a nearly full disk compact its log, which
//!   frees space.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use metrics::gauge;

use super::{FILE_NAME, LOG_FILE_NAME, Store};
use crate::environment::{Levels, file_system, sleep, spawn};

/// The time between two measurements of the free space.
const INTERVAL: Duration = Duration::from_millis(500);
/// The number of bytes to keep free if the service does not monitor its disk.
const DEFAULT_RESERVE: u64 = 16 << 20;
/// A disk is exhausted when it has fewer than `min(EXHAUSTED_MAX, reserve / 2)` free bytes.
const EXHAUSTED_MAX: u64 = 64 << 20;
/// The maximum number of bytes written to the log before the free space is measured again.
const UNSEEN_MAX: u64 = 1 << 20;

/// Tracks whether a node's disk is nearly full. The default value watches no disk, and never
/// reports a shortage.
#[derive(Clone, Debug, Default)]
pub struct DiskSpace {
    reading: Arc<Reading>,
}

/// The latest measurement of a disk.
#[derive(Debug, Default)]
struct Reading {
    directory: Option<PathBuf>,
    reserve: u64,
    is_watched: bool,
    is_below_reserve: AtomicBool,
    is_exhausted: AtomicBool,
    /// The bytes that the log has written since the latest measurement.
    unseen: AtomicU64,
    occupied: AtomicU64,
    /// The free bytes needed to resume postponed snapshots and checkpoints, or 0 if there are none.
    awaited: AtomicU64,
    /// The free bytes needed to recycle the space of a replaced log, or 0 if nothing waits for that.
    /// The disk does not count as nearly full because of them.
    awaited_by_recycling: AtomicU64,
}

impl DiskSpace {
    /// Starts monitoring the disk that holds `directory`. The disk counts as nearly full while it
    /// has fewer than `reserve` free bytes, or too few for a pending snapshot or checkpoint. Must
    /// be called within a tokio runtime.
    pub fn watch(directory: &Path, reserve: u64) -> Self {
        let space = Self::new(directory, reserve, true);
        spawn(watch(directory.to_owned(), Arc::downgrade(&space.reading)));
        space
    }

    /// Returns `self` if it already tracks a disk. Otherwise returns a tracker for the store's
    /// disk, which limits background writes but takes no periodic measurements.
    pub(crate) fn or_of(self, store: &Store) -> Self {
        match (&self.reading.directory, store.integrity.directory()) {
            (None, Some(directory)) => Self::new(directory, DEFAULT_RESERVE, false),
            _ => self,
        }
    }

    fn new(directory: &Path, reserve: u64, is_watched: bool) -> Self {
        let reading = Arc::new(Reading {
            directory: Some(directory.to_owned()),
            reserve,
            is_watched,
            ..Reading::default()
        });
        Self { reading }
    }

    /// Whether the disk is nearly full.
    pub fn is_low(&self) -> bool {
        self.reading.is_below_reserve.load(Ordering::Relaxed) || self.has_postponed_write()
    }

    /// Whether the disk is so full that the node must refuse writes from peers as well as clients.
    /// The node needs the remaining space to restart and to compact its log.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.reading.is_exhausted.load(Ordering::Relaxed)
    }

    /// Counts the bytes written to the log, and measures the free space again once they exceed a
    /// threshold. A fast writer could otherwise use up the reserve between two periodic
    /// measurements.
    pub(crate) fn on_written(&self, bytes: usize) {
        let (reading, bytes) = (&self.reading, bytes as u64);
        let unseen = reading.unseen.fetch_add(bytes, Ordering::Relaxed) + bytes;
        if reading.is_watched && unseen > UNSEEN_MAX.min(reading.reserve / 8).max(1 << 12) {
            reading.note(self.free());
        }
    }

    /// The space that the store's files occupied at the latest measurement, in bytes.
    pub(crate) fn occupied(&self) -> u64 {
        self.reading.occupied.load(Ordering::Relaxed)
    }

    pub(crate) fn has_postponed_write(&self) -> bool {
        self.reading.awaited.load(Ordering::Relaxed) > 0
    }

    pub(crate) fn add_levels(&self, levels: &mut Levels) {
        levels.empty("postponed writes", self.has_postponed_write().into());
        let alarms = usize::from(self.is_low()) + usize::from(self.is_exhausted());
        levels.empty("alarms about disk space", alarms);
    }

    /// Whether the disk now has enough space for a postponed write.
    pub(crate) fn can_resume(&self) -> bool {
        let awaited = self.reading.awaited.load(Ordering::Relaxed);
        awaited > 0 && awaited <= self.free()
    }

    /// Whether the disk now has enough space for a postponed recycling.
    pub(super) fn can_recycle(&self) -> bool {
        let awaited = self.reading.awaited_by_recycling.load(Ordering::Relaxed);
        awaited > 0 && awaited <= self.free()
    }

    /// Records how many free bytes a postponed recycling needs, if there is one.
    pub(super) fn postpone_recycling(&self, needed: Option<u64>) {
        let awaited = &self.reading.awaited_by_recycling;
        awaited.store(needed.unwrap_or(0), Ordering::Relaxed);
        if needed.is_some() {
            tracing::info!("recycling the replaced log waits for free space");
        }
    }

    /// Polls the disk until a postponed write or recycling can resume.
    pub(crate) async fn until_resumable(&self) {
        sleep(INTERVAL).await;
        while !self.can_resume() && !self.can_recycle() {
            sleep(INTERVAL).await;
        }
    }

    /// Records how many free bytes the postponed writes need, if there are any.
    pub(super) fn wait_for(&self, needed: Option<u64>) {
        let needed = needed.unwrap_or(0);
        match (self.reading.awaited.swap(needed, Ordering::Relaxed), needed) {
            (before, after) if before == after => {}
            (_, 0) => tracing::info!("the snapshot or checkpoint no longer waits for space"),
            _ => tracing::error!(
                "the disk is nearly full: a snapshot or checkpoint is postponed until {} more are \
                 free",
                mebibytes(needed.saturating_sub(self.free()))
            ),
        }
    }

    /// Measures the free space in bytes. Returns `u64::MAX` if it cannot be determined.
    pub(super) fn free(&self) -> u64 {
        let directory = self.reading.directory.as_deref();
        (directory.and_then(|directory| free_bytes(directory).ok())).unwrap_or(u64::MAX)
    }

    pub(super) fn occupied_by_tables(&self) -> u64 {
        let directory = self.reading.directory.as_deref();
        directory.map_or(0, |directory| occupied(directory, FILE_NAME))
    }

    pub(super) fn is_below_reserve(&self, free: u64) -> bool {
        free < self.reading.reserve
    }

    /// How many bytes a background write must leave free. `free` is the free space at the start of
    /// the write.
    pub(super) fn floor(&self, free: u64) -> u64 {
        self.reading.reserve.min(free - free / 3)
    }

    /// How many bytes must be free before a background write of the given size may start.
    pub(super) fn needed_for(&self, bytes: u64) -> u64 {
        (self.reading.reserve.saturating_add(bytes)).min(bytes.saturating_mul(3))
    }
}

impl Reading {
    /// Updates the low-space flags from a new measurement, and logs the changes.
    fn note(&self, free: u64) {
        self.unseen.store(0, Ordering::Relaxed);
        let is_below = free < self.reserve;
        match (
            self.is_below_reserve.swap(is_below, Ordering::Relaxed),
            is_below,
        ) {
            (false, true) => tracing::error!(
                "the disk is nearly full: the node refuses client writes, except key deletions, \
                 until {} more are free",
                mebibytes(self.needed() - free)
            ),
            (true, false) => tracing::info!("the disk has its reserve of free space again"),
            _ => {}
        }
        let is_exhausted = free < EXHAUSTED_MAX.min(self.reserve / 2);
        if !self.is_exhausted.swap(is_exhausted, Ordering::Relaxed) && is_exhausted {
            tracing::error!(
                "the disk is almost completely full: the node refuses its peers' writes too"
            );
        }
    }

    fn needed(&self) -> u64 {
        self.reserve.max(self.awaited.load(Ordering::Relaxed))
    }
}

fn occupied(directory: &Path, name: &str) -> u64 {
    (file_system().occupied_bytes(&directory.join(name))).unwrap_or(0)
}

/// Formats a size in MiB. The size is rounded up, so that an operator who frees this much has freed
/// enough.
fn mebibytes(bytes: u64) -> String {
    format!("{} MiB", bytes.div_ceil(1 << 20).max(1))
}

/// Measures the disk periodically, until the `Reading` is dropped.
async fn watch(directory: PathBuf, reading: Weak<Reading>) {
    let (mut is_known, missing) = (true, gauge!("quorate_disk_missing_bytes"));
    while let Some(reading) = reading.upgrade() {
        let free = free_bytes(&directory);
        if let Err(error) = &free
            && is_known
        {
            tracing::warn!(%error, "cannot determine the free disk space");
        }
        is_known = free.is_ok();
        let free = free.unwrap_or(u64::MAX);
        let files = [FILE_NAME, LOG_FILE_NAME].map(|name| occupied(&directory, name));
        (reading.occupied).store(files.iter().sum(), Ordering::Relaxed);
        missing.set(reading.needed().saturating_sub(free) as f64);
        reading.note(free);
        drop(reading);
        sleep(INTERVAL).await;
    }
}

/// Returns the number of free bytes on the disk that holds `directory`.
///
/// # Errors
///
/// If the file system cannot be queried.
pub fn free_bytes(directory: &Path) -> io::Result<u64> {
    file_system().free_bytes(directory)
}
