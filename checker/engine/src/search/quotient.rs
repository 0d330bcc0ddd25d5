//! Builds the quotient of a model, in which states that differ only by renaming are equal.
//!
//! Ballots and terms only grow, so repeated elections never revisit a state. Cycle detection
//! therefore cannot decide liveness. However, protocols only compare and increment these numbers,
//! so the numbers can be renamed to a canonical form. States with the same canonical form make up
//! an equivalence class. A [`Quotient`] expands only the first state found in each class.
//!
//! * **Claim:** equivalent states have equivalent futures, so the search needs only one of them.
//! * **Condition:** equivalent states agree on every property and have equivalent successors.
//!   Corresponding actions fall under the same fairness constraint.
//! * **Check:** [`Quotient::commutes`] tests one state, and [`Quotient::same_steps`] tests a sample
//!   of the classes (1 in 8) during a search.
//!
//! A run of the quotient is a run of the model. A cycle returns to an equivalent state, which need
//! not be the same state. [`Quotient::unroll`] repeats the cycle in the original model.

use std::collections::HashSet;
use std::fmt::{self, Debug};
use std::hash::{BuildHasher, Hash, Hasher};
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use foldhash::quality::FixedState;
use stateright::{Expectation, Model, Path};

pub use crate::properties::SAME_STEPS;
use crate::properties::{
    Condition, Fairness, OnCase, OnState, OnStep, Predicate, Property, Run, classes_of,
};

/// `Quotient::has_same_steps` checks that equivalent states have matching transitions. That check
/// takes several times as long as the search itself, so it samples only one in this many
/// equivalence classes. That check only tests the declared symmetry, which the verdict names.
const ASKED: u64 = 8;

/// True if [`Quotient::has_same_steps`] compares transitions for the class of `canonical`.
pub(crate) fn is_sampled(canonical: &impl Hash) -> bool {
    FixedState::default().hash_one(canonical) % ASKED == 0
}

/// A state that represents its equivalence class. It is compared and hashed by its canonical form,
/// and dereferences to the state.
#[derive(Clone)]
pub struct Representative<S> {
    state: S,
    canonical: S,
}

impl<S> Representative<S> {
    /// A state with its canonical form.
    #[doc(hidden)]
    pub fn new(state: S, canonical: S) -> Self {
        Self { state, canonical }
    }

    /// The state's canonical form: the one equivalent state to which its whole class maps.
    pub fn canonical(&self) -> &S {
        &self.canonical
    }
}

impl<S> Deref for Representative<S> {
    type Target = S;

    fn deref(&self) -> &S {
        &self.state
    }
}

impl<S: PartialEq> PartialEq for Representative<S> {
    fn eq(&self, other: &Self) -> bool {
        self.canonical == other.canonical
    }
}

impl<S: Eq> Eq for Representative<S> {}

impl<S: Hash> Hash for Representative<S> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.canonical.hash(state);
    }
}

impl<S: Debug> Debug for Representative<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.state.fmt(f)
    }
}

/// A model whose states and actions can be compared.
pub trait Comparable:
    Model<State: Clone + Debug + Eq + Hash, Action: Clone + Debug + PartialEq>
{
}
impl<M: Model<State: Clone + Debug + Eq + Hash, Action: Clone + Debug + PartialEq>> Comparable
    for M
{
}

/// A model whose states are the equivalence classes of another model's states.
pub struct Quotient<M: Comparable> {
    /// The original model.
    pub model: M,
    canonical: fn(&M, &M::State) -> M::State,
}

impl<M: Comparable> Quotient<M> {
    /// Makes the quotient in which states are equivalent if `canonical` maps them to the same
    /// state.
    pub fn new(model: M, canonical: fn(&M, &M::State) -> M::State) -> Self {
        Self { model, canonical }
    }

    /// Replaces the model, and keeps the function that computes canonical forms.
    pub fn map(self, other: impl FnOnce(M) -> M) -> Self {
        let model = other(self.model);
        Self { model, ..self }
    }

    /// Wraps a state as the representative of its class.
    pub fn representative(&self, state: M::State) -> Representative<M::State> {
        let canonical = (self.canonical)(&self.model, &state);
        Representative { state, canonical }
    }
}

impl<M: Comparable> Quotient<M> {
    /// True if `state` and its canonical form have matching steps. Two steps match if they lead to
    /// equivalent states, fall under the same fairness constraint, and give the same result for
    /// each step property.
    pub fn commutes(
        &self,
        state: &M::State,
        fairness: &[Fairness<Self>],
        properties: &[Property<Self>],
    ) -> bool {
        let conditions = || properties.iter().map(|property| &property.condition);
        let steps = |state: &M::State| -> HashSet<_> {
            let from = self.representative(state.clone());
            let steps = self.model.next_steps(state).into_iter();
            let steps = steps.map(|(action, next)| {
                let class = classes_of(fairness, self, &action);
                let next = self.representative(next);
                let shown = conditions()
                    .map(|condition| condition.is_shown_by_step(self, &from, &action, &next));
                (class, shown.collect::<Vec<bool>>(), next)
            });
            steps.collect()
        };
        // The model may panic in a step. There is no need to report the panic here, because the
        // search will take the same step and report it then.
        let steps = |state| catch_unwind(AssertUnwindSafe(|| steps(state))).ok();
        steps(state) == steps(&(self.canonical)(&self.model, state))
    }

