//! Warns when a user's code blocks the event loop for long enough to cost the leadership.

use std::time::{Duration, Instant};

use crate::alert::alert;
use crate::environment::{elapsed, now};

/// The minimum time between two warnings.
const PAUSE: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(crate) struct SlowSteps {
    warned: Option<Instant>,
}

impl SlowSteps {
    /// `time` is that of one iteration's steps, and `setting` the method that raises `election`.
    pub(crate) fn note(&mut self, time: Duration, election: Duration, setting: &str) {
        if time <= election / 2 {
            return;
        }
        metrics::counter!("quorate_slow_steps_total").increment(1);
        if self.warned.is_some_and(|warned| elapsed(warned) < PAUSE) {
            return;
        }
        self.warned = Some(now());
        alert(format_args!(
            "the node was busy for {time:.0?}, but the election timeout is {election:.0?}, so a \
             leader may be deposed: make `apply`, `query` and `snapshot` faster, or raise the \
             timeout with `{setting}`"
        ));
    }
}
