//! The true time, the timers, and the drifting clock of each machine.

use std::cell::{Cell, RefCell};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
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
struct Timers {
    /// Earliest first. A cancelled timer stays until it is due.
    queue: BinaryHeap<Reverse<Timer>>,
    /// The number and the task of each timer that is set.
    slots: Vec<Option<(u64, Waker)>>,
    free: Vec<usize>,
    set: u64,
}

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
struct Timer {
    at: Duration,
    number: u64,
    slot: usize,
}

impl Timers {
    fn add(&mut self, at: Duration, waker: Waker) -> Timer {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            self.slots.len() - 1
        });
        self.set += 1;
        let number = self.set;
        self.slots[slot] = Some((number, waker));
        self.queue.push(Reverse(Timer { at, number, slot }));
        Timer { at, number, slot }
    }

    fn waker(&mut self, timer: Timer) -> Option<&mut Waker> {
        let (number, waker) = self.slots.get_mut(timer.slot)?.as_mut()?;
        (*number == timer.number).then_some(waker)
    }

    fn remove(&mut self, timer: Timer) -> Option<Waker> {
        self.waker(timer)?;
        self.free.push(timer.slot);
        self.slots[timer.slot].take().map(|(_, waker)| waker)
    }
}

/// A clock that showed `shown` at the true time `since`.
struct Drift {
    since: Duration,
    shown: Duration,
    percent: u32,
}

thread_local! {
    static TIME: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    static AFTERMATH: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    static TIMERS: RefCell<Timers> = RefCell::default();
    static DRIFTS: RefCell<BTreeMap<Machine, Drift>> = const { RefCell::new(BTreeMap::new()) };
}

pub(super) fn reset() {
    TIME.take();
    AFTERMATH.take();
    TIMERS.take();
    DRIFTS.take();
}

/// The true time since the run began.
pub(crate) fn time() -> Duration {
    TIME.get()
}

/// Records that a segment or a write is under way until this time, even if its fault ends earlier.
pub(super) fn delay_until(at: Duration) {
    AFTERMATH.set(AFTERMATH.get().max(at));
}

/// The time until all segments and writes that are under way have finished.
pub(crate) fn aftermath() -> Duration {
    AFTERMATH.get().saturating_sub(time())
}

/// The time that a machine's clock shows, and its speed in percent.
fn read(machine: Machine) -> (Duration, u32) {
    DRIFTS.with_borrow(|drifts| match drifts.get(&machine) {
        Some(it) => (
            it.shown + (time() - it.since) * it.percent / 100,
            it.percent,
        ),
        None => (time(), 100),
    })
}

pub(super) fn now(machine: Machine) -> Instant {
    *ORIGIN + read(machine).0
}

/// Sets the speed of a clock.
pub(crate) fn drift(machine: Machine, percent: u32) -> Undo {
    let set = move |percent: u32| {
        let drift = Drift {
            since: time(),
            shown: read(machine).0,
            percent,
        };
        DRIFTS.with_borrow_mut(|drifts| drifts.insert(machine, drift));
        // The tasks set their timers again, at the new speed.
        TIMERS.with_borrow(|it| it.slots.iter().flatten().for_each(|it| it.1.wake_by_ref()));
    };
    set(percent);
    Undo::new(move || set(100))
}

/// Advances to the next timer, and fires all that are due. Returns false if there is none.
pub(super) fn advance() -> bool {
    TIMERS.with_borrow_mut(|timers| {
        let mut has_fired = false;
        while let Some(&Reverse(timer)) = timers.queue.peek()
            && (!has_fired || timer.at <= time())
        {
            timers.queue.pop();
            if let Some(waker) = timers.remove(timer) {
                TIME.set(time().max(timer.at));
                has_fired = true;
                waker.wake();
            }
        }
        has_fired
    })
}

/// Wakes a task at a true time, unless it is dropped or set again before.
#[derive(Debug, Default)]
pub(super) struct Alarm(Option<Timer>);

impl Alarm {
    pub(super) fn set(&mut self, at: Duration, waker: &Waker) {
        TIMERS.with_borrow_mut(|timers| {
            if let Some(earlier) = self.0 {
                match timers.waker(earlier) {
                    Some(task) if earlier.at == at => return task.clone_from(waker),
                    _ => drop(timers.remove(earlier)),
                }
            }
            self.0 = Some(timers.add(at, waker.clone()));
        });
    }
}

impl Drop for Alarm {
    fn drop(&mut self) {
        if let Some(timer) = self.0 {
            TIMERS.with_borrow_mut(|timers| timers.remove(timer));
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
        let left = match percent {
            100 => at - shown,
            _ => ((at - shown) * 100 / percent).max(Duration::from_nanos(1)),
        };
        alarm.set(time() + left, context.waker());
        Poll::Pending
    })
}
