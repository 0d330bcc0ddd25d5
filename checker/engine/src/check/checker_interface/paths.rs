//! Converts runs to Stateright's paths, and judges the paths that a test asserts.

use std::cell::Cell;
use std::collections::{HashSet, VecDeque};
use std::sync::Arc;

use stateright::{Model, Path};

use crate::check::is_witness;
use crate::properties::validate::validate_up_to;
use crate::properties::{Checkable, Condition, Fairness, Property, Run};
use crate::search::FingerprintBits::Bits64;
use crate::search::distinct::Distinct;
use crate::search::erased::{ErasedModel, erased_fairness, erased_property, erased_run};
use crate::search::fingerprint::fingerprint;

/// A model that takes the steps of one run, once.
struct Playback<'a, M: Model> {
    run: &'a Run<M>,
    taken: Cell<usize>,
}

impl<M: Checkable> Model for Playback<'_, M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<M::State> {
        vec![self.run.initial.clone()]
    }

    fn actions(&self, _: &M::State, actions: &mut Vec<M::Action>) {
        let (action, _) = &self.run.steps[self.taken.get()];
        actions.push(action.clone());
    }

    fn next_state(&self, _: &M::State, _: M::Action) -> Option<M::State> {
        let (_, next) = &self.run.steps[self.taken.get()];
        self.taken.set(self.taken.get() + 1);
        Some(next.clone())
    }
}

/// Stateright builds a path by trying every action of each state. In the real model, an action
/// that the run does not take may panic.
pub(super) fn path<M: Checkable>(run: &Run<M>) -> Path<M::State, M::Action> {
    let playback = Playback {
        run,
        taken: Cell::new(0),
    };
    let actions = run.steps.iter().map(|(action, _)| action);
    Path::from_actions(&playback, run.initial.clone(), actions).expect("the playback has each step")
}

/// Decides whether a list of actions is a discovery of one property.
pub(super) struct Judge<'a, M: Model> {
    pub model: &'a Arc<M>,
    pub erased: ErasedModel,
    pub property: &'a Property<M>,
    pub fairness: &'a [Fairness<M>],
    pub trusts_hash: bool,
    /// The most states that a trap may have. Without a limit, an infinite model would hang a test.
    pub trap_max: usize,
}

impl<M: Checkable> Judge<'_, M> {
    /// Whether a run from `initial` with these actions is a discovery, as it is or with any cycle.
    pub fn accepts(&self, initial: M::State, actions: &[M::Action]) -> bool {
        let Some(path) = Path::from_actions(&**self.model, initial.clone(), actions) else {
            return false;
        };
        let mut run = Run::<M>::of(initial);
        run.steps = Vec::from_iter(actions.iter().cloned().zip(path.into_states().split_off(1)));
        match self.property.condition {
            Condition::StaysReachable(_) => self.is_valid(&run) && self.is_trapped(run.last()),
            _ => (0..=actions.len()).any(|begins| {
                run.cycle = Some(begins);
                self.is_valid(&run)
            }),
        }
    }

    fn is_valid(&self, run: &Run<M>) -> bool {
        let is_same = |one: &M::State, other: &M::State| match self.trusts_hash {
            true => fingerprint(one, Bits64) == fingerprint(other, Bits64),
            false => one == other,
        };
        validate_up_to(&**self.model, self.property, self.fairness, run, &is_same).is_ok()
            || self.is_valid_without_redelivery(run)
    }

    fn is_valid_without_redelivery(&self, run: &Run<M>) -> bool {
        let fairness = Vec::from_iter(self.fairness.iter().map(erased_fairness));
        let property = erased_property(self.property);
        is_witness((&self.erased, &[], &fairness), &property, &erased_run(run))
    }

    /// Whether no run from `start` reaches the goal, a bound or the boundary.
    fn is_trapped(&self, start: &M::State) -> bool {
        let Property {
            condition, bound, ..
        } = self.property;
        let states = Distinct::new(Bits64);
        let mut seen = HashSet::new();
        let mut queue = VecDeque::from([start.clone()]);
        while let Some(state) = queue.pop_front() {
            if !self.model.within_boundary(&state) {
                return false;
            }
            let hash = fingerprint(&state, Bits64);
            let identity = match self.trusts_hash {
                true => hash,
                false => states.identify(&state, hash).fingerprint,
            };
            if !seen.insert(identity) {
                continue;
            }
            if seen.len() > self.trap_max
                || condition.is_goal(self.model, &state, 0)
                || bound.as_ref().is_some_and(|it| it(self.model, &state))
            {
                return false;
            }
            queue.extend(self.model.next_states(&state));
        }
        true
    }
}
