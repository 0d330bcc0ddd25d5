//! The leader's handling of membership requests from operators, one request at a time.

use super::planner::{Next, Planner};
use super::{Change, Conditions, Objection, Peering, Rules, Update};
use crate::protocol::ProcessId;
use crate::raft::{Role, State, StateMachine, concern_members};

/// Tracks the membership request that a leader is processing. `C` identifies the caller. This state
/// is not durable: after a crash or a change of leader, the caller repeats the request.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Coordinator<C> {
    request: Option<(Change, C)>,
    /// The version of the roster in which this leader has found the requested address committed.
    moved_in: Option<u64>,
}

/// The action that a [`Coordinator`] asks its node to take.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Decision<C> {
    /// Propose this update to Raft as a log entry of its own, outside any client session.
    Propose(Update),
    /// Respond to the caller: with the affected member's id if the change is committed, or with the
    /// reason why it was refused.
    Respond(C, Result<ProcessId, Objection>),
    /// Tell the caller that this node is not the leader. The outcome of the request is unknown.
    Redirect(C),
}

impl<C> Default for Coordinator<C> {
    fn default() -> Self {
        Self {
            request: None,
            moved_in: None,
        }
    }
}

impl<C> Coordinator<C> {
    /// Registers a request, and returns the caller that must retry later, if any.
    ///
    /// - If no change is in progress, returns `None`.
    /// - If a different change is in progress, refuses the request and returns `caller`.
    /// - If the same change is in progress, `caller` takes it over. Returns the previous caller.
    pub fn on_request(&mut self, rules: &impl Rules, change: Change, caller: C) -> Option<C> {
        match &self.request {
            Some((current, _)) if *current != change && rules.finishes_request() => Some(caller),
            _ => (self.request.replace((change, caller))).map(|(_, previous)| previous),
        }
    }

    /// The caller that is waiting for a response, if any.
    pub fn caller(&self) -> Option<&C> {
        self.request.as_ref().map(|(_, caller)| caller)
    }

    /// Decides the next action. After each Raft step, call [`Peering::on_applied`] and then this
    /// method.
    ///
    /// On a leader, the method returns `None` until all earlier updates are committed. If Raft
    /// refuses a proposed update, the next call plans the update again.
    pub fn decide<M: StateMachine>(
        &mut self,
        rules: &impl Rules,
        state: &State<M>,
        peering: &Peering,
        conditions: impl FnOnce() -> Conditions,
    ) -> Option<Decision<C>> {
        let Role::Leader(leader) = &state.role else {
            self.moved_in = None;
            return Some(Decision::Redirect(self.request.take()?.1));
        };
        if self.request.is_none() && peering.relocation().is_none()
            || state.commit < leader.first
            || concern_members::<M>(&state.log, state.commit, state.log.last().index)
        {
            return None;
        }
        let roster = peering.roster();
        if peering.relocation().is_some() {
            return Some(Decision::Propose(Update::Members(roster.members.clone())));
        }
        let planner = Planner {
            rules,
            roster,
            conditions: conditions(),
        };
        let (change, version) = (&self.request.as_ref()?.0, roster.version);
        // At version 0, no address has ever changed.
        let confirms =
            matches!(change, Change::SetAddress { .. }) && version > 0 && rules.confirms_move();
        let result = match planner.next_step(change.clone()) {
            Ok(Next::Wait) => return None,
            Ok(Next::Propose(update)) => return Some(Decision::Propose(update)),
            Ok(Next::Done(_)) if confirms && *self.moved_in.get_or_insert(version) == version => {
                return Some(Decision::Propose(Update::Members(roster.members.clone())));
            }
            Ok(Next::Done(node)) => Ok(node),
            Err(objection) => Err(objection),
        };
        self.moved_in = None;
        Some(Decision::Respond(self.request.take()?.1, result))
    }
}
