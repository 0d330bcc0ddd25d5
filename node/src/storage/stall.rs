//! Notices a disk that has stopped finishing writes.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::environment::{elapsed, now};
use crate::locks::lock;

/// The time without a finished write from which on a disk counts as hung.
const HUNG: Duration = Duration::from_secs(2);

/// Since when the log has waited for its oldest write. Clones share the time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Stall(Arc<Mutex<Option<Instant>>>);

impl Stall {
    /// A write begins, perhaps behind others.
    pub(crate) fn begin(&self) {
        lock(&self.0).get_or_insert_with(now);
    }

    /// `None` means that no write is pending.
    pub(crate) fn set(&self, since: Option<Instant>) {
        *lock(&self.0) = since;
    }

    pub(crate) fn is_waiting(&self) -> bool {
        lock(&self.0).is_some()
    }

    /// For how long the disk has been hung, if it is.
    pub(crate) fn hung_for(&self) -> Option<Duration> {
        lock(&self.0).map(elapsed).filter(|it| *it >= HUNG)
    }
}
