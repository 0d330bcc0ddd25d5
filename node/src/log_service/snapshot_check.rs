//! Checks on a background thread that a snapshot reads back, before it may replace the log.

use std::hash::BuildHasher;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, OnceLock};

use foldhash::quality::FixedState;
use quorate::codec::Error;
use quorate::replicated_log::{Snapshot, StateMachine};

use crate::environment::Worker;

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

fn hash(machine: &impl StateMachine) -> u64 {
    FixedState::default().hash_one(machine)
}

fn check<M: StateMachine>(snapshot: &Snapshot<M>, expected: u64) -> Result<(), Error> {
    // The name of `M` is that of our wrapper, which would mean nothing to its user.
    let name = "StateMachine";
    match snapshot.read_back() {
        Ok(restored) if hash(&restored.machine) == expected => Ok(()),
        Ok(_) => Err(Error::RestoredDifferently { name }),
        Err(Error::NotRestored { .. }) => Err(Error::NotRestored { name }),
        Err(error) => Err(error),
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

    /// Begins to check a snapshot that has just been taken of `machine`. Only the machine's hash
    /// goes to the other thread, which saves a copy of the state.
    pub(super) fn begin<M: StateMachine>(&mut self, snapshot: Arc<Snapshot<M>>, machine: &M) {
        let expected = hash(machine);
        let verdict = Verdict::default();
        self.latest = Arc::clone(&verdict);
        let job = move || {
            verdict.get_or_init(|| {
                match catch_unwind(AssertUnwindSafe(|| check(&snapshot, expected))) {
                    Ok(result) => result.map_err(|error| error.to_string()),
                    Err(_) => Err("restoring it has panicked".to_owned()),
                }
            });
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
