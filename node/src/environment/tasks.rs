//! Asynchronous tasks.

use super::simulator::simulator;

/// Starts a detached task.
pub(crate) fn spawn(task: impl Future + Send + 'static) {
    let task = Box::pin(async move { drop(task.await) });
    match simulator() {
        Some(simulator) => simulator.spawn(task),
        None => drop(tokio::spawn(task)),
    }
}
