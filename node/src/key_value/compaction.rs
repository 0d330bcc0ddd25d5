//! Schedules snapshots, and drives the compaction of the log.
//!
//! A compaction has two steps, which the Raft model also separates in its `snapshot-first`
//! instance:
//!
//! * First, the protocol takes a snapshot in memory. The node writes it in the background.
//! * Once the snapshot is durable, the protocol compacts its log. The log keeps the entries that
//!   were committed during the write.

use std::any::Any;
use std::time::Instant;

use quorate::protocol::{DiskState, ProcessId};
use quorate::replicated_log::{Entry, Index, Request, StateMachine};

use super::reclaim::{Reclaim, interval};
use super::{Command, Map, Replica, ReplicatedLog};
use crate::environment::{Levels, drop_in_background, now};
use crate::storage::DiskSpace;

/// The index range and total size of the committed entries that no snapshot covers yet. An entry
/// counts as at least `size_of::<Entry>()` bytes, however small its command is.
#[derive(Debug, Default)]
struct Uncompacted {
    after: Index,
    through: Index,
    bytes: u64,
}

impl Uncompacted {
    /// Counts the entries that were committed since the last call.
    fn update(&mut self, log: &impl ReplicatedLog, state: &Replica<'_>) {
        let after = (state.taken).map_or(state.compacted(), |taken| taken.last.index);
        if after != self.after {
            (self.after, self.through, self.bytes) = (after, after, 0);
        }
        if self.through < state.commit {
            self.bytes += log.committed_bytes(self.through, entry_bytes) as u64;
            self.through = state.commit;
        }
    }
}

pub(super) fn entry_bytes(entry: &Entry<Command>) -> usize {
    match entry {
        Entry::Command { command, .. } => Map::size(command).max(size_of_val(entry)),
        Entry::NoOp | Entry::OpenSession { .. } => size_of_val(entry),
    }
}

/// The state of a compaction.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Phase {
    /// No compaction is in progress.
    None,
    /// A snapshot is due, but has not been requested yet.
    Begins,
    /// The protocol has been asked to take the snapshot.
    Requested,
    /// The snapshot is being written to the disk.
    Writes,
    /// The snapshot is durable, and can now replace the log.
    Ends,
}

#[derive(Debug)]
pub(super) struct Compaction {
    phase: Phase,
    snapshot_bytes: u64,
    uncompacted: Uncompacted,
    /// The size of the uncompacted entries, in bytes, at which the next snapshot is requested.
    threshold: u64,
    /// A reference that keeps the log entries alive while the protocol discards them, so that they
    /// can be freed on a background thread instead of the event loop.
    compacted: Option<Box<dyn Any + Send>>,
    reclaim: Reclaim,
    /// The size of the keys and values when the latest snapshot was requested, in bytes.
    live: u64,
    /// The earliest time at which `has_shrunk` may measure the map again.
    next_comparison: Instant,
}

impl Compaction {
    pub(super) fn new(snapshot_bytes: u64) -> Self {
        Self {
            phase: Phase::None,
            snapshot_bytes,
            uncompacted: Uncompacted::default(),
            threshold: draw_threshold(snapshot_bytes),
            compacted: None,
            reclaim: Reclaim::new(),
            live: 0,
            next_comparison: now(),
        }
    }

    /// Begins a compaction if one is due. Called after each iteration of the event loop.
    pub(super) fn update(
        &mut self,
        log: &impl ReplicatedLog,
        state: &Replica<'_>,
        disk: &DiskSpace,
    ) {
        if state.taken.is_none() && self.phase != Phase::Begins {
            // No snapshot is pending. Either there was nothing to compact, or a newer snapshot from
            // the leader has superseded the node's own.
            self.phase = Phase::None;
        }
        if let Some(entries) = self.compacted.take() {
            drop_in_background(entries);
        }
        self.uncompacted.update(log, state);
        let log_bytes = self.uncompacted.bytes;
        (self.reclaim).update(state, disk, self.snapshot_bytes);
        let is_due = log_bytes >= self.threshold || self.reclaim.needs_snapshot(state);
        let is_postponed = self.phase == Phase::Writes && disk.has_postponed_write();
        if is_due && self.phase == Phase::None || is_postponed && self.has_shrunk(state) {
            self.threshold = draw_threshold(self.snapshot_bytes);
            self.live = state.applied.machine.bytes();
            self.phase = Phase::Begins;
        }
    }

    /// Whether the map has shrunk since the latest snapshot was requested. If so, a new snapshot
    /// might fit on a disk that was too full for the previous one.
    fn has_shrunk(&mut self, state: &Replica<'_>) -> bool {
        if now() < self.next_comparison {
            return false;
        }
        self.next_comparison = now() + interval(self.live);
        state.applied.machine.bytes() < self.live
    }

    pub(super) fn take_request(
        &mut self,
        log: &impl ReplicatedLog,
        me: ProcessId,
    ) -> Option<Request<Map>> {
        match self.phase {
            Phase::Begins => {
                self.phase = Phase::Requested;
                Some(Request::TakeSnapshot)
            }
            Phase::Ends => {
                self.phase = Phase::None;
                self.compacted = Some(log.share_log());
                // Skip the compaction if a newer snapshot from the leader has superseded this one.
                log.replica(me).taken.map(|_| Request::Compact)
            }
            Phase::None | Phase::Requested | Phase::Writes => None,
        }
    }

    /// Returns the record that stores the requested snapshot, and the durable state after that
    /// record is written.
    ///
    /// Writing the snapshot before compacting the log is safe, because the snapshot covers only
    /// committed entries, which never change.
    pub(super) fn prepare<L: ReplicatedLog>(
        &mut self,
        log: &L,
    ) -> Option<(<L::Durable as DiskState>::Record, L::Durable)> {
        let compaction = (self.phase == Phase::Requested).then(|| log.compaction())??;
        self.phase = Phase::Writes;
        Some(compaction)
    }

    pub(super) fn on_prepared(&mut self) {
        self.phase = Phase::Ends;
    }

    pub(super) fn add_levels(&self, levels: &mut Levels) {
        levels.empty("unfinished compactions", (self.phase != Phase::None).into());
        levels.empty("waiting reclamations", self.reclaim.has_goal().into());
    }

    pub(super) fn take_shrink(&mut self, state: &Replica<'_>) -> bool {
        self.reclaim.take_shrink(state)
    }
}

/// Draws the next snapshot threshold at random, so that the nodes of a cluster seldom compact at
/// the same time.
fn draw_threshold(snapshot_bytes: u64) -> u64 {
    snapshot_bytes.saturating_add(fastrand::u64(..=snapshot_bytes / 2))
}
