//! Type-erased models. Stateright's checkers and the web UIs are large and generic over the model.
//! Type erasure lets a program compile them once instead of once per model.

use std::any::Any;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use stateright::{Model, Path};

use super::Settings;
use super::stateright_engine::{StaterightSearch, check_with_stateright};
use crate::properties::{
    Checkable, Condition, End, Exploration, Fairness, OnCase, OnState, OnStep, Panic, Property,
    Run, Verdict,
};

/// A model with type-erased states and actions.
#[derive(Clone)]
pub(crate) struct ErasedModel(Arc<dyn Steps>);

pub(crate) type ErasedState = Erased<dyn StateValue>;

pub(crate) type ErasedAction = Erased<dyn Value>;

pub(crate) struct Erased<V: ?Sized>(Arc<V>);

/// Type-erased downcasting and equality, for both states and actions.
pub(crate) trait Value: Any + Debug + Send + Sync {
    fn as_any(&self) -> &dyn Any;
    fn equals(&self, other: &dyn Any) -> bool;
}

/// Adds type-erased hashing, which only states need.
pub(crate) trait StateValue: Value {
    fn hash_into(&self, hasher: &mut dyn Hasher);
}

impl<T: Any + Debug + PartialEq + Send + Sync> Value for T {
    fn as_any(&self) -> &dyn Any {
        self
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref::<T>() == Some(self)
    }
}

impl<T: Any + Debug + Hash + PartialEq + Send + Sync> StateValue for T {
    fn hash_into(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

impl ErasedState {
    pub(crate) fn new(value: impl StateValue) -> Self {
        Self(Arc::new(value))
    }
}

impl<V: Value + ?Sized> Erased<V> {
    pub(crate) fn as_any(&self) -> &dyn Any {
        V::as_any(&self.0)
    }

    /// Downcasts the value.
    ///
    /// # Panics
    ///
    /// If the value is not a `T`, which means that it belongs to another model.
    pub(crate) fn revealed<T: 'static>(&self) -> &T {
        let value = self.0.as_any().downcast_ref();
        value.expect("states and actions come back to the model that they are of")
    }
}

impl<V: ?Sized> Clone for Erased<V> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<V: Debug + ?Sized> Debug for Erased<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<V: Value + ?Sized> PartialEq for Erased<V> {
    fn eq(&self, other: &Self) -> bool {
        self.0.equals(other.0.as_any())
    }
}

impl Hash for ErasedState {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.hash_into(hasher);
    }
}

/// A type-erased [`Model`].
trait Steps: Any + Send + Sync {
    fn init_states(&self) -> Vec<ErasedState>;
    fn actions(&self, state: &ErasedState) -> Vec<ErasedAction>;
    fn next_state(&self, state: &ErasedState, action: &ErasedAction) -> Option<ErasedState>;
    fn within_boundary(&self, state: &ErasedState) -> bool;
    fn format_action(&self, action: &ErasedAction) -> String;
    fn format_step(&self, state: &ErasedState, action: &ErasedAction) -> Option<String>;
    fn as_svg(&self, initial: &ErasedState, actions: &[ErasedAction]) -> Option<String>;
}

impl<M: Checkable> Steps for M {
    fn init_states(&self) -> Vec<ErasedState> {
        let states = Model::init_states(self).into_iter();
        states.map(|state| Erased(Arc::new(state) as _)).collect()
    }

    fn actions(&self, state: &ErasedState) -> Vec<ErasedAction> {
        let mut actions = Vec::new();
        Model::actions(self, state.revealed(), &mut actions);
        let actions = actions.into_iter();
        actions
            .map(|action| Erased(Arc::new(action) as _))
            .collect()
    }

    fn next_state(&self, state: &ErasedState, action: &ErasedAction) -> Option<ErasedState> {
        let action = action.revealed::<M::Action>().clone();
        let next = Model::next_state(self, state.revealed(), action);
        next.map(|state| Erased(Arc::new(state) as _))
    }

    fn within_boundary(&self, state: &ErasedState) -> bool {
        Model::within_boundary(self, state.revealed())
    }

    fn format_action(&self, action: &ErasedAction) -> String {
        Model::format_action(self, action.revealed())
    }

    fn format_step(&self, state: &ErasedState, action: &ErasedAction) -> Option<String> {
        let action = action.revealed::<M::Action>().clone();
        Model::format_step(self, state.revealed(), action)
    }

    fn as_svg(&self, initial: &ErasedState, actions: &[ErasedAction]) -> Option<String> {
        let initial = initial.revealed::<M::State>().clone();
        let actions = actions.iter().map(|action| action.revealed());
        Model::as_svg(self, Path::from_actions(self, initial, actions)?)
    }
}

impl Model for ErasedModel {
    type State = ErasedState;
    type Action = ErasedAction;

    fn init_states(&self) -> Vec<ErasedState> {
        self.0.init_states()
    }

