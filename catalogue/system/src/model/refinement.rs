//! Checks that each step of a [`System`] is a sequence of actions of an abstract protocol.
//!
//! An [`Abstraction`] maps the events of a step to abstract actions, which an `Evaluator` performs.
//! The abstract state is part of the system's state, so the search never merges paths whose
//! abstract states differ.
//!
//! The abstract state is stored with the application's state, in `SystemState::view`. A system
//! therefore has the same Rust type with and without the refinement check.

use quorate::protocol::Protocol;
use quorate_checker::{Claimed, Property};
use quorate_proofs::{Element, Evaluator, State, Tuple};

use super::scoped::{All, of_states};
use super::{Application, System, SystemState};
use crate::ids::scope::Reads;
use crate::processes::{Action, Event, Process};

/// The name of the property that a protocol refines an abstract protocol.
///
/// Each step of the protocol maps to actions of the abstract protocol. The property requires that
/// each of those actions is enabled, and that each process's state then matches the abstract state.
pub const REFINES: &str = "refinement";

/// A refinement mapping from the protocol `P` to an abstract protocol.
pub trait Abstraction<P: Protocol>: Send + Sync {
    /// The abstract protocol, with this instance's processes and quorums.
    fn evaluator(&self) -> &Evaluator;

    /// Formats a value of the abstract protocol for reports. `sort` names the value's type.
    fn element(&self, sort: &str, element: Element) -> String;

    /// Whether `event` may correspond to actions of the abstract protocol. Only such events are
    /// passed to `happened`.
    fn observes(&self, event: &Event<P>) -> bool;

    /// Called when a client submits a request. Performs the corresponding actions of the abstract
    /// protocol. By default there are none.
    fn submitted(&self, _state: &mut AbstractState<'_>, _request: &P::Request) {}

    /// Performs the actions of the abstract protocol that correspond to `event`. One step of a
    /// process can produce several events. `later` holds those that follow `event` in the same
    /// step.
    fn happened(&self, state: &mut AbstractState<'_>, event: &Event<P>, later: &[Event<P>]);

    /// Describes how a process disagrees with the abstract state, or returns `None` if it agrees.
    fn mismatch(&self, state: &AbstractState<'_>, process: &Process<P>) -> Option<&'static str>;
}

/// An action whose guard was false.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
struct Violation {
    action: Performed,
    guard: String,
}

type Performed = (&'static str, Vec<Element>);

/// The state of the abstract protocol, as stored in each system state. Once `violation` is set,
/// `state` no longer changes.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub(crate) struct History {
    state: State,
    violation: Option<Violation>,
}

/// A state of the abstract protocol, which an [`Abstraction`] reads and advances.
#[derive(Clone, Debug)]
pub struct AbstractState<'a> {
    evaluator: &'a Evaluator,
    history: History,
    /// The actions that changed the state.
    performed: Vec<Performed>,
}

impl AbstractState<'_> {
    /// Lists the tuples that begin with `prefix` in `relation`, in ascending order.
    pub fn tuples(&self, relation: &str, prefix: &[Element]) -> &[Tuple] {
        self.evaluator.tuples(&self.history.state, relation, prefix)
    }

    /// Whether a relation has a tuple that begins with `prefix`.
    pub fn has(&self, relation: &str, prefix: &[Element]) -> bool {
        !self.tuples(relation, prefix).is_empty()
    }

    /// Whether an action's guards hold.
    pub fn allows(&self, action: &str, arguments: &[Element]) -> bool {
        let mut state = self.history.state.clone();
        (self.evaluator.perform(&mut state, action, arguments)).is_ok()
    }

    /// Performs an abstract action, as [`Evaluator::perform`] does. If the action is not enabled,
    /// [`REFINES`] is violated and later calls do nothing.
    pub fn perform(&mut self, action: &'static str, arguments: &[Element]) {
        let History { state, violation } = &mut self.history;
        if violation.is_some() {
            return;
        }
        let (before, performed) = (state.clone(), (action, arguments.to_vec()));
        match self.evaluator.perform(state, action, arguments) {
            Ok(()) if *state == before => {}
            Ok(()) => self.performed.push(performed),
            Err(guard) => {
                let (action, guard) = (performed, guard.to_owned());
                *violation = Some(Violation { action, guard });
            }
        }
    }
}

/// Adds the property [`REFINES`] to a system. Call this before the system's first search.
///
/// The check stores the abstract protocol's state in each state of the system. Symmetry reduction,
/// a `Quotient` (which merges equivalent states) and an [`ActorSystem`](crate::ActorSystem) would
/// all lose that extra state, so do not use them with this check.
///
/// # Panics
///
/// If the abstraction's quorums violate an axiom of the abstract protocol.
pub fn refine<P: Protocol + 'static, A: Application<P> + 'static>(
    checked: &mut Claimed<System<P, A>>,
    abstraction: Box<dyn Abstraction<P>>,
) {
    if let Some(axiom) = abstraction.evaluator().violated_axiom() {
        panic!("the instance violates an axiom: {axiom}");
    }
    checked.model.refinement = Some(Refinement(abstraction));
    let is_violated = |system: &System<P, A>, state: &SystemState<P, A>, _| {
        let (refinement, history) = system.history(state).expect("the system is refined");
        let mut processes = state.processes.iter();
        history.violation.is_some()
            || processes.any(|it| refinement.mismatch(history, it).is_some())
    };
    let condition = of_states(All, Reads::EachProcessWithView, is_violated);
    (checked.properties).push(Property::holds(REFINES, condition));
}

pub(crate) struct Refinement<P: Protocol>(Box<dyn Abstraction<P>>);

impl<P: Protocol> Refinement<P> {
    pub fn initial(&self) -> History {
        History {
            state: self.0.evaluator().initial(),
            violation: None,
        }
    }

