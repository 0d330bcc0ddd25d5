//! Type-erased models. Stateright's checkers and the web UIs are large and generic over the model.
//! Type erasure lets a program compile them once instead of once per model.

use std::any::Any;
use std::cmp::Ordering;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use stateright::{Model, Path};

use super::simulate::{take_walks, variant};
use super::stateright_engine::check_with_stateright;
use super::strays::Visitor;
use super::{Settings, Walks};
use crate::properties::{
    Checkable, Condition, End, Exploration, Fairness, OnCase, OnState, OnStep, Predicate, Property,
    Run, Verdict,
};

const OTHER_MODEL: &str = "a value returns only to its own model";

/// A model with type-erased states and actions.
#[derive(Clone)]
pub struct ErasedModel {
    steps: Arc<dyn Steps>,
    unordered_network: Option<Arc<UnorderedNetwork>>,
    /// Receives each state whose actions are listed.
    visitor: Option<Visitor<ErasedState>>,
}

pub type ErasedState = Erased<dyn StateValue>;

pub type ErasedAction = Erased<dyn Value>;

/// A message, a timer or a random value. Its order, hash and text are those of the typed value.
pub type Key = Erased<dyn KeyValue>;

pub struct Erased<V: ?Sized>(Arc<V>);

/// Type-erased downcasting and equality, for both states and actions.
pub trait Value: Any + Debug + Send + Sync {
    fn as_any(&self) -> &dyn Any;
    /// Like `as_any`, but with the value's hidden part.
    fn whole(&self) -> &dyn Any;
    fn equals(&self, other: &dyn Any) -> bool;
    fn variant(&self) -> isize;
}

/// Adds type-erased hashing, which only states need.
pub trait StateValue: Value {
    fn hash_into(&self, hasher: &mut dyn Hasher);
}

impl<T: Any + Debug + PartialEq + Send + Sync> Value for T {
    fn as_any(&self) -> &dyn Any {
        self
    }

    fn whole(&self) -> &dyn Any {
        self
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref::<T>() == Some(self)
    }

    fn variant(&self) -> isize {
        variant(self)
    }
}

impl<T: Any + Debug + Hash + PartialEq + Send + Sync> StateValue for T {
    fn hash_into(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

/// Adds a type-erased order.
pub trait KeyValue: StateValue {
    fn compare(&self, other: &Key) -> Ordering;
}

impl<T: StateValue + Ord> KeyValue for T {
    fn compare(&self, other: &Key) -> Ordering {
        self.cmp(other.revealed())
    }
}

impl Key {
    pub(crate) fn of(value: impl KeyValue) -> Self {
        Self(Arc::new(value))
    }
}

impl Eq for Key {}

impl Ord for Key {
    fn cmp(&self, other: &Self) -> Ordering {
        KeyValue::compare(&*self.0, other)
    }
}

impl PartialOrd for Key {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// A value and a hidden part. Both are compared, hashed and printed, but a downcast gives only the
/// value.
#[derive(Hash)]
struct WithHidden(ErasedState, ErasedState);

impl Debug for WithHidden {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}; {:?}", self.0, self.1)
    }
}

impl Value for WithHidden {
    fn as_any(&self) -> &dyn Any {
        Erased::as_any(&self.0)
    }

    fn whole(&self) -> &dyn Any {
        self
    }

    fn equals(&self, other: &dyn Any) -> bool {
        (other.downcast_ref()).is_some_and(|it: &Self| self.0 == it.0 && self.1 == it.1)
    }

