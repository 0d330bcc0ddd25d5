//! Properties of a model, and the fairness assumptions that they may rely on.

use std::fmt::{self, Debug};
use std::sync::Arc;

use derive_where::derive_where;
use serde::Serialize;
use smallvec::SmallVec;
use stateright::Model;

use super::{OnCase, OnState, OnStep, Predicate};

/// The name of the property which checks that equivalent states have equivalent transitions.
pub const SAME_STEPS: &str =
    "states that are taken for one have the same steps (one class in eight is asked)";

/// The name of the property that checks a user's declared symmetry.
pub const SYMMETRIC: &str =
    "a state and its representative agree on properties and enabled actions";

/// The name of the determinism property: the same action in the same state always has the same
/// result. The checker cannot replay the runs of a model that violates this property.
pub const DETERMINISTIC: &str = "each step has one result";

/// The name of the invariant that `deadlock_free` adds.
pub const NO_DEADLOCK: &str = "no deadlock";

/// Maps an action to its fairness class, if it has one.
pub type ClassOf<M> = Arc<dyn Fn(&M, &<M as Model>::Action) -> Option<u64> + Send + Sync>;

/// The temporal formula of a property.
///
/// A *fair run* is an infinite run that satisfies every [`Fairness`] assumption. A run may stutter
/// forever in a state if fairness allows it.
///
/// Each variant has a constructor of the same name, which takes closures.
#[derive_where(Clone)]
pub enum Condition<M: Model> {
    /// True in every reachable state.
    Always(OnState<M>),
    /// True in some reachable state. Use it to check that the model is not vacuous.
    Sometimes(OnState<M>),
    /// True of every step.
    EveryStep(OnStep<M>),
    /// True of some step.
    SomeStep(OnStep<M>),
    /// On every fair run, true in some state (TLA+: `<>P`).
    Eventually(OnState<M>),
    /// On every fair run, whenever `trigger` is true, `goal` is true in that state or a later one.
    /// This must hold for each index `i` in `0..cases` (TLA+: `\A i : trigger(i) ~> goal(i)`).
    LeadsTo {
        /// The number of trigger/goal pairs, such as one per process. Each is checked separately.
        cases: usize,
        /// The states from which the goal must be reached.
        trigger: OnCase<M>,
        /// The states that satisfy the goal.
        goal: OnCase<M>,
    },
    /// On every fair run, true infinitely often (TLA+: `[]<>P`).
    InfinitelyOften(OnState<M>),
    /// On every fair run, eventually true forever (TLA+: `<>[]P`).
    EventuallyAlways(OnState<M>),
    /// From every reachable state, some run reaches the goal (CTL: `AG EF P`). Fairness has no
    /// effect. A counterexample is a shortest run to a state from which no run reaches the goal.
    ///
    /// This condition counts as liveness, because it needs the whole graph. The search of a
    /// partially synchronous model refuses it.
    StaysReachable(OnState<M>),
}

impl<M: Model> Debug for Condition<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind())
    }
}

impl<M: Model> Condition<M> {
    /// [`Condition::Always`].
    pub fn always(holds: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static) -> Self {
        Self::Always(Predicate::new(Arc::new(holds)))
    }

    /// [`Condition::Sometimes`].
    pub fn sometimes(holds: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static) -> Self {
        Self::Sometimes(Predicate::new(Arc::new(holds)))
    }

    /// [`Condition::EveryStep`].
    pub fn every_step(
        holds: impl Fn(&M, &M::State, &M::Action, &M::State) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self::EveryStep(Predicate::new(Arc::new(holds)))
    }

    /// [`Condition::SomeStep`].
    pub fn some_step(
        holds: impl Fn(&M, &M::State, &M::Action, &M::State) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self::SomeStep(Predicate::new(Arc::new(holds)))
    }

    /// [`Condition::Eventually`].
    pub fn eventually(goal: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static) -> Self {
        Self::Eventually(Predicate::new(Arc::new(goal)))
    }

    /// [`Condition::LeadsTo`].
    pub fn leads_to(
        cases: usize,
        trigger: impl Fn(&M, &M::State, usize) -> bool + Send + Sync + 'static,
        goal: impl Fn(&M, &M::State, usize) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self::LeadsTo {
            cases,
            trigger: Predicate::new(Arc::new(trigger)),
            goal: Predicate::new(Arc::new(goal)),
        }
    }

