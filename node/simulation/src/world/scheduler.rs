//! Runs the tasks of all machines in a seeded order. A step takes no simulated time.
//!
//! The next task is drawn from the sorted set of ready ones. The order in which a library wakes
//! tasks, which may depend on addresses or hashes, therefore cannot affect a run.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::task::{Context, Wake, Waker};

use futures_util::future::LocalBoxFuture;

use super::clock;
use super::machine::{self, CURRENT, HARNESS, JOB, Machine, Undo};
use crate::outcome::{Violation, trace_step, violate};

/// The number of steps at one instant that counts as a livelock.
const STEPS_MAX: u32 = 1_000_000;

#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
struct TaskId {
    number: u64,
    machine: Machine,
    slot: usize,
}

struct Task {
    id: TaskId,
    future: LocalBoxFuture<'static, ()>,
    waker: Waker,
}

#[derive(Default)]
struct Scheduler {
    /// The slot of the running task is empty, but not free.
    slots: Vec<Option<Task>>,
    free: Vec<usize>,
    spawned: u64,
    /// Sorted.
    ready: Vec<TaskId>,
    /// The number of pauses of each machine.
    pauses: BTreeMap<Machine, usize>,
    /// The ready tasks of paused machines.
    held: Vec<TaskId>,
}

thread_local! {
    static SCHEDULER: RefCell<Scheduler> = RefCell::default();
    /// A bit for each machine whose tasks are dropped after this step.
    static KILLED: Cell<u128> = const { Cell::new(0) };
}

impl Wake for TaskId {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        SCHEDULER.with_borrow_mut(|scheduler| scheduler.make_ready(**self));
    }
}

impl Scheduler {
    fn make_ready(&mut self, id: TaskId) {
        if let Err(place) = self.ready.binary_search(&id) {
            self.ready.insert(place, id);
        }
    }

    fn draw(&mut self) -> Option<Task> {
        while !self.ready.is_empty() {
            let id = self.ready.remove(fastrand::usize(..self.ready.len()));
            if self.pauses.get(&id.machine).is_some_and(|it| *it > 0) {
                self.held.push(id);
            } else if let Some(task) = self.slots[id.slot].take_if(|task| task.id == id) {
                return Some(task);
            }
        }
        None
    }

    /// Removes the tasks of a machine, oldest first.
    fn remove_all(&mut self, machine: Machine) -> Vec<Task> {
        let slots = self.slots.iter_mut();
        let own = slots.filter_map(|slot| slot.take_if(|task| task.id.machine == machine));
        let mut tasks = Vec::from_iter(own);
        tasks.sort_by_key(|task| task.id);
        self.free.extend(tasks.iter().map(|task| task.id.slot));
        tasks
    }
}

/// The simulated time and the machine that runs on this thread, as the prefix of a log line.
pub fn position() -> String {
    let (seconds, machine) = (clock::time().as_secs_f64(), machine::current());
    format!("{seconds:10.6} {:8}", machine::name(machine))
}

pub(crate) fn spawn(machine: Machine, future: LocalBoxFuture<'static, ()>) {
    SCHEDULER.with_borrow_mut(|scheduler| {
        let slot = scheduler.free.pop().unwrap_or_else(|| {
            scheduler.slots.push(None);
            scheduler.slots.len() - 1
        });
        let number = scheduler.spawned;
        let id = TaskId {
            number,
            machine,
            slot,
        };
        let waker = Arc::new(id).into();
        scheduler.spawned += 1;
        scheduler.slots[slot] = Some(Task { id, future, waker });
        scheduler.make_ready(id);
    });
}

pub(crate) fn count_tasks(machine: Machine) -> usize {
    let is_own = |task: &&Task| task.id.machine == machine;
    SCHEDULER.with_borrow(|it| it.slots.iter().flatten().filter(is_own).count())
}

/// Ends a machine's process. It sends and writes nothing more, even while its tasks are dropped.
pub fn kill(machine: Machine) {
    KILLED.set(KILLED.get() | 1 << machine);
}

pub(crate) fn is_killed(machine: Machine) -> bool {
    KILLED.get() >> machine & 1 == 1
}

pub(crate) fn pause(machine: Machine) -> Undo {
    SCHEDULER.with_borrow_mut(|scheduler| *scheduler.pauses.entry(machine).or_default() += 1);
    Undo::new(move || {
        SCHEDULER.with_borrow_mut(|scheduler| {
            *scheduler.pauses.entry(machine).or_default() -= 1;
            for id in std::mem::take(&mut scheduler.held) {
                scheduler.make_ready(id);
            }
        });
    })
}

/// Runs until the scenario ends or a task panics, and then drops all tasks.
pub(super) fn run(scenario: LocalBoxFuture<'static, ()>) {
    SCHEDULER.take();
    JOB.set(None);
    spawn(HARNESS, scenario);
    if let Err(panic) = catch_unwind(run_scenario) {
        on_panic(&*panic);
    }
    let first = |it: &Scheduler| it.slots.iter().flatten().map(|task| task.id.machine).min();
    while let Some(machine) = SCHEDULER.with_borrow(first) {
        kill(machine);
        reap();
    }
    KILLED.take();
    CURRENT.set(HARNESS);
}

fn run_scenario() {
    let mut steps = 0;
    loop {
        let Some(task) = SCHEDULER.with_borrow_mut(Scheduler::draw) else {
            let before = clock::time();
            assert!(clock::advance(), "the scenario waits forever");
            steps = if before == clock::time() { steps } else { 0 };
            continue;
        };
        let is_scenario = task.id.number == 0;
        let has_ended = step(task);
        reap();
        steps += 1;
        if is_scenario && has_ended {
            return;
        } else if steps == STEPS_MAX {
            return violate(Violation::Livelock, format!("at {}", position().trim()));
        }
    }
}

/// Returns whether the task has ended.
fn step(mut task: Task) -> bool {
    let TaskId {
        number,
        machine,
        slot,
    } = task.id;
    CURRENT.set(machine);
    trace_step(clock::time(), number);
    let context = &mut Context::from_waker(&task.waker);
    let has_ended = task.future.as_mut().poll(context).is_ready();
    if has_ended {
        drop(task);
        SCHEDULER.with_borrow_mut(|scheduler| scheduler.free.push(slot));
    } else {
        SCHEDULER.with_borrow_mut(|scheduler| scheduler.slots[slot] = Some(task));
    }
    JOB.set(None);
    has_ended
}

fn reap() {
    while KILLED.get() != 0 {
        let machine = KILLED.get().trailing_zeros() as Machine;
        CURRENT.set(machine);
        for task in SCHEDULER.with_borrow_mut(|it| it.remove_all(machine)) {
            if let Err(panic) = catch_unwind(AssertUnwindSafe(|| drop(task))) {
                on_panic(&*panic);
            }
        }
        KILLED.set(KILLED.get() & !(1 << machine));
    }
}

fn on_panic(panic: &dyn Any) {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    let text = text
        .or(panic.downcast_ref::<&str>().copied())
        .unwrap_or("no message");
    violate(
        Violation::Panic,
        format!("{}: {text}", machine::name(machine::current())),
    );
}
