//! Free space on a node's disk: a node that notices early that its disk is nearly full can refuse writes, and need not fail.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use super::{FILE_NAME, LOG_FILE_NAME};
use crate::environment::{file_system, sleep, spawn};

/// The time between two looks at the disk.
const INTERVAL: Duration = Duration::from_millis(500);

/// Whether a node's disk is nearly full. By default, nobody watches it, and it never is.
#[derive(Clone, Debug, Default)]
pub struct DiskSpace {
    reading: Arc<Reading>,
}

/// The result of the latest look at the disk.
#[derive(Debug)]
struct Reading {
    is_low: AtomicBool,
    tables: AtomicU64,
    log: AtomicU64,
    free: AtomicU64,
}

impl Default for Reading {
    fn default() -> Self {
        Self {
            is_low: AtomicBool::new(false),
            tables: AtomicU64::new(0),
            log: AtomicU64::new(0),
            free: AtomicU64::new(u64::MAX),
        }
    }
}

impl DiskSpace {
    /// Watches the disk on which this directory is: it is nearly full while it has fewer free bytes than `reserve`. To be called within a
    /// runtime of tokio.
    pub fn watch(directory: &Path, reserve: u64) -> Self {
        let space = Self::default();
        let reading = Arc::downgrade(&space.reading);
        spawn(watch(directory.to_owned(), reserve, reading));
        space
    }

    /// Whether the disk is nearly full.
    pub fn is_low(&self) -> bool {
        self.reading.is_low.load(Ordering::Relaxed)
    }

    /// The space that the store's files occupy on the disk, in bytes.
    pub(crate) fn occupied(&self) -> u64 {
        self.reading.tables.load(Ordering::Relaxed) + self.reading.log.load(Ordering::Relaxed)
    }

    /// The bytes that snapshots and `log_bytes` of records can safely occupy together. This counts
    /// a third of the free space, because several nodes may share the disk. Snapshots cannot use
    /// the spare space of the log file.
    pub(crate) fn capacity(&self, log_bytes: u64) -> u64 {
        let Reading {
            tables, log, free, ..
        } = &*self.reading;
        let [tables, log, free] = [tables, log, free].map(|it| it.load(Ordering::Relaxed));
        tables + log.min(log_bytes) + free / 3
    }
}

/// Keeps the flag up to date until nobody reads it.
async fn watch(directory: PathBuf, reserve: u64, reading: Weak<Reading>) {
    let mut is_known = true;
    while let Some(reading) = reading.upgrade() {
        let free = free_bytes(&directory);
        if let Err(error) = &free
            && is_known
        {
            tracing::warn!(%error, "cannot determine the free disk space");
        }
        is_known = free.is_ok();
        let occupied = |name: &str| file_system().occupied_bytes(&directory.join(name));
        if let (Ok(free), Ok(tables)) = (&free, occupied(FILE_NAME)) {
            reading.tables.store(tables, Ordering::Relaxed);
            let log = occupied(LOG_FILE_NAME).unwrap_or(0);
            reading.log.store(log, Ordering::Relaxed);
            reading.free.store(*free, Ordering::Relaxed);
        }
        let is_now_low = free.is_ok_and(|free| free < reserve);
        match (
            reading.is_low.swap(is_now_low, Ordering::Relaxed),
            is_now_low,
        ) {
            (false, true) => tracing::error!(
                "the disk is nearly full: the node refuses client writes, except key deletions, \
                 until space is freed"
            ),
            (true, false) => tracing::info!("the disk has enough free space again"),
            _ => {}
        }
        drop(reading);
        sleep(INTERVAL).await;
    }
}

/// The number of bytes that are free on the disk of a directory.
///
/// # Errors
///
/// If the system does not tell.
pub fn free_bytes(directory: &Path) -> io::Result<u64> {
    file_system().free_bytes(directory)
}
