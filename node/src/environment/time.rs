//! The monotonic clock and its timers.

use std::future::pending;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use futures_util::future::Either;
use rustix::time::{ClockId, clock_gettime};
use tokio::task::coop::unconstrained;
use tokio::time::{Instant as Deadline, Sleep};

use super::simulator::{Pending, simulator};

pub(crate) type Timer = Either<Sleep, Pending<()>>;

/// The error returned when a timeout expires.
#[derive(Debug)]
pub struct Elapsed;

/// The time on this machine's clock.
pub fn now() -> Instant {
    // Use tokio's clock, so that a user's test can pause time.
    simulator().map_or_else(|| Deadline::now().into(), |simulator| simulator.now())
}

/// The time on a clock that also runs while the machine is suspended, unlike that of [`now`]. The
/// instants of the two clocks are not comparable.
pub(crate) fn continuous_now() -> Instant {
    #[cfg(target_os = "linux")]
    const CLOCK: ClockId = ClockId::Boottime;
    #[cfg(not(target_os = "linux"))]
    const CLOCK: ClockId = ClockId::Monotonic;
    static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

    if let Some(simulator) = simulator() {
        return simulator.now();
    }
    let since_boot = Duration::try_from(clock_gettime(CLOCK));
    *ORIGIN + since_boot.expect("the time since boot is not negative")
}

/// The time since an instant. It is zero if the instant is in the future.
pub fn elapsed(instant: Instant) -> Duration {
    now().saturating_duration_since(instant)
}

/// The time after `duration`, but at most 30 years from now, so that the clock cannot overflow.
pub(crate) fn deadline_in(duration: Duration) -> Deadline {
    const LONGEST: Duration = Duration::from_hours(30 * 365 * 24);
    (now() + duration.min(LONGEST)).into()
}

/// Waits until `duration` has elapsed, or forever if the deadline would overflow the clock.
pub fn sleep(duration: Duration) -> Timer {
    let end = now().checked_add(duration);
    end.map_or_else(|| Either::Right(Box::pin(pending()) as _), sleep_until)
}

pub(crate) fn sleep_until(at: Instant) -> Timer {
    match simulator() {
        Some(simulator) => Either::Right(simulator.sleep_until(at)),
        None => Either::Left(tokio::time::sleep_until(at.into())),
    }
}

/// Runs a future until it completes or `duration` has elapsed.
pub fn timeout<F: Future>(
    duration: Duration,
    future: F,
) -> impl Future<Output = Result<F::Output, Elapsed>> {
    before(sleep(duration), future)
}

pub(crate) fn timeout_at<F: Future>(
    deadline: Deadline,
    future: F,
) -> impl Future<Output = Result<F::Output, Elapsed>> {
    before(sleep_until(deadline.into()), future)
}

async fn before<F: Future>(timer: Timer, future: F) -> Result<F::Output, Elapsed> {
    tokio::select! {
        biased;
        output = future => Ok(output),
        // The timer must fire even if the future has used up tokio's cooperative scheduling budget.
        () = unconstrained(timer) => Err(Elapsed),
    }
}

/// Blocks a worker's thread for a duration. Does nothing in a simulation, where a job runs as one
/// atomic step.
pub(crate) fn block_for(duration: Duration) {
    if simulator().is_none() {
        std::thread::sleep(duration);
    }
}
