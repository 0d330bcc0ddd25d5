//! Searches an `IdModel` without subsumption, using one [`IdStepper`] for each thread.

use std::panic::{AssertUnwindSafe, catch_unwind};

use quorate_checker::quotient::{Representative, is_sampled};
use quorate_checker::stepper::{ClassNames, Fingerprint, Plane, Stepper, Successors, fingerprint};
use quorate_checker::{
    Condition, Exploration, Fairness, FingerprintBits, Property, Settings, explore_with,
};

use super::cache::Key;
use super::evaluator::{PropertyEvaluator, action_key};
use super::invariants::Invariants;
use super::model::{Canonicaliser, Class, IdModel, IdState, Reduction, Unreduced};
use super::record_cache::RecordCache;
use super::renumbering::Form;
use super::state::{Contents, Counters, State, width};
use super::{Action, Id, IdSystem, Scratch};

/// Visits every state of `model`.
///
/// `properties` and `fairness` must be prefixes of the model's own lists, because the search looks
/// up each property and fairness assumption in the model by its index.
pub fn search<'a>(
    model: &IdModel<'a>,
    properties: &[Property<IdModel<'a>>],
    fairness: &[Fairness<IdModel<'a>>],
    settings: &Settings<'_>,
) -> Exploration<IdModel<'a>> {
    let subject = model.model.0;
    let tables = subject.system().tables;
    let has_trigger = |it: &Property<_>| matches!(it.condition, Condition::LeadsTo { .. });
    let mut liveness = properties.iter().filter(|it| it.condition.is_liveness());
    let skips_unstable_steps =
        tables.triggers_are_stable && tables.environment.stabilises && liveness.all(has_trigger);
    let stepper = || IdStepper {
        skips_unstable_steps,
        evaluator: PropertyEvaluator::new(subject, properties.len(), settings.caches_properties),
        invariants: Invariants::new(subject, properties.len()),
        record_cache: RecordCache::new(),
        steps: Steps {
            model: model.model,
            assumptions: fairness.len(),
            scratch: Scratch::default(),
            classes: foldhash::HashMap::default(),
            actions: Vec::new(),
        },
        state_width: width(subject.system().tables.process_count),
        is_reduced: subject.reduction() != Reduction::None,
        candidates: Vec::new(),
        used: 0,
    };
    explore_with(model, properties, fairness, settings, &stepper)
}

/// Generates and checks successor states on one thread.
///
/// A state is stored as a slice that holds the ids of its interned parts. With a reduction such as
/// symmetry, the slice is twice as long: the state is followed by its canonical form.
struct IdStepper<'a> {
    evaluator: PropertyEvaluator<'a>,
    /// Checks the invariants after the network has stabilised, in a model that uses `settle`.
    /// `evaluator` does not check them in those states.
    invariants: Invariants<'a>,
    record_cache: RecordCache<'a>,
    steps: Steps<'a>,
    state_width: usize,
    is_reduced: bool,
    /// If true, the liveness check ignores the steps taken before the network stabilises.
    skips_unstable_steps: bool,
    candidates: Vec<Id>,
    /// The length of the prefix of `candidates` that is in use.
    used: usize,
}

struct Steps<'a> {
    model: Unreduced<'a>,
    /// The number of fairness assumptions.
    assumptions: usize,
    scratch: Scratch,
    classes: foldhash::HashMap<Key, ClassNames>,
    actions: Vec<Action>,
}

#[inline]
fn class_in(stored: &[Id], state_width: usize) -> Class<'_> {
    Class {
        state: &stored[..state_width],
        canonical: &stored[stored.len() - state_width..],
    }
}

