//! Defines a single `stateright::Model` type that can wrap any `System`. Generic code (replay,
//! validation, random walks and reports) is then compiled only once.

use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use quorate_checker::quotient::{Quotient, Representative};
use quorate_checker::report::RunReport;
use quorate_checker::stepper::{ClassNames, Plane};
use quorate_checker::{
    Claimed, Condition, Fairness, OnCase, OnState, OnStep, Property, Run, Strength,
};
use smallvec::SmallVec;
use stateright::Model;

use super::renumbering::{Form, NumberCallbacks, Renumberer};
use super::scope::{Reads, Scope};
use super::state::{Counters, State, hash_parts, part_hashes};
use super::{Action, Id, IdSystem, Scratch};

/// The model under check, with its properties and fairness assumptions. This trait hides the
/// protocol's types from the engine.
pub trait Subject: Sync {
    fn system(&self) -> IdSystem<'_>;

    fn init_states(&self) -> Vec<State>;

    fn reduction(&self) -> Reduction;

    /// The callbacks that find and rename ballots or terms, for [`Reduction::Numbers`].
    fn number_code(&self) -> Option<Box<dyn NumberCallbacks + '_>>;

    /// Calls the model's custom canonical-form function: see [`Reduction::Typed`].
    fn canonical(&self, state: &[Id]) -> State;

    fn property(&self, index: usize) -> Option<&Outline>;

    fn assumption(&self, index: usize) -> Option<Assumption>;

    /// A fairness assumption groups actions into classes, and requires fairness for each class.
    /// Returns the class of `action`, or `None` if the assumption does not cover `action`.
    fn class(&self, assumption: usize, action: Action) -> Option<u64>;

    /// Evaluates at most 64 `predicates` on `state`, and sets a bit for each true predicate.
    fn evaluate(&self, state: Class<'_>, network: Network, predicates: &[Predicate]) -> u64;

    /// Evaluates at most 64 `properties` on a step. Sets bit `i` if the step is a witness (an
    /// example or a counterexample) for `properties[i]`.
    fn evaluate_step(&self, step: ClassStep<'_>, network: Network, properties: &[usize]) -> u64;

    /// Whether `state` is an example or a counterexample for `property`, considering only
    /// `processes`. The property receives a copy of the state without the other processes, so it
    /// must not assume that every process is present.
    fn is_witness_among(&self, property: usize, state: &[Id], processes: &[usize]) -> bool;

    fn sentence(&self, action: Action) -> String;

    /// Describes a step: one sentence for the action, then one for each event that it causes.
    fn sentences(&self, state: &[Id], action: Action) -> Vec<String>;

    /// See [`crate::Application::recognises`].
    fn recognises(&self, predicate: &str, state: &[Id], action: Action) -> bool;

    fn describe(&self, run: &IdRun) -> RunReport;

    /// See [`crate::System::violation`].
    fn violation(&self, violation: super::obsolete_check::Violation) -> Vec<String>;

    /// See [`crate::System::check_symmetry`].
    fn check_symmetry(&self) -> Option<Vec<String>>;
}

/// A fairness assumption: its name, its strength, and the address of its `class` closure. Closures
/// cannot be compared, so the address serves as the assumption's identity.
pub type Assumption = (&'static str, Strength, usize);

pub fn outlines(subject: &dyn Subject) -> impl Iterator<Item = Outline> {
    (0..).map_while(|index| subject.property(index).cloned())
}

pub fn assumptions(subject: &dyn Subject) -> impl Iterator<Item = Assumption> {
    (0..).map_while(|index| subject.assumption(index))
}

/// How equivalent states are merged. `Orbits` permutes symmetric processes. `Numbers` renumbers
/// ballots or terms.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Reduction {
    None,
    Orbits,
    Numbers,
    /// The model supplies its own canonical-form function. That function takes a `SystemState`, so
    /// each state must be decoded first.
    Typed,
}

/// A state with its canonical form. Without a reduction, both are the same.
#[derive(Clone, Copy)]
pub struct Class<'a> {
    pub state: &'a [Id],
    pub canonical: &'a [Id],
}

pub type ClassStep<'a> = (Class<'a>, Action, Class<'a>);

/// Whether to include the messages when decoding ids into a `SystemState`. Omitting the messages
/// saves allocations.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Network {
    Shown,
    Hidden,
}

