//! The true time, the timers, and the drifting clock of each machine.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::LazyLock;
use std::task::{Poll, Waker};
use std::time::{Duration, Instant};

use super::machine::{Machine, Undo};

#[expect(
    clippy::disallowed_methods,
    reason = "`Instant` has no other constructor"
)]
static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

#[derive(Default)]
struct Clocks {
    time: Duration,
    timers: BTreeMap<(Duration, u64), Waker>,
    timers_set: u64,
    drifts: BTreeMap<Machine, Drift>,
}

/// A clock that showed `shown` at the true time `since`.
struct Drift {
    since: Duration,
    shown: Duration,
    percent: u32,
}

thread_local! {
    static CLOCKS: RefCell<Clocks> = RefCell::default();
}

pub(super) fn reset() {
    CLOCKS.take();
}

/// The true time since the run began.
pub(crate) fn time() -> Duration {
    CLOCKS.with_borrow(|clocks| clocks.time)
}

/// The time that a machine's clock shows, and its speed in percent.
fn read(machine: Machine) -> (Duration, u32) {
    CLOCKS.with_borrow(|clocks| match clocks.drifts.get(&machine) {
        Some(it) => (
            it.shown + (clocks.time - it.since) * it.percent / 100,
            it.percent,
        ),
        None => (clocks.time, 100),
    })
}

pub(super) fn now(machine: Machine) -> Instant {
    *ORIGIN + read(machine).0
}

/// Sets the speed of a clock. A timer that is already set may fire late, but never early.
pub(crate) fn drift(machine: Machine, percent: u32) -> Undo {
    let set = move |percent: u32| {
        let drift = Drift {
            since: time(),
            shown: read(machine).0,
            percent,
        };
        CLOCKS.with_borrow_mut(|clocks| clocks.drifts.insert(machine, drift));
    };
    set(percent);
    Undo::new(move || set(100))
}

/// Advances to the next timer, and fires all that are due. Returns false if there is none.
pub(super) fn advance() -> bool {
    CLOCKS.with_borrow_mut(|clocks| {
        let Some((&(at, _), _)) = clocks.timers.first_key_value() else {
            return false;
        };
        clocks.time = clocks.time.max(at);
        while let Some(timer) = clocks.timers.first_entry().filter(|it| it.key().0 == at) {
            timer.remove().wake();
        }
        true
    })
}

/// Wakes a task at a true time, unless it is dropped or set again before.
#[derive(Debug, Default)]
pub(super) struct Alarm(Option<(Duration, u64)>);

impl Alarm {
    pub(super) fn set(&mut self, at: Duration, waker: &Waker) {
        let key = CLOCKS.with_borrow_mut(|clocks| {
            clocks.timers_set += 1;
            clocks.timers.insert((at, clocks.timers_set), waker.clone());
            (at, clocks.timers_set)
        });
        *self = Self(Some(key));
    }
}

impl Drop for Alarm {
    fn drop(&mut self) {
        if let Some(key) = self.0 {
            CLOCKS.with_borrow_mut(|clocks| clocks.timers.remove(&key));
        }
    }
}

pub(super) fn sleep_until(machine: Machine, at: Instant) -> impl Future<Output = ()> {
    let (at, mut alarm) = (at - *ORIGIN, Alarm::default());
    poll_fn(move |context| {
        let (shown, percent) = read(machine);
        if at <= shown {
            return Poll::Ready(());
        }
        let left = ((at - shown) * 100 / percent).max(Duration::from_nanos(1));
        alarm.set(time() + left, context.waker());
        Poll::Pending
    })
}