impl<'a> Stepper<IdModel<'a>> for IdStepper<'a> {
    type Word = Id;

    fn width(&self) -> usize {
        self.state_width << usize::from(self.is_reduced)
    }

    fn look_for(&mut self, properties: &[usize]) {
        self.evaluator.look_for(properties);
        self.invariants.retain(|it| properties.contains(it));
    }

    fn propose(&mut self, state: Representative<IdState>) -> usize {
        let candidate = self.used;
        self.candidates.truncate(candidate);
        self.candidates.extend_from_slice(&state.ids);
        if self.is_reduced {
            self.candidates.extend_from_slice(&state.canonical().ids);
        }
        self.used = self.candidates.len();
        candidate
    }

    fn mark(&mut self, state: &[Id], planes: &[Plane], containing: &mut Vec<usize>) {
        let system = self.steps.system(&self.record_cache);
        (self.evaluator).mark(
            &system,
            class_in(state, self.state_width),
            planes,
            containing,
        );
        let is_triggered =
            || (containing.iter()).any(|at| matches!(planes[*at], Plane::Trigger(..)));
        assert!(
            self.keeps_steps(state) || !is_triggered(),
            "a trigger is true before stabilisation, despite `liveness_begins_at_stabilisation`"
        );
    }

    fn keeps_steps(&self, state: &[Id]) -> bool {
        !self.skips_unstable_steps || Counters::read(state).stable
    }

    fn expand(&mut self, stored: &[Id], successors: &mut Successors<'_>) {
        let (width, system) = (self.width(), &self.steps.system(&self.record_cache));
        let forms = self
            .is_reduced
            .then(|| Canonicaliser::of(self.steps.model.0));
        let from = class_in(stored, self.state_width);
        let actions = self.steps.take_actions(system, from.state);
        let needed = self.used + actions.len() * width;
        if self.candidates.len() < needed {
            self.candidates.resize(needed, 0);
        }
        for &action in &actions {
            successors.begin_action();
            let candidate = &mut self.candidates[self.used..][..width];
            let (next, canonical) = candidate.split_at_mut(self.state_width);
            if !system.step(from.state, action, next, &mut self.steps.scratch) {
                if self.evaluator.sees_stuttering(system)
                    && !system.has_left_bounds(from.state)
                    && system.stutters(from.state, action)
                {
                    let same = successors.fingerprint(&Contents(system, from.canonical));
                    let witness = |property| successors.witness(property, same);
                    self.evaluator.step(system, (from, action, from), witness);
                }
                continue;
            }
            if let Some(forms) = &forms {
                forms.write(system, next, canonical, Some(&mut self.steps.scratch));
            }
            let to = class_in(candidate, self.state_width);
            let fingerprint = successors.fingerprint(&Contents(system, to.canonical));
            let witness = |property| successors.witness(property, fingerprint);
            if !system.has_left_bounds(to.state) {
                self.evaluator.step(system, (from, action, to), witness);
            }
            if self.is_reduced && to.canonical == from.canonical {
                successors.stutter();
            } else {
                successors.step(self.used, fingerprint, || self.steps.class(action));
                self.used += width;
            }
        }
        self.steps.actions = actions;
    }

    fn keep(
        &mut self,
        candidate: usize,
        parent: Option<&[Id]>,
        frontier: &mut Vec<Id>,
        witnessed: &mut Vec<usize>,
    ) {
        let stored = &self.candidates[candidate..][..self.width()];
        let class = class_in(stored, self.state_width);
        let parent = parent.map(|parent| class_in(parent, self.state_width));
        let system = &self.steps.system(&self.record_cache);
        let has_same_steps = || self.steps.are_same_in(system, class);
        if !system.has_left_bounds(class.state) {
            (self.evaluator).state(system, class, parent, has_same_steps, witnessed);
        } else if system.has_settled(class.state) {
            self.invariants.check(class.state, None, witnessed);
        }
        frontier.extend_from_slice(stored);
    }

    fn clear(&mut self) {
        self.used = 0;
        self.record_cache.update(self.steps.model.0.system().tables);
    }
}

impl<'a> Steps<'a> {
    fn system<'b>(&self, record_cache: &'b RecordCache<'a>) -> IdSystem<'b> {
        IdSystem {
            record_cache,
            ..self.model.0.system()
        }
    }

    /// Lists the enabled actions. To reuse the allocation, the caller should move the result back
    /// into `self.actions`.
    fn take_actions(&mut self, system: &IdSystem<'_>, state: &[Id]) -> Vec<Action> {
        let mut actions = std::mem::take(&mut self.actions);
        actions.clear();
        system.actions(state, &mut self.scratch, &mut actions);
        actions
    }

    #[inline]
    fn class(&mut self, action: Action) -> ClassNames {
        let compute = || self.model.class(self.assumptions, action);
        let known = self.classes.entry(action_key(action));
        known.or_insert_with(compute).clone()
    }

    /// Checks that `class.state` has the same transitions as its canonical form. Only a sample of
    /// states is checked. For a state outside the sample, the result is `true`.
    ///
    /// This function is a fast path that handles only `Reduction::Numbers`. A result of `false`
    /// does not prove that the transitions differ. The caller must then run the complete check,
    /// `Quotient::same_steps`.
    fn are_same_in(&mut self, system: &IdSystem<'_>, class: Class<'_>) -> bool {
        if !is_sampled(&Contents(system, class.canonical)) {
            return true;
        }
        let forms = Canonicaliser::of(self.model.0);
        if forms.reduction != Reduction::Numbers {
            return false;
        }
        let mut raised = State::from(class.canonical);
        forms.renumberer(system).to_form(Form::Raised, &mut raised);
        let mut lowered = raised.clone();
        forms
            .renumberer(system)
            .to_form(Form::Canonical, &mut lowered);
        let compare = || {
            let expected = self.all_from(system, &forms, class.canonical);
            let mut others = [class.state, &raised[..]].into_iter();
            others.all(|other| {
                other == class.canonical || self.all_from(system, &forms, other) == expected
            })
        };
        *lowered == *class.canonical && catch_unwind(AssertUnwindSafe(compare)).unwrap_or(false)
    }

    fn all_from(
        &mut self,
        system: &IdSystem<'_>,
        forms: &Canonicaliser<'_>,
        state: &[Id],
    ) -> Vec<(ClassNames, Fingerprint)> {
        let actions = self.take_actions(system, state);
        let (mut next, mut canonical) = (State::from(state), State::from(state));
        let mut steps = Vec::with_capacity(actions.len());
        for &action in &actions {
            if system.step(state, action, &mut next, &mut self.scratch) {
                forms.write(system, &next, &mut canonical, Some(&mut self.scratch));
                let target = fingerprint(&canonical, FingerprintBits::Bits128);
                steps.push((self.class(action), target));
            }
        }
        self.actions = actions;
        steps.sort_unstable();
        steps.dedup();
        steps
    }
}
