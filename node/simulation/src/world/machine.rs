//! The numbers of machines. Each machine runs one process.

use std::cell::Cell;

/// A node's machine has the node's id.
pub(crate) type Machine = u16;

/// Runs the scenario and its checks. No fault affects it.
pub(crate) const HARNESS: Machine = 64;
/// Runs the faults and the operator's commands.
pub(crate) const OPERATOR: Machine = 65;
pub(crate) const FIRST_CLIENT: Machine = 66;
/// Recovers the copies of disks. It has no tasks.
pub(crate) const SCRATCH: Machine = MACHINES - 2;
/// Runs the many clients of an overload.
pub(crate) const CROWD: Machine = MACHINES - 1;
pub(crate) const MACHINES: Machine = 80;

thread_local! {
    /// The disk's free bytes at the beginning of this step, if the step is a background job.
    pub(super) static JOB: Cell<Option<u64>> = const { Cell::new(None) };
    pub(super) static CURRENT: Cell<Machine> = const { Cell::new(HARNESS) };
}

/// The machine of the running task.
pub fn current() -> Machine {
    CURRENT.get()
}

/// Makes system calls on another machine.
pub(crate) fn visit<T>(machine: Machine, calls: impl FnOnce() -> T) -> T {
    let own = CURRENT.replace(machine);
    let result = calls();
    CURRENT.set(own);
    result
}

pub(crate) fn name(machine: Machine) -> String {
    match machine {
        ..HARNESS => format!("node {machine}"),
        HARNESS => "harness".to_owned(),
        OPERATOR => "faults".to_owned(),
        CROWD => "crowd".to_owned(),
        FIRST_CLIENT.. => format!("client {}", machine - FIRST_CLIENT),
    }
}

/// Ends a fault when it is dropped.
#[must_use]
pub(crate) struct Undo(Option<Box<dyn FnOnce()>>);

impl Undo {
    pub(crate) fn new(undo: impl FnOnce() + 'static) -> Self {
        Self(Some(Box::new(undo)))
    }

    pub(crate) fn all(parts: impl IntoIterator<Item = Self>) -> Self {
        let parts = Vec::from_iter(parts);
        Self::new(|| drop(parts))
    }
}

impl Drop for Undo {
    fn drop(&mut self) {
        if let Some(undo) = self.0.take() {
            undo();
        }
    }
}
