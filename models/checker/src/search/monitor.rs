//! The limits of one search, and its reports of progress.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use super::Settings;
use super::memory_limit::MemoryLimit;
use crate::properties::{End, Progress};

/// How often progress is reported.
pub(crate) const REPORT_EVERY: Duration = Duration::from_millis(200);

/// Measures a search against its settings.
#[derive(Debug)]
pub struct Monitor<'a> {
    settings: &'a Settings<'a>,
    memory: MemoryLimit,
    start: Instant,
    reported: Duration,
    is_halted: AtomicBool,
}

impl<'a> Monitor<'a> {
    /// Starts to measure.
    pub fn start(settings: &'a Settings<'a>) -> Self {
        Self {
            settings,
            memory: MemoryLimit::starting_now(settings.options.memory_max),
            start: Instant::now(),
            reported: Duration::ZERO,
            is_halted: AtomicBool::new(false),
        }
    }

    /// Stops the threads whose results are not needed, as an interruption does.
    pub(crate) fn halt(&self) {
        self.is_halted.store(true, Ordering::Relaxed);
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    /// The limit that stops a search with so many states, which is known to hold so many bytes.
    pub fn limit(&self, states: usize, bytes: usize) -> Option<End> {
        let options = &self.settings.options;
        let mut flags = options.interrupt.into_iter().chain([&self.is_halted]);
        if flags.any(|flag| flag.load(Ordering::Relaxed)) {
            Some(End::Interrupted)
        } else if options.time_max.is_some_and(|time| self.elapsed() >= time) {
            Some(End::Time)
        } else if states > self.settings.states_max {
            if let Some(flag) = self.settings.exceeds_states_max {
                flag.store(true, Ordering::Relaxed);
            }
            Some(End::Memory)
        } else {
            self.memory.is_exceeded(bytes).then_some(End::Memory)
        }
    }

    /// Sets the elapsed time of `progress`, and reports it if a report is due.
    pub fn report(&mut self, progress: &mut Progress) {
        progress.elapsed = self.elapsed();
        if let Some(report) = self.settings.options.progress
            && progress.elapsed >= self.reported + REPORT_EVERY
        {
            self.reported = progress.elapsed;
            report(progress);
        }
    }
}
