//! Role-specific views of a step, so that handlers need not match on the role.

use alloc::sync::Arc;

use super::{
    Applied, Follower, Index, Installing, Leader, Log, Members, Membership, Output, Purpose, Raft,
    Refusal, Request, Role, Rules, Snapshot, State, StateMachine, Term,
};
use crate::protocol::{ProcessId, ProcessSet, Step};

/// A step of a server in any role.
pub(super) type ServerStep<'a, M, R> = Step<'a, Raft<M, R>, &'a mut State<M>>;
/// A step of a follower.
pub(super) type FollowerStep<'a, M, R> = Step<'a, Raft<M, R>, InRole<'a, M, Follower>>;
/// A step of a leader.
pub(super) type LeaderStep<'a, M, R> = Step<'a, Raft<M, R>, InRole<'a, M, Leader<M>>>;

/// A view of the state of a server whose role is known. A handler cannot change the server's role
/// or term through this view.
pub(super) struct InRole<'a, M: StateMachine, T> {
    pub term: Term,
    pub log: &'a mut Log<M::Command>,
    pub snapshot: &'a mut Option<Arc<Snapshot<M>>>,
    pub commit: &'a mut Index,
    pub applied: &'a mut Applied<M>,
    pub taken: &'a mut Option<Arc<Snapshot<M>>>,
    pub installing: &'a mut Option<Installing<M>>,
    /// The state that is specific to the role.
    pub role: &'a mut T,
}

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Returns this step as a `LeaderStep`, or `None` if the server is not a leader.
    pub(super) fn as_leader(&mut self) -> Option<LeaderStep<'_, M, R>> {
        self.in_role(|role| match role {
            Role::Leader(leader) => Some(leader),
            Role::Follower(_) | Role::PreCandidate { .. } | Role::Candidate { .. } => None,
        })
    }

    /// Returns this step as a `FollowerStep`, or `None` if the server is not a follower.
    pub(super) fn as_follower(&mut self) -> Option<FollowerStep<'_, M, R>> {
        self.in_role(|role| match role {
            Role::Follower(follower) => Some(follower),
            Role::PreCandidate { .. } | Role::Candidate { .. } | Role::Leader(_) => None,
        })
    }

    fn in_role<T>(
        &mut self,
        role: impl FnOnce(&mut Role<M>) -> Option<&mut T>,
    ) -> Option<Step<'_, Raft<M, R>, InRole<'_, M, T>>> {
        let state = &mut *self.state;
        let role = role(&mut state.role)?;
        let state = InRole {
            term: state.term,
            log: &mut state.log,
            snapshot: &mut state.snapshot,
            commit: &mut state.commit,
            applied: &mut state.applied,
            taken: &mut state.taken,
            installing: &mut state.installing,
            role,
        };
        Some(Step::new(self.protocol, self.me, state, self.effects))
    }

    /// Rejects a request that only a leader can serve, and names the leader if it is known.
    pub(super) fn redirect(&mut self, request: Request<M>) {
        let leader = self.state.leader(self.me);
        self.reject(request, Refusal::NotLeader { leader });
    }
}

/// Access to the memberships from a step in any role.
pub(crate) trait HasMembers {
    /// See [`State::members`].
    fn members(&self, first_voters: ProcessSet) -> Members;
}

impl<M: StateMachine> HasMembers for &mut State<M> {
    #[inline]
    fn members(&self, first_voters: ProcessSet) -> Members {
        State::members(self, first_voters)
    }
}

impl<M: StateMachine, T> HasMembers for InRole<'_, M, T> {
    #[inline]
    fn members(&self, first_voters: ProcessSet) -> Members {
        Members::of(first_voters, self.log, *self.commit, &self.applied.machine)
    }
}

impl<M: StateMachine, R: Rules, S: HasMembers> Step<'_, Raft<M, R>, S> {
    #[inline]
    pub(super) fn members(&self) -> Members {
        self.state.members(self.protocol.first_voters)
    }

    /// The membership in effect at this server, which determines its quorums.
    #[inline]
    pub(super) fn membership(&self) -> Membership {
        self.protocol.rules.in_effect(&self.members())
    }

    /// The other servers to which a leader replicates.
    pub(super) fn peers(&self) -> impl Iterator<Item = ProcessId> + use<M, R, S> {
        self.others(self.members().replicas()).iter()
    }

    /// The other servers that vote.
    pub(super) fn other_voters(&self) -> ProcessSet {
        self.others(self.membership().voting())
    }

    /// Removes this server and any out-of-range ids from `servers`.
    fn others(&self, servers: ProcessSet) -> ProcessSet {
        let mut others = servers.both(self.protocol.ids);
        others.remove(self.me);
        others
    }

    /// Whether `servers` are a quorum for `purpose`.
    pub(super) fn is_quorum(&self, purpose: Purpose, servers: ProcessSet) -> bool {
        (self.protocol.rules).has_quorum(self.membership(), purpose, servers)
    }

    /// Returns a request to the application unexecuted, with the reason for rejecting it.
    pub(super) fn reject(&mut self, request: Request<M>, why: Refusal) {
        self.emit(Output::Refused { request, why });
    }
}