    /// [`Condition::InfinitelyOften`].
    pub fn infinitely_often(goal: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static) -> Self {
        Self::InfinitelyOften(Predicate::new(Arc::new(goal)))
    }

    /// [`Condition::EventuallyAlways`].
    pub fn eventually_always(goal: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static) -> Self {
        Self::EventuallyAlways(Predicate::new(Arc::new(goal)))
    }

    /// [`Condition::StaysReachable`].
    pub fn stays_reachable(goal: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static) -> Self {
        Self::StaysReachable(Predicate::new(Arc::new(goal)))
    }

    pub(crate) fn is_stays_reachable(&self) -> bool {
        matches!(self, Condition::StaysReachable(_))
    }

    /// The name of this kind of condition in reports, such as "leads to".
    pub fn kind(&self) -> &'static str {
        match self {
            Condition::Always(_) => "always",
            Condition::Sometimes(_) => "sometimes",
            Condition::EveryStep(_) => "every step",
            Condition::SomeStep(_) => "some step",
            Condition::Eventually(_) => "eventually",
            Condition::StaysReachable(_) => "stays reachable",
            Condition::LeadsTo { .. } => "leads to",
            Condition::InfinitelyOften(_) => "infinitely often",
            Condition::EventuallyAlways(_) => "eventually always",
        }
    }

    /// Whether this is a liveness condition.
    pub fn is_liveness(&self) -> bool {
        match self {
            Condition::Always(_)
            | Condition::Sometimes(_)
            | Condition::EveryStep(_)
            | Condition::SomeStep(_) => false,
            Condition::Eventually(_)
            | Condition::LeadsTo { .. }
            | Condition::InfinitelyOften(_)
            | Condition::EventuallyAlways(_)
            | Condition::StaysReachable(_) => true,
        }
    }

    /// True if a single run can prove this condition. For the other conditions, a single run can
    /// only be a counterexample.
    #[doc(hidden)]
    pub fn witness_is_example(&self) -> bool {
        matches!(self, Condition::Sometimes(_) | Condition::SomeStep(_))
    }

    /// True if `state` violates an `Always` condition or satisfies a `Sometimes` condition.
    pub(crate) fn is_shown_by(&self, model: &M, state: &M::State) -> bool {
        match self {
            Condition::Always(holds) => !holds(model, state),
            Condition::Sometimes(holds) => holds(model, state),
            _ => false,
        }
    }

    /// True for `Always` and `Sometimes`, which are the conditions that Stateright can decide.
    pub(crate) fn is_of_states(&self) -> bool {
        matches!(self, Condition::Always(_) | Condition::Sometimes(_))
    }

    /// True if the step violates an `EveryStep` condition or satisfies a `SomeStep` condition.
    pub(crate) fn is_shown_by_step(
        &self,
        model: &M,
        from: &M::State,
        action: &M::Action,
        to: &M::State,
    ) -> bool {
        match self {
            Condition::EveryStep(holds) => !holds(model, from, action, to),
            Condition::SomeStep(holds) => holds(model, from, action, to),
            _ => false,
        }
    }

    /// The number of trigger/goal pairs of a leads-to condition, or 1 for any other condition.
    pub(crate) fn cases(&self) -> usize {
        match self {
            Condition::LeadsTo { cases, .. } => *cases,
            _ => 1,
        }
    }

    /// Whether `state` satisfies the liveness goal. Only `LeadsTo` uses the index `case`.
    #[doc(hidden)]
    pub fn is_goal(&self, model: &M, state: &M::State, case: usize) -> bool {
        match self {
            Condition::Eventually(goal)
            | Condition::InfinitelyOften(goal)
            | Condition::EventuallyAlways(goal)
            | Condition::StaysReachable(goal) => goal(model, state),
            Condition::LeadsTo { goal, .. } => goal(model, state, case),
            Condition::Always(_)
            | Condition::Sometimes(_)
            | Condition::EveryStep(_)
            | Condition::SomeStep(_) => false,
        }
    }

    #[doc(hidden)]
    pub fn is_trigger(&self, model: &M, state: &M::State, case: usize) -> bool {
        match self {
            Condition::LeadsTo { trigger, .. } => trigger(model, state, case),
            _ => false,
        }
    }
}