/// A predicate on states.
#[derive(Clone, Copy)]
pub enum Predicate {
    /// True if the state is an example or a counterexample for the property with this index.
    Witness(usize),
    In(Plane),
}

/// The metadata of a property: everything except its predicates.
#[derive(Clone)]
pub struct Outline {
    pub name: &'static str,
    pub expected: bool,
    pub kind: Kind,
    /// The parts of a state that the property's predicate reads. For "P leads to Q", this field
    /// describes Q, and `trigger` describes P.
    pub goal: Scope,
    pub trigger: Option<Scope>,
    pub bound: Option<Scope>,
}

impl Outline {
    /// Whether the search is expected to find an example or a counterexample for this property.
    pub fn expects_witness(&self) -> bool {
        self.expected == matches!(self.kind, Kind::Sometimes | Kind::SomeStep)
    }
}

/// The variant of a [`Condition`].
#[derive(Clone, Copy)]
pub enum Kind {
    Always,
    Sometimes,
    EveryStep,
    SomeStep,
    Eventually,
    /// A conjunction of "P leads to Q" conditions, such as one for each process. The field is the
    /// number of conditions.
    LeadsTo(usize),
    InfinitelyOften,
    EventuallyAlways,
}

impl Kind {
    pub fn is_liveness(self) -> bool {
        !matches!(
            self,
            Self::Always | Self::Sometimes | Self::EveryStep | Self::SomeStep
        )
    }
}

/// Wraps a `Subject` as a Stateright model, without merging equivalent states.
#[derive(Clone, Copy)]
pub struct Unreduced<'a>(pub &'a dyn Subject);

/// Wraps a `Subject` as a Stateright model that merges equivalent states, such as states that
/// differ only in their ballot numbers.
pub type IdModel<'a> = Quotient<Unreduced<'a>>;

#[derive(Clone)]
pub struct IdRun {
    pub initial: State,
    pub steps: Vec<(Action, State)>,
    pub cycle: Option<usize>,
}

impl IdRun {
    /// Builds a run in which `actions[i]` leads from `states[i]` to `states[i + 1]`.
    pub fn of(mut states: Vec<State>, actions: Vec<Action>) -> Self {
        Self {
            initial: states.remove(0),
            steps: actions.into_iter().zip(states).collect(),
            cycle: None,
        }
    }
}

/// A `SystemState` in which each part, such as a process, is replaced by its interned id. Both
/// forms of a state have the same hash.
#[derive(Clone, Debug)]
pub struct IdState {
    pub ids: State,
    hashes: SmallVec<u128, 8>,
}

impl PartialEq for IdState {
    fn eq(&self, other: &Self) -> bool {
        self.ids == other.ids
    }
}

impl Eq for IdState {}

impl Hash for IdState {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let (view, parts) = self.hashes.split_last().expect("a state has a view");
        let (processes, outboxes) = parts.split_at(parts.len() / 2);
        let (processes, outboxes) = (processes.iter().copied(), outboxes.iter().copied());
        hash_parts(
            hasher,
            processes,
            outboxes,
            *view,
            Counters::read(&self.ids),
        );
    }
}

impl<'a> Class<'a> {
    pub fn of(class: &'a Representative<IdState>) -> Self {
        Self {
            state: &class.ids,
            canonical: &class.canonical().ids,
        }
    }
}

impl Unreduced<'_> {
    pub fn state(&self, ids: State) -> IdState {
        let hashes = part_hashes(self.0.system().tables, &ids).collect();
        IdState { ids, hashes }
    }

    pub fn class(&self, assumptions: usize, action: Action) -> ClassNames {
        let class = |at| Some((at, self.0.class(at, action)?));
        (0..assumptions).filter_map(class).collect()
    }
}

