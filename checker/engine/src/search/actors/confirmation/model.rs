//! Wraps an `ActorModel` so that Stateright's breadth-first search can exhaust it.
//!
//! On a lossy, duplicating network, Stateright visits every subset of the messages. The five
//! [`RULES`] avoid that, and keep every reachable [`Tuple`]. Each step is still taken by
//! Stateright's `ActorModel::next_state`. This file uses none of our engine's ids, caches or
//! symmetry, because its purpose is a second opinion.
//!
//! Only `within_boundary` depends on the earlier search. `actions` and `next_state` must not,
//! because Stateright calls them again to rebuild a counterexample.

use std::collections::{HashMap, HashSet};
use std::hash::{Hash, Hasher};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock};

use foldhash::quality::FixedState;
use stateright::Model;
use stateright::actor::{ActorModelAction, Envelope, Network};

use super::numbering::{Numbered, Numbering};
use super::tuple::{Tuple, has_same_tuple};
use crate::search::actors::erased::{Action, ActorsState, State, Synchrony};
use crate::search::distinct::lock;
use crate::search::erased::Key;
use crate::search::panics::panic_message;

/// The reductions, as reports print them. The code refers to them as rules 1 to 5.
pub const RULES: [&str; 5] = [
    "a lost message is one that is never delivered",
    "a crash and its recovery are one step",
    "messages that the model declares spent are discarded",
    "a step that only sends messages is taken at once",
    "a state is skipped if an earlier one differs only by having more messages",
];

/// Rule 4 may never end. The check is refused if that rule takes more steps in one state. The
/// verdict then says why.
const SENDING_STEPS_MAX: usize = 4096;

const HAS_BOUNDARY: &str =
    "`within_boundary` may read the network or the crashes: use `ModelCheck::bound` instead";

/// Sees each step with the states before and after it, even if a bound disables the step.
pub type Observer = Box<dyn Fn(&ActorsState, &Action, &ActorsState) + Send + Sync>;

/// The model that Stateright searches.
pub struct ReducedModel {
    declared: Synchrony,
    observer: Option<Observer>,
    tuples: Numbering<Tuple>,
    envelopes: Numbering<Envelope<Key>>,
    /// For each tuple, the largest sets of messages with which the search has reached it.
    reached: Mutex<HashMap<Numbered<Tuple>, Vec<Messages>, FixedState>>,
    /// Once this is set, the search admits no further state.
    pub is_stopped: AtomicBool,
    /// Why the rules do not apply to the model, if the search has found a reason.
    pub refusal: OnceLock<String>,
}

/// The sorted numbers of the messages in flight.
type Messages = Vec<usize>;

#[derive(Clone, Debug)]
pub struct ReducedState {
    /// The state before rule 4, in which the properties are evaluated.
    pub state: State,
    tuple: Numbered<Tuple>,
    messages: Messages,
    /// This is computed only for the states that rule 5 keeps, because it is expensive.
    saturated: OnceLock<Saturated>,
}

/// A state after rule 4.
#[derive(Clone, Debug)]
pub struct Saturated {
    actors: ActorsState,
    /// The steps that rule 4 has taken, in order.
    pub sending_steps: Vec<Action>,
    /// The enabled steps that change the tuple.
    changing_steps: Vec<Action>,
    /// A step whose handler panics, with the message. Stateright would record no run for it.
    pub panic: Option<(Action, String)>,
}

fn is_subset(fewer: &Messages, more: &Messages) -> bool {
    fewer.len() <= more.len() && fewer.iter().all(|it| more.binary_search(it).is_ok())
}

impl ReducedModel {
    pub fn new(declared: Synchrony, observer: Option<Observer>) -> Self {
        Self {
            declared,
            observer,
            tuples: Numbering::default(),
            envelopes: Numbering::default(),
            reached: Mutex::default(),
            is_stopped: AtomicBool::new(false),
            refusal: OnceLock::new(),
        }
    }

    /// Removes and returns the tuples that the search has reached, the nearest first.
    pub fn take_tuples(&self) -> Vec<Numbered<Tuple>> {
        let mut tuples = Vec::from_iter(lock(&self.reached).drain().map(|it| it.0));
        tuples.sort_unstable();
        tuples
    }

    fn messages(&self, actors: &ActorsState) -> Messages {
        let mut numbers = Messages::new();
        for envelope in actors.network.iter_deliverable() {
            numbers.push(self.envelopes.number(envelope.to_cloned_msg()).number);
        }
        numbers.sort_unstable();
        numbers
    }

    fn refuse(&self, why: String) {
        self.refusal.get_or_init(|| why);
        self.is_stopped.store(true, Ordering::Relaxed);
    }

    /// The actions of the `ActorModel`, without drops (rule 1) and postponed timeouts.
    fn enabled(&self, actors: &ActorsState) -> Vec<Action> {
        let mut actions = Vec::new();
        self.declared.model.actions(actors, &mut actions);
        actions.retain(|action| match action {
            ActorModelAction::Drop(_) => false,
            ActorModelAction::Timeout(_, timer) => !self.declared.is_postponed(timer),
            _ => true,
        });
        actions
    }