/// A named property of a model.
///
/// ```
/// use quorate_engine::{Condition, Settings, Property, explore};
/// # use quorate_engine::stateright::Model;
/// # struct Counter;
/// # impl Model for Counter {
/// #     type State = u8;
/// #     type Action = ();
/// #     fn init_states(&self) -> Vec<u8> { vec![0] }
/// #     fn actions(&self, _: &u8, actions: &mut Vec<()>) { actions.push(()); }
/// #     fn next_state(&self, state: &u8, _: ()) -> Option<u8> { (*state < 5).then_some(*state + 1) }
/// # }
/// // `Counter` counts from 0 to 5. Each property captures its own `bound`.
/// let stays_below = |bound| Property::holds("it stays small", Condition::always(move |_: &Counter, state| *state < bound));
/// let six = explore(&Counter, &[stays_below(6)], &[], &Settings::default());
/// assert!(six.verdicts[0].holds());
/// let three = explore(&Counter, &[stays_below(3)], &[], &Settings::default());
/// let run = three.verdicts[0].counterexample().expect("it does not");
/// assert_eq!((run.steps.len(), *run.last()), (3, 3));
/// ```
#[derive_where(Clone)]
pub struct Property<M: Model> {
    /// The name that identifies the property in reports and on the command line.
    pub name: &'static str,
    /// The condition to check.
    pub condition: Condition<M>,
    /// Whether the property is expected to hold. It is false for an impossibility result.
    pub expected: bool,
    /// True in the states where a bound, such as a maximum term, disables a protocol step. Only
    /// liveness properties use this field, apart from "no deadlock", which has its final states here.
    ///
    /// A cycle through such a state is not a real counterexample, because the unbounded protocol
    /// might make progress there. If all violating cycles are of that kind, the property is
    /// undecided.
    pub bound: Option<OnState<M>>,
}

impl<M: Model> Debug for Property<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Property")
            .field("name", &self.name)
            .field("kind", &self.condition.kind())
            .field("expected", &self.expected)
            .finish()
    }
}

impl<M: Model> Property<M> {
    /// A property that is expected to hold.
    pub fn holds(name: &'static str, condition: Condition<M>) -> Self {
        Self {
            name,
            condition,
            expected: true,
            bound: None,
        }
    }

    /// A property that is expected to be violated, as in an impossibility result.
    pub fn fails(name: &'static str, condition: Condition<M>) -> Self {
        Self {
            expected: false,
            ..Self::holds(name, condition)
        }
    }

    /// The same property for another model. The arguments convert its predicates.
    #[doc(hidden)]
    pub fn map<N: Model>(
        &self,
        on_state: &dyn Fn(&OnState<M>) -> OnState<N>,
        on_step: &dyn Fn(&OnStep<M>) -> OnStep<N>,
        on_case: &dyn Fn(&OnCase<M>) -> OnCase<N>,
    ) -> Property<N> {
        let condition = match &self.condition {
            Condition::Always(holds) => Condition::Always(on_state(holds)),
            Condition::Sometimes(holds) => Condition::Sometimes(on_state(holds)),
            Condition::EveryStep(holds) => Condition::EveryStep(on_step(holds)),
            Condition::SomeStep(holds) => Condition::SomeStep(on_step(holds)),
            Condition::Eventually(goal) => Condition::Eventually(on_state(goal)),
            Condition::LeadsTo {
                cases,
                trigger,
                goal,
            } => Condition::LeadsTo {
                cases: *cases,
                trigger: on_case(trigger),
                goal: on_case(goal),
            },
            Condition::InfinitelyOften(goal) => Condition::InfinitelyOften(on_state(goal)),
            Condition::EventuallyAlways(goal) => Condition::EventuallyAlways(on_state(goal)),
            Condition::StaysReachable(goal) => Condition::StaysReachable(on_state(goal)),
        };
        Property {
            name: self.name,
            condition,
            expected: self.expected,
            bound: self.bound.as_ref().map(on_state),
        }
    }

    /// Panics if the condition is [`Condition::stays_reachable`], which `search` cannot decide.
    #[doc(hidden)]
    pub fn refuse_stays_reachable(&self, search: &str) {
        assert!(
            !self.condition.is_stays_reachable(),
            "{search} cannot check that {:?} stays reachable: use the full search of a plain model",
            self.name
        );
    }

    /// Sets [`bound`](Self::bound): the states in which a bound of the model disables a step.
    #[must_use]
    pub fn bounded(
        self,
        is_withheld: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self {
            bound: Some(Predicate::new(Arc::new(is_withheld))),
            ..self
        }
    }
}

