//! A sleep that is accurate to about 0.1 ms. Tokio's timers round up to a whole millisecond, which
//! is longer than many of the latencies that benchmarks measure.

use std::thread;
use std::time::{Duration, Instant};

/// The last part of a sleep, which blocks a thread of Tokio's pool.
const BLOCKING: Duration = Duration::from_millis(3);

/// Returns at `due` or soon after it, and never before.
pub async fn until(due: Instant) {
    let left = move || due.saturating_duration_since(Instant::now());
    if left() > BLOCKING {
        tokio::time::sleep_until((due - BLOCKING).into()).await;
    }
    if !left().is_zero() {
        // This fails only if the runtime is shutting down.
        let _ = tokio::task::spawn_blocking(move || thread::sleep(left())).await;
    }
}
