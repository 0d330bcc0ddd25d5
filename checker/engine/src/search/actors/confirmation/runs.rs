//! Turns a path of the reduced model into a run of the declared one, with every step.

use std::collections::BTreeSet;

use stateright::Model;
use stateright::actor::{ActorModelAction, Envelope};

use super::model::ReducedModel;
use super::tuple::has_same_tuple;
use crate::properties::Run;
use crate::search::actors::PhasedAction;
use crate::search::actors::erased::{Action, State, Synchrony};
use crate::search::erased::{ErasedModel, Key};

/// Adds the recoveries, and those steps of rule 4 that the path depends on. Returns `None` if the
/// declared model has no such run. The run ends in a state in which `next` is enabled.
pub fn complete(
    declared: &Synchrony,
    reduced: &ReducedModel,
    path: &Run<ErasedModel>,
    next: Option<&Action>,
) -> Option<Run<Synchrony>> {
    let mut actions: Vec<Action> = Vec::new();
    for (state, (action, _)) in path.states().zip(&path.steps) {
        actions.extend_from_slice(&reduced.saturated(state.revealed()).sending_steps);
        actions.push(action.cloned());
    }
    if next.is_some() {
        actions.extend_from_slice(&reduced.saturated(path.last().revealed()).sending_steps);
    }
    let needed = needed_steps(declared, &actions, next)?;
    let mut run = Run::<Synchrony>::of(declared.init_states().pop()?);
    for action in needed {
        take(declared, &mut run, action)?;
    }
    Some(run)
}

/// Extends `run` by an action, which must be enabled. A crash is followed by its recovery.
fn take(declared: &Synchrony, run: &mut Run<Synchrony>, action: &Action) -> Option<()> {
    let (step, mut enabled) = (PhasedAction::Actors(action.clone()), Vec::new());
    declared.actions(run.last(), &mut enabled);
    if !enabled.contains(&step) {
        return None;
    }
    let next = declared.next_state(run.last(), step.clone())?;
    run.steps.push((step, next));
    match action {
        ActorModelAction::Crash(id) => take(declared, run, &ActorModelAction::Recover(*id)),
        _ => Some(()),
    }
}

fn delivery(action: &Action) -> Option<Envelope<Key>> {
    match action.clone() {
        ActorModelAction::Deliver { src, dst, msg } => Some(Envelope { src, dst, msg }),
        _ => None,
    }
}

fn in_flight(state: &State) -> BTreeSet<Envelope<Key>> {
    let mut all = BTreeSet::new();
    for envelope in state.actors.network.iter_deliverable() {
        all.insert(envelope.to_cloned_msg());
    }
    all
}

/// Keeps the steps that change the tuple, and those that first send a message that a kept step
/// or `next` delivers.
fn needed_steps<'a>(
    declared: &Synchrony,
    actions: &'a [Action],
    next: Option<&Action>,
) -> Option<Vec<&'a Action>> {
    let mut run = Run::<Synchrony>::of(declared.init_states().pop()?);
    let mut states = vec![run.last().clone()];
    for action in actions {
        take(declared, &mut run, action)?;
        states.push(run.last().clone());
    }
    let (mut needed, mut delivered) = (Vec::new(), BTreeSet::new());
    delivered.extend(next.and_then(delivery));
    for (action, pair) in actions.iter().zip(states.windows(2)).rev() {
        let (before, after) = (in_flight(&pair[0]), in_flight(&pair[1]));
        let mut sent = after.difference(&before);
        if has_same_tuple(&pair[0].actors, &pair[1].actors)
            && !sent.any(|envelope| delivered.contains(envelope))
        {
            continue;
        }
        delivered.extend(delivery(action));
        needed.push(action);
    }
    needed.reverse();
    Some(needed)
}
