//! Rate-limits log lines about events that unauthenticated callers can trigger.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use super::lock;
use crate::environment::{elapsed, now};

/// The minimum time between two log lines.
const PAUSE: Duration = Duration::from_secs(1);

/// A rate limiter that allows one log line per second.
#[derive(Debug, Default)]
pub(super) struct Limit(Mutex<Last>);

#[derive(Debug, Default)]
struct Last {
    /// When the last line was logged.
    logged: Option<Instant>,
    /// The number of events suppressed since the last line.
    unlogged: u64,
}

impl Limit {
    /// Returns `None` if this event must be suppressed. Otherwise returns the number of events
    /// suppressed since the last line.
    pub(super) fn allows(&self) -> Option<u64> {
        let mut last = lock(&self.0);
        if last.logged.is_some_and(|logged| elapsed(logged) < PAUSE) {
            last.unlogged += 1;
            return None;
        }
        last.logged = Some(now());
        Some(std::mem::take(&mut last.unlogged))
    }
}
