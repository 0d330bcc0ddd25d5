//! Waits that end, so that a test fails instead of hanging.

use std::time::{Duration, Instant};

/// The longest wait for an event that must happen.
pub const PATIENCE: Duration = Duration::from_secs(120);

/// Polls a condition until it holds.
#[track_caller]
pub fn eventually(mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + PATIENCE;
    while !holds() {
        assert!(Instant::now() < deadline, "the condition never held");
        std::thread::park_timeout(Duration::from_millis(10));
    }
}
