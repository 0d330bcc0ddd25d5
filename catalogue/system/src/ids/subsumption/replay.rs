//! Turns the path to a stored state into a run of the unreduced system, and shortens that run.

use quorate_checker::Settings;
use quorate_checker::subsumption::{Antichains, NO_PARENT, Node, Number};

use super::expander::{Expander, Split, Steps};
use crate::ids::model::{Canonicaliser, Class, IdRun, Kind, Network, Predicate, Subject};
use crate::ids::state::State;
use crate::ids::{Action, Id, IdSystem, Scratch};

/// Finds a run that reaches the stored state with index `number`, up to symmetry. Returns the run's
/// initial state, final state and actions, or `None` if the system has no such run.
pub fn run_to(
    subject: &dyn Subject,
    kept: &Antichains,
    number: Number,
) -> Option<(State, Split, Vec<Action>)> {
    let (system, steps) = (&subject.system(), &mut Expander::new(subject, &[]).steps);
    let path = kept.way_to(number);
    let (initial, mut state, mut actions) =
        subject.init_states().into_iter().find_map(|initial| {
            let (mut state, mut actions) = (steps.split(system, &initial), Vec::new());
            steps.close(system, &mut state, &mut |action| actions.push(action));
            is_node(steps, system, &state, path[0]).then_some((initial, state, actions))
        })?;
    for &node in &path[1..] {
        let mut successors = successors(steps, system, &state).into_iter();
        let (next, taken) = successors.find(|(next, _)| is_node(steps, system, next, node))?;
        state = next;
        actions.extend(taken);
    }
    Some((initial, state, actions))
}

/// Rebuilds the example or counterexample of `property` that the search found. `number` is the
/// index of the state that the search was expanding at the time.
///
/// Returns `None` if the run cannot be reproduced in the unreduced system.
pub fn witness(
    subject: &dyn Subject,
    kept: &Antichains,
    property: usize,
    number: Number,
) -> Option<IdRun> {
    let (system, steps) = (&subject.system(), &mut Expander::new(subject, &[]).steps);
    let (initial, state, actions) = run_to(subject, kept, number)?;
    let endings = successors(steps, system, &state).into_iter();
    // `successors` omits no-op steps and steps that only send messages. Such a step may be the one
    // that satisfies or violates `property`, so also try each enabled action as the last step.
    let single = system.enabled(&system.joined(&state.tuple, &state.messages));
    let mut endings = std::iter::once(Vec::new())
        .chain(endings.map(|(_, taken)| taken))
        .chain(single.into_iter().map(|action| vec![action]));
    endings.find_map(|ending| {
        to_witness(
            subject,
            property,
            &initial,
            &[&actions[..], &ending].concat(),
        )
    })
}

/// Removes steps from `run` while it remains an example or counterexample of `property`.
pub fn shortened(
    subject: &dyn Subject,
    property: usize,
    run: IdRun,
    settings: &Settings<'_>,
) -> IdRun {
    shorten(
        run,
        settings,
        |run| run.steps.iter().map(|(action, _)| *action).collect(),
        |run, actions| to_witness(subject, property, &run.initial, actions),
    )
}

/// Shortens `run` by removing one action at a time, until no action can be removed or time is up.
///
/// After each removal, `replay` builds a run from the remaining actions. If `replay` returns
/// `None`, the removed action is put back.
pub(super) fn shorten<R>(
    mut run: R,
    settings: &Settings<'_>,
    actions_of: impl Fn(&R) -> Vec<Action>,
    replay: impl Fn(&R, &[Action]) -> Option<R>,
) -> R {
    loop {
        let length = actions_of(&run).len();
        for at in (0..length).rev().take_while(|_| settings.may_shorten()) {
            let mut actions = actions_of(&run);
            if at < actions.len() {
                actions.remove(at);
                run = replay(&run, &actions).unwrap_or(run);
            }
        }
        if actions_of(&run).len() == length {
            return run;
        }
    }
}

/// Lists the successors of `state`, each with the actions that reach it.
///
/// Before the search stores a state, it takes every step whose only effect is to send messages.
/// This function does the same, so that its results can be compared with the stored states.
fn successors(
    steps: &mut Steps<'_>,
    system: &IdSystem<'_>,
    state: &Split,
) -> Vec<(Split, Vec<Action>)> {
    let mut all = Vec::new();
    let (tuple, messages) = (&state.tuple, &state.messages);
    steps.successors(
        system,
        tuple,
        messages,
        &mut |steps, system, next, taken, is_kept| {
            let mut taken = taken.to_vec();
            if is_kept {
                steps.close(system, next, &mut |action| taken.push(action));
            }
            all.push((next.clone(), taken));
        },
    );
    all
}

fn is_node(steps: &mut Steps<'_>, system: &IdSystem<'_>, state: &Split, node: Node) -> bool {
    let candidate = steps.candidate(system, state, NO_PARENT);
    let mut images = candidate.images.iter();
    candidate.key == node.key && images.any(|(summary, _)| summary.hash == node.hash)
}

/// Replays `actions`, and stops as soon as the run is an example or counterexample of `property`.
/// Skips any action that is not enabled.
fn to_witness(
    subject: &dyn Subject,
    property: usize,
    initial: &State,
    actions: &[Action],
) -> Option<IdRun> {
    let (system, forms) = (&subject.system(), Canonicaliser::of(subject));
    let canonical = |state: &[Id]| {
        let mut canonical = State::from(state);
        forms.write(system, state, &mut canonical, None);
        canonical
    };
    let is_of_steps = matches!(
        subject.property(property)?.kind,
        Kind::EveryStep | Kind::SomeStep
    );
    let is_witness = |state: &[Id]| {
        let (canonical, witness) = (&canonical(state), [Predicate::Witness(property)]);
        !is_of_steps && subject.evaluate(Class { state, canonical }, Network::Shown, &witness) != 0
    };
    let is_witness_step = |from: &[Id], action: Action, to: &[Id]| {
        let forms = [canonical(from), canonical(to)];
        let class = |state, canonical| Class { state, canonical };
        let step = (class(from, &forms[0]), action, class(to, &forms[1]));
        subject.evaluate_step(step, Network::Shown, &[property]) != 0
    };
    let (mut states, mut taken) = (vec![initial.clone()], Vec::new());
    let (mut actions, mut scratch) = (actions.iter(), Scratch::default());
    let mut is_found = is_witness(initial);
    while !is_found {
        let (&action, state) = (actions.next()?, &states[taken.len()]);
        if !system.enabled(state).contains(&action) {
            continue;
        }
        let stutters = || {
            is_of_steps && system.stutters(state, action) && is_witness_step(state, action, state)
        };
        let next = system.after(state, action, &mut scratch);
        if let Some(next) = next.or_else(|| stutters().then(|| state.clone())) {
            is_found = is_witness(&next) || is_of_steps && is_witness_step(state, action, &next);
            states.push(next);
            taken.push(action);
        }
    }
    Some(IdRun::of(states, taken))
}
