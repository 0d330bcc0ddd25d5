//! Evaluates properties for one thread of the subsumption search.
//!
//! The search skips a state if another state differs only by having additional messages. It
//! therefore stores a state in two parts. `messages` holds the messages that are compared in this
//! way, and `tuple` holds the rest of the state.

use std::sync::atomic::Ordering;

use quorate::protocol::ProcessId;

use super::admission::Method;
use super::messages::MessageCache;
use super::probe::unless_read;
use crate::ids::evaluator::PropertyEvaluator;
use crate::ids::model::{Class, Kind, Network, Predicate, Subject};
use crate::ids::state::{State, parts};
use crate::ids::{Action, Id, IdSystem, Message, Scratch};

/// A property that does not declare which parts of the state it reads. Its results cannot be
/// cached.
struct Opaque {
    index: usize,
    is_of_steps: bool,
    /// True once the property has tried to read the network. Until then, the search omits the
    /// messages from the states that it passes to the property, to save time.
    reads_network: bool,
}

pub struct Evidence<'a> {
    subject: &'a dyn Subject,
    evaluator: PropertyEvaluator<'a>,
    opaque: Vec<Opaque>,
    /// The index in `subject` of the property that spot-checks symmetry reduction, if there is one.
    sampled: Option<usize>,
    messages: Vec<(Message, u32)>,
    /// The properties with a new example or counterexample. The caller empties this list.
    pub witnessed: Vec<usize>,
}

fn alone(state: &[Id]) -> Class<'_> {
    let canonical = state;
    Class { state, canonical }
}

impl<'a> Evidence<'a> {
    pub fn new(subject: &'a dyn Subject, methods: &[Method]) -> Self {
        let indexed = || methods.iter().enumerate();
        let scopes = indexed().filter_map(|(index, method)| match method {
            Method::Decided(scope) => Some((index, scope.clone())),
            Method::Witnessed | Method::Sample | Method::FromTuples => None,
        });
        let opaque = indexed().filter(|(_, method)| **method == Method::Witnessed);
        let opaque = opaque.map(|(index, _)| Opaque {
            index,
            is_of_steps: (subject.property(index))
                .is_some_and(|it| matches!(it.kind, Kind::EveryStep | Kind::SomeStep)),
            reads_network: false,
        });
        Self {
            subject,
            evaluator: PropertyEvaluator::with_scopes(subject, scopes),
            opaque: opaque.collect(),
            sampled: methods.iter().position(|method| *method == Method::Sample),
            messages: Vec::new(),
            witnessed: Vec::new(),
        }
    }

    pub fn look_for(&mut self, open: &[usize]) {
        self.evaluator.look_for(open);
        self.opaque.retain(|opaque| open.contains(&opaque.index));
        self.sampled = self.sampled.filter(|index| open.contains(index));
    }

    /// Evaluates the state properties that declare which parts of the state they read.
    ///
    /// `parent` is the predecessor state. To save time, this function skips the parts of the state
    /// that have not changed since `parent`. The caller must therefore have evaluated `parent`
    /// already, with the same `messages`.
    pub fn scoped_state(
        &mut self,
        system: &IdSystem<'_>,
        (tuple, messages): (&[Id], &[Id]),
        parent: Option<&[Id]>,
        message_cache: &mut MessageCache<'_>,
    ) {
        (self.evaluator).state(
            system,
            alone(tuple),
            parent.map(alone),
            || false,
            &mut self.witnessed,
        );
        let is_new = |id: ProcessId| {
            parent.is_none_or(|parent| parts(parent).0[id.index()] != parts(tuple).0[id.index()])
        };
        self.messages.clear();
        for &id in messages {
            let attributes = message_cache.attributes(id);
            if is_new(attributes.message.from) || is_new(attributes.message.to) {
                self.messages
                    .push((attributes.message, attributes.link_slot));
            }
        }
        (self.evaluator).messages(system, tuple, &self.messages, &mut self.witnessed);
    }

    /// Whether step properties must also be evaluated on steps that leave the state unchanged.
    ///
    /// This search normally skips such steps. However, an assertion about the protocol can fail in
    /// one of them. The failure sets a flag, and the search then needs the step for its
    /// counterexample.
    ///
    /// If a user's step property needs such steps, the checker falls back to the full search.
    #[inline]
    pub fn sees_stuttering(&self, system: &IdSystem<'_>) -> bool {
        system.tables.has_broken_promise.load(Ordering::Relaxed)
    }

    /// Whether step properties must be checked on a delivery whose only effect is to send replies.
    pub fn sees_replies(&self, system: &IdSystem<'_>) -> bool {
        self.sees_stuttering(system) || self.opaque.iter().any(|opaque| opaque.is_of_steps)
    }

    /// Evaluates the state properties that do not declare which parts of the state they read. The
    /// search can find an example or a counterexample for such a property, but cannot rule one out.
    pub fn opaque_state(&mut self, system: &IdSystem<'_>, tuple: &[Id], messages: &[Id]) {
        let subject = self.subject;
        self.evaluate_opaque(false, |index, network| {
            let state = shown(system, tuple, messages, network);
            subject.evaluate(alone(&state), network, &[Predicate::Witness(index)])
        });
    }

    /// Checks on one sampled state that symmetry reduction preserves transitions.
    pub fn sample(&mut self, system: &IdSystem<'_>, tuple: &[Id], messages: &[Id]) {
        let Some(index) = self.sampled else {
            return;
        };
        let state = &system.joined(tuple, messages);
        let canonical = &mut state.clone();
        system.orbit(state, canonical);
        let (class, witness) = (Class { state, canonical }, [Predicate::Witness(index)]);
        if self.subject.evaluate(class, Network::Shown, &witness) != 0 {
            self.witnessed.push(index);
        }
    }

    /// Evaluates the step properties on `action`.
    ///
    /// The state before the action comes in two parts: its `messages`, and everything else
    /// (`tuple`). `next` is the state after the action, with only the messages for which
    /// `Application::is_recorded` is true.
    #[inline]
    pub fn step(
        &mut self,
        system: &IdSystem<'_>,
        (tuple, messages): (&[Id], &[Id]),
        action: Action,
        next: &[Id],
    ) {
        let step = (alone(tuple), action, alone(next));
        (self.evaluator).step(system, step, |index| self.witnessed.push(index));
        let subject = self.subject;
        self.evaluate_opaque(true, |index, network| {
            let state = shown(system, tuple, messages, network);
            let next = match network {
                Network::Hidden => Some(State::from(next)),
                Network::Shown => system.after(&state, action, &mut Scratch::default()),
            };
            next.map_or(0, |next| {
                subject.evaluate_step((alone(&state), action, alone(&next)), network, &[index])
            })
        });
    }

    #[inline]
    fn evaluate_opaque(&mut self, is_of_steps: bool, evaluate: impl Fn(usize, Network) -> u64) {
        for opaque in (self.opaque.iter_mut()).filter(|it| it.is_of_steps == is_of_steps) {
            let hidden = || unless_read(|| evaluate(opaque.index, Network::Hidden));
            let bits = (!opaque.reads_network).then(hidden).flatten();
            opaque.reads_network = bits.is_none();
            if bits.unwrap_or_else(|| evaluate(opaque.index, Network::Shown)) != 0 {
                self.witnessed.push(opaque.index);
            }
        }
    }
}

fn shown(system: &IdSystem<'_>, tuple: &[Id], messages: &[Id], network: Network) -> State {
    match network {
        Network::Hidden => State::from(tuple),
        Network::Shown => system.joined(tuple, messages),
    }
}
