//! Asynchronous tasks.

use futures_util::future::BoxFuture;
use tokio_util::sync::CancellationToken;

use super::rarely::rarely;
use super::simulator::simulator;

/// Starts a detached task.
pub(crate) fn spawn(task: impl Future<Output = ()> + Send + 'static) {
    spawn_boxed(Box::pin(task));
}

/// Spawns a boxed task. Boxing gives all tasks the same type, so tokio's generic task code is
/// compiled only once.
fn spawn_boxed(task: BoxFuture<'static, ()>) {
    match simulator() {
        Some(simulator) => simulator.spawn(task),
        None => drop(tokio::spawn(task)),
    }
}

/// Starts a detached task, which is dropped when the token is cancelled.
pub(crate) fn spawn_until(stop: CancellationToken, task: BoxFuture<'static, ()>) {
    spawn(async move {
        tokio::select! {
            biased;
            () = rarely(stop.cancelled()) => {}
            () = task => {}
        }
    });
}