    pub fn observed(&self, events: &[Event<P>]) -> Vec<Event<P>> {
        let observed = events.iter().filter(|event| self.0.observes(event));
        observed.cloned().collect()
    }

    pub fn after(
        &self,
        history: &History,
        request: Option<&P::Request>,
        events: &[Event<P>],
    ) -> History {
        self.step(history, request, events).history
    }

    fn state(&self, history: &History) -> AbstractState<'_> {
        AbstractState {
            evaluator: self.0.evaluator(),
            history: history.clone(),
            performed: Vec::new(),
        }
    }

    fn step(
        &self,
        history: &History,
        request: Option<&P::Request>,
        events: &[Event<P>],
    ) -> AbstractState<'_> {
        let mut state = self.state(history);
        if let Some(request) = request {
            self.0.submitted(&mut state, request);
        }
        for (at, event) in events.iter().enumerate() {
            self.0.happened(&mut state, event, &events[at + 1..]);
        }
        state
    }

    fn mismatch(&self, history: &History, process: &Process<P>) -> Option<&'static str> {
        self.0.mismatch(&self.state(history), process)
    }

    fn describe(&self, (action, arguments): &Performed) -> String {
        let element = |sort: &str, element| self.0.element(sort, element);
        self.0.evaluator().describe(action, arguments, &element)
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    fn history(&self, state: &SystemState<P, A>) -> Option<(&Refinement<P>, &'static History)> {
        self.refinement
            .as_ref()
            .zip(state.view.memo().history.as_ref())
    }

    /// Describes the actions of the abstract protocol that correspond to `action`. If `action`
    /// violates the refinement, also explains why.
    pub(crate) fn abstract_sentences(
        &self,
        state: &SystemState<P, A>,
        action: &Action<P>,
    ) -> Vec<String> {
        let history = self.history(state).filter(|it| it.1.violation.is_none());
        let step = history.and_then(|_| self.explain(state, action));
        let Some(((refinement, history), (next, events))) = history.zip(step) else {
            return Vec::new();
        };
        let request = match action {
            Action::Submit(_, request) => Some(&**request),
            _ => None,
        };
        let after = refinement.step(history, request, &refinement.observed(&events));
        let mut sentences = Vec::new();
        for action in &after.performed {
            sentences.push(format!("abstract action {}", refinement.describe(action)));
        }
        if let Some(Violation { action, guard }) = &after.history.violation {
            let action = refinement.describe(action);
            sentences.push(format!(
                "abstract action {action} violates its guard: {guard}"
            ));
            return sentences;
        }
        for process in &next.processes {
            if let Some(rule) = refinement.mismatch(&after.history, process) {
                let name = self.protocol.name(process.id);
                sentences.push(format!("{name} differs from the abstract state: {rule}"));
            }
        }
        sentences
    }
}
