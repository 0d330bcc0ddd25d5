//! Checks on a background thread that a snapshot survives the codec, before it may replace the log.

use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, OnceLock};

use quorate::replicated_log::{Snapshot, StateMachine};

use crate::environment::Worker;
use crate::panics;

type Job = Box<dyn FnOnce() + Send>;

/// Is set when a check has ended. The error says why the snapshot is unusable.
type Verdict = Arc<OnceLock<Result<(), String>>>;

#[derive(Debug)]
pub(super) struct SnapshotCheck {
    /// Declared first, because dropping the worker waits until this is closed.
    jobs: Sender<Job>,
    worker: Worker<(), Job>,
    latest: Verdict,
}

fn check<M: StateMachine>(snapshot: &Snapshot<M>) -> Result<(), String> {
    match panics::catch(|| snapshot.read_back()) {
        Ok(result) => result.map(drop).map_err(|error| error.to_string()),
        Err(panic) => Err(format!("encoding or decoding it has panicked: {panic}")),
    }
}

impl SnapshotCheck {
    pub(super) fn new() -> Self {
        let (jobs, queue) = channel::<Job>();
        let worker = Worker::start("snapshots", (), queue, 1, |(), jobs| {
            for job in jobs.drain(..) {
                job();
            }
        });
        Self {
            jobs,
            worker,
            latest: Verdict::default(),
        }
    }

    pub(super) fn begin<M: StateMachine>(&mut self, snapshot: Arc<Snapshot<M>>) {
        let verdict = Verdict::default();
        self.latest = Arc::clone(&verdict);
        let job = move || {
            verdict.get_or_init(|| check(&snapshot));
        };
        self.jobs
            .send(Box::new(job))
            .expect("a job catches its panics");
        self.worker.wake();
    }

    /// The result of the latest check, once it has ended. Heartbeats and election timeouts wake the
    /// event loop often enough to poll this.
    pub(super) fn verdict(&self) -> Option<&Result<(), String>> {
        self.latest.get()
    }
}
