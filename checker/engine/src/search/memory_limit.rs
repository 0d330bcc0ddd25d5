//! Enforces the memory limit of a search.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use super::process_limits::Ceilings;

/// The minimum interval between readings of the resident memory. Each reading costs a system call.
const READ_EVERY_MICROS: u64 = 2_000;

/// Limits how much the resident memory may grow during one search. A limit on the total would also
/// count the interned values that earlier searches have left behind.
///
/// The limit also counts as exceeded when the process nears a memory limit of the operating system.
#[derive(Debug)]
pub struct MemoryLimit {
    bytes_max: usize,
    resident_before: usize,
    start: Instant,
    /// When to measure the resident memory next, in microseconds from `start`.
    due: AtomicU64,
}

impl MemoryLimit {
    /// Creates a limit that lets resident memory grow by `bytes_max` from its current size.
    pub fn starting_now(bytes_max: usize) -> Self {
        Self {
            bytes_max,
            resident_before: usage().0,
            start: Instant::now(),
            due: AtomicU64::new(0),
        }
    }

    /// Whether the search has exceeded the limit by either of two measures: the growth of resident
    /// memory, or `allocated`, the search's own count of its bytes.
    ///
    /// The first measure alone could be too low, because the allocator may reuse pages that were
    /// resident before the search began.
    pub fn is_exceeded(&self, allocated: usize) -> bool {
        if allocated > self.bytes_max {
            return true;
        }
        let now = self.start.elapsed().as_micros() as u64;
        if now < self.due.load(Ordering::Relaxed) {
            return false;
        }
        self.due.store(now + READ_EVERY_MICROS, Ordering::Relaxed);
        let (resident, mapped) = usage();
        let grown = resident.saturating_sub(self.resident_before);
        grown > self.bytes_max || Ceilings::of_process().is_near(resident, mapped, grown)
    }

    /// Describes the operating system's memory limit, if it leaves a search less than `bytes_max`.
    pub fn of_system(bytes_max: usize) -> Option<String> {
        let lowest = Ceilings::of_process().lowest();
        (lowest.filter(|ceiling| ceiling.usable() < bytes_max)).map(|it| it.to_string())
    }

    /// The operating system's limit on the address space, in bytes.
    pub fn of_address_space() -> Option<usize> {
        Ceilings::of_process().address_space()
    }
}

/// The resident bytes of the process, and the size of its address space.
fn usage() -> (usize, usize) {
    memory_stats::memory_stats().map_or((0, 0), |it| (it.physical_mem, it.virtual_mem))
}
