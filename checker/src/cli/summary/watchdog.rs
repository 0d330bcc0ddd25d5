//! Stops the checks of the default run: all of them at Ctrl-C, and the overdue ones once some check
//! has failed. Until then, it sets an overdue check aside, so that the others come first.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use super::finished::Finished;
use super::pace::Pace;
use crate::cli::interrupt;
use crate::cli::options::Limits;
use crate::cli::program::CommandLine;
use crate::families::checks::Row;
use crate::reports::report::Outcome;
use crate::reports::summaries::UsageError;

/// The time between two looks at the running checks.
const INTERVAL: Duration = Duration::from_millis(20);

/// A check that was set aside gets this many times as long when it starts again. The abandoned
/// attempts therefore take at most a third longer than the last one.
const PATIENCE_FACTOR: u32 = 4;

pub struct Watchdog {
    begun: Instant,
    watched: Mutex<Watched>,
}

struct Watched {
    pace: Pace,
    has_failed: bool,
    /// Whether the results of the remaining checks are not needed.
    is_over: bool,
    running: Vec<Running>,
    set_aside: Vec<Row>,
    /// The number of checks that have yet to begin, or to begin again. If there is none, nothing is
    /// gained by setting a check aside.
    waiting: usize,
    /// A check is set aside after this many times the allowance of `pace`.
    patience: u32,
}

struct Running {
    row: Row,
    begun: Instant,
    stop: Arc<AtomicBool>,
    is_set_aside: bool,
}

impl Watchdog {
    /// Only the first `checks` that begin may be set aside.
    pub fn new(pace: Pace, checks: usize) -> Self {
        let watched = Watched {
            pace,
            has_failed: false,
            is_over: false,
            running: Vec::new(),
            set_aside: Vec::new(),
            waiting: checks,
            patience: 1,
        };
        Self {
            begun: Instant::now(),
            watched: Mutex::new(watched),
        }
    }

    /// Watches the checks that `work` begins.
    pub fn during<T>(&self, work: impl FnOnce() -> T) -> T {
        std::thread::scope(|scope| {
            // The channel closes when `work` returns or panics.
            let (_sender, receiver) = channel::<()>();
            scope.spawn(move || {
                while receiver.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                    self.look();
                }
            });
            work()
        })
    }

    /// Performs the check of `row`, unless Ctrl-C was pressed or it is set aside. See [`Finished::run`].
    pub fn run(
        &self,
        line: &CommandLine,
        row: &Row,
        limits: &Limits,
    ) -> Result<Option<Finished>, UsageError> {
        if interrupt::is_set() {
            return Ok(None);
        }
        let mut limits = limits.clone();
        limits.stop = Some(self.begin(row));
        let finished = Finished::run(line, row, &limits)?;
        Ok(self.end(finished))
    }

    /// Returns the checks that were set aside, and gives them more time. The caller must run them
    /// again.
    pub fn take_set_aside(&self) -> Vec<Row> {
        let mut watched = self.watched();
        let mut rows = std::mem::take(&mut watched.set_aside);
        if watched.is_over {
            rows.clear();
        }
        rows.sort_by(|one, other| one.rank().total_cmp(&other.rank()));
        watched.patience = watched.patience.saturating_mul(PATIENCE_FACTOR);
        rows
    }

    /// Returns the flag at which the check of `row` must stop. It may be set already.
    fn begin(&self, row: &Row) -> Arc<AtomicBool> {
        let stop = Arc::new(AtomicBool::new(false));
        let mut watched = self.watched();
        watched.waiting = watched.waiting.saturating_sub(1);
        watched.running.push(Running {
            row: row.clone(),
            begun: Instant::now(),
            stop: Arc::clone(&stop),
            is_set_aside: false,
        });
        drop(watched);
        self.look();
        stop
    }

    fn end(&self, finished: Finished) -> Option<Finished> {
        let mut watched = self.watched();
        let mut own = watched.running.iter().filter(|it| it.row == finished.row);
        let is_set_aside = finished.is_abandoned && own.any(|it| it.is_set_aside);
        watched.running.retain(|it| it.row != finished.row);
        if is_set_aside {
            watched.set_aside.push(finished.row);
            watched.waiting += 1;
            return None;
        }
        match finished.outcome {
            Outcome::AsExpected => watched.pace.note_pass(&finished.row, finished.elapsed),
            Outcome::NotAsExpected => watched.has_failed = true,
            Outcome::NotExhausted => {}
        }
        Some(finished)
    }

    /// Stops every check, including those that begin later.
    pub fn stop_all(&self) {
        self.watched().is_over = true;
        self.look();
    }

    fn look(&self) {
        let watched = &mut *self.watched();
        for check in &mut watched.running {
            let elapsed = check.begun.elapsed();
            let is_overdue = watched
                .pace
                .is_overdue(&check.row, elapsed, self.begun.elapsed());
            if interrupt::is_set() || watched.is_over || watched.has_failed && is_overdue {
                check.stop.store(true, Ordering::Relaxed);
            } else if watched.waiting > 0
                && (watched.pace).has_overrun(&check.row, elapsed / watched.patience)
            {
                check.is_set_aside = true;
                check.stop.store(true, Ordering::Relaxed);
            }
        }
    }

    fn watched(&self) -> MutexGuard<'_, Watched> {
        self.watched.lock().expect("no thread has panicked")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::families::built::Purpose;

    /// Begins the first of `checks`, and says whether it is set aside once it has taken `seconds`.
    fn is_set_aside(checks: usize, restarts: usize, seconds: u64) -> bool {
        let mut row = Row::new(Purpose::Check, "model", Vec::new());
        row.schedule.seconds = Some(10.0);
        let watchdog = Watchdog::new(Pace::new(&vec![row.clone(); checks], 1), checks);
        for _ in 0..restarts {
            watchdog.take_set_aside();
        }
        let stop = watchdog.begin(&row);
        watchdog.watched().running[0].begun -= Duration::from_secs(seconds);
        watchdog.look();
        let is_set_aside = watchdog.watched().running[0].is_set_aside;
        assert_eq!(stop.load(Ordering::Relaxed), is_set_aside);
        is_set_aside
    }

    #[test]
    fn a_check_that_overruns_its_usual_time_is_set_aside_while_another_waits() {
        assert!(is_set_aside(2, 0, 30));
        assert!(!is_set_aside(2, 0, 1));
        assert!(!is_set_aside(1, 0, 30));
    }

    #[test]
    fn a_check_that_starts_again_gets_more_time() {
        assert!(!is_set_aside(2, 1, 30));
        assert!(is_set_aside(2, 1, 90));
    }
}
