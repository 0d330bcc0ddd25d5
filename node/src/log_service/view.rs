//! The part of a server's state that the service reads.

use std::sync::Arc;

use quorate::protocol::{PerProcess, ProcessId, ProcessSet};
use quorate::replicated_log::{Applied, Index, Progress, Snapshot, StateMachine, Term, Transfer};

/// The service's view of a server's state. With Multi-Paxos, terms are ballots and indexes are
/// slots.
#[derive(Debug)]
pub struct View<'a, M: StateMachine> {
    pub(crate) epoch: Term,
    pub(crate) leader: Option<ProcessId>,
    pub(crate) leadership: Option<Leadership<'a, M>>,
    pub(super) campaigns: bool,
    pub(crate) commit: Index,
    pub(crate) last: Index,
    /// Whether, as far as it knows, the server has applied all entries committed in earlier terms.
    pub(super) is_current: bool,
    pub(crate) applied: &'a Applied<M>,
    pub(super) snapshot: Option<&'a Snapshot<M>>,
    /// A snapshot that has been taken, but has not replaced the log yet.
    pub(super) taken: Option<&'a Arc<Snapshot<M>>>,
}

/// The part of a [`View`] that only a leader has.
#[derive(Debug)]
pub(crate) struct Leadership<'a, M: StateMachine> {
    pub(super) progress: &'a PerProcess<Progress<M>>,
    /// The number of heartbeats in a row without responses from a quorum.
    pub(super) unanswered: u16,
    /// The followers that have responded since `unanswered` was last reset.
    pub(super) heard: ProcessSet,
    pub(super) transfer: Option<Transfer>,
}

impl<M: StateMachine> Leadership<'_, M> {
    /// The follower with the highest match index among `followers`, and that index.
    pub(super) fn most_advanced(&self, followers: ProcessSet) -> Option<(ProcessId, Index)> {
        let matched = |node| Some((node, self.progress.get(node)?.matched));
        followers
            .iter()
            .filter_map(matched)
            .max_by_key(|(_, matched)| *matched)
    }
}

impl<M: StateMachine> View<'_, M> {
    /// The last index that the snapshot covers.
    pub(super) fn compacted(&self) -> Index {
        self.snapshot.map_or(0, |snapshot| snapshot.last.index)
    }
}
