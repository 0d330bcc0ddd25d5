//! A leader carries out the requests of operators, one at a time.

use super::planner::{Next, Planner};
use super::{Change, Conditions, Objection, Peering, Rules, Update};
use crate::protocol::ProcessId;
use crate::raft::{Role, State, StateMachine, concern_members};

/// The membership request that a leader is processing, with its caller `C`. It is not durable:
/// after a crash or a change of leader, the caller repeats the request.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Coordinator<C> {
    request: Option<(Change, C)>,
}

/// What the node of a [`Coordinator`] does next.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Decision<C> {
    /// Proposes this update to Raft, alone and without a session.
    Propose(Update),
    /// Tells the caller that the change is committed for this member, or why it is refused.
    Respond(C, Result<ProcessId, Objection>),
    /// Tells the caller that this node does not lead. The outcome of the request is unknown.
    Redirect(C),
}

impl<C> Default for Coordinator<C> {
    fn default() -> Self {
        Self { request: None }
    }
}

impl<C> Coordinator<C> {
    /// Registers a request, and returns any caller that must retry later. If another change is in
    /// progress, that is the new caller. If the same change is in progress, the new caller replaces
    /// the previous one, which is returned.
    pub fn on_request(&mut self, rules: &impl Rules, change: Change, caller: C) -> Option<C> {
        match &self.request {
            Some((current, _)) if *current != change && rules.finishes_request() => Some(caller),
            _ => (self.request.replace((change, caller))).map(|(_, previous)| previous),
        }
    }

    /// The caller that waits for a response.
    pub fn caller(&self) -> Option<&C> {
        self.request.as_ref().map(|(_, caller)| caller)
    }

    /// Decides the next step, once all earlier updates are committed and applied. Call it after
    /// each step of Raft and [`Peering::on_applied`]. Raft may refuse a proposal, in which case the
    /// next call plans the step again.
    pub fn decide<M: StateMachine>(
        &mut self,
        rules: &impl Rules,
        state: &State<M>,
        peering: &Peering,
        conditions: impl FnOnce() -> Conditions,
    ) -> Option<Decision<C>> {
        let Role::Leader(leader) = &state.role else {
            return Some(Decision::Redirect(self.request.take()?.1));
        };
        if self.request.is_none() && peering.relocation().is_none()
            || state.commit < leader.first
            || concern_members::<M>(&state.log, state.commit, state.log.last().index)
        {
            return None;
        }
        let (roster, conditions) = (peering.roster(), conditions());
        if peering.relocation().is_some() && conditions.outdated.is_empty() {
            return Some(Decision::Propose(Update::Members(roster.members.clone())));
        }
        let planner = Planner {
            rules,
            roster,
            conditions,
        };
        let result = match planner.next_step(self.request.as_ref()?.0.clone()) {
            Ok(Next::Wait) => return None,
            Ok(Next::Propose(update)) => return Some(Decision::Propose(update)),
            Ok(Next::Done(node)) => Ok(node),
            Err(objection) => Err(objection),
        };
        Some(Decision::Respond(self.request.take()?.1, result))
    }
}
