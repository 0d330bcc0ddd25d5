//! Searches any model through its `stateright::Model` methods.

use std::hash::Hash;
use std::sync::Arc;

use stateright::Model;

use super::distinct::Distinct;
use super::explore::explore_with;
use super::fingerprint::{Fingerprint, fingerprint};
use super::identities::{Held, Identities};
use super::stepper::{Plane, Stepper, Successors, is_witness, is_witness_step};
use super::strays::Visitor;
use super::{FingerprintBits, Settings};
use crate::properties::{
    Condition, Exploration, Fairness, Parts, Property, classes_of, refuse_shared_names,
};

/// The index of a candidate that has been dropped.
const DROPPED: usize = u32::MAX as usize;
/// A stepper compares this many successors with their parents. This affects only speed.
const FIRST_COMPARISONS: usize = 1024;
/// Each stuttering step allows this many more comparisons. This affects only speed.
const COMPARISONS_PER_STUTTER: usize = 8;

/// Maps a state to a representative of its symmetry class. A class may have several
/// representatives, although that makes symmetry reduction less effective.
pub type Representative<S> = Arc<dyn Fn(&S) -> S + Send + Sync>;

/// Visits every reachable state of `model`, and decides each property. Liveness properties assume
/// `fairness`.
///
/// The result does not depend on the number of threads, unless a limit stops the search or the
/// model panics. If the model panics, two searches may report different runs that lead to a panic,
/// but those runs have the same length.
///
/// The search detects hash collisions by comparing states with `==`. After a collision, thread timing
/// may decide which counterexample is reported.
///
/// # Panics
///
/// If the model is not deterministic: equal states must have equal actions and successors. Also if
/// `settings.stop_at` names a property that is not in `properties`, or if two properties have the
/// same name.
pub fn explore<M>(
    model: &M,
    properties: &[Property<M>],
    fairness: &[Fairness<M>],
    settings: &Settings<'_>,
) -> Exploration<M>
where
    M: Model + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Send,
{
    refuse_shared_names(properties);
    explore_model((model, properties, fairness), None, settings)
}

/// Searches a model, with symmetry reduction if `representative` is given. The reduction must not
/// be combined with liveness properties.
///
/// The search uses representatives only to detect duplicates. It always continues from the state
/// that the model actually produced, so every reported run is a real run of the model.
pub fn explore_model<M>(
    parts: Parts<'_, M>,
    representative: Option<Representative<M::State>>,
    settings: &Settings<'_>,
) -> Exploration<M>
where
    M: Model<State: Clone + Hash + PartialEq + Send + Sync, Action: Clone + Send> + Sync,
{
    explore_with_visitor(parts, representative, None, settings)
}

/// Like [`explore_model`], but shows each state to `visitor`.
pub(crate) fn explore_with_visitor<M>(
    (model, properties, fairness): Parts<'_, M>,
    representative: Option<Representative<M::State>>,
    visitor: Option<&Visitor<M::State>>,
    settings: &Settings<'_>,
) -> Exploration<M>
where
    M: Model<State: Clone + Hash + PartialEq + Send + Sync, Action: Clone + Send> + Sync,
{
    let mut settings = settings.clone();
    if representative.is_some() {
        // Use one thread. Otherwise timing would decide which state of a symmetry class is reached
        // first, and the state counts would vary.
        settings.threads = 1;
        // Turn off the diagnosis of nondeterministic models. It needs all successors of a state,
        // but symmetry reduction omits a successor that is symmetric to a known state.
        settings.names_nondeterminism = false;
    }
    let identities = &Identities::new(model, &settings);
    let stepper = || ModelStepper {
        model,
        properties,
        fairness,
        identities,
        visitor,
        symmetry: representative
            .clone()
            .map(|it| (it, Distinct::new(FingerprintBits::Bits64))),
        open: Vec::new(),
        open_steps: Vec::new(),
        actions: Vec::new(),
        candidates: Vec::new(),
        comparisons_left: FIRST_COMPARISONS,
    };
    explore_with(model, properties, fairness, &settings, &stepper)
}

type Symmetry<S> = (Representative<S>, Distinct<S>);

struct ModelStepper<'a, M: Model> {
    model: &'a M,
    properties: &'a [Property<M>],
    fairness: &'a [Fairness<M>],
    identities: &'a Identities<'a, M>,
    visitor: Option<&'a Visitor<M::State>>,
    symmetry: Option<Symmetry<M::State>>,
    open: Vec<usize>,
    /// The step properties among `open`.
    open_steps: Vec<usize>,
    actions: Vec<M::Action>,
    candidates: Vec<Option<Held<M::State>>>,
    /// See [`Self::stutters`].
    comparisons_left: usize,
}

