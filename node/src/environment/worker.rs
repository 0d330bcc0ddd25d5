//! A worker thread for blocking disk I/O. In a simulation, an async task replaces the thread.

use std::sync::mpsc::Receiver;
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

use derive_where::derive_where;
use tokio::sync::Notify;

use super::simulator::simulator;
use super::tasks::spawn;
use super::threads::thread_builder;
use crate::locks::lock;

/// A function that runs a batch of jobs on the worker's state. It must leave the vector empty.
type Work<S, J> = fn(&mut S, &mut Vec<J>);

/// A worker that performs queued jobs in order. Dropping the worker blocks until the queue is
/// closed and empty, so the queue's sender must be dropped first.
#[derive_where(Debug)]
#[derive_where(skip_inner)]
pub(crate) struct Worker<S, J>(Option<Runner<S, J>>);

enum Runner<S, J> {
    Thread(JoinHandle<S>),
    Task(Arc<Mutex<Option<Jobs<S, J>>>>, Arc<Notify>),
}

struct Jobs<S, J> {
    state: S,
    queue: Receiver<J>,
    group: Vec<J>,
    group_max: usize,
    work: Work<S, J>,
}

impl<S, J> Jobs<S, J> {
    /// Moves queued jobs into `group`, until it holds `group_max` jobs or the queue is empty.
    /// Returns whether there are any jobs to run.
    fn gather(&mut self) -> bool {
        let room = self.group_max - self.group.len();
        self.group.extend(self.queue.try_iter().take(room));
        !self.group.is_empty()
    }

    fn perform(&mut self) {
        (self.work)(&mut self.state, &mut self.group);
    }

    fn run_until_closed(mut self) -> S {
        loop {
            if self.group.is_empty() {
                self.group.extend(self.queue.recv());
            }
            if !self.gather() {
                return self.state;
            }
            self.perform();
        }
    }
}

impl<S: Send + 'static, J: Send + 'static> Worker<S, J> {
    pub(crate) fn start(
        name: &'static str,
        state: S,
        queue: Receiver<J>,
        group_max: usize,
        work: Work<S, J>,
    ) -> Self {
        let jobs = Jobs {
            state,
            queue,
            group: Vec::new(),
            group_max,
            work,
        };
        let Some(simulator) = simulator() else {
            let thread = thread_builder(name).spawn(|| jobs.run_until_closed());
            let thread = thread.expect("the operating system has room for a thread");
            return Self(Some(Runner::Thread(thread)));
        };
        let (jobs, queued) = (Arc::new(Mutex::new(Some(jobs))), Arc::new(Notify::new()));
        let runner = Runner::Task(Arc::clone(&jobs), Arc::clone(&queued));
        spawn(async move {
            loop {
                queued.notified().await;
                while lock(&jobs).as_mut().is_some_and(Jobs::gather) {
                    simulator.wait_for_worker(name).await;
                    lock(&jobs).iter_mut().for_each(Jobs::perform);
                }
            }
        });
        Self(Some(runner))
    }
}

impl<S, J> Worker<S, J> {
    /// Wakes a simulated worker. This must be called after a job has been queued.
    pub(crate) fn wake(&self) {
        if let Some(Runner::Task(_, queued)) = &self.0 {
            queued.notify_one();
        }
    }

    /// Waits for the remaining jobs. Returns the worker's state, or `None` if its thread panicked.
    pub(crate) fn join(&mut self) -> Option<S> {
        match self.0.take()? {
            Runner::Thread(thread) => thread.join().ok(),
            Runner::Task(jobs, _) => Some(jobs.lock().ok()?.take()?.run_until_closed()),
        }
    }
}

impl<S, J> Drop for Worker<S, J> {
    fn drop(&mut self) {
        self.join();
    }
}