/// The strength of a fairness assumption.
///
/// An assumption applies to sets of actions, called *classes*. A class is *enabled* in a state if
/// one of its actions leads to a different state.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Strength {
    /// If a class of actions stays enabled, one of its actions is eventually taken (TLA+: `WF`).
    Weak,
    /// If a class of actions is enabled infinitely often, actions of that class are taken
    /// infinitely often (TLA+: `SF`).
    Strong,
}

/// A fairness assumption. It groups actions into classes, and applies to each class separately. For
/// example, with one class per process, a run must be fair to every process.
///
/// An action that no assumption covers may be postponed forever.
#[derive_where(Clone)]
pub struct Fairness<M: Model> {
    /// A noun phrase for the fair actions, such as "delivery of each message".
    pub name: &'static str,
    /// Whether the fairness is weak or strong.
    pub strength: Strength,
    /// Maps an action to a number. Actions with the same number form one fairness class. `None`
    /// means that this assumption does not cover the action.
    ///
    /// As in TLA+, several assumptions may cover an action, and taking it serves them all. `WF(spin)`
    /// and `WF(spin or finish)` therefore allow a run that spins forever.
    pub class: ClassOf<M>,
}

impl<M: Model> Debug for Fairness<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Fairness")
            .field("name", &self.name)
            .field("strength", &self.strength)
            .finish()
    }
}

impl<M: Model> Fairness<M> {
    /// Assumes weak fairness for each group of actions that `class` maps to the same number.
    pub fn weak(
        name: &'static str,
        class: impl Fn(&M, &M::Action) -> Option<u64> + Send + Sync + 'static,
    ) -> Self {
        Self {
            name,
            strength: Strength::Weak,
            class: Arc::new(class),
        }
    }

    /// Assumes strong fairness for each group of actions that `class` maps to the same number.
    pub fn strong(
        name: &'static str,
        class: impl Fn(&M, &M::Action) -> Option<u64> + Send + Sync + 'static,
    ) -> Self {
        Self {
            strength: Strength::Strong,
            ..Self::weak(name, class)
        }
    }

    /// The same assumption without the actions that one of `others` covers.
    #[doc(hidden)]
    #[must_use]
    pub fn except(self, others: &[Self]) -> Self
    where
        M: 'static,
    {
        if others.is_empty() {
            return self;
        }
        let (class, others) = (self.class, others.to_vec());
        let class: ClassOf<M> = Arc::new(move |model, action| {
            class(model, action).filter(|_| classes_of(&others, model, action).is_empty())
        });
        Self { class, ..self }
    }
}

/// Each item is the index of a fairness assumption, and the number of one of its classes.
pub type ClassNames = SmallVec<(usize, u64), 1>;

/// The fairness classes of `action`: one for each assumption that covers it.
pub fn classes_of<M: Model>(fairness: &[Fairness<M>], model: &M, action: &M::Action) -> ClassNames {
    let all = fairness.iter().enumerate();
    all.filter_map(|(at, it)| Some((at, (it.class)(model, action)?)))
        .collect()
}

/// Panics if two properties have the same name, because a name identifies a verdict.
#[track_caller]
pub fn refuse_shared_names<M: Model>(properties: &[Property<M>]) {
    for (at, Property { name, .. }) in properties.iter().enumerate() {
        let is_new = properties[..at].iter().all(|it| it.name != *name);
        assert!(is_new, "two properties are named {name:?}");
    }
}

/// A model with its properties and fairness assumptions.
#[derive(Debug)]
pub struct Claimed<M: Model> {
    /// The model.
    pub model: M,
    /// The safety, reachability and liveness properties.
    pub properties: Vec<Property<M>>,
    /// The fairness assumptions of the liveness properties.
    pub fairness: Vec<Fairness<M>>,
}

/// A borrowed model, its properties and its fairness assumptions.
pub type Parts<'a, M> = (&'a M, &'a [Property<M>], &'a [Fairness<M>]);

impl<M: Model> Claimed<M> {
    #[doc(hidden)]
    pub fn parts(&self) -> Parts<'_, M> {
        (&self.model, &self.properties, &self.fairness)
    }

    /// Keeps only the properties in `names`, plus `SAME_STEPS`, which checks that the state-space
    /// reduction is sound. If `names` is `None`, keeps every property.
    #[doc(hidden)]
    pub fn select(&mut self, names: Option<&[&str]>) {
        let Some(names) = names else {
            return;
        };
        (self.properties).retain(|p| p.name == SAME_STEPS || names.contains(&p.name));
        if !self.properties.iter().any(|p| p.condition.is_liveness()) {
            self.fairness.clear();
        }
    }
}
