//! Connects a typed model and its properties to the search, which represents each state as a vector
//! of integer ids. [`explore`] is the entry point.

use std::ptr::fn_addr_eq;

use quorate::protocol::Protocol;
use quorate_checker::quotient::{Quotient, Representative};
use quorate_checker::report::RunReport;
use quorate_checker::stepper::{is_witness, is_witness_step};
use quorate_checker::{Exploration, Fairness, Panic, Property, Run, Settings, Verdict};

use super::outlines::outline;
use super::subsumed;
use crate::ids::model::{
    Assumption, Class, ClassStep, IdModel, IdRun, Network, Outline, Predicate, Reduction, Subject,
    claimed,
};
use crate::ids::obsolete_check::Violation;
use crate::ids::renumbering::NumberCallbacks;
use crate::ids::scope::address;
use crate::ids::state::State;
use crate::ids::subsumption::Mode;
use crate::ids::{self, Id, IdSystem};
use crate::model::shown::OfSystem;
use crate::model::{Application, CanonicalForm, System, SystemState};
use crate::processes::{Action, Event};
use crate::reductions::renumbering::Numbered;

type StateOf<M> = SystemState<<M as OfSystem>::Protocol, <M as OfSystem>::Application>;

/// A model that [`explore`] can search: a [`System`], optionally reduced by a [`Quotient`].
pub trait Searchable: OfSystem + sealed::Sealed {}

impl<M: OfSystem + sealed::Sealed> Searchable for M {}

mod sealed {
    use super::{CanonicalForm, NumberCallbacks, OfSystem, StateOf};

    pub trait Sealed: OfSystem {
        fn canonical_form(&self) -> Option<CanonicalForm<Self::Protocol, Self::Application>>;

        fn number_code(&self) -> Option<Box<dyn NumberCallbacks + '_>>;

        fn state_of(state: StateOf<Self>, canonical: impl FnOnce() -> StateOf<Self>)
        -> Self::State;
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> sealed::Sealed for System<P, A> {
    fn canonical_form(&self) -> Option<CanonicalForm<P, A>> {
        None
    }

    fn number_code(&self) -> Option<Box<dyn NumberCallbacks + '_>> {
        None
    }

    fn state_of(state: SystemState<P, A>, _: impl FnOnce() -> SystemState<P, A>) -> Self::State {
        state
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> sealed::Sealed for Quotient<System<P, A>> {
    fn canonical_form(&self) -> Option<CanonicalForm<P, A>> {
        Some(Quotient::canonical_form(self))
    }

    fn number_code(&self) -> Option<Box<dyn NumberCallbacks + '_>> {
        Some(Box::new(Numbered(&self.model, self.model.numbering?.0)))
    }

    fn state_of(
        state: SystemState<P, A>,
        canonical: impl FnOnce() -> SystemState<P, A>,
    ) -> Self::State {
        Representative::new(state, canonical())
    }
}

/// A version of [`quorate_checker::explore()`] for `System` models that is several times as fast.
/// The results are the same, except that step properties are also checked on stuttering steps.
///
/// If the model's liveness check was set up with [`settle`](crate::settle), the search may use
/// subsumption: it skips a state if a stored state differs only by having more messages in flight.
/// Liveness is checked from every stored state.
///
/// # Panics
///
/// As [`quorate_checker::explore()`].
pub fn explore<M: Searchable + Sync>(
    model: &M,
    properties: &[Property<M>],
    fairness: &[Fairness<M>],
    settings: &Settings<'_>,
) -> Exploration<M> {
    let subject = Typed::new(model, properties, fairness);
    let found = explore_ids(&subject, settings);
    let verdicts = found.verdicts.iter().zip(properties);
    let verdicts = verdicts.map(|(verdict, property)| Verdict {
        property: property.clone(),
        answer: verdict.answer,
        is_vacuous: verdict.is_vacuous,
        witness: verdict.witness.as_ref().map(|run| subject.run(run)),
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
            run: panic.run.as_ref().map(|run| subject.run(run)),
            action: panic.action.map(|action| model.system().action(action)),
        }),
    }
}

pub(crate) fn explore_ids<'a>(
    subject: &'a dyn Subject,
    settings: &Settings<'_>,
) -> Exploration<IdModel<'a>> {
    let claimed = claimed(subject);
    let settles = subject.system().tables.settles.is_some();
    let from_tuples =
        settles.then(|| subsumed::explore(claimed.parts(), Mode::Exact, settings, None));
    match from_tuples {
        Some(Ok((exploration, _))) => exploration,
        Some(Err(_)) => subsumed::search_instead(claimed.parts(), settings),
        None => subsumed::search_in_full(claimed.parts(), settings),
    }
}

pub(crate) struct Typed<'a, M: Searchable> {
    model: &'a M,
    properties: &'a [Property<M>],
    fairness: &'a [Fairness<M>],
    outlines: Vec<Outline>,
}

impl<'a, M: Searchable> Typed<'a, M> {
    pub fn new(model: &'a M, properties: &'a [Property<M>], fairness: &'a [Fairness<M>]) -> Self {
        Self {
            model,
            properties,
            fairness,
            outlines: properties.iter().map(outline).collect(),
        }
    }

