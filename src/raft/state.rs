//! The state of a server while it is up (Figure 2).

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use core::hash::{Hash, Hasher};

use derive_where::derive_where;

use super::{
    Alarm, Applied, Durable, Index, Installing, Lease, Log, PendingReads, Progress, Sending,
    Snapshot, StateMachine, Term, Timer, Transfer,
};
use crate::protocol::{PerProcess, Permute, ProcessId, ProcessSet};

/// A server's state.
#[derive_where(Clone, Eq, PartialEq)]
#[derive(Permute)]
pub struct State<M: StateMachine> {
    /// The latest term that the server has seen. On disk.
    pub term: Term,
    /// The candidate that this server voted for in the current term, if any. On disk.
    pub voted_for: Option<ProcessId>,
    /// The entries after the snapshot. On disk.
    pub log: Log<M::Command>,
    /// The latest snapshot. On disk.
    pub snapshot: Option<Arc<Snapshot<M>>>,
    /// The commit index. All entries up to this index are known to be committed, and are applied.
    pub commit: Index,
    /// The result of applying the committed entries.
    pub applied: Applied<M>,
    /// A snapshot that the server has taken, but has not yet used to compact its log.
    pub taken: Option<Arc<Snapshot<M>>>,
    /// The partial snapshot received so far from the current leader, if any.
    pub installing: Option<Installing<M>>,
    /// The server's role in this term.
    pub role: Role<M>,
    /// Whether this follower has promised to grant no vote until [`Timer::Promise`] fires. The
    /// promise outlasts a change of term.
    pub has_promised: bool,
    /// The alarm that has stopped the server, if any.
    pub alarm: Option<Alarm>,
}

/// Hashes decide how a symmetric counterexample numbers its servers. An alarm, a promise and a lease
/// are hashed only if they are present, so that the runs in the manual keep their numbers.
impl<M: StateMachine> Hash for State<M> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let Self {
            term,
            voted_for,
            log,
            snapshot,
            commit,
            applied,
            taken,
            installing,
            role,
            has_promised,
            alarm,
        } = self;
        (term, voted_for, log, snapshot, commit).hash(hasher);
        (applied, taken, installing, role).hash(hasher);
        if *has_promised {
            has_promised.hash(hasher);
        }
        if let Some(alarm) = alarm {
            alarm.hash(hasher);
        }
    }
}

impl<M: StateMachine> State<M> {
    /// The contents that the disk will have once the log is compacted with `snapshot`.
    pub fn durable_with(&self, snapshot: &Arc<Snapshot<M>>) -> Durable<M> {
        Durable {
            term: self.term,
            voted_for: self.voted_for,
            log: self.log.behind(snapshot.last),
            snapshot: Some(Arc::clone(snapshot)),
        }
    }

    /// The leader of the current term, if known. `me` must be this server's id.
    pub fn leader(&self, me: ProcessId) -> Option<ProcessId> {
        match &self.role {
            Role::Follower(follower) => follower.leader,
            Role::PreCandidate { .. } | Role::Candidate { .. } => None,
            Role::Leader(_) => Some(me),
        }
    }

