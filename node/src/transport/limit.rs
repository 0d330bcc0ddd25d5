//! A limit for log lines about events that strangers can cause in any number.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use super::lock;
use crate::environment::{elapsed, now};

/// The shortest time between two lines.
const PAUSE: Duration = Duration::from_secs(1);

/// Allows one line a second.
#[derive(Debug, Default)]
pub(super) struct Limit(Mutex<Last>);

#[derive(Debug, Default)]
struct Last {
    /// The time of the last line.
    logged: Option<Instant>,
    /// The number of events since then.
    unlogged: u64,
}

impl Limit {
    /// Whether an event may be logged now: then, how many events before it were not.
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
