//! Visits every state of the model that the checker searches, until it stabilises.

use std::collections::HashMap;
use std::fmt::Debug;
use std::hash::{DefaultHasher, Hash, Hasher};

use quorate_checker::{Guarded, GuardedAction, PhasedAction};
use quorate_engine::search::actors::erased::{self, Action, Synchrony};
use quorate_engine::search::erased::ErasedModel;
use stateright::Model;
use stateright::actor::Network;

use super::graph::{Graph, States, Steps};
use super::instance::Instance;
use super::spec::Spec;
use super::state::State;
use super::value::Value;

/// A walk that finds more states has met a model without a bound.
const STATES_MAX: usize = 500_000;

/// A model that wraps an `ActorModel`.
trait Wrapper: Model<State: Hash + PartialEq, Action: Clone + Debug> {
    fn view(state: &Self::State) -> State<'_>;

    /// Whether the instance has this action.
    fn takes<S: Spec>(instance: &Instance, action: &Self::Action) -> bool;

    /// Removes the messages that no actor receives, which are the outputs for the client.
    fn without_outputs(state: Self::State) -> Self::State;
}

impl Wrapper for Synchrony {
    fn view(state: &erased::State) -> State<'_> {
        State {
            actors: &state.actors,
            guard: None,
        }
    }

    fn takes<S: Spec>(instance: &Instance, action: &PhasedAction<Action>) -> bool {
        match action {
            PhasedAction::Actors(Action::Drop(_)) if !instance.has_losses() => false,
            PhasedAction::Actors(action) => allows::<S>(instance, action),
            _ => false,
        }
    }

    fn without_outputs(mut state: erased::State) -> erased::State {
        let actors = state.actors.crashed.len();
        let Network::UnorderedDuplicating(in_flight, _) = &mut state.actors.network else {
            panic!("without a guard, the specs have a duplicating network");
        };
        in_flight.retain(|it| usize::from(it.dst) < actors);
        state
    }
}

impl Wrapper for Guarded {
    fn view(state: &Self::State) -> State<'_> {
        State {
            actors: &state.actors,
            guard: Some(state),
        }
    }

    fn takes<S: Spec>(instance: &Instance, action: &GuardedAction) -> bool {
        // The spec's instance with duplicates has no liveness property.
        *action != GuardedAction::EndDuplicates
            && action
                .of_actors()
                .is_none_or(|it| allows::<S>(instance, it))
    }

    /// The guard has removed them.
    fn without_outputs(state: Self::State) -> Self::State {
        state
    }
}

fn allows<S: Spec>(instance: &Instance, action: &Action) -> bool {
    if let Action::Crash(id) = action
        && instance.sets("MayCrash")
    {
        let process = Value::from(S::FIRST_ID + usize::from(*id) as u64);
        if !instance.has("MayCrash", &process) {
            return false;
        }
    }
    S::allows(instance, action)
}

/// The graph of an instance of the model, in the terms of its spec.
///
/// # Errors
///
/// If two states of the model are one in the spec, but have different steps. The spec then lacks
/// something that matters.
pub fn graph<S: Spec>(instance: &Instance, states: &mut States) -> Result<Graph, String> {
    let exhibit = S::check(instance).exhibit(None);
    // The exhibit erases the check's erased model once more.
    let model: &ErasedModel = exhibit.model().revealed();
    let initial = model.init_states().remove(0);
    if initial.as_any().is::<erased::State>() {
        // This variant never stabilises, and omits no drop.
        let model = model.revealed::<Synchrony>().narrowed(false, false);
        walk::<S, _>(&model, instance, states)
    } else {
        walk::<S, _>(model.revealed::<Guarded>(), instance, states)
    }
}

/// The states of the model in the order of their discovery, each with the index of its rendering.
struct Found<T> {
    states: Vec<(T, usize)>,
    /// `Phased` has no `Eq`, so it cannot be a key.
    by_hash: HashMap<u64, Vec<usize>>,
}

impl<T: Hash + PartialEq> Found<T> {
    /// Adds a state unless it is known, and returns the index of its rendering.
    fn add(&mut self, state: T, render: impl FnOnce(&T) -> usize) -> usize {
        let mut hasher = DefaultHasher::new();
        state.hash(&mut hasher);
        let candidates = self.by_hash.entry(hasher.finish()).or_default();
        if let Some(known) = candidates.iter().find(|it| self.states[**it].0 == state) {
            return self.states[*known].1;
        }
        let rendering = render(&state);
        candidates.push(self.states.len());
        self.states.push((state, rendering));
        rendering
    }
}

fn walk<S: Spec, M: Wrapper>(
    model: &M,
    instance: &Instance,
    states: &mut States,
) -> Result<Graph, String> {
    let mut found = Found {
        states: Vec::new(),
        by_hash: HashMap::new(),
    };
    let add = |found: &mut Found<_>, states: &mut States, state| {
        found.add(M::without_outputs(state), |state| {
            states.index(&S::render(instance, &M::view(state)))
        })
    };
    let mut graph = Graph::default();
    for state in model.init_states() {
        graph.initial.insert(add(&mut found, states, state));
    }
    let mut visited = 0;
    while let Some((state, from)) = found.states.get(visited) {
        let (mut actions, from) = (Vec::new(), *from);
        model.actions(state, &mut actions);
        actions.retain(|action| M::takes::<S>(instance, action));
        let successors = actions.into_iter().filter_map(|action| {
            let next = model.next_state(state, action.clone())?;
            Some((action, next))
        });
        let mut steps = Steps::new();
        for (action, next) in Vec::from_iter(successors) {
            let to = add(&mut found, states, next);
            if to != from {
                steps
                    .entry(to)
                    .or_insert_with(|| model.format_action(&action));
            }
        }
        graph.add(from, steps, states)?;
        visited += 1;
        assert!(
            visited < STATES_MAX,
            "{} has too many states",
            instance.name
        );
    }
    Ok(graph)
}
