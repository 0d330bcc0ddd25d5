//! The in-memory state of a running server.

use alloc::collections::VecDeque;
use alloc::sync::Arc;

use derive_where::derive_where;

use super::{Ballot, Durable, Log, Slot, Span};
use crate::protocol::{PerProcess, ProcessId, ProcessSet};
use crate::replicated_log::{
    Alarm, Applied, Installing, PendingReads, Progress, Snapshot, StateMachine, Timer, Transfer,
};

/// A server's state.
#[derive_where(Clone, Default, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub struct State<M: StateMachine> {
    /// The highest ballot that the server has promised. For a candidate or leader, this is its own
    /// ballot. Stored on disk.
    pub promised: Ballot,
    /// The latest vote in each slot after the snapshot. Stored on disk.
    pub log: Log<M::Command>,
    /// The latest snapshot. Stored on disk.
    pub snapshot: Option<Arc<Snapshot<M>>>,
    /// The commit index. All slots up to and including it are chosen, and have been applied.
    pub commit: Slot,
    /// The result of applying the chosen entries.
    pub applied: Applied<M>,
    /// A snapshot that the server has taken, but has not yet used to compact its log.
    pub taken: Option<Arc<Snapshot<M>>>,
    /// The snapshot that the server is receiving in this ballot, and its sender.
    pub installing: Option<(ProcessId, Installing<M>)>,
    /// The server's role as a proposer.
    pub role: Role<M>,
    /// With Pre-Vote: whether this server's own campaign has timed out. Cleared when the server
    /// learns of a leader.
    pub has_failed: bool,
    /// With back-off: the number of ballots that the server has promised since it last knew a
    /// leader. It saturates at [`State::LEADERLESS_MAX`].
    pub leaderless: u8,
    /// The alarm that has stopped the server, if any.
    pub alarm: Option<Alarm>,
    /// With rollback checks: the ballot and the slot of the last large value that a leader has
    /// resent, and that was equal to the chosen one.
    pub(super) compared: Option<(Ballot, Slot)>,
}

/// A server's role as a proposer. In every role, the server is also an acceptor and a learner.
#[derive_where(Clone, Default, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub enum Role<M: StateMachine> {
    /// The server is not proposing. The field is its leader, if it knows one.
    #[derive_where(default)]
    Follower(Option<ProcessId>),
    /// With Pre-Vote: the server has recently answered a candidate's Prepare, and refuses pre-votes
    /// until the minimum election timeout has passed.
    Voter,
    /// The server is collecting pre-votes (thesis §9.6). The set holds this server, and every peer
    /// that has granted a pre-vote.
    PreCandidate(ProcessSet),
    /// The server is in phase 1.
    Candidate(Candidate<M>),
    /// The server is in phase 2.
    Leader(Leader<M>),
}

/// The state that only a candidate has.
#[derive_where(Clone, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub struct Candidate<M: StateMachine> {
    /// The servers whose promises have arrived in full, including the candidate itself.
    pub promises: ProcessSet,
    /// For each server whose promise is arriving in parts, the last slot received so far.
    pub received: PerProcess<Slot>,
    /// For each server, the slot up to which its reported votes match the candidate's votes.
    pub shared: PerProcess<Slot>,
    /// For each uncommitted slot, the vote with the highest ballot reported so far.
    pub adopted: Log<M::Command>,
}

/// The state that only a leader has.
#[derive_where(Clone, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub struct Leader<M: StateMachine> {
    /// The last slot that phase 1 has recovered.
    pub recovered: Slot,
    /// The latest chosen votes at the time of this leader's election. The span ends at the commit
    /// index of that time. A follower with the same votes can commit them without receiving the
    /// values again.
    pub inherited: Option<Span>,
    /// The slot up to which the leader's own votes are durable.
    pub durable: Slot,
    /// The replication progress of each server. The leader's own entry is unused.
    pub progress: PerProcess<Progress<M>>,
    /// The reads that are pending, oldest first.
    pub reads: VecDeque<PendingReads<M>>,
    /// The number of the latest read round. Each read request starts a round to confirm leadership.
    pub round: u64,
    /// With CheckQuorum: the servers that have responded since a heartbeat last found a quorum.
    pub heard: ProcessSet,
    /// With CheckQuorum: the number of heartbeats in a row without responses from a quorum.
    pub unanswered: u16,
    /// The leadership transfer in progress, if any.
    pub transfer: Option<Transfer>,
    /// With rollback checks: the followers that were sent a requested value since the last heartbeat.
    pub(super) answered: ProcessSet,
}

impl<M: StateMachine> State<M> {
    /// The highest value of [`State::leaderless`].
    pub const LEADERLESS_MAX: u8 = 5;

    pub(super) fn on_leader_known(&mut self) {
        (self.has_failed, self.leaderless) = (false, 0);
    }

    /// The leader, if the server `me` knows one. A leader returns itself.
    pub fn leader(&self, me: ProcessId) -> Option<ProcessId> {
        match self.role {
            Role::Follower(leader) => leader,
            Role::Voter | Role::PreCandidate(_) | Role::Candidate(_) => None,
            Role::Leader(_) => Some(me),
        }
    }

    /// The contents that the disk will have once the log is compacted with `snapshot`.
    pub fn durable_with(&self, snapshot: &Arc<Snapshot<M>>) -> Durable<M> {
        Durable {
            promised: self.promised,
            log: self.log.behind(snapshot.last.index),
            snapshot: Some(Arc::clone(snapshot)),
        }
    }

    pub(super) fn timers(&self, has_pre_vote: bool) -> &'static [Timer] {
        match self.role {
            _ if self.alarm.is_some() => &[],
            Role::Follower(Some(_)) if has_pre_vote => &[Timer::Election, Timer::Silence],
            Role::Voter => &[Timer::Election, Timer::Silence],
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => &[Timer::Election],
            Role::Leader(_) => &[Timer::Heartbeat],
        }
    }
}