/// Maps each state to the representative of its equivalence class.
pub struct Canonicaliser<'a> {
    subject: &'a dyn Subject,
    pub reduction: Reduction,
    callbacks: Option<Box<dyn NumberCallbacks + 'a>>,
}

impl<'a> Canonicaliser<'a> {
    pub fn of(subject: &'a dyn Subject) -> Self {
        let reduction = subject.reduction();
        let callbacks = (reduction == Reduction::Numbers).then(|| subject.number_code());
        Self {
            subject,
            reduction,
            callbacks: callbacks.flatten(),
        }
    }

    /// Writes the canonical form of `state` to `canonical`. `scratch` only affects speed.
    #[inline]
    pub fn write(
        &self,
        system: &IdSystem<'_>,
        state: &[Id],
        canonical: &mut [Id],
        scratch: Option<&mut Scratch>,
    ) {
        match self.reduction {
            Reduction::None => canonical.copy_from_slice(state),
            Reduction::Orbits => {
                system.orbit(state, canonical);
            }
            Reduction::Numbers => match scratch {
                Some(scratch) => (self.renumberer(system)).write_canonical(
                    &mut scratch.numbers,
                    state,
                    canonical,
                ),
                None => {
                    canonical.copy_from_slice(state);
                    self.renumberer(system).to_form(Form::Canonical, canonical);
                }
            },
            Reduction::Typed => canonical.copy_from_slice(&self.subject.canonical(state)),
        }
    }

    /// Returns the helper that renames ballots or terms. Requires [`Reduction::Numbers`].
    pub fn renumberer<'b>(&'b self, system: &'b IdSystem<'b>) -> Renumberer<'b> {
        let callbacks = self
            .callbacks
            .as_deref()
            .expect("the system has a numbering");
        Renumberer { system, callbacks }
    }
}

impl Model for Unreduced<'_> {
    type State = IdState;
    type Action = Action;

    fn init_states(&self) -> Vec<IdState> {
        let states = self.0.init_states().into_iter();
        states.map(|state| self.state(state)).collect()
    }

    fn actions(&self, state: &IdState, actions: &mut Vec<Action>) {
        (self.0.system()).actions(&state.ids, &mut Scratch::default(), actions);
    }

    fn next_state(&self, state: &IdState, action: Action) -> Option<IdState> {
        let next = (self.0.system()).after(&state.ids, action, &mut Scratch::default());
        next.map(|next| self.state(next))
    }

    fn format_action(&self, action: &Action) -> String {
        self.0.sentence(*action)
    }
}

pub type Parts<'p, 'a> = (
    &'p IdModel<'a>,
    &'p [Property<IdModel<'a>>],
    &'p [Fairness<IdModel<'a>>],
);

/// Converts a run of concrete states to a run of their equivalence classes.
pub fn lifted<'a>(model: &IdModel<'a>, run: IdRun) -> Run<IdModel<'a>> {
    let class = |state| model.representative(model.model.state(state));
    let steps = run.steps.into_iter();
    Run {
        initial: class(run.initial),
        steps: steps.map(|(action, next)| (action, class(next))).collect(),
        cycle: run.cycle,
    }
}

/// Describes `run` as a run of the unreduced model, repeating its cycle `turns` times.
pub fn describe_turns<'a>(model: &IdModel<'a>, run: &Run<IdModel<'a>>, turns: usize) -> RunReport {
    let run = model.unroll(run, turns);
    let steps = run.steps.into_iter();
    model.model.0.describe(&IdRun {
        initial: run.initial.ids,
        steps: steps.map(|(action, next)| (action, next.ids)).collect(),
        cycle: run.cycle,
    })
}

