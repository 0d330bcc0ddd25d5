//! Builds an initial state in which the cluster has already started. The search then need not
//! explore every interleaving of the start-up.

use quorate::protocol::ProcessId;
use quorate::raft::{Proposal, Request, Stage};
use quorate_system::Action;
use stateright::Model as _;

use super::parameters::Start;
use super::{Machine, Model, ModelState, MutatedRaft};

/// Runs the cluster's start-up to build the initial state. Returns `None` if the model is
/// configured to start with empty disks.
pub(super) fn prepared(model: &Model) -> Option<ModelState> {
    let operator = model.application();
    if operator.start == Start::Empty {
        return None;
    }
    let leader = ProcessId(0);
    let state = model.init_states().pop()?;
    let campaigns = |action: &_| matches!(action, Action::Timeout(server, _) if *server == leader);
    let mut state = settle(model, step(model, &state, campaigns)?, |_| false);
    let opens = |request: &Request<Machine>| matches!(request, Request::Propose(all) if matches!(all[..], [Proposal::OpenSession { .. }]));
    if let Some(next) = submit(model, &state, opens) {
        state = settle(model, next, |_| false);
    }
    if operator.start == Start::Joint {
        let (first, change) = (operator.first(), operator.first_change());
        let has_caught_up = |state: &ModelState| {
            state.processes[leader.index()]
                .state()
                .is_some_and(|knows| {
                    let latest = operator.members(knows).latest;
                    latest != first && latest.stage != Stage::CatchingUp
                })
        };
        let proposed = submit(model, &state, |request| *request == change)?;
        state = settle(model, proposed, has_caught_up);
    }
    Some(state)
}

fn step(
    model: &Model,
    state: &ModelState,
    is_wanted: impl Fn(&Action<MutatedRaft>) -> bool,
) -> Option<ModelState> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    let mut wanted = actions.into_iter().filter(is_wanted);
    wanted.find_map(|action| model.next_state(state, action))
}

fn submit(
    model: &Model,
    state: &ModelState,
    is_wanted: impl Fn(&Request<Machine>) -> bool,
) -> Option<ModelState> {
    step(
        model,
        state,
        |action| matches!(action, Action::Submit(_, request) if is_wanted(request)),
    )
}

/// Delivers messages and flushes disks until the goal is reached, or nothing is left to do.
fn settle(
    model: &Model,
    mut state: ModelState,
    is_goal: impl Fn(&ModelState) -> bool,
) -> ModelState {
    let is_due = |action: &_| matches!(action, Action::Deliver(_) | Action::Flush(_));
    while !is_goal(&state)
        && let Some(next) = step(model, &state, is_due)
    {
        state = next;
    }
    state
}
