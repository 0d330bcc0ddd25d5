//! Leadership transfer (Raft thesis, §3.10): each transfer ends, and without faults it succeeds.

use quorate::raft::{Role, Timer};
use quorate_checker::{Condition, Property};
use quorate_system::{Action, Timers};

use super::Model;
use super::parameters::Parameters;
use super::properties::{AnyRaft, ModelState, leaders};
use crate::presentation::properties;

properties! {
    /// A leader rejects proposals during a leadership transfer, so every transfer must end.
    pub ENDS = "a transfer ends: with another leader, or the leader takes proposals again",
        title "Every leadership transfer eventually ends (accurate timers)";
    /// Without crashes and partitions, a transfer succeeds even if a message is lost.
    pub SUCCEEDS =
        "a leader hands over though messages are lost, and nobody waits for an election timeout",
        title "Leadership transfer succeeds despite message loss";
    /// The target of a transfer campaigns.
    pub HAPPENS = "a server campaigns because its leader hands over",
        title "The target of a leadership transfer starts an election";
}

/// Returns the property that a leadership transfer can happen. If `parameters` guarantee success,
/// also returns the property that every transfer succeeds.
pub fn safety<P: AnyRaft>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    if parameters.transfers == 0 {
        return Vec::new();
    }
    let environment = &parameters.environment;
    let happens = Property::holds(HAPPENS, Condition::some_step(a_server_takes_over));
    // The leader abandons a transfer after `check_quorum` heartbeats. Each heartbeat resends lost
    // messages, and the network loses at most `drops` messages. With accurate timers, the transfer
    // thus succeeds if `check_quorum > drops`.
    let is_sure = environment.timers == Timers::Accurate
        && (environment.crashes, environment.partitions) == (0, 0)
        && parameters.check_quorum > environment.drops;
    let succeeds =
        is_sure.then(|| Property::holds(SUCCEEDS, Condition::every_step(is_handed_over)));
    [happens].into_iter().chain(succeeds).collect()
}

/// The property that every leadership transfer ends. `None` unless transfers are enabled and the
/// timers eventually become accurate.
pub fn liveness<P: AnyRaft>(parameters: &Parameters) -> Option<Property<Model<P>>> {
    let environment = &parameters.environment;
    let is_accurate = environment.timers == Timers::Accurate;
    let ends = Condition::eventually_always(|model: &Model<P>, state: &ModelState<P>| {
        !model.has_accurate_timers(state)
            || !state.live().any(|(_, knows)| match &knows.role {
                Role::Leader(leader) => leader.transfer.is_some(),
                _ => false,
            })
    });
    (parameters.transfers > 0 && (is_accurate || environment.stabilises))
        .then(|| Property::holds(ENDS, ends))
}

fn a_server_takes_over<P: AnyRaft>(
    _: &Model<P>,
    state: &ModelState<P>,
    _: &Action<P>,
    next: &ModelState<P>,
) -> bool {
    let mut told = leaders(state).filter_map(|(_, knows)| match &knows.role {
        Role::Leader(leader) => Some((leader.transfer?.to?, knows.term)),
        _ => None,
    });

    told.any(|(to, term)| {
        let knows = next.processes[to.index()].state();
        knows.is_some_and(|knows| {
            knows.term > term && matches!(knows.role, Role::Candidate { .. } | Role::Leader(_))
        })
    })
}

/// Returns false if the step shows that a leadership transfer failed: either a leader abandons its
/// transfer, or an election timer fires after the first leader was elected.
fn is_handed_over<P: AnyRaft>(
    _: &Model<P>,
    state: &ModelState<P>,
    action: &Action<P>,
    next: &ModelState<P>,
) -> bool {
    let is_unasked = matches!(action, Action::Timeout(_, timer) if **timer == Timer::Election);
    if is_unasked && !state.view.leaders.is_empty() {
        return false;
    }
    state.changed(next).all(|(before, now)| {
        let (Some(before), Some(now)) = (before.state(), now.state()) else {
            return true;
        };
        match (&before.role, &now.role) {
            (Role::Leader(leader), Role::Leader(leads)) if before.term == now.term => {
                leader.transfer.is_none() || leads.transfer.is_some()
            }
            _ => true,
        }
    })
}
