//! Stops the checks of the default run: all of them at Ctrl-C, and the overdue ones once some check
//! has failed.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use super::finished::Finished;
use super::pace::Pace;
use crate::cli::interrupt;
use crate::cli::line::CommandLine;
use crate::cli::options::Limits;
use crate::families::checks::Row;
use crate::reports::listed::UsageError;
use crate::reports::report::Outcome;

/// The time between two looks at the running checks.
const INTERVAL: Duration = Duration::from_millis(20);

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
}

struct Running {
    row: Row,
    begun: Instant,
    stop: Arc<AtomicBool>,
}

impl Watchdog {
    pub fn new(pace: Pace) -> Self {
        let watched = Watched {
            pace,
            has_failed: false,
            is_over: false,
            running: Vec::new(),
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

    /// Performs the check of `row`, unless Ctrl-C was pressed. See [`Finished::run`].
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
        self.end(&finished);
        Ok(Some(finished))
    }

    /// Returns the flag at which the check of `row` must stop. It may be set already.
    fn begin(&self, row: &Row) -> Arc<AtomicBool> {
        let stop = Arc::new(AtomicBool::new(false));
        self.watched().running.push(Running {
            row: row.clone(),
            begun: Instant::now(),
            stop: Arc::clone(&stop),
        });
        self.look();
        stop
    }

    fn end(&self, finished: &Finished) {
        let mut watched = self.watched();
        watched.running.retain(|it| it.row != finished.row);
        match finished.outcome {
            Outcome::AsExpected => watched.pace.note_pass(&finished.row, finished.elapsed),
            Outcome::NotAsExpected => watched.has_failed = true,
            Outcome::NotExhausted => {}
        }
    }

    /// Stops every check, including those that begin later.
    pub fn stop_all(&self) {
        self.watched().is_over = true;
        self.look();
    }

    fn look(&self) {
        let watched = self.watched();
        for check in &watched.running {
            let elapsed = check.begun.elapsed();
            let is_overdue = watched
                .pace
                .is_overdue(&check.row, elapsed, self.begun.elapsed());
            if interrupt::is_set() || watched.is_over || watched.has_failed && is_overdue {
                check.stop.store(true, Ordering::Relaxed);
            }
        }
    }

    fn watched(&self) -> MutexGuard<'_, Watched> {
        self.watched.lock().expect("no thread has panicked")
    }
}
