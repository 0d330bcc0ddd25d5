//! The memory limit of a search.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// The shortest time between two readings of the resident memory, which cost a system call each.
const READ_EVERY_MICROS: u64 = 2_000;

/// A limit on how much the resident memory of the process may grow during one search.
///
/// Memory that was resident before does not count: earlier searches leave interned values behind.
#[derive(Debug)]
pub(crate) struct MemoryLimit {
    bytes_max: usize,
    resident_before: usize,
    start: Instant,
    /// When the next reading is due, in microseconds from `start`.
    due: AtomicU64,
}

impl MemoryLimit {
    pub fn starting_now(bytes_max: usize) -> Self {
        Self {
            bytes_max,
            resident_before: resident(),
            start: Instant::now(),
            due: AtomicU64::new(0),
        }
    }

    /// Whether the limit is exceeded. `allocated` is what the search is known to hold: the
    /// allocator may serve that from pages that were resident before.
    pub fn is_exceeded(&self, allocated: usize) -> bool {
        if allocated > self.bytes_max {
            return true;
        }
        let now = self.start.elapsed().as_micros() as u64;
        if now < self.due.load(Ordering::Relaxed) {
            return false;
        }
        self.due.store(now + READ_EVERY_MICROS, Ordering::Relaxed);
        resident().saturating_sub(self.resident_before) > self.bytes_max
    }
}

fn resident() -> usize {
    memory_stats::memory_stats().map_or(0, |memory| memory.physical_mem)
}
