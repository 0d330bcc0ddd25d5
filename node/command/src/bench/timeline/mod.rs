//! The operations before, during and after a fault. `--cut` and `--failover` both record them.

use std::time::Duration;

use anyhow::Result;
use serde::Serialize;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

pub(super) mod picture;

/// The time after which a client gives up a request.
pub(super) const PATIENCE: Duration = Duration::from_millis(500);
/// Operations are counted for each of these times.
const SLOT: Duration = Duration::from_millis(100);

/// A part of the experiment.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Phase {
    /// The nodes are started.
    Start,
    Before,
    During,
    After,
    /// Clients stop.
    End,
}

/// The present phase.
#[derive(Clone, Copy, Debug)]
pub(super) struct Now {
    pub(super) phase: Phase,
    /// The moment at which clients began.
    pub(super) begin: Instant,
    /// The moment at which this phase began.
    pub(super) since: Instant,
}

impl Now {
    /// A phase that begins together with the clients.
    pub(super) fn first(phase: Phase) -> Self {
        let begin = Instant::now();
        Self {
            phase,
            begin,
            since: begin,
        }
    }
}

/// Announces three phases of this duration. `set_fault` begins the fault, and later ends it.
pub(super) async fn play(
    now: &watch::Sender<Now>,
    duration: Duration,
    mut set_fault: impl AsyncFnMut(bool) -> Result<()>,
) -> Result<()> {
    let first = Now::first(Phase::Before);
    let enter = |phase| {
        now.send_replace(Now {
            phase,
            since: Instant::now(),
            ..first
        })
    };
    enter(Phase::Before);
    sleep(duration).await;
    set_fault(true).await?;
    enter(Phase::During);
    sleep(duration).await;
    enter(Phase::After);
    set_fault(false).await?;
    sleep(duration).await;
    Ok(())
}

/// Operations, by their end.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub(super) struct Counts {
    /// Writes that were answered.
    pub(super) writes: u32,
    /// Reads that were answered.
    pub(super) reads: u32,
    /// Reads and writes that failed, or were not answered in time.
    pub(super) errors: u32,
}

/// How an operation has ended.
#[derive(Clone, Copy, Debug)]
pub(super) enum Ending {
    Written,
    Read,
    Failed,
}

impl Counts {
    fn add(&mut self, ending: Ending) {
        match ending {
            Ending::Written => self.writes += 1,
            Ending::Read => self.reads += 1,
            Ending::Failed => self.errors += 1,
        }
    }
}

/// The operations of some clients. A phase has those that began and ended in it.
#[derive(Clone, Debug, Default)]
pub(super) struct Timeline {
    pub(super) before: Counts,
    pub(super) during: Counts,
    pub(super) after: Counts,
    /// The operations that ended in each tenth of a second, from the first one on.
    pub(super) slots: Vec<Counts>,
}

impl Timeline {
    /// Counts an operation that has just ended. Each phase lasts for `duration`.
    pub(super) fn count(&mut self, began: Phase, now: Now, duration: Duration, ending: Ending) {
        let slot = now.begin.elapsed().div_duration_f64(SLOT) as usize;
        if self.slots.len() <= slot {
            self.slots.resize(slot + 1, Counts::default());
        }
        self.slots[slot].add(ending);
        if began != now.phase || now.since.elapsed() > duration {
            return;
        }
        match now.phase {
            Phase::Before => self.before.add(ending),
            Phase::During => self.during.add(ending),
            Phase::After => self.after.add(ending),
            Phase::Start | Phase::End => {}
        }
    }
}
