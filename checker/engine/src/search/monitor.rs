//! Checks the limits of one search, and reports the search's progress.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use super::Settings;
use super::distinct::lock;
use super::memory_limit::MemoryLimit;
use super::timeout::Alarm;
use crate::properties::{End, Progress};

/// How often progress is reported.
pub(crate) const REPORT_EVERY: Duration = Duration::from_millis(200);

/// An exhaustive search shortens its runs when it ends, so it gets this much time beyond its limit.
/// This affects only how a run is shown.
const SHORTENING_GRACE: Duration = Duration::from_millis(500);

impl Settings<'_> {
    /// Whether an exhaustive search may try to remove another step from a run.
    pub(crate) fn may_shorten(&self) -> bool {
        let start = self.started.unwrap_or_else(Instant::now) + SHORTENING_GRACE;
        self.interrupt_or_timeout(start).is_none()
    }
}

/// Checks a search against the limits in its settings.
#[derive(Debug)]
pub struct Monitor<'a> {
    pub settings: &'a Settings<'a>,
    memory: MemoryLimit,
    /// Once the memory is used up, every later call says so. `memory` alone does not, because it
    /// measures only at intervals, and a caller may already have skipped work.
    is_out_of_memory: AtomicBool,
    start: Instant,
    alarm: Option<Alarm>,
    status: Mutex<Status>,
}

#[derive(Debug, Default)]
struct Status {
    progress: Progress,
    phase: String,
    transient: usize,
    reported: Duration,
}

impl<'a> Monitor<'a> {
    /// Starts to measure the time and the memory of a search.
    pub fn start(settings: &'a Settings<'a>) -> Self {
        let start = Instant::now();
        let spent = settings.started.map_or(Duration::ZERO, |it| start - it);
        let time_left = settings.time_max.map(|it| it.saturating_sub(spent));
        Self {
            settings,
            memory: MemoryLimit::starting_now(settings.memory_max),
            is_out_of_memory: AtomicBool::new(false),
            start,
            alarm: time_left.and_then(Alarm::after),
            status: Mutex::default(),
        }
    }

    /// Sets what the next progress report shows. `phase` says what the checker is doing, such as
    /// "checking the histories". It is empty during the initial search.
    pub(crate) fn enter(&self, progress: Progress, phase: String) {
        let mut status = lock(&self.status);
        (status.progress, status.phase) = (progress, phase);
        drop(status);
        self.count(0);
    }

    /// Adds `states` to the count of states that the search has generated but does not store. Then
    /// reports progress, if a report is due.
    pub(crate) fn count(&self, states: usize) {
        let (status, elapsed) = (&mut *lock(&self.status), self.elapsed());
        status.transient += states;
        if let Some(report) = self.settings.progress
            && elapsed >= status.reported + REPORT_EVERY
        {
            status.reported = elapsed;
            let generated = status.progress.generated + status.transient;
            if let Some(note) = self.settings.phases {
                note(&status.phase);
            }
            report(&Progress {
                generated,
                elapsed,
                ..status.progress
            });
        }
    }

    pub fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    /// Returns the reason to stop, if the search was interrupted or its time is up. This only reads
    /// two flags. A search calls it for each state, because a model's steps may be slow, and calls
    /// [`Self::limit`] at longer intervals.
    #[inline]
    pub fn cancellation(&self) -> Option<End> {
        if self.settings.is_interrupted() {
            return Some(End::Interrupted);
        }
        self.alarm
            .as_ref()
            .is_some_and(Alarm::has_rung)
            .then_some(End::Time)
    }

    #[inline]
    pub fn is_cancelled(&self) -> bool {
        self.cancellation().is_some()
    }

    /// Returns the reason to stop, if the search was interrupted or has exceeded a limit. `states`
    /// and `bytes` give the current size of the search.
    pub fn limit(&self, states: usize, bytes: usize) -> Option<End> {
        let started = self.settings.started.unwrap_or(self.start);
        if let Some(end) = self.settings.interrupt_or_timeout(started) {
            Some(end)
        } else if states > self.settings.states_max {
            if let Some(flag) = self.settings.exceeds_states_max {
                flag.store(true, Ordering::Relaxed);
            }
            Some(End::Memory)
        } else {
            let is_out =
                self.is_out_of_memory.load(Ordering::Relaxed) || self.memory.is_exceeded(bytes);
            if is_out && bytes == 0 {
                self.is_out_of_memory.store(true, Ordering::Relaxed);
            }
            is_out.then_some(End::Memory)
        }
    }

    /// Updates `progress.elapsed`, and reports the progress if a report is due.
    pub fn report(&self, progress: &mut Progress) {
        progress.elapsed = self.elapsed();
        self.enter(*progress, String::new());
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_time_limit_cancels_a_search_and_each_later_one_that_shares_it() {
        let settings = Settings {
            time_max: Some(Duration::from_millis(20)),
            started: Some(Instant::now()),
            ..Settings::default()
        };
        let monitor = Monitor::start(&settings);
        while !monitor.is_cancelled() {
            std::thread::yield_now();
        }
        for monitor in [monitor, Monitor::start(&settings)] {
            assert_eq!(
                [monitor.cancellation(), monitor.limit(0, 0)],
                [Some(End::Time); 2]
            );
        }
    }

    #[test]
    fn a_monitor_that_has_run_out_of_memory_keeps_saying_so() {
        let settings = Settings {
            memory_max: 1,
            ..Settings::default()
        };
        let (monitor, mut used) = (Monitor::start(&settings), Vec::new());
        while monitor.limit(0, 0).is_none() {
            used.push(vec![1_u8; 1 << 20]);
        }
        assert_eq!(monitor.limit(0, 0), Some(End::Memory));
    }
}