    fn witnessed_by(&self, state: &M::State, properties: &[Property<Self>]) -> Vec<bool> {
        let class = Representative {
            state: state.clone(),
            canonical: state.clone(),
        };
        let conditions = properties.iter().map(|property| &property.condition);
        conditions
            .map(|condition| condition.is_shown_by(self, &class))
            .collect()
    }

    /// Returns an invariant which checks that equivalent states have matching transitions. The
    /// invariant calls [`Quotient::has_same_steps`] with these arguments.
    pub fn same_steps(
        fairness: &[Fairness<Self>],
        other: fn(&M, &M::State) -> M::State,
    ) -> Property<Self>
    where
        M: 'static,
    {
        let fairness = fairness.to_vec();
        Property::holds(
            SAME_STEPS,
            Condition::always(move |classes: &Self, state: &Representative<M::State>| {
                classes.has_same_steps(state, &fairness, &[], other)
            }),
        )
    }

    /// Spot-checks that the states in `class` behave alike.
    ///
    /// The caller supplies `other`, which takes the canonical form and must return a state of the
    /// same class. That state and the canonical form must agree on each state property.
    ///
    /// For one class in eight, this method also [compares transitions](Quotient::commutes). The
    /// state stored in `class` and the state that `other` returns must each have the same
    /// transitions as the canonical form.
    pub fn has_same_steps(
        &self,
        class: &Representative<M::State>,
        fairness: &[Fairness<Self>],
        properties: &[Property<Self>],
        other: fn(&M, &M::State) -> M::State,
    ) -> bool {
        let canonical = class.canonical();
        let is_asked = is_sampled(canonical);
        if !is_asked && properties.is_empty() {
            return true;
        }
        let other = other(&self.model, canonical);
        let commutes = |state| state == canonical || self.commutes(state, fairness, properties);
        self.witnessed_by(&other, properties) == self.witnessed_by(canonical, properties)
            && (!is_asked || commutes(&other) && commutes(&class.state))
    }

    /// Whether two states agree on each state property.
    #[doc(hidden)]
    pub fn agree(&self, [one, other]: [&M::State; 2], properties: &[Property<Self>]) -> bool {
        self.witnessed_by(one, properties) == self.witnessed_by(other, properties)
    }

    /// Converts a property of the original model to a property of the quotient.
    ///
    /// A state predicate receives the state's canonical form, so its result does not depend on
    /// which of several equivalent states the search finds first. A step predicate receives the
    /// states before and after the step as they are, not their canonical forms.
    pub fn claim(claim: Property<M>) -> Property<Self>
    where
        M: 'static,
    {
        type Class<M> = Representative<<M as Model>::State>;
        let on_state = |holds: &OnState<M>| -> OnState<Self> {
            let holds = holds.clone();
            Predicate::new(Arc::new(move |classes: &Self, state: &Class<M>| {
                holds(&classes.model, state.canonical())
            }))
        };
        let on_step = |holds: &OnStep<M>| -> OnStep<Self> {
            let holds = holds.clone();
            Predicate::new(Arc::new(
                move |classes: &Self, from: &Class<M>, action: &M::Action, to: &Class<M>| {
                    holds(&classes.model, from, action, to)
                },
            ))
        };
        let on_case = |holds: &OnCase<M>| -> OnCase<Self> {
            let holds = holds.clone();
            Predicate::new(Arc::new(move |classes: &Self, state: &Class<M>, case| {
                holds(&classes.model, state.canonical(), case)
            }))
        };
        claim.map(&on_state, &on_step, &on_case)
    }

    /// Converts a run of the quotient to a run of the original model, with `turns` iterations of
    /// its cycle.
    pub fn unroll(&self, run: &Run<Self>, turns: usize) -> Run<M> {
        // Up to the end of the cycle's first iteration, `run` is already a run of the original
        // model, so copy those steps. The cycle may end in a state that is only equivalent to its
        // first state, so the steps of later iterations must be recomputed.
        let begins = run.cycle.unwrap_or(run.steps.len());
        let (stem, cycle) = run.steps.split_at(begins);
        let first = stem.iter().chain(cycle.iter().filter(|_| turns > 0));
        let mut unrolled = Run {
            initial: run.initial.state.clone(),
            steps: first
                .map(|(action, class)| (action.clone(), class.state.clone()))
                .collect(),
            cycle: run.cycle,
        };
        for (_, class) in (1..turns).flat_map(|_| cycle) {
            let steps = self.model.next_steps(unrolled.last()).into_iter();
            let mut steps = steps.map(|(action, next)| (action, self.representative(next)));
            let step = steps.find(|(_, next)| next == class);
            let (action, next) = step.expect("canonical form commutes with steps");
            unrolled.steps.push((action, next.state));
        }
        unrolled
    }
}