    fn actions(&self, state: &ErasedState, actions: &mut Vec<ErasedAction>) {
        actions.extend(self.0.actions(state));
    }

    fn next_state(&self, state: &ErasedState, action: ErasedAction) -> Option<ErasedState> {
        self.0.next_state(state, &action)
    }

    fn within_boundary(&self, state: &ErasedState) -> bool {
        self.0.within_boundary(state)
    }

    fn format_action(&self, action: &ErasedAction) -> String {
        self.0.format_action(action)
    }

    fn format_step(&self, state: &ErasedState, action: ErasedAction) -> Option<String> {
        self.0.format_step(state, &action)
    }

    fn as_svg(&self, path: Path<ErasedState, ErasedAction>) -> Option<String> {
        let (states, actions): (Vec<_>, Vec<_>) = path.into_vec().into_iter().unzip();
        let actions: Vec<ErasedAction> = actions.into_iter().flatten().collect();
        self.0.as_svg(states.first()?, &actions)
    }
}

impl ErasedModel {
    pub(crate) fn new<M: Checkable>(model: Arc<M>) -> Self {
        Self(model)
    }

    fn revealed<M: Checkable>(&self) -> &M {
        let model: &dyn Any = &*self.0;
        model.downcast_ref().expect("claims stay with their model")
    }
}

pub(crate) fn erased_property<M: Checkable>(property: &Property<M>) -> Property<ErasedModel> {
    let condition = match &property.condition {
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
    };
    Property {
        name: property.name,
        condition,
        expected: property.expected,
        bound: property.bound.as_ref().map(on_state),
    }
}

pub(crate) fn erased_fairness<M: Checkable>(fairness: &Fairness<M>) -> Fairness<ErasedModel> {
    let class = Arc::clone(&fairness.class);
    Fairness {
        name: fairness.name,
        strength: fairness.strength,
        class: Arc::new(move |model, action| class(model.revealed::<M>(), action.revealed())),
    }
}

fn on_state<M: Checkable>(holds: &OnState<M>) -> OnState<ErasedModel> {
    let holds = Arc::clone(holds);
    Arc::new(move |model, state| holds(model.revealed::<M>(), state.revealed()))
}

fn on_step<M: Checkable>(holds: &OnStep<M>) -> OnStep<ErasedModel> {
    let holds = Arc::clone(holds);
    Arc::new(move |model, from, action, to| {
        let model = model.revealed::<M>();
        holds(model, from.revealed(), action.revealed(), to.revealed())
    })
}

fn on_case<M: Checkable>(holds: &OnCase<M>) -> OnCase<ErasedModel> {
    let holds = Arc::clone(holds);
    Arc::new(move |model, state, case| holds(model.revealed::<M>(), state.revealed(), case))
}

/// Runs [`check_with_stateright`] on the erased model. Erasure costs a little speed, but the
/// checker is compiled only once.
pub(crate) fn check_erased<M: Checkable>(
    model: Arc<M>,
    properties: &[Property<M>],
    search: StaterightSearch,
    settings: &Settings<'_>,
) -> Exploration<M> {
    let model = ErasedModel::new(model);
    // Stateright checks only state properties.
    let of_states = properties.iter().filter(|property| {
        let condition = &property.condition;
        matches!(condition, Condition::Always(_) | Condition::Sometimes(_))
    });
    let erased: Vec<_> = of_states.map(erased_property).collect();
    let found = check_with_stateright(model, &erased, search, &settings.options);
    let is_decided = found.exhausted()
        || matches!(found.end, End::Boundary(_)) && settings.decides_within_boundary;
    let verdicts = found.verdicts.into_iter().map(|verdict| {
        let name = verdict.property.name;
        let property = properties.iter().find(|property| property.name == name);
        let (property, witness) = (
            property.expect("it is one of them"),
            verdict.witness.as_ref(),
        );
        Verdict {
            is_vacuous: is_decided
                && found.progress.unique == 0
                && matches!(property.condition, Condition::Always(_)),
            ..Verdict::new(property.clone(), witness.map(revealed_run), is_decided)
        }
    });
    Exploration {
        progress: found.progress,
        end: found.end,
        verdicts: verdicts.collect(),
        steps: found.steps,
        classes: found.classes,
        memory: found.memory,
        fingerprint_bits: found.fingerprint_bits,
        panic: found.panic.map(|panic| Panic {
            message: panic.message,
            run: panic.run.as_ref().map(revealed_run),
            action: panic
                .action
                .map(|action| action.revealed::<M::Action>().clone()),
        }),
    }
}

/// Downcasts the states and actions of a run.
pub(crate) fn revealed_run<M: Checkable>(run: &Run<ErasedModel>) -> Run<M> {
    let steps = run.steps.iter().map(|(action, state)| {
        let action = action.revealed::<M::Action>().clone();
        (action, state.revealed::<M::State>().clone())
    });
    Run {
        initial: run.initial.revealed::<M::State>().clone(),
        steps: steps.collect(),
        cycle: run.cycle,
    }
}