    fn variant(&self) -> isize {
        0
    }
}

impl StateValue for WithHidden {
    fn hash_into(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

impl ErasedState {
    /// Like [`revealed`](Self::revealed), but shares the value.
    pub(crate) fn shared<T: Any + Send + Sync>(&self) -> Arc<T> {
        Arc::downcast(self.split().0.0 as _).expect(OTHER_MODEL)
    }

    /// The value, and its hidden part.
    pub(crate) fn split(&self) -> (Self, Option<Self>) {
        match Value::whole(&*self.0).downcast_ref() {
            Some(WithHidden(own, hidden)) => (own.clone(), Some(hidden.clone())),
            None => (self.clone(), None),
        }
    }

    /// The hidden part, such as a disk's unsynced writes, if there is one. Panics unless it is a `T`.
    pub fn hidden<T: 'static>(&self) -> Option<&T> {
        let WithHidden(_, hidden) = Value::whole(&*self.0).downcast_ref()?;
        Some(hidden.revealed())
    }

    pub(crate) fn with_hidden(self, hidden: Option<Self>) -> Self {
        match hidden {
            Some(hidden) => Self(Arc::new(WithHidden(self, hidden))),
            None => self,
        }
    }

    pub fn new(value: impl StateValue) -> Self {
        Self(Arc::new(value))
    }
}

impl<V: Value + ?Sized> Erased<V> {
    pub fn as_any(&self) -> &dyn Any {
        V::as_any(&self.0)
    }

    pub fn cloned<T: Clone + 'static>(&self) -> T {
        self.revealed::<T>().clone()
    }

    /// The number of the value's enum variant, or 0 for any other type.
    pub(crate) fn kind(&self) -> isize {
        V::variant(&self.0)
    }

    /// Whether both are clones of one value. This is much cheaper than `==`.
    pub(crate) fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    /// Downcasts the value.
    ///
    /// # Panics
    ///
    /// If the value is not a `T`, which means that it belongs to another model.
    pub fn revealed<T: 'static>(&self) -> &T {
        self.as_any().downcast_ref().expect(OTHER_MODEL)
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
        V::equals(&self.0, V::whole(&other.0))
    }
}

impl<V: StateValue + ?Sized> Hash for Erased<V> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        V::hash_into(&self.0, hasher);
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
        let action = action.cloned();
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
        let action = action.cloned();
        Model::format_step(self, state.revealed(), action)
    }

    fn as_svg(&self, initial: &ErasedState, actions: &[ErasedAction]) -> Option<String> {
        let initial = initial.cloned();
        let actions = actions.iter().map(|action| action.revealed());
        Model::as_svg(self, Path::from_actions(self, initial, actions)?)
    }
}

impl Model for ErasedModel {
    type State = ErasedState;
    type Action = ErasedAction;

    fn init_states(&self) -> Vec<ErasedState> {
        self.steps.init_states()
    }

    fn actions(&self, state: &ErasedState, actions: &mut Vec<ErasedAction>) {
        if let Some(visit) = &self.visitor {
            visit(state);
        }
        actions.extend(self.steps.actions(state));
    }

    fn next_state(&self, state: &ErasedState, action: ErasedAction) -> Option<ErasedState> {
        self.steps.next_state(state, &action)
    }

    fn within_boundary(&self, state: &ErasedState) -> bool {
        self.steps.within_boundary(state)
    }

    fn format_action(&self, action: &ErasedAction) -> String {
        self.steps.format_action(action)
    }

    fn format_step(&self, state: &ErasedState, action: ErasedAction) -> Option<String> {
        self.steps.format_step(state, &action)
    }

    fn as_svg(&self, path: Path<ErasedState, ErasedAction>) -> Option<String> {
        let (states, actions): (Vec<_>, Vec<_>) = path.into_vec().into_iter().unzip();
        let actions: Vec<ErasedAction> = actions.into_iter().flatten().collect();
        self.steps.as_svg(states.first()?, &actions)
    }
}

/// A type-erased network that does not order its messages.
pub struct UnorderedNetwork {
    pub duplicates: bool,
    pub is_lossy: bool,
    /// Gives each delivery the id of its message, and any other action none.
    pub identify: Box<Identify>,
    pub reader: Arc<dyn Reader>,
}

pub type Identify = dyn Fn(&ErasedAction) -> Option<u64> + Send + Sync;

/// Reads what `Model` does not tell. A method returns `None` if it cannot know the answer.
pub trait Reader: Send + Sync {
    /// The number by which [`Self::sent`] names the message that has this delivery and this id.
    fn key(&self, delivery: &ErasedAction, id: u64) -> Option<u64>;