pub fn claimed(subject: &dyn Subject) -> Claimed<IdModel<'_>> {
    let model = Quotient::new(Unreduced(subject), |model, state| {
        match model.0.reduction() {
            Reduction::None => state.clone(),
            _ => {
                let mut canonical = state.ids.clone();
                Canonicaliser::of(model.0).write(
                    &model.0.system(),
                    &state.ids,
                    &mut canonical,
                    None,
                );
                model.state(canonical)
            }
        }
    });
    let properties = outlines(subject).enumerate();
    let fairness = assumptions(subject).enumerate();
    let fairness = fairness.map(|(index, (name, strength, _))| Fairness {
        name,
        strength,
        class: Arc::new(move |model: &IdModel<'_>, action: &Action| {
            model.model.0.class(index, *action)
        }),
    });
    Claimed {
        model,
        properties: (properties.map(|(index, outline)| property(index, &outline))).collect(),
        fairness: fairness.collect(),
    }
}

fn holds(model: &IdModel<'_>, state: &Representative<IdState>, predicate: Predicate) -> bool {
    (model.model.0).evaluate(Class::of(state), Network::Shown, &[predicate]) != 0
}

/// Whether a step property must also be evaluated on stuttering steps.
#[inline]
pub fn can_see_stuttering(system: &IdSystem<'_>, reads: &Reads) -> bool {
    match reads {
        Reads::ProcessStep => false,
        // The property is an assertion on protocol steps, which even a stuttering step can violate.
        // Every step runs the assertions when it is first computed, and sets `has_broken_promise`
        // if one fails. While that flag is clear, there is no violation to find.
        Reads::Promise => system.tables.has_broken_promise.load(Ordering::Relaxed),
        _ => true,
    }
}

fn property<'a>(index: usize, outline: &Outline) -> Property<IdModel<'a>> {
    let on_state = |predicate, wanted: bool| -> OnState<IdModel<'a>> {
        OnState::<IdModel<'a>>::new(Arc::new(move |model, state| {
            holds(model, state, predicate) == wanted
        }))
    };
    let on_step = |wanted: bool| -> OnStep<IdModel<'a>> {
        let reads = outline.goal.reads.clone();
        OnStep::<IdModel<'a>>::new(Arc::new(move |model, from, action, to| {
            let (subject, step) = (model.model.0, (Class::of(from), *action, Class::of(to)));
            // If the state is unchanged, the action either stuttered or was blocked by a full link.
            // A blocked action is not a step.
            let is_step = from.ids != to.ids || {
                let system = subject.system();
                can_see_stuttering(&system, &reads) && system.stutters(&from.ids, *action)
            };
            (is_step && subject.evaluate_step(step, Network::Shown, &[index]) != 0) == wanted
        }))
    };
    let on_case = |plane: fn(usize, usize) -> Plane| -> OnCase<IdModel<'a>> {
        OnCase::<IdModel<'a>>::new(Arc::new(move |model, state, case| {
            holds(model, state, Predicate::In(plane(index, case)))
        }))
    };
    let goal = || on_state(Predicate::In(Plane::Goal(index, 0)), true);
    Property {
        name: outline.name,
        expected: outline.expected,
        bound: (outline.bound.as_ref()).map(|_| on_state(Predicate::In(Plane::Bound(index)), true)),
        condition: match outline.kind {
            Kind::Always => Condition::Always(on_state(Predicate::Witness(index), false)),
            Kind::Sometimes => Condition::Sometimes(on_state(Predicate::Witness(index), true)),
            Kind::EveryStep => Condition::EveryStep(on_step(false)),
            Kind::SomeStep => Condition::SomeStep(on_step(true)),
            Kind::Eventually => Condition::Eventually(goal()),
            Kind::LeadsTo(cases) => Condition::LeadsTo {
                cases,
                trigger: on_case(Plane::Trigger),
                goal: on_case(Plane::Goal),
            },
            Kind::InfinitelyOften => Condition::InfinitelyOften(goal()),
            Kind::EventuallyAlways => Condition::EventuallyAlways(goal()),
        },
    }
}
