//! Reads the levels of a running node.

use std::cell::RefCell;
use std::task::Waker;

use quorate_node::environment::Levels;
use tokio::sync::oneshot;

use super::machine::{self, MACHINES, Machine};

#[derive(Default)]
struct Inspected {
    event_loop: Option<Waker>,
    request: Option<oneshot::Sender<Levels>>,
}

thread_local! {
    /// By machine.
    static INSPECTED: RefCell<Vec<Inspected>> = const { RefCell::new(Vec::new()) };
}

pub(super) fn reset() {
    INSPECTED.set((0..MACHINES).map(|_| Inspected::default()).collect());
}

fn with<T>(machine: Machine, access: impl FnOnce(&mut Inspected) -> T) -> T {
    INSPECTED.with_borrow_mut(|all| access(&mut all[usize::from(machine)]))
}

/// Waits until the node's event loop is idle. A node that is down does not respond.
pub async fn levels(node: Machine) -> Option<Levels> {
    let (sender, receiver) = oneshot::channel();
    with(node, |it| {
        it.request = Some(sender);
        it.event_loop.iter().for_each(Waker::wake_by_ref);
    });
    receiver.await.ok()
}

pub(super) fn is_requested(task: &Waker) -> bool {
    with(machine::current(), |it| {
        (it.event_loop.get_or_insert_with(|| task.clone())).clone_from(task);
        it.request.is_some()
    })
}

pub(super) fn report(levels: Levels) {
    if let Some(request) = with(machine::current(), |it| it.request.take()) {
        // The check may have given up.
        let _ = request.send(levels);
    }
}