    /// The keys of the messages that a step sends on a duplicating network.
    fn sent(
        &self,
        model: &ErasedModel,
        step: (&ErasedState, &ErasedAction),
        identify: &Identify,
    ) -> Option<Vec<u64>>;

    /// How many copies of a message are in flight on a network that does not duplicate.
    fn copies(&self, state: &ErasedState, delivery: &ErasedAction) -> Option<usize>;

    /// For a delivery that is no step, whether its receiver is up and ignores it. `offered` has all
    /// actions of the state.
    fn ignores(
        &self,
        model: &ErasedModel,
        step: (&ErasedState, &ErasedAction),
        offered: &[ErasedAction],
    ) -> Option<bool>;

    /// True only if two states differ at most in the last delivered message.
    fn are_alike(&self, state: &ErasedState, next: &ErasedState) -> bool;
}

impl UnorderedNetwork {
    /// The same network for a model that wraps this network's model in another [`ErasedModel`].
    fn erased_again(self: &Arc<Self>) -> Self {
        let inner = Arc::clone(self);
        Self {
            duplicates: self.duplicates,
            is_lossy: self.is_lossy,
            identify: Box::new(move |action| (inner.identify)(action.revealed())),
            reader: Arc::new(ErasedAgain(Arc::clone(self))),
        }
    }
}

/// Removes one layer of erasure, and asks the inner model's reader.
struct ErasedAgain(Arc<UnorderedNetwork>);

impl Reader for ErasedAgain {
    fn key(&self, delivery: &ErasedAction, id: u64) -> Option<u64> {
        self.0.reader.key(delivery.revealed(), id)
    }

    fn sent(
        &self,
        model: &ErasedModel,
        (state, action): (&ErasedState, &ErasedAction),
        _: &Identify,
    ) -> Option<Vec<u64>> {
        let step = (state.revealed(), action.revealed());
        self.0.reader.sent(model.revealed(), step, &self.0.identify)
    }

    fn copies(&self, state: &ErasedState, delivery: &ErasedAction) -> Option<usize> {
        self.0.reader.copies(state.revealed(), delivery.revealed())
    }

    fn ignores(
        &self,
        model: &ErasedModel,
        (state, delivery): (&ErasedState, &ErasedAction),
        offered: &[ErasedAction],
    ) -> Option<bool> {
        let offered: Vec<ErasedAction> = offered.iter().map(ErasedAction::cloned).collect();
        let step = (state.revealed(), delivery.revealed());
        self.0.reader.ignores(model.revealed(), step, &offered)
    }

    fn are_alike(&self, state: &ErasedState, next: &ErasedState) -> bool {
        self.0.reader.are_alike(state.revealed(), next.revealed())
    }
}

impl ErasedModel {
    pub fn new<M: Checkable>(model: Arc<M>) -> Self {
        let inner: Option<&Self> = <dyn Any>::downcast_ref(&*model);
        let network = inner.and_then(Self::unordered_network);
        Self {
            unordered_network: network.map(|it| Arc::new(it.erased_again())),
            steps: model,
            visitor: None,
        }
    }

    /// The model's network, if it keeps messages that a real one would not deliver again.
    pub(crate) fn unordered_network(&self) -> Option<&Arc<UnorderedNetwork>> {
        self.unordered_network.as_ref()
    }

    pub(crate) fn with_unordered_network(mut self, network: Option<UnorderedNetwork>) -> Self {
        self.unordered_network = network.map(Arc::new);
        self
    }

    /// `S` must be the type of the model's states.
    pub(crate) fn with_visitor<S: 'static>(mut self, visitor: Option<Visitor<S>>) -> Self {
        if let Some(visit) = visitor {
            self.visitor = Some(Arc::new(move |state| visit(state.revealed())));
        }
        self
    }

    pub fn revealed<M: Checkable>(&self) -> &M {
        let model: &dyn Any = &*self.steps;
        model.downcast_ref().expect("claims stay with their model")
    }
}

pub fn erased_property<M: Checkable>(property: &Property<M>) -> Property<ErasedModel> {
    property.map(&on_state, &on_step, &on_case)
}

