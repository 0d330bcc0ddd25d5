//! The limits on the searches that the Explorer starts.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use super::Options;
use super::memory_limit::MemoryLimit;
use crate::properties::End;

/// The states that Stateright may generate for the user's clicks. The bound also stops a search
/// that was started on Stateright's own port.
const CLICKED_STATES_MAX: usize = 200_000;

/// The values of `--threads`, `--memory` and `--time`.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub threads: usize,
    /// In bytes.
    pub memory_max: usize,
    pub time_max: Option<Duration>,
}

impl Default for Limits {
    fn default() -> Self {
        let options = Options::default();
        Self {
            threads: options.threads,
            memory_max: options.memory_max,
            time_max: options.time_max,
        }
    }
}

impl Limits {
    pub fn options<'a>(self) -> Options<'a> {
        Options {
            threads: self.threads,
            memory_max: self.memory_max,
            time_max: self.time_max,
            ..Options::default()
        }
    }
}

/// Applies the limits to Stateright's search, which has no memory limit and ignores its timeout.
pub struct Limiter {
    limits: Limits,
    started: Mutex<Option<(Instant, MemoryLimit)>>,
    clicked_states: AtomicUsize,
    stopped: OnceLock<End>,
}

impl Limiter {
    pub fn new(limits: Limits) -> Self {
        Self {
            limits,
            started: Mutex::default(),
            clicked_states: AtomicUsize::default(),
            stopped: OnceLock::new(),
        }
    }

    /// Starts to measure, unless it has started before.
    pub fn start(&self) {
        let mut started = self.started.lock().unwrap_or_else(PoisonError::into_inner);
        let memory = MemoryLimit::starting_now(self.limits.memory_max);
        started.get_or_insert((Instant::now(), memory));
    }

    /// Whether the search may keep another state. After one refusal, it refuses every state.
    pub fn admits_state(&self) -> bool {
        let started = self.started.lock().unwrap_or_else(PoisonError::into_inner);
        let end = match &*started {
            Some((_, memory)) if memory.is_exceeded(0) => Some(End::Memory),
            Some((start, _)) => (self.limits.time_max)
                .filter(|time_max| start.elapsed() > *time_max)
                .map(|_| End::Time),
            None => (self.clicked_states.fetch_add(1, Ordering::Relaxed) > CLICKED_STATES_MAX)
                .then_some(End::Memory),
        };
        if let Some(end) = end {
            self.stopped.get_or_init(|| end);
        }
        self.stopped.get().is_none()
    }

    /// Why the search stopped, if it did.
    pub fn stopped(&self) -> Option<String> {
        self.stopped.get()?.stopped()
    }
}

impl std::fmt::Debug for Limiter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Limiter").field(&self.limits).finish()
    }
}
