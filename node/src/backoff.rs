//! The pauses of a client between its attempts.

use std::time::Duration;

use tokio::time::{Instant, sleep};

/// The pause when a node is down, or nobody leads.
const PAUSE: Duration = Duration::from_millis(20);
/// The longest pause: each is twice as long as the last one while nodes have too much to do.
const PAUSE_MAX: Duration = Duration::from_millis(500);
/// The least time for an attempt. With less, a write would only be sent to have an unknown outcome.
const ATTEMPT_MIN: Duration = Duration::from_millis(40);

/// Whether a request may still be answered before then.
pub(crate) fn has_time(deadline: Instant) -> bool {
    Instant::now() + ATTEMPT_MIN < deadline
}

/// The pauses of one request.
#[derive(Debug)]
pub(crate) struct Backoff {
    pause: Duration,
    deadline: Instant,
}

impl Backoff {
    pub(crate) fn until(deadline: Instant) -> Self {
        let pause = PAUSE;
        Self { pause, deadline }
    }

    /// Waits before the next attempt, with jitter, and leaves time for that attempt.
    pub(crate) async fn pause(&mut self, is_overload: bool) {
        let pause = if is_overload { self.pause } else { PAUSE };
        self.pause = (2 * pause).min(PAUSE_MAX);
        let left = self
            .deadline
            .saturating_duration_since(Instant::now() + ATTEMPT_MIN);
        sleep(pause.mul_f64(0.5 + fastrand::f64()).min(left)).await;
    }
}
