//! Avoids needless polling of futures that wait for rare events.

use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};

use crate::locks::lock;

/// Wraps a future so that it is polled again only after its own waker has fired. Use this for a
/// `select!` branch that waits for a rare event. Otherwise `select!` polls that branch whenever any
/// other branch is woken.
pub(crate) fn rarely<F: Future>(future: F) -> Rarely<F> {
    let signal = Signal {
        is_raised: AtomicBool::new(true),
        task: Mutex::new(Waker::noop().clone()),
    };
    Rarely {
        future: Box::pin(future),
        signal: Arc::new(signal),
        task: Waker::noop().clone(),
    }
}

/// The future returned by [`rarely`].
pub(crate) struct Rarely<F> {
    future: Pin<Box<F>>,
    signal: Arc<Signal>,
    /// A copy of `signal.task`, so that `poll` can detect a changed waker without taking the lock.
    task: Waker,
}

struct Signal {
    is_raised: AtomicBool,
    task: Mutex<Waker>,
}

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        self.is_raised.store(true, Ordering::SeqCst);
        let task = lock(&self.task).clone();
        task.wake();
    }
}

impl<F: Future> Future for Rarely<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        if !self.task.will_wake(context.waker()) {
            self.task.clone_from(context.waker());
            lock(&self.signal.task).clone_from(context.waker());
        }
        // The flag is usually clear, and a load is much cheaper than a swap.
        let is_raised = &self.signal.is_raised;
        if !(is_raised.load(Ordering::SeqCst) && is_raised.swap(false, Ordering::SeqCst)) {
            return Poll::Pending;
        }
        let own = Waker::from(Arc::clone(&self.signal));
        self.future.as_mut().poll(&mut Context::from_waker(&own))
    }
}
