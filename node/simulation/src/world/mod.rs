//! The simulated operating system. Its state is local to the thread of the run.
//!
//! The simulation has its own scheduler instead of tokio's, because it must pause or kill all tasks
//! of one machine, and give each machine its own clock.

use std::cell::Cell;
use std::io;
use std::task::Waker;
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use quorate::roster::{Address, Rules, Standard};
use quorate_node::environment::{
    self, Halves, Levels, Listener, Milestone, Pending, Simulator, Tunable,
};

use crate::events::Event;
use crate::history::Objection;
use crate::outcome::{self, Outcome, Violation, history, violate};

pub(crate) mod clock;
pub(crate) mod disk;
pub(crate) mod inspection;
pub(crate) mod machine;
pub(crate) mod network;
pub(crate) mod pipe;
pub(crate) mod scheduler;
pub(crate) mod triggers;
pub(crate) mod tuning;

use disk::System;

/// Bugs that a test plants beneath the nodes.
#[derive(Clone, Copy, Default)]
#[non_exhaustive]
#[expect(missing_debug_implementations, reason = "rules have none")]
pub struct Defects {
    /// Wrong decisions about members.
    pub roster_rules: Option<&'static dyn Rules>,
    /// Syncs have no effect after the first second. A power cut keeps all later writes or none.
    pub ignores_syncs: bool,
    /// A write of the bytes that the cache already has is skipped, as if a start wrote nothing again.
    pub skips_rewrites: bool,
    /// The thread that writes snapshots and checkpoints always sees plenty of free space.
    pub hides_full_disks: bool,
    /// Nodes accept and start 65,536 requests at once, and resend after a fixed time. Their
    /// transport lets nearly all retransmissions through.
    pub lacks_windows: bool,
    /// A full listener never gives the slot of a silent client to a new one.
    pub keeps_silent_clients: bool,
    /// A node never gives up a connection to a peer that has stopped sending receipts.
    pub ignores_receipts: bool,
    /// The drill of a restart on slow links does not first overwrite a deposed leader's votes.
    pub keeps_stale_votes: bool,
}

thread_local! {
    static DEFECTS: Cell<Defects> = Cell::default();
}

pub(crate) fn defects() -> Defects {
    DEFECTS.get()
}

/// Runs a scenario in a new world, and checks its history.
pub fn simulate(seed: u64, defects: Defects, scenario: impl Future + 'static) -> Outcome {
    let outer_seed = fastrand::get_seed();
    fastrand::seed(seed);
    DEFECTS.set(defects);
    clock::reset();
    disk::reset();
    inspection::reset();
    network::reset();
    pipe::reset();
    triggers::reset();
    tuning::reset(seed, 0);
    environment::install(Some(&System));
    scheduler::run(Box::pin(async { drop(scenario.await) }));
    environment::install(None);
    fastrand::seed(outer_seed);
    for objection in history(|history| history.objections()) {
        match objection {
            Objection::Violated(key, count) => violate(
                Violation::InconsistentHistory,
                format!("{count} operations on key {key} are not linearizable"),
            ),
            Objection::Undecided(key) => violate(
                Violation::Undecided,
                format!("the history checker has exceeded its budget on key {key}"),
            ),
        }
    }
    outcome::take(clock::time())
}

impl Simulator for System {
    fn now(&self) -> Instant {
        clock::now(machine::current())
    }

    fn sleep_until(&self, at: Instant) -> Pending<()> {
        Box::pin(clock::sleep_until(machine::current(), at))
    }

    fn wait_for_disk(&self) -> Pending<()> {
        self.wait_for_worker(disk::WRITER)
    }

    fn wait_for_worker(&self, name: &'static str) -> Pending<()> {
        let wait = self.sleep_until(self.now() + disk::draw_latency(machine::current(), name));
        Box::pin(async move {
            wait.await;
            if name == disk::BLOBS {
                disk::space::begin_job();
            }
        })
    }

    fn tune(&self, tunable: Tunable) -> usize {
        tuning::value(tunable)
    }

    fn spawn(&self, task: BoxFuture<'static, ()>) {
        scheduler::spawn(machine::current(), task);
    }

    fn bind(&self, address: &Address) -> io::Result<Listener> {
        pipe::bind(address)
    }

    fn connect(&self, address: &Address, stall_timeout: Duration) -> Pending<io::Result<Halves>> {
        Box::pin(pipe::connect(address.clone(), stall_timeout))
    }

    fn cache_bytes(&self) -> Option<usize> {
        disk::cache_bytes(machine::current())
    }

    fn reach(&self, milestone: Milestone) {
        let event = match milestone {
            Milestone::CheckpointBegun => Event::CheckpointBegun,
            Milestone::LogReplaced => Event::LogReplaced,
            Milestone::BacklogFull => Event::BacklogFull,
            Milestone::Forwarded => Event::Forwarded,
            Milestone::FileShrunk => Event::FileShrunk,
            Milestone::BatchSplit => Event::BatchSplit,
            Milestone::BlobPostponed => Event::BlobPostponed,
            Milestone::Overloaded => Event::Overloaded,
            _ => return,
        };
        if matches!(event, Event::CheckpointBegun | Event::LogReplaced) {
            triggers::count_on_crash(Event::CrashInCheckpoint, event == Event::CheckpointBegun);
        }
        if event == Event::LogReplaced {
            disk::copies::check_sometimes();
        }
        triggers::announce(machine::current(), event);
    }

    fn requests_levels(&self, task: &Waker) -> bool {
        inspection::is_requested(task)
    }

    fn report(&self, levels: Levels) {
        inspection::report(levels);
    }

    fn roster_rules(&self) -> &'static dyn Rules {
        defects().roster_rules.unwrap_or(&Standard)
    }
}