impl<M: Model<State: Clone + Hash + PartialEq>> ModelStepper<'_, M> {
    /// Records the symmetry class of `state`, and returns whether the class is new. Without
    /// symmetry reduction, the result is always `true`.
    fn is_first_of_class(&self, state: &M::State) -> bool {
        self.symmetry
            .as_ref()
            .is_none_or(|(representative, known)| {
                let class = representative(state);
                let hash = fingerprint(&class, FingerprintBits::Bits64);
                known.identify(&class, hash).is_new
            })
    }

    /// Liveness must know each stuttering step. For safety, `==` only saves a hash, so it is used
    /// only while it often succeeds.
    fn stutters(&mut self, state: &M::State, next: &M::State, successors: &Successors<'_>) -> bool {
        if self.comparisons_left == 0 && !successors.are_stored() {
            return false;
        }
        let is_equal = next == state;
        self.comparisons_left = if is_equal {
            self.comparisons_left
                .saturating_add(COMPARISONS_PER_STUTTER)
        } else {
            self.comparisons_left.saturating_sub(1)
        };
        is_equal
    }

    fn candidate(&mut self, state: Held<M::State>) -> usize {
        self.candidates.push(Some(state));
        self.candidates.len() - 1
    }
}

impl<M> Stepper<M> for ModelStepper<'_, M>
where
    M: Model + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Send,
{
    type Word = Held<M::State>;

    const OWNS_MEMORY: bool = std::mem::needs_drop::<M::State>();

    fn width(&self) -> usize {
        1
    }

    fn look_for(&mut self, properties: &[usize]) {
        self.open = properties.to_vec();
        self.open_steps = properties.to_vec();
        self.open_steps.retain(|it| {
            let condition = &self.properties[*it].condition;
            matches!(condition, Condition::EveryStep(_) | Condition::SomeStep(_))
        });
    }

    fn fingerprint(&mut self, state: &M::State, _: FingerprintBits) -> Fingerprint {
        self.identities.of(state)
    }

    fn propose(&mut self, state: M::State) -> usize {
        self.is_first_of_class(&state);
        let (_, held) = self.identities.hold(state, None);
        self.candidate(held)
    }

    fn mark(&mut self, state: &[Self::Word], planes: &[Plane], containing: &mut Vec<usize>) {
        for (index, plane) in planes.iter().enumerate() {
            if plane.contains(self.properties, self.model, state[0].state()) {
                containing.push(index);
            }
        }
    }

    fn expand(&mut self, state: &[Self::Word], successors: &mut Successors<'_>) {
        self.comparisons_left = usize::MAX;
        self.expand_unless_visited(state, successors, &mut |_| false);
    }

    #[inline]
    fn expand_unless_visited(
        &mut self,
        state: &[Self::Word],
        successors: &mut Successors<'_>,
        is_visited: &mut dyn FnMut(Fingerprint) -> bool,
    ) {
        let (model, fairness, parent) = (self.model, self.fairness, &state[0]);
        let state = parent.state();
        let mut actions = std::mem::take(&mut self.actions);
        model.actions(state, &mut actions);
        for action in actions.drain(..) {
            successors.begin_action();
            let Some(next) = model.next_state(state, action.clone()) else {
                continue;
            };
            let class = || classes_of(fairness, model, &action);
            if !model.within_boundary(&next) {
                successors.outside(class);
                continue;
            }
            for &index in &self.open_steps {
                if is_witness_step(&self.properties[index], model, (state, &action, &next)) {
                    successors.witness(index, self.identities.of(&next));
                }
            }
            if self.stutters(state, &next, successors) || !self.is_first_of_class(&next) {
                successors.stutter();
                continue;
            }
            let (fingerprint, next) = self.identities.hold(next, Some((parent, &action)));
            // Dropping a shared state frees nothing, so its lookup can wait for the prefetch.
            let owns_memory = Self::OWNS_MEMORY && matches!(next, Held::Own(_));
            let candidate = if owns_memory && is_visited(fingerprint) {
                DROPPED
            } else {
                self.candidate(next)
            };
            successors.step(candidate, fingerprint, class);
        }
        self.actions = actions;
        self.identities.release(parent);
    }

    fn keep(
        &mut self,
        candidate: usize,
        _: Option<&[Self::Word]>,
        frontier: &mut Vec<Self::Word>,
        witnessed: &mut Vec<usize>,
    ) {
        let state = self.candidates[candidate].take();
        let state = state.expect("a candidate is kept at most once");
        if let Some(visit) = self.visitor {
            visit(state.state());
        }
        for &index in &self.open {
            if is_witness(&self.properties[index], self.model, state.state()) {
                witnessed.push(index);
            }
        }
        frontier.push(state);
    }

    fn clear(&mut self) {
        self.candidates.clear();
    }
}
