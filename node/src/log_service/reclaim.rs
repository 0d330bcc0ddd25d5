//! Decides when a node returns the space of deleted keys to the file system.
//!
//! A deleted key stays on the disk, in the snapshot or in the log, until the next snapshot. To
//! reclaim the space, the node takes a snapshot early, and then shrinks its file. Both take time in
//! proportion to the live data, so the node waits until the reclaimable space reaches a fixed
//! fraction of that data.

use std::time::{Duration, Instant};

use quorate::replicated_log::{Chunk, Index};

use super::{Machine, View};
use crate::environment::{Tunable, now};
use crate::storage::DiskSpace;

/// The minimum result of `interval` grows by one second per this many bytes of live data.
const BYTES_PER_SECOND: f64 = (64 << 20) as f64;
/// An early snapshot is taken only if it is expected to free more than this many bytes.
const GAIN_MIN: Tunable = Tunable::new("gain of an early snapshot", 1 << 16, 1 << 20);

#[derive(Debug)]
pub(super) struct Reclaim {
    next_decision: Instant,
    /// The size of the largest snapshot since the file last shrank, in bytes.
    largest_snapshot: u64,
    /// The smallest size of the file since it last shrank, in bytes.
    smallest_file: u64,
    /// The size of the live data when the node last decided to shrink the file, in bytes.
    live_then: u64,
    /// While space is being reclaimed, the index that a snapshot must cover before the file
    /// shrinks.
    goal: Option<Index>,
}

impl Reclaim {
    pub(super) fn new() -> Self {
        Self {
            next_decision: now() + interval(0),
            largest_snapshot: 0,
            smallest_file: 0,
            live_then: 0,
            goal: None,
        }
    }

    /// Decides whether to reclaim space. `log_bytes_max` is the size of the log at which a regular
    /// snapshot is due.
    pub(super) fn update(
        &mut self,
        state: &View<'_, impl Machine>,
        disk: &DiskSpace,
        log_bytes_max: u64,
    ) {
        self.smallest_file = self.smallest_file.min(disk.occupied());
        // Wait until the node has caught up. After a restart, the map is incomplete until the node
        // learns the commit index, so the live data would be underestimated.
        if self.goal.is_some() || !state.is_current || now() < self.next_decision {
            return;
        }
        let Some(live) = state.applied.machine.live_bytes() else {
            return;
        };
        let snapshot = snapshot_bytes(state);
        self.next_decision = now() + interval(live);
        self.largest_snapshot = self.largest_snapshot.max(snapshot);
        // Estimate the reclaimable space as the file's growth plus the decrease in live data, both
        // since the last attempt. The simpler `file size - live data` would include the file's
        // fixed overhead, so the node would keep trying to reclaim that overhead.
        let grown = disk.occupied().saturating_sub(self.smallest_file);
        let gain = (grown + self.live_then).saturating_sub(live);
        let gain_min = GAIN_MIN.get() as u64;
        let is_worthwhile = match disk.is_low() {
            true => gain > live / 8 + gain_min,
            // Use the snapshot's size, because the file's size includes preallocated space.
            false => self.largest_snapshot > log_bytes_max.max(gain_min).saturating_add(2 * live),
        };
        if is_worthwhile {
            self.goal = Some(state.commit);
            (self.smallest_file, self.live_then) = (u64::MAX, live);
        }
    }

    pub(super) fn has_goal(&self) -> bool {
        self.goal.is_some()
    }

    pub(super) fn needs_snapshot(&self, state: &View<'_, impl Machine>) -> bool {
        self.goal.is_some_and(|goal| state.compacted() < goal)
    }

    /// Whether the file should shrink now. Returns true only once, after a snapshot has covered
    /// `goal`.
    pub(super) fn take_shrink(&mut self, state: &View<'_, impl Machine>) -> bool {
        let is_due = self.goal.is_some() && !self.needs_snapshot(state);
        if is_due {
            (self.goal, self.largest_snapshot) = (None, 0);
        }
        is_due
    }
}

/// The time until the node next considers reclaiming space, given `live` bytes of live data.
///
/// A node pauses writes while it shrinks its file. The interval is random and longer than that
/// pause, so that nodes seldom pause at the same time.
pub(super) fn interval(live: u64) -> Duration {
    let seconds = 1.0 + live as f64 / BYTES_PER_SECOND;
    Duration::from_secs_f64(seconds * (1.0 + fastrand::f64()))
}

fn snapshot_bytes<M: Machine>(state: &View<'_, M>) -> u64 {
    let chunks = state.snapshot.iter().flat_map(|snapshot| &snapshot.chunks);
    let bytes = |chunk: &Chunk<M>| match chunk {
        Chunk::Machine(chunk) => M::chunk_size(chunk) as u64,
        Chunk::Sessions(_) => 0,
    };
    chunks.map(bytes).sum()
}
