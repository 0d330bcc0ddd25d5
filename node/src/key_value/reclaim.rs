//! Decides when a node returns the space of deleted keys to the file system.
//!
//! A deleted key stays on the disk, in the snapshot or in the log, until the next snapshot. The
//! node therefore takes a snapshot early, and then shrinks its file. Both take time in proportion
//! to the live data, so the node waits until the gain is a fixed fraction of that data.

use std::time::{Duration, Instant};

use quorate::raft::{Chunk, Index, State, StateMachine};

use super::Map;
use crate::storage::DiskSpace;

/// The time between two decisions. Each one visits all pages of the map.
const INTERVAL: Duration = Duration::from_secs(1);
/// The smallest gain, in bytes, that is worth a snapshot on a nearly full disk.
const GAIN_MIN: u64 = 1 << 20;

#[derive(Debug)]
pub(super) struct Reclaim {
    decided: Instant,
    /// The size of the largest snapshot since the file last shrank, in bytes.
    largest_snapshot: u64,
    /// The file shrinks once a snapshot covers this index.
    goal: Option<Index>,
}

impl Reclaim {
    pub(super) fn new() -> Self {
        Self {
            decided: Instant::now(),
            largest_snapshot: 0,
            goal: None,
        }
    }

    /// Decides whether to reclaim space. `log_bytes` is the size of the committed entries behind
    /// the snapshot, and `log_bytes_max` the size at which a regular snapshot is due.
    pub(super) fn update(
        &mut self,
        state: &State<Map>,
        log_bytes: u64,
        disk: &DiskSpace,
        log_bytes_max: u64,
    ) {
        if self.goal.is_some() || self.decided.elapsed() < INTERVAL {
            return;
        }
        self.decided = Instant::now();
        let (snapshot, live) = (snapshot_bytes(state), state.applied.machine.bytes());
        self.largest_snapshot = self.largest_snapshot.max(snapshot);
        let is_worthwhile = match disk.is_low() {
            true => self.largest_snapshot + log_bytes > live + live / 8 + GAIN_MIN,
            false => self.largest_snapshot > log_bytes_max.max(GAIN_MIN).saturating_add(2 * live),
        };
        // The new snapshot is written before the old data is deleted. redb adds less than an eighth.
        let peak = (snapshot + log_bytes + live) / 8 * 9;
        if is_worthwhile && (live < GAIN_MIN || peak <= disk.capacity()) {
            self.goal = Some(state.commit);
        }
    }

    pub(super) fn needs_snapshot(&self, state: &State<Map>) -> bool {
        self.goal
            .is_some_and(|goal| state.log.before().index < goal)
    }

    /// Returns true once, when the snapshot has replaced the log.
    pub(super) fn take_shrink(&mut self, state: &State<Map>) -> bool {
        let is_due = self.goal.is_some() && !self.needs_snapshot(state);
        if is_due {
            *self = Self::new();
        }
        is_due
    }
}

fn snapshot_bytes(state: &State<Map>) -> u64 {
    let chunks = state.snapshot.iter().flat_map(|snapshot| &snapshot.chunks);
    let bytes = |chunk: &Chunk<Map>| match chunk {
        Chunk::Machine(chunk) => Map::chunk_size(chunk) as u64,
        Chunk::Sessions(_) => 0,
    };
    chunks.map(bytes).sum()
}
