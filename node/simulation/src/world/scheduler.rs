//! Runs the tasks of all machines in a seeded order. A step takes no simulated time.
//!
//! The next task is drawn from the sorted set of ready ones. The order in which a library wakes
//! tasks, which may depend on addresses or hashes, therefore cannot affect a run.

use std::any::Any;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::task::{Context, Wake, Waker};

use futures_util::future::LocalBoxFuture;

use super::machine::{self, CURRENT, HARNESS, Machine, Undo};
use super::{clock, disk};
use crate::outcome::{Violation, trace, violate};

/// The number of steps at one instant that counts as a livelock.
const STEPS_MAX: u32 = 1_000_000;

#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
struct TaskId(Machine, u64);

#[derive(Default)]
struct Scheduler {
    tasks: BTreeMap<TaskId, (LocalBoxFuture<'static, ()>, Waker)>,
    spawned: u64,
    ready: BTreeSet<TaskId>,
    /// The number of pauses of each machine.
    pauses: BTreeMap<Machine, usize>,
    /// The ready tasks of paused machines.
    held: BTreeSet<TaskId>,
    /// The machines whose tasks are dropped after this step.
    killed: BTreeSet<Machine>,
}

thread_local! {
    static SCHEDULER: RefCell<Scheduler> = RefCell::default();
}

impl Wake for TaskId {
    fn wake(self: Arc<Self>) {
        SCHEDULER.with_borrow_mut(|scheduler| scheduler.ready.insert(*self));
    }
}

impl Scheduler {
    fn draw(&mut self) -> Option<TaskId> {
        loop {
            let id = *fastrand::choice(&self.ready)?;
            self.ready.remove(&id);
            if self.pauses.get(&id.0).is_none_or(|pauses| *pauses == 0) {
                return Some(id);
            }
            self.held.insert(id);
        }
    }
}

/// The simulated time and the machine that runs on this thread, as the prefix of a log line.
pub fn position() -> String {
    let (seconds, machine) = (clock::time().as_secs_f64(), machine::current());
    format!("{seconds:10.6} {:8}", machine::name(machine))
}

pub(crate) fn spawn(machine: Machine, task: LocalBoxFuture<'static, ()>) {
    SCHEDULER.with_borrow_mut(|scheduler| {
        let id = TaskId(machine, scheduler.spawned);
        scheduler.spawned += 1;
        scheduler.tasks.insert(id, (task, Arc::new(id).into()));
        scheduler.ready.insert(id);
    });
}

/// Ends a machine's process. It sends and writes nothing more, even while its tasks are dropped.
pub fn kill(machine: Machine) {
    SCHEDULER.with_borrow_mut(|scheduler| scheduler.killed.insert(machine));
}

pub(crate) fn is_killed(machine: Machine) -> bool {
    SCHEDULER.with_borrow(|scheduler| scheduler.killed.contains(&machine))
}

pub(crate) fn pause(machine: Machine) -> Undo {
    SCHEDULER.with_borrow_mut(|scheduler| *scheduler.pauses.entry(machine).or_default() += 1);
    Undo::new(move || {
        SCHEDULER.with_borrow_mut(|scheduler| {
            *scheduler.pauses.entry(machine).or_default() -= 1;
            scheduler.ready.append(&mut scheduler.held);
        });
    })
}

/// Runs until the scenario ends or a task panics, and then drops all tasks.
pub(super) fn run(scenario: LocalBoxFuture<'static, ()>) {
    SCHEDULER.take();
    disk::space::end_step();
    spawn(HARNESS, scenario);
    if let Err(panic) = catch_unwind(run_scenario) {
        on_panic(&*panic);
    }
    while let Some(id) = SCHEDULER.with_borrow(|it| it.tasks.keys().next().copied()) {
        kill(id.0);
        reap();
    }
    CURRENT.set(HARNESS);
}

fn run_scenario() {
    let (mut steps, mut time) = (0, clock::time());
    while SCHEDULER.with_borrow(|it| it.tasks.contains_key(&TaskId(HARNESS, 0))) {
        match SCHEDULER.with_borrow_mut(Scheduler::draw) {
            Some(id) => step(id),
            None => assert!(clock::advance(), "the scenario waits forever"),
        }
        reap();
        steps = if time == clock::time() { steps + 1 } else { 0 };
        time = clock::time();
        if steps == STEPS_MAX {
            return violate(Violation::Livelock, format!("at {}", position().trim()));
        }
    }
}

fn step(id: TaskId) {
    let Some((mut task, waker)) = SCHEDULER.with_borrow_mut(|it| it.tasks.remove(&id)) else {
        return;
    };
    CURRENT.set(id.0);
    trace(&(clock::time().as_nanos() << 64 | u128::from(id.1)).to_le_bytes());
    if task
        .as_mut()
        .poll(&mut Context::from_waker(&waker))
        .is_pending()
    {
        SCHEDULER.with_borrow_mut(|scheduler| scheduler.tasks.insert(id, (task, waker)));
    }
    disk::space::end_step();
}

fn reap() {
    while let Some(machine) = SCHEDULER.with_borrow(|it| it.killed.first().copied()) {
        CURRENT.set(machine);
        let ids = TaskId(machine, 0)..TaskId(machine + 1, 0);
        let tasks: Vec<_> =
            SCHEDULER.with_borrow_mut(|it| it.tasks.extract_if(ids, |_, _| true).collect());
        for task in tasks {
            if let Err(panic) = catch_unwind(AssertUnwindSafe(|| drop(task))) {
                on_panic(&*panic);
            }
        }
        SCHEDULER.with_borrow_mut(|scheduler| scheduler.killed.remove(&machine));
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
