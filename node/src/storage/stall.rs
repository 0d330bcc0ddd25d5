//! Times the writes of a log, to detect a slow or hung disk.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::environment::{elapsed, now};
use crate::locks::lock;

/// A disk counts as hung if it has pending writes, but completes no write for this long.
const HUNG: Duration = Duration::from_secs(2);
/// A disk counts as slow if two of its last three syncs have taken this long.
const SLOW: Duration = Duration::from_millis(100);

/// The reason why a node's writes take long.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum DiskDelay {
    /// The median of the last three syncs, which is at least 100 ms.
    Slow(Duration),
    /// The node has been shrinking its files for this long. Writes wait until it has finished.
    Shrinking(Duration),
}

/// A stopwatch for how long the log has been waiting for a disk write. Clones share its state.
#[derive(Clone, Debug, Default)]
pub(crate) struct Stall(Arc<Mutex<Times>>);

#[derive(Debug, Default)]
struct Times {
    waits_since: Option<Instant>,
    shrinks_since: Option<Instant>,
    /// The durations of the latest syncs, newest first.
    syncs: [Duration; 3],
}

impl Stall {
    /// Starts the stopwatch, unless it is already running for an earlier write.
    pub(crate) fn begin(&self) {
        lock(&self.0).waits_since.get_or_insert_with(now);
    }

    /// Stops the stopwatch, because no write is pending.
    pub(crate) fn end(&self) {
        lock(&self.0).waits_since = None;
    }

    /// Records the duration of a sync, and restarts the stopwatch for the next one.
    pub(super) fn on_sync(&self) {
        let (times, now) = (&mut *lock(&self.0), now());
        if let Some(since) = &mut times.waits_since {
            times.syncs.rotate_right(1);
            times.syncs[0] = now - std::mem::replace(since, now);
        }
    }

    /// Runs `shrink`, whose time does not count against the disk.
    pub(super) fn while_shrinking<T>(&self, shrink: impl FnOnce() -> T) -> T {
        lock(&self.0).shrinks_since = Some(now());
        let result = shrink();
        let mut times = lock(&self.0);
        times.shrinks_since = None;
        times.waits_since = times.waits_since.map(|_| now());
        result
    }

    pub(crate) fn is_waiting(&self) -> bool {
        lock(&self.0).waits_since.is_some()
    }

    /// How long the disk has been hung, or `None` if it is not hung.
    pub(crate) fn hung_for(&self) -> Option<Duration> {
        let times = lock(&self.0);
        let waited = times.waits_since.map(elapsed);
        waited.filter(|it| *it >= HUNG && times.shrinks_since.is_none())
    }

    pub(crate) fn delay(&self) -> Option<DiskDelay> {
        let Times {
            shrinks_since,
            mut syncs,
            ..
        } = *lock(&self.0);
        syncs.sort_unstable();
        match shrinks_since {
            Some(since) => Some(DiskDelay::Shrinking(elapsed(since))),
            None => (syncs[1] >= SLOW).then_some(DiskDelay::Slow(syncs[1])),
        }
    }
}