const NO_HIDDEN_CYCLE: &str =
    "the quotient hides no cycle: each step outside a goal changes the class";

const AGREES: &str = "each state and its canonical form agree on the properties";

macro_rules! conditions {
    ($($index:literal)*) => { [$(Self::condition::<$index>),*] };
}

type OwnCondition<M> = fn(&M, &<M as Model>::State) -> bool;

impl<M: Comparable> Quotient<M> {
    /// `CONDITIONS[i]` evaluates property `i` of the original model. Stateright takes plain
    /// function pointers, which cannot capture `i`, so each index needs its own function.
    const CONDITIONS: [OwnCondition<Self>; 64] = conditions![
        0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32 33
        34 35 36 37 38 39 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61 62 63
    ];

    fn condition<const INDEX: usize>(&self, class: &Representative<M::State>) -> bool {
        (self.model.properties()[INDEX].condition)(&self.model, class.canonical())
    }

    /// Checks that a state and its canonical form agree on every property.
    ///
    /// The search keeps one state per class and discards the others before it evaluates properties.
    /// To cover discarded states too, this method tests the successors of `class` and the initial
    /// states, rather than `class` itself.
    fn agrees(&self, class: &Representative<M::State>) -> bool {
        let (model, properties) = (&self.model, self.model.properties());
        let states = [model.init_states(), model.next_states(class.canonical())];
        states
            .iter()
            .flatten()
            .filter(|it| model.within_boundary(it))
            .all(|state| {
                let canonical = (self.canonical)(model, state);
                (properties.iter())
                    .all(|it| (it.condition)(model, state) == (it.condition)(model, &canonical))
            })
    }

    fn hides_no_cycle(&self, class: &Representative<M::State>) -> bool {
        let (model, state) = (&self.model, class.canonical());
        let is_met = |own: &stateright::Property<M>| {
            own.expectation != Expectation::Eventually || (own.condition)(model, state)
        };
        let is_seen = |next: &M::State| next == state || (self.canonical)(model, next) != *state;
        model.properties().iter().all(is_met) || model.next_states(state).iter().all(is_seen)
    }
}

impl<M: Comparable> Model for Quotient<M> {
    type State = Representative<M::State>;
    type Action = M::Action;

    fn init_states(&self) -> Vec<Self::State> {
        let states = self.model.init_states().into_iter();
        states.map(|state| self.representative(state)).collect()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<M::Action>) {
        self.model.actions(state, actions);
    }

    fn next_state(&self, state: &Self::State, action: M::Action) -> Option<Self::State> {
        let next = self.model.next_state(state, action)?;
        Some(self.representative(next))
    }

    fn format_action(&self, action: &M::Action) -> String {
        self.model.format_action(action)
    }

    fn format_step(&self, state: &Self::State, action: M::Action) -> Option<String> {
        self.model.format_step(state, action)
    }

    fn as_svg(&self, path: Path<Self::State, M::Action>) -> Option<String> {
        let mut steps = path.into_vec().into_iter();
        let (first, mut action) = steps.next()?;
        let mut actions = Vec::new();
        for (_, next) in steps {
            actions.extend(std::mem::replace(&mut action, next));
        }
        let path = Path::from_actions(&self.model, first.state, &actions)?;
        self.model.as_svg(path)
    }

    /// Returns the model's own properties (at most 64), plus a check that the canonical form
    /// preserves them.
    ///
    /// An `eventually` property needs a second check. Suppose that a step leads to a different but
    /// equivalent state, for example by only raising a ballot. The model could repeat that step
    /// forever, but the quotient treats the step as stuttering and misses the cycle. The second
    /// check therefore forbids such steps in states where the property's goal is false.
    fn properties(&self) -> Vec<stateright::Property<Self>> {
        let own = self.model.properties();
        assert!(
            own.len() <= Self::CONDITIONS.len(),
            "the model has {} properties, but a Quotient takes at most {}",
            own.len(),
            Self::CONDITIONS.len(),
        );
        let has_liveness = (own.iter()).any(|it| it.expectation == Expectation::Eventually);
        let check = has_liveness
            .then(|| stateright::Property::always(NO_HIDDEN_CYCLE, Self::hides_no_cycle));
        let agrees = (!own.is_empty()).then(|| stateright::Property::always(AGREES, Self::agrees));
        let lifted = own.into_iter().zip(Self::CONDITIONS);
        let lifted = lifted.map(|(own, condition)| stateright::Property {
            expectation: own.expectation,
            name: own.name,
            condition,
        });
        lifted.chain(agrees).chain(check).collect()
    }

    fn within_boundary(&self, state: &Self::State) -> bool {
        self.model.within_boundary(state)
    }
}

impl<M: Comparable + Debug> Debug for Quotient<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Quotient").field(&self.model).finish()
    }
}