    fn state(&self, class: Class<'_>, network: Network) -> M::State {
        let typed = |ids| self.model.system().typed_with(ids, network);
        M::state_of(typed(class.state), || typed(class.canonical))
    }

    fn run(&self, run: &Run<IdModel<'_>>) -> Run<M> {
        let state = |class| self.state(Class::of(class), Network::Shown);
        let mut steps = Vec::new();
        for (action, next) in &run.steps {
            steps.push((self.model.system().action(*action), state(next)));
        }
        Run {
            initial: state(&run.initial),
            steps,
            cycle: run.cycle,
        }
    }
}

impl<M: Searchable + Sync> Subject for Typed<'_, M> {
    fn system(&self) -> IdSystem<'_> {
        self.model.system().on_ids()
    }

    fn init_states(&self) -> Vec<State> {
        self.model.system().initial_ids()
    }

    /// The search has fast, cached versions of the built-in canonicalisation functions. A cached
    /// version is valid only if the model uses exactly that built-in function, so this method
    /// compares function addresses.
    fn reduction(&self) -> Reduction {
        let (system, Some(form)) = (self.model.system(), self.model.canonical_form()) else {
            return Reduction::None;
        };
        match (&system.permuting, system.numbering) {
            (Some(permuting), _) if fn_addr_eq(permuting.canonical, form) => Reduction::Orbits,
            (_, Some((_, canonical))) if fn_addr_eq(canonical, form) => Reduction::Numbers,
            _ => Reduction::Typed,
        }
    }

    fn number_code(&self) -> Option<Box<dyn NumberCallbacks + '_>> {
        M::number_code(self.model)
    }

    fn canonical(&self, state: &[Id]) -> State {
        let system = self.model.system();
        let form = self
            .model
            .canonical_form()
            .expect("the model is a quotient");
        system.ids_of(&form(system, &system.typed(state)))
    }

    fn property(&self, index: usize) -> Option<&Outline> {
        self.outlines.get(index)
    }

    fn assumption(&self, index: usize) -> Option<Assumption> {
        let assumed = self.fairness.get(index)?;
        Some((assumed.name, assumed.strength, address(&assumed.class)))
    }

    fn class(&self, assumption: usize, action: ids::Action) -> Option<u64> {
        (self.fairness[assumption].class)(self.model, &self.model.system().action(action))
    }

    fn evaluate(&self, state: Class<'_>, network: Network, predicates: &[Predicate]) -> u64 {
        let (state, mut bits) = (self.state(state, network), 0);
        for (at, predicate) in predicates.iter().enumerate() {
            let is_true = match *predicate {
                Predicate::Witness(index) => {
                    is_witness(&self.properties[index], self.model, &state)
                }
                Predicate::In(plane) => plane.contains(self.properties, self.model, &state),
            };
            bits |= u64::from(is_true) << at;
        }
        bits
    }

    fn evaluate_step(&self, step: ClassStep<'_>, network: Network, properties: &[usize]) -> u64 {
        let (from, to) = (self.state(step.0, network), self.state(step.2, network));
        let (action, mut bits) = (self.model.system().action(step.1), 0);
        for (at, &index) in properties.iter().enumerate() {
            let step = (&from, &action, &to);
            bits |= u64::from(is_witness_step(&self.properties[index], self.model, step)) << at;
        }
        bits
    }

    fn is_witness_among(&self, property: usize, state: &[Id], processes: &[usize]) -> bool {
        let mut typed = self.model.system().typed(state);
        (typed.processes).retain(|process| processes.contains(&process.id.index()));
        let state = M::state_of(typed.clone(), || typed);
        is_witness(&self.properties[property], self.model, &state)
    }

    fn sentence(&self, action: ids::Action) -> String {
        let system = self.model.system();
        system.sentence(&system.action(action))
    }

    fn sentences(&self, state: &[Id], action: ids::Action) -> Vec<String> {
        let system = self.model.system();
        let (sentence, mut events) = system.step_sentences(&system.narrator(), state, action);
        events.insert(0, sentence);
        events
    }

    fn recognises(&self, predicate: &str, state: &[Id], action: ids::Action) -> bool {
        let system = self.model.system();
        let (_, events) = system.explain_ids(state, action).unwrap_or_default();
        match (predicate, system.action(action)) {
            ("crash", Action::Crash(..))
            | ("recovery", Action::Recover(_))
            | ("loss", Action::Drop(_))
            | ("partition", Action::Partition(_))
            | ("healing", Action::Heal) => true,
            ("lost-write", _) => events.iter().any(|event| matches!(event, Event::Lost(..))),
            (_, action) => system.application().recognises(predicate, &action, &events),
        }
    }

    fn describe(&self, run: &IdRun) -> RunReport {
        self.model.system().describe_ids(run)
    }

    fn violation(&self, violation: Violation) -> Vec<String> {
        self.model.system().violation(violation)
    }

    fn check_symmetry(&self) -> Option<Vec<String>> {
        self.model.system().check_symmetry()
    }
}
