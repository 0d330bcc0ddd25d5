//! The events that wake the event loop. They are the same for all protocols.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use quorate::codec;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::yield_now;
use tokio_util::sync::CancellationToken;

use crate::environment::{
    Rarely, Simulator, Timer, elapsed, rarely, simulator, sleep, sleep_until,
};
use crate::storage::{self, BlobId, DiskSpace};

/// A timer that is overdue by more than this suggests that the node was paused. The node then reads
/// its sockets before it fires the timer.
const OVERDUE: Duration = Duration::from_millis(20);

/// The outcome of a disk write.
pub(super) type Written = Result<Finished, Arc<storage::Error>>;

pub(super) enum Finished {
    Batch {
        number: u64,
        records: usize,
        /// The total size of the records.
        bytes: usize,
        /// The time at which the batch was queued.
        since: Instant,
    },
    Blob {
        blob: BlobId,
        bytes: usize,
    },
    /// A checkpoint has not been written, because it would not rebuild the disk.
    RefusedCheckpoint {
        blob: BlobId,
        error: codec::Error,
    },
    /// The disk now has enough space for a postponed blob.
    Space,
}

impl Finished {
    pub(super) fn of_blob(blob: BlobId, result: Result<usize, Arc<storage::Error>>) -> Written {
        match result {
            Ok(bytes) => Ok(Self::Blob { blob, bytes }),
            Err(failure) => match &*failure {
                storage::Error::Checkpoint(error) => {
                    let error = error.clone();
                    Ok(Self::RefusedCheckpoint { blob, error })
                }
                _ => Err(failure),
            },
        }
    }
}

/// Returns whether a message or a request has arrived. If not, registers the context's waker.
type PollInboxes<'a> = dyn FnMut(&mut Context<'_>) -> bool + Send + 'a;

pub(super) struct Wakeups {
    /// The finished writes that the next iteration of the event loop will handle.
    pub(super) done: Vec<Written>,
    written: UnboundedReceiver<Written>,
    /// A future that runs until shutdown begins, and is then replaced by `None`. The future sends
    /// `Finished::Space` whenever postponed writes can resume.
    running: Option<Rarely<BoxFuture<'static, ()>>>,
    /// The timer that wakes the event loop, and its deadline.
    alarm: Option<(Pin<Box<Timer>>, Instant)>,
}

impl Wakeups {
    /// Creates the event sources, and returns them with the sender for reporting finished writes.
    pub(super) fn new(
        stop: CancellationToken,
        space: DiskSpace,
    ) -> (Self, UnboundedSender<Written>) {
        let (to_written, written) = unbounded_channel();
        let to_space = to_written.clone();
        let running = async move {
            while stop
                .run_until_cancelled(space.until_resumable())
                .await
                .is_some()
            {
                // Sending cannot fail, because the receiver outlives this future.
                let _ = to_space.send(Ok(Finished::Space));
            }
        };
        let wakeups = Self {
            done: Vec::new(),
            written,
            running: Some(rarely(running.boxed())),
            alarm: None,
        };
        (wakeups, to_written)
    }

    pub(super) fn is_stopping(&self) -> bool {
        self.running.is_none()
    }

    /// Waits for the next event or for `deadline`, and returns `None`. Yields even if an event is
    /// already pending, so that the socket tasks can run.
    ///
    /// If a simulator requests a report of resource usage, returns that simulator immediately.
    pub(super) async fn wait(
        &mut self,
        deadline: Option<Instant>,
        inboxes: &mut PollInboxes<'_>,
    ) -> Option<&'static dyn Simulator> {
        self.set_alarm(deadline);
        let mut has_waited = false;
        let inspector = poll_fn(|context| {
            let inspector = simulator().filter(|it| it.requests_levels(context.waker()));
            if inspector.is_some()
                || self.poll(context)
                || inboxes(context)
                || self.poll_alarm(context)
            {
                return Poll::Ready(inspector);
            }
            has_waited = true;
            Poll::Pending
        })
        .await;
        if inspector.is_some() {
            return inspector;
        }
        if !has_waited {
            yield_now().await;
        }
        if deadline.is_some_and(|at| elapsed(at) > OVERDUE) {
            // The node was paused or starved of CPU time. Sleep briefly, so that the socket tasks
            // can deliver waiting messages before the overdue timer fires.
            sleep(OVERDUE / 10).await;
        }
        (self.done).extend(std::iter::from_fn(|| self.written.try_recv().ok()));
        None
    }

    /// Sets the alarm to `deadline`, unless it is already set to an earlier time. An alarm that
    /// fires too early costs only one idle iteration, after which it is set again.
    fn set_alarm(&mut self, deadline: Option<Instant>) {
        if let Some(at) = deadline
            && self.alarm.as_ref().is_none_or(|(_, set)| *set > at)
        {
            self.alarm = Some((Box::pin(sleep_until(at)), at));
        }
    }

    fn poll(&mut self, context: &mut Context<'_>) -> bool {
        (self.running.take_if(|it| it.poll_unpin(context).is_ready())).is_some()
            || (self
                .written
                .poll_recv_many(context, &mut self.done, usize::MAX))
            .is_ready()
    }

    fn poll_alarm(&mut self, context: &mut Context<'_>) -> bool {
        (self
            .alarm
            .take_if(|(timer, _)| timer.poll_unpin(context).is_ready()))
        .is_some()
    }
}