    /// The timers that run in the server's current role (§5.2).
    pub(super) fn timers(&self, has_minimum_timeout: bool) -> &'static [Timer] {
        match self.role {
            _ if self.alarm.is_some() => &[],
            Role::Follower(Follower { leader: Some(_) }) if has_minimum_timeout => {
                if self.has_promised {
                    &[Timer::Election, Timer::Silence, Timer::Promise]
                } else {
                    &[Timer::Election, Timer::Silence]
                }
            }
            Role::Follower(_) | Role::PreCandidate { .. } if self.has_promised => {
                &[Timer::Election, Timer::Promise]
            }
            Role::Follower(_) | Role::PreCandidate { .. } | Role::Candidate { .. } => {
                &[Timer::Election]
            }
            Role::Leader(Leader {
                lease: Lease::Running { .. },
                ..
            }) => &[Timer::Heartbeat, Timer::Lease],
            Role::Leader(_) => &[Timer::Heartbeat],
        }
    }

    /// Checks the structural invariants that hold under any [`Rules`](super::Rules), even faulty
    /// ones. Safety properties are left to the model checker, so that a faulty rule produces a
    /// counterexample instead of a panic.
    pub(super) fn is_consistent(&self) -> bool {
        let covered = self.snapshot.as_ref().map(|snapshot| snapshot.last);
        let role_fits = match &self.role {
            Role::Leader(leader) => leader.progress.iter().all(|progress| {
                let is_behind = match &progress.sending {
                    Sending::Snapshot(sent) => self.log.begin() <= sent.snapshot.last,
                    Sending::Probe | Sending::Pipeline { .. } => true,
                };
                is_behind
                    && progress.matched < progress.next
                    && progress.next <= self.log.last().index + 1
            }),
            Role::Follower(_) | Role::PreCandidate { .. } | Role::Candidate { .. } => true,
        };
        let taken = self.taken.as_ref().map(|snapshot| snapshot.last.index);
        covered.unwrap_or_default() == self.log.before()
            && self.log.before().index <= self.commit
            && taken.is_none_or(|taken| self.log.before().index < taken && taken <= self.commit)
            && role_fits
    }
}

/// A server's role in a term (§5.1).
#[derive_where(Clone, Eq, Hash, PartialEq)]
#[derive(Permute)]
pub enum Role<M: StateMachine> {
    /// The server follows a leader, or waits for one.
    Follower(Follower),
    /// The server requests pre-votes before it campaigns (thesis §9.6).
    PreCandidate {
        /// The servers that have granted their pre-votes, including this server.
        votes: ProcessSet,
        /// Whether the server is [deferring to a rival](super::Extensions::breaks_ties).
        defers: bool,
    },
    /// The server is requesting votes to become leader.
    Candidate {
        /// The servers that have voted for this candidate.
        votes: ProcessSet,
    },
    /// The server is the leader of the current term.
    Leader(Leader<M>),
}

/// The state that only a follower has.
#[derive(Clone, Default, Eq, Hash, PartialEq, Permute)]
pub struct Follower {
    /// The leader of this term, once the follower has heard from it.
    pub leader: Option<ProcessId>,
}

/// The state that only a leader has.
#[derive_where(Clone, Eq, PartialEq)]
#[derive(Permute)]
pub struct Leader<M: StateMachine> {
    /// The index of the no-op that begins the leader's term.
    pub first: Index,
    /// The index up to which the leader's own log is durable. It is 0 until an entry of this term
    /// is durable.
    pub durable: Index,
    /// The replication progress of each server. The element for the leader itself is unused.
    pub progress: PerProcess<Progress<M>>,
    /// The reads that are pending, oldest first.
    pub reads: VecDeque<PendingReads<M>>,
    /// The number of the latest heartbeat round that confirms leadership for reads (thesis §6.4). A
    /// read starts a new round, and followers echo the number in their responses.
    pub round: u64,
    /// The servers that have responded since a heartbeat last found a quorum. Tracked only if
    /// [`Extensions::check_quorum`](super::Extensions) is enabled.
    pub heard: ProcessSet,
    /// The number of consecutive heartbeats that no quorum has responded to. Tracked only if
    /// [`Extensions::check_quorum`](super::Extensions) is enabled.
    pub unanswered: u16,
    /// The leadership transfer in progress, if any.
    pub transfer: Option<Transfer>,
    /// The lease, which lets the leader answer reads at once (thesis §6.4.1).
    pub lease: Lease,
}

/// See the hash of [`State`].
impl<M: StateMachine> Hash for Leader<M> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let Self {
            first,
            durable,
            progress,
            reads,
            round,
            heard,
            unanswered,
            transfer,
            lease,
        } = self;
        (first, durable, progress, reads).hash(hasher);
        (round, heard, unanswered, transfer).hash(hasher);
        if *lease != Lease::Absent {
            lease.hash(hasher);
        }
    }
}