pub fn erased_fairness<M: Checkable>(fairness: &Fairness<M>) -> Fairness<ErasedModel> {
    let class = Arc::clone(&fairness.class);
    Fairness {
        name: fairness.name,
        strength: fairness.strength,
        class: Arc::new(move |model, action| class(model.revealed::<M>(), action.revealed())),
    }
}

fn on_state<M: Checkable>(holds: &OnState<M>) -> OnState<ErasedModel> {
    let holds = holds.clone();
    Predicate::new(Arc::new(move |model, state| {
        holds(model.revealed::<M>(), state.revealed())
    }))
}

fn on_step<M: Checkable>(holds: &OnStep<M>) -> OnStep<ErasedModel> {
    let holds = holds.clone();
    Predicate::new(Arc::new(move |model, from, action, to| {
        let model = model.revealed::<M>();
        holds(model, from.revealed(), action.revealed(), to.revealed())
    }))
}

fn on_case<M: Checkable>(holds: &OnCase<M>) -> OnCase<ErasedModel> {
    let holds = holds.clone();
    Predicate::new(Arc::new(move |model, state, case| {
        holds(model.revealed::<M>(), state.revealed(), case)
    }))
}

/// Runs [`check_with_stateright`] on the erased model. Erasure costs a little speed, but the
/// checker is compiled only once.
#[inline]
pub fn check_erased(
    model: &ErasedModel,
    properties: &[Property<ErasedModel>],
    settings: &Settings<'_>,
) -> Exploration<ErasedModel> {
    let mut found = check_with_stateright(model.clone(), properties, settings);
    if matches!(found.end, End::Boundary(_)) && settings.decides_within_boundary {
        for it in &mut found.verdicts {
            *it = Verdict::new(it.property.clone(), it.witness.take(), true);
            it.is_vacuous =
                found.progress.unique == 0 && matches!(it.property.condition, Condition::Always(_));
        }
    }
    found
}

/// Runs [`take_walks`] on the erased model.
#[inline]
pub(crate) fn walk_erased(
    model: &ErasedModel,
    properties: &[Property<ErasedModel>],
    walks: Walks,
    settings: &Settings<'_>,
) -> (Exploration<ErasedModel>, u64) {
    take_walks(model, properties, walks, ErasedAction::kind, settings)
}

pub(crate) fn erased_action<M: Checkable>(action: &M::Action) -> ErasedAction {
    Erased(Arc::new(action.clone()))
}

pub(crate) fn erased_run<M: Checkable>(run: &Run<M>) -> Run<ErasedModel> {
    let steps = run.steps.iter();
    let steps = steps.map(|it| (erased_action::<M>(&it.0), ErasedState::new(it.1.clone())));
    Run {
        initial: ErasedState::new(run.initial.clone()),
        steps: steps.collect(),
        cycle: run.cycle,
    }
}

pub(crate) fn erased_exploration<M: Checkable>(found: Exploration<M>) -> Exploration<ErasedModel> {
    found.map(&erased_property, &erased_run, &|it| {
        Some(erased_action::<M>(it))
    })
}

/// Downcasts the result of a search for `properties`.
pub fn revealed_exploration<M: Checkable>(
    found: Exploration<ErasedModel>,
    properties: &[Property<M>],
) -> Exploration<M> {
    let property = |erased: &Property<ErasedModel>| {
        let own = properties.iter().find(|it| it.name == erased.name);
        // A search adds a property of its own only to report a violation, such as nondeterminism.
        own.cloned()
            .unwrap_or_else(|| Property::holds(erased.name, Condition::always(|_, _| false)))
    };
    found.map(&property, &revealed_run, &|it| Some(it.cloned()))
}

/// Downcasts the states and actions of a run.
pub fn revealed_run<M: Checkable>(run: &Run<ErasedModel>) -> Run<M> {
    let steps = run.steps.iter().map(|(action, state)| {
        let action = action.cloned();
        (action, state.cloned())
    });
    Run {
        initial: run.initial.cloned(),
        steps: steps.collect(),
        cycle: run.cycle,
    }
}
