//! Group commit: all batches that arrive during one sync are made durable by the next sync.

use std::sync::Arc;
use std::sync::mpsc::{SyncSender, TrySendError, sync_channel};

use metrics::{Counter, counter};
use thiserror::Error;

use super::{Batch, Error, Store};
use crate::environment::Worker;

/// The callback of a batch. The writer calls it once the batch is durable, or could not be written.
type Done = Box<dyn FnOnce(Result<(), Arc<Error>>) + Send>;

/// A thread that writes batches to a store, with one sync for all queued batches.
#[derive(Debug)]
pub struct Writer {
    /// This field is declared before `worker`, so that it is dropped first. The worker stops only
    /// once the queue is closed.
    queue: SyncSender<(Batch, Done)>,
    worker: Worker<Committer, (Batch, Done)>,
}

struct Committer {
    store: Store,
    failure: Option<Arc<Error>>,
    syncs: Counter,
}

/// The reason why the writer has refused a batch.
#[derive(Debug, Error)]
pub enum Refused {
    /// The queue is full. The batch is returned, so that the caller can retry.
    #[error("the disk write queue is full: try again later")]
    Full(Batch),
    /// The writer's thread has stopped.
    #[error("the disk writer has stopped: restart the node")]
    Ended,
}

impl Writer {
    /// Starts a writer whose queue holds at most `batches_max` batches.
    pub fn new(store: Store, batches_max: usize) -> Self {
        let (queue, batches) = sync_channel(batches_max);
        let committer = Committer {
            store,
            failure: None,
            syncs: counter!("quorate_syncs_total"),
        };
        let worker = Worker::start(
            "writer",
            committer,
            batches,
            batches_max + 1,
            Committer::commit,
        );
        Self { queue, worker }
    }

    /// Queues a batch. `done` is called once the batch is durable or has failed. After one failure,
    /// all later batches fail too.
    ///
    /// # Errors
    ///
    /// If the queue is full, or the writer has stopped.
    pub fn write(
        &self,
        batch: Batch,
        done: impl FnOnce(Result<(), Arc<Error>>) + Send + 'static,
    ) -> Result<(), Refused> {
        let sent = self.queue.try_send((batch, Box::new(done)));
        self.worker.wake();
        sent.map_err(|error| match error {
            TrySendError::Full((batch, _)) => Refused::Full(batch),
            TrySendError::Disconnected(_) => Refused::Ended,
        })
    }

    /// Writes the queued batches, and returns the store. Returns `None` if the thread has panicked.
    pub fn finish(mut self) -> Option<Store> {
        drop(self.queue);
        Some(self.worker.join()?.store)
    }
}

impl Committer {
    fn commit(&mut self, group: &mut Vec<(Batch, Done)>) {
        let mut batches = group.iter_mut().map(|(batch, _)| std::mem::take(batch));
        let mut batch = batches.next().unwrap_or_default();
        batches.for_each(|more| batch.extend(more));
        if self.failure.is_none() {
            self.failure = self.store.write(batch).err().map(Arc::new);
            self.syncs.increment(1);
        }
        for (_, done) in group.drain(..) {
            done(self.failure.clone().map_or(Ok(()), Err));
        }
    }
}
