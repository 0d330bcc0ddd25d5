//! Detects a hung disk: one that no longer completes writes.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::environment::{elapsed, now};
use crate::locks::lock;

/// A disk counts as hung if it has pending writes, but completes no write for this long.
const HUNG: Duration = Duration::from_secs(2);

/// A stopwatch for how long the log has been waiting for a disk write. Clones share its state.
#[derive(Clone, Debug, Default)]
pub(crate) struct Stall(Arc<Mutex<Option<Instant>>>);

impl Stall {
    /// Starts the stopwatch, unless it is already running for an earlier write.
    pub(crate) fn begin(&self) {
        lock(&self.0).get_or_insert_with(now);
    }

    /// Sets the stopwatch's start time. Pass `None` to stop it when no write is pending.
    pub(crate) fn set(&self, since: Option<Instant>) {
        *lock(&self.0) = since;
    }

    pub(crate) fn is_waiting(&self) -> bool {
        lock(&self.0).is_some()
    }

    /// How long the disk has been hung, or `None` if it is not hung.
    pub(crate) fn hung_for(&self) -> Option<Duration> {
        lock(&self.0).map(elapsed).filter(|it| *it >= HUNG)
    }
}