    /// Takes one step, unless it would exceed a bound.
    fn step(&self, actors: &ActorsState, action: &Action) -> Option<ActorsState> {
        let model = &self.declared.model;
        let mut next = model.next_state(actors, action.clone())?;
        // Rule 2.
        if let ActorModelAction::Crash(id) = action {
            if !Model::within_boundary(&**model, &next) {
                self.refuse(HAS_BOUNDARY.to_owned());
            }
            next = model.next_state(&next, ActorModelAction::Recover(*id))?;
        }
        if let Some(observer) = &self.observer {
            observer(actors, action, &next);
        }
        let mut states = next.actor_states.iter();
        states
            .all(|own| self.declared.is_within_bound(own))
            .then_some(next)
    }

    /// Discards what no later step depends on: the last delivery, the messages that no actor can
    /// receive (rule 1), and the spent messages (rule 3).
    fn tidied(&self, mut actors: ActorsState) -> ActorsState {
        let is_useful = |envelope: &Envelope<Key>| {
            let Some(receiver) = actors.actor_states.get(usize::from(envelope.dst)) else {
                return false;
            };
            let mut hints = self.declared.obsolete.iter();
            !hints.any(|is_spent| is_spent(receiver, &envelope.msg))
        };
        let Network::UnorderedDuplicating(in_flight, last_delivered) = &mut actors.network else {
            unreachable!("other networks are refused");
        };
        in_flight.retain(is_useful);
        *last_delivered = None;
        actors
    }

    fn reduced(&self, actors: ActorsState) -> ReducedState {
        let actors = self.tidied(actors);
        ReducedState {
            tuple: self.tuples.number(Tuple::of(&actors)),
            messages: self.messages(&actors),
            state: Synchrony::unstable(actors),
            saturated: OnceLock::new(),
        }
    }

    /// The state after rule 4.
    pub fn saturated<'a>(&self, state: &'a ReducedState) -> &'a Saturated {
        let saturate = || self.saturate(state.state.actors.clone());
        state.saturated.get_or_init(saturate)
    }

    /// Rule 4. A step's effect depends only on the tuple, so each action is tried once.
    fn saturate(&self, actors: ActorsState) -> Saturated {
        let mut result = Saturated {
            actors,
            sending_steps: Vec::new(),
            changing_steps: Vec::new(),
            panic: None,
        };
        let mut tried: HashSet<Action, FixedState> = HashSet::default();
        loop {
            let taken = result.sending_steps.len();
            for action in self.enabled(&result.actors) {
                if result.panic.is_none() && tried.insert(action.clone()) {
                    self.try_step(&mut result, action);
                }
            }
            if result.sending_steps.len() > SENDING_STEPS_MAX {
                self.refuse(format!(
                    "actors send more than {SENDING_STEPS_MAX} new messages without changing \
                     their states"
                ));
                return result;
            }
            if result.sending_steps.len() == taken {
                return result;
            }
        }
    }

    /// Takes a step at once if it only sends messages, and otherwise leaves it to the search.
    fn try_step(&self, result: &mut Saturated, action: Action) {
        match catch_unwind(AssertUnwindSafe(|| self.step(&result.actors, &action))) {
            Err(panic) => result.panic = Some((action, panic_message(&*panic))),
            Ok(None) => {}
            Ok(Some(next)) if !has_same_tuple(&next, &result.actors) => {
                result.changing_steps.push(action);
            }
            Ok(Some(next)) => {
                let next = self.tidied(next);
                if next.network.len() > result.actors.network.len() {
                    result.actors = next;
                    result.sending_steps.push(action);
                }
            }
        }
    }

    fn is_covered(&self, state: &ReducedState) -> bool {
        let reached = lock(&self.reached);
        let mut earlier = reached.get(&state.tuple).into_iter().flatten();
        earlier.any(|theirs| is_subset(&state.messages, theirs))
    }
}

impl Model for ReducedModel {
    type State = ReducedState;
    type Action = Action;

    fn init_states(&self) -> Vec<ReducedState> {
        let initial = self.declared.model.init_states().into_iter();
        initial.map(|actors| self.reduced(actors)).collect()
    }

    fn actions(&self, state: &ReducedState, actions: &mut Vec<Action>) {
        actions.extend_from_slice(&self.saturated(state).changing_steps);
    }

    fn next_state(&self, state: &ReducedState, action: Action) -> Option<ReducedState> {
        let next = self.step(&self.saturated(state).actors, &action)?;
        Some(self.reduced(next))
    }

    /// Rule 5. Stateright asks this once for each successor, and queues those that pass.
    fn within_boundary(&self, state: &ReducedState) -> bool {
        if self.is_stopped.load(Ordering::Relaxed) || self.is_covered(state) {
            return false;
        }
        let Saturated { actors, panic, .. } = self.saturated(state);
        if panic.is_some() {
            self.is_stopped.store(true, Ordering::Relaxed);
        }
        if !Model::within_boundary(&*self.declared.model, actors) {
            self.refuse(HAS_BOUNDARY.to_owned());
            return false;
        }
        let (own, mut reached) = (self.messages(actors), lock(&self.reached));
        let earlier = reached.entry(state.tuple.clone()).or_default();
        earlier.retain(|theirs| !is_subset(theirs, &own));
        earlier.push(own);
        true
    }
}

impl Hash for ReducedState {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.tuple.hash(hasher);
        self.messages.hash(hasher);
    }
}

impl PartialEq for ReducedState {
    fn eq(&self, other: &Self) -> bool {
        self.state == other.state
    }
}
