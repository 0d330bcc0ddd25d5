//! Schedules snapshots, and drives the compaction of the log.
//!
//! A compaction has two steps, which the Raft model also separates in its `snapshot-first`
//! instance:
//!
//! * First, the protocol takes a snapshot in memory. The node writes it in the background, after
//!   it has checked that a user's snapshot reads back.
//! * Once the snapshot is durable, the protocol compacts its log. The log keeps the entries that
//!   were committed during the write.

use std::any::Any;
use std::sync::Arc;
use std::time::Instant;

use quorate::protocol::{DiskState, ProcessId};
use quorate::replicated_log::{Entry, Index, Request};

use super::reclaim::{Reclaim, interval};
use super::snapshot_check::SnapshotCheck;
use super::{Log, Machine, View};
use crate::alert::alert;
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
    fn update<M: Machine>(&mut self, log: &impl Log<M>, state: &View<'_, M>) {
        let after = (state.taken).map_or(state.compacted(), |taken| taken.last.index);
        if after != self.after {
            (self.after, self.through, self.bytes) = (after, after, 0);
        }
        if self.through < state.commit {
            self.bytes += log.committed_bytes(self.through, entry_bytes::<M>) as u64;
            self.through = state.commit;
        }
    }
}

pub(super) fn entry_bytes<M: Machine>(entry: &Entry<M::Command>) -> usize {
    match entry {
        Entry::Command { command, .. } => M::size(command).max(size_of_val(entry)),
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
    /// The snapshot is being read back.
    Checks,
    /// The snapshot may be written.
    Approved,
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
    /// `None` if the machine's snapshots are known to read back.
    check: Option<SnapshotCheck>,
    reclaim: Reclaim,
    /// The size of the keys and values when the latest snapshot was requested, in bytes.
    live: u64,
    /// The earliest time at which `has_shrunk` may measure the map again.
    next_comparison: Instant,
}

impl Compaction {
    pub(super) fn new(snapshot_bytes: u64, checks_snapshots: bool) -> Self {
        Self {
            phase: Phase::None,
            snapshot_bytes,
            uncompacted: Uncompacted::default(),
            threshold: draw_threshold(snapshot_bytes),
            compacted: None,
            check: checks_snapshots.then(SnapshotCheck::new),
            reclaim: Reclaim::new(),
            live: 0,
            next_comparison: now(),
        }
    }

    /// Begins a compaction if one is due. Called after each iteration of the event loop.
    pub(super) fn update<M: Machine>(
        &mut self,
        log: &impl Log<M>,
        state: &View<'_, M>,
        disk: &DiskSpace,
    ) {
        if state.taken.is_none() && self.phase != Phase::Begins {
            // No snapshot is pending. Either there was nothing to compact, or a newer snapshot from
            // the leader has superseded the node's own.
            self.phase = Phase::None;
        }
        self.approve(state);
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
            self.live = state.applied.machine.live_bytes().unwrap_or(0);
            self.phase = Phase::Begins;
        }
    }

    /// Lets a new snapshot be written, once it is known to read back. Otherwise the log stays, and
    /// the next attempt follows when it has grown by another threshold.
    fn approve(&mut self, state: &View<'_, impl Machine>) {
        let Some(taken) = state.taken else { return };
        match (self.phase, &mut self.check) {
            (Phase::Requested, None) => self.phase = Phase::Approved,
            (Phase::Requested, Some(check)) => match state.applied.machine.snapshot_flaw() {
                Some(flaw) => self.phase = refuse(&flaw),
                None => {
                    check.begin(Arc::clone(taken));
                    self.phase = Phase::Checks;
                }
            },
            (Phase::Checks, Some(check)) => match check.verdict() {
                None => {}
                Some(Ok(())) => self.phase = Phase::Approved,
                Some(Err(flaw)) => self.phase = refuse(flaw),
            },
            _ => {}
        }
    }

    /// Whether the map has shrunk since the latest snapshot was requested. If so, a new snapshot
    /// might fit on a disk that was too full for the previous one.
    fn has_shrunk(&mut self, state: &View<'_, impl Machine>) -> bool {
        if now() < self.next_comparison {
            return false;
        }
        self.next_comparison = now() + interval(self.live);
        state
            .applied
            .machine
            .live_bytes()
            .is_some_and(|live| live < self.live)
    }

    pub(super) fn take_request<M: Machine>(
        &mut self,
        log: &impl Log<M>,
        me: ProcessId,
    ) -> Option<Request<M>> {
        match self.phase {
            Phase::Begins => {
                self.phase = Phase::Requested;
                Some(Request::TakeSnapshot)
            }
            Phase::Ends => {
                self.phase = Phase::None;
                self.compacted = Some(log.share_log());
                // Skip the compaction if a newer snapshot from the leader has superseded this one.
                log.view(me).taken.map(|_| Request::Compact)
            }
            Phase::None | Phase::Requested | Phase::Checks | Phase::Approved | Phase::Writes => {
                None
            }
        }
    }

    /// Returns the record that stores the requested snapshot, and the durable state after that
    /// record is written.
    ///
    /// Writing the snapshot before compacting the log is safe, because the snapshot covers only
    /// committed entries, which never change.
    pub(super) fn prepare<M: Machine, L: Log<M>>(
        &mut self,
        log: &L,
    ) -> Option<(<L::Durable as DiskState>::Record, L::Durable)> {
        let compaction = (self.phase == Phase::Approved).then(|| log.compaction())??;
        self.phase = Phase::Writes;
        Some(compaction)
    }

    pub(super) fn on_prepared(&mut self) {
        // In any other phase, the written snapshot is obsolete, and a newer one is not approved yet.
        if self.phase == Phase::Writes {
            self.phase = Phase::Ends;
        }
    }

    pub(super) fn add_levels(&self, levels: &mut Levels) {
        levels.empty("unfinished compactions", (self.phase != Phase::None).into());
        levels.empty("waiting reclamations", self.reclaim.has_goal().into());
    }

    pub(super) fn take_shrink(&mut self, state: &View<'_, impl Machine>) -> bool {
        self.reclaim.take_shrink(state)
    }
}

/// Reports a snapshot that must not replace the log, and returns the next phase.
fn refuse(flaw: &str) -> Phase {
    metrics::counter!("quorate_snapshots_refused_total").increment(1);
    alert(format_args!(
        "the log keeps growing, because a snapshot does not read back: {flaw}"
    ));
    Phase::None
}

/// Draws the next snapshot threshold at random, so that the nodes of a cluster seldom compact at
/// the same time.
fn draw_threshold(snapshot_bytes: u64) -> u64 {
    snapshot_bytes.saturating_add(fastrand::u64(..=snapshot_bytes / 2))
}
