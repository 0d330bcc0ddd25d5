//! The simulator interface, and functions that dispatch to a simulator or to the operating system.

use std::cell::Cell;
use std::io;
use std::pin::Pin;
use std::task::Waker;
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use quorate::roster::{Address, Rules, Standard};

use super::files::{FileSystem, OsFiles};
use super::levels::Levels;
use super::network::{Halves, Listener};
use super::tunable::Tunable;

/// An operation that takes simulated time.
pub type Pending<T> = Pin<Box<dyn Future<Output = T> + Send + Sync>>;

/// An internal event of a node. The node reports it directly, because the simulator cannot observe
/// it through the node's service.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Milestone {
    /// The node has reserved a log position for a checkpoint.
    CheckpointBegun,
    /// A checkpoint or a snapshot has durably replaced the log.
    LogReplaced,
    /// The node has dropped incoming messages, because too much data is waiting to be written.
    BacklogFull,
    /// The node has forwarded a request to the leader.
    Forwarded,
    /// The node has returned free space to the file system.
    FileShrunk,
    /// A batch of records has been split across non-adjacent segments of the log file. This happens
    /// only once segments are reused.
    BatchSplit,
    /// The node has postponed a snapshot or a checkpoint, because its disk lacks the space.
    BlobPostponed,
    /// The node has refused a request, because it is overloaded.
    Overloaded,
}

/// A simulated operating system. Each method applies to the simulated process that calls it.
pub trait Simulator: FileSystem {
    /// The time on the machine's clock.
    fn now(&self) -> Instant;
    /// Waits until the machine's clock reaches `at`.
    fn sleep_until(&self, at: Instant) -> Pending<()>;
    /// Waits for the simulated latency of one disk write and sync.
    fn wait_for_disk(&self) -> Pending<()>;
    /// Waits until the named worker thread is scheduled to run its next batch of jobs.
    fn wait_for_worker(&self, _name: &'static str) -> Pending<()> {
        self.wait_for_disk()
    }
    /// The value to use for `tunable` in this simulation run.
    fn tune(&self, tunable: Tunable) -> usize {
        tunable.default
    }
    /// Spawns a task, which is dropped when the simulated process stops.
    fn spawn(&self, task: BoxFuture<'static, ()>);
    /// Listens on an address.
    fn bind(&self, address: &Address) -> io::Result<Listener>;
    /// Opens a connection. The dialling side loses it once a partition has lasted for `stall_timeout`.
    fn connect(&self, address: &Address, stall_timeout: Duration) -> Pending<io::Result<Halves>>;
    /// The size of a store's cache in bytes, or `None` for the default.
    fn cache_bytes(&self) -> Option<usize>;
    /// Records an event.
    fn reach(&self, milestone: Milestone);
    /// Whether the node should [report](Self::report) its resource usage now. After returning
    /// `false`, the simulator wakes `task` as soon as it wants a report.
    fn requests_levels(&self, _task: &Waker) -> bool {
        false
    }
    /// Records the node's resource usage.
    fn report(&self, _levels: Levels) {}
    /// The rules for membership decisions. Tests substitute faulty rules to check that the
    /// simulator detects the resulting bugs.
    fn roster_rules(&self) -> &'static dyn Rules;
}

thread_local! {
    static SIMULATOR: Cell<Option<&'static dyn Simulator>> = const { Cell::new(None) };
}

/// Sets or removes the simulator of this thread.
pub fn install(simulator: Option<&'static dyn Simulator>) {
    SIMULATOR.set(simulator);
}

pub(crate) fn simulator() -> Option<&'static dyn Simulator> {
    SIMULATOR.get()
}

impl Tunable {
    #[inline]
    pub(crate) fn get(self) -> usize {
        simulator().map_or(self.default, |simulator| simulator.tune(self))
    }
}

pub(crate) fn file_system() -> &'static dyn FileSystem {
    simulator().map_or(&OsFiles, |simulator| simulator)
}

pub(crate) fn cache_bytes() -> Option<usize> {
    simulator()?.cache_bytes()
}

pub(crate) fn reach(milestone: Milestone) {
    simulator().inspect(|simulator| simulator.reach(milestone));
}

pub(crate) fn roster_rules() -> &'static dyn Rules {
    simulator().map_or(&Standard, Simulator::roster_rules)
}

/// Returns cryptographically secure random bytes, except in a simulation. All other randomness
/// comes from `fastrand`, which a simulator seeds.
pub(crate) fn secret() -> [u8; 16] {
    let mut bytes = [0; 16];
    match simulator() {
        Some(_) => fastrand::fill(&mut bytes),
        None => getrandom::fill(&mut bytes).expect("the operating system has random numbers"),
    }
    bytes
}
