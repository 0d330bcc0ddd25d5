//! Computes the successors of an `ActorModel`'s states. Each search thread has its own stepper.

use std::ops::Range;

use foldhash::HashMap;
use stateright::Model;
use stateright::actor::{ActorModel, ActorModelAction, ActorModelState, Envelope, LossyNetwork};

use crate::properties::{Fairness, Parts, Property, classes_of};
use crate::search::FingerprintBits;
use crate::search::actors::ids::network::{HISTORY, Kind, LOCALS};
use crate::search::actors::ids::parts::{Contents, Local, Mirrors, Tables};
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::typed::Typed;
use crate::search::actors::model::types::{Action, CheckableActor, History};
use crate::search::stepper::{
    ClassNames, Fingerprint, Plane, Stepper, Successors, fingerprint, is_witness,
};
use crate::search::strays::Visitor;

/// The size limit of each thread's `outcomes` cache. The cache key includes the model's history
/// variable. In some models that variable rarely repeats, so nearly every step adds a cache entry.
/// This affects only speed.
const OUTCOMES_MAX: usize = 1 << 20;

/// An `ActorModelAction` whose payload is interned.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
enum Input {
    Deliver(Id),
    Drop(Id),
    /// A crash, recovery, timeout or random choice. See [`Local::actions`].
    Local(Id),
}

struct Outcome {
    local: Id,
    history: Id,
    sent: Box<[Id]>,
}

pub struct ActorStepper<'a, A: CheckableActor, C, H: History> {
    model: &'a ActorModel<A, C, H>,
    properties: &'a [Property<ActorModel<A, C, H>>],
    fairness: &'a [Fairness<ActorModel<A, C, H>>],
    /// Receives the initial state, and for each uncached step a state with only the sent messages.
    visitor: Option<&'a Visitor<ActorModelState<A, H>>>,
    open: Vec<usize>,
    parts: Mirrors<A, H>,
    /// Caches steps by `(actor state, history variable, input)`. A step with no successor maps to
    /// `None`.
    outcomes: HashMap<(Id, Id, Input), Option<Outcome>>,
    /// Maps the id of an actor state to the range of `listed` that holds the actor's actions. The
    /// first action in a range is always `Crash`, or `Recover` if the actor is down.
    local_actions: Vec<Range<usize>>,
    listed: Vec<Id>,
    classes: HashMap<Input, ClassNames>,
    /// A reusable state, decoded from interned ids, on which properties are evaluated.
    typed: Option<Typed<A, H>>,
    /// The successor that is being built.
    next: Vec<Id>,
    /// The successors reported to the search, concatenated. Each successor is a list of interned
    /// ids, and is preceded by the length of that list.
    candidates: Vec<Id>,
}

fn action<A: CheckableActor, H: History>(parts: &Mirrors<A, H>, input: Input) -> Action<A> {
    match input {
        Input::Deliver(envelope) => {
            let Envelope { src, dst, msg } = parts.envelopes.get(envelope).clone();
            ActorModelAction::Deliver { src, dst, msg }
        }
        Input::Drop(envelope) => ActorModelAction::Drop(parts.envelopes.get(envelope).clone()),
        Input::Local(action) => parts.actions.get(action).clone(),
    }
}

/// Calls the model to compute a step. The step runs on an ordered network that is empty except for
/// the message to deliver. Afterwards, the network therefore holds exactly the messages that the
/// step sent.
#[cold]
fn outcome<A: CheckableActor, C, H: History>(
    model: &ActorModel<A, C, H>,
    visitor: Option<&Visitor<ActorModelState<A, H>>>,
    parts: &mut Mirrors<A, H>,
    state: &[Id],
    (actor, input): (usize, Input),
) -> Option<Outcome> {
    let mut ids = state[..parts.in_flight].to_vec();
    if let Input::Deliver(envelope) = input {
        ids.push(envelope);
    }
    let mut typed = Typed::new(parts, &ids, Kind::Ordered);
    let next = model.next_state(typed.of(parts, &ids), action(parts, input))?;
    if let Some(visit) = visitor {
        visit(&next);
    }
    Some(Outcome {
        local: parts.locals.intern(Local::of(&next, actor)),
        sent: parts.copies(&next.network).into(),
        history: parts.histories.intern(next.history),
    })
}

fn typed<'t, A: CheckableActor, H: History>(
    typed: &'t mut Option<Typed<A, H>>,
    parts: &Mirrors<A, H>,
    state: &[Id],
) -> &'t ActorModelState<A, H> {
    let typed = typed.get_or_insert_with(|| Typed::new(parts, state, parts.network));
    typed.of(parts, state)
}

fn candidate_in(candidates: &[Id], at: usize) -> &[Id] {
    &candidates[at + 1..][..candidates[at] as usize]
}

impl<'a, A: CheckableActor, C, H: History> ActorStepper<'a, A, C, H> {
    pub fn new(
        (model, properties, fairness): Parts<'a, ActorModel<A, C, H>>,
        tables: &'a Tables<A, H>,
        visitor: Option<&'a Visitor<ActorModelState<A, H>>>,
    ) -> Self {
        Self {
            model,
            properties,
            fairness,
            visitor,
            open: Vec::new(),
            parts: Mirrors::new(tables, Kind::of(&model.init_network), model.actors.len()),
            outcomes: HashMap::default(),
            local_actions: Vec::new(),
            listed: Vec::new(),
            classes: HashMap::default(),
            typed: None,
            next: Vec::new(),
            candidates: Vec::new(),
        }
    }

    fn drops_and_deliveries(&mut self, state: &[Id], successors: &mut Successors<'_>) {
        let mut previous = None;
        for (at, &envelope) in state.iter().enumerate().skip(self.parts.in_flight) {
            let sort_key = self.parts.sort_key(envelope);
            if previous.replace(sort_key) == Some(sort_key) {
                continue;
            }
            if self.model.lossy_network == LossyNetwork::Yes {
                state.clone_into(&mut self.next);
                self.next.remove(at);
                self.report(state, Input::Drop(envelope), successors);
            }
            let receiver = usize::from(self.parts.envelopes.get(envelope).dst);
            if receiver < self.model.actors.len() {
                self.step(
                    state,
                    (receiver, Input::Deliver(envelope)),
                    Some(at),
                    successors,
                );
            }
        }
    }

    fn local_steps(&mut self, state: &[Id], successors: &mut Successors<'_>) {
        let locals = &state[LOCALS..self.parts.in_flight];
        let crashed = (locals.iter()).filter(|id| self.parts.locals.get(**id).is_crashed);
        let may_crash = crashed.count() < self.model.max_crashes;
        for (actor, &local) in locals.iter().enumerate() {
            let skips_crash = !may_crash && !self.parts.locals.get(local).is_crashed;
            for at in self.actions_of(local).skip(skips_crash.into()) {
                self.step(
                    state,
                    (actor, Input::Local(self.listed[at])),
                    None,
                    successors,
                );
            }
        }
    }

    #[inline]
    fn actions_of(&mut self, local: Id) -> Range<usize> {
        let Mirrors {
            locals, actions, ..
        } = &mut self.parts;
        for unlisted in self.local_actions.len() as Id..local + 1 {
            let (first, own) = (self.listed.len(), locals.get(unlisted).actions());
            self.listed
                .extend(own.into_iter().map(|it| actions.intern(it)));
            self.listed[first + 1..].sort_unstable_by_key(|id| actions.hash(*id));
            self.local_actions.push(first..self.listed.len());
        }
        self.local_actions[local as usize].clone()
    }

    /// Applies `input` to `actor`. For a delivery, `state[delivered]` is the id of the message.
    #[inline]
    fn step(
        &mut self,
        state: &[Id],
        step @ (actor, input): (usize, Input),
        delivered: Option<usize>,
        successors: &mut Successors<'_>,
    ) {
        let known = (self.outcomes).entry((state[LOCALS + actor], state[HISTORY], input));
        let compute = || outcome(self.model, self.visitor, &mut self.parts, state, step);
        let Some(outcome) = known.or_insert_with(compute) else {
            return;
        };
        state.clone_into(&mut self.next);
        (self.next[LOCALS + actor], self.next[HISTORY]) = (outcome.local, outcome.history);
        if let Some(at) = delivered {
            self.parts.network.deliver(&mut self.next, at);
        }
        for &envelope in &outcome.sent {
            self.parts.send(&mut self.next, envelope);
        }
        self.report(state, input, successors);
    }

    fn report(&mut self, state: &[Id], input: Input, successors: &mut Successors<'_>) {
        if self.next == state {
            return successors.stutter();
        }
        let fingerprint = successors.fingerprint(&Contents(&self.parts, &self.next));
        successors.step(self.propose_next(), fingerprint, || {
            let compute = || classes_of(self.fairness, self.model, &action(&self.parts, input));
            self.classes.entry(input).or_insert_with(compute).clone()
        });
    }

    fn propose_next(&mut self) -> usize {
        let at = self.candidates.len();
        self.candidates.push(self.next.len() as Id);
        self.candidates.extend_from_slice(&self.next);
        at
    }
}

impl<A: CheckableActor, C: Sync, H: History> Stepper<ActorModel<A, C, H>>
    for ActorStepper<'_, A, C, H>
{
    type Word = Box<[Id]>;

    const DEFERS_BOUNDARY: bool = true;

    fn is_within_boundary(&mut self, candidate: usize) -> bool {
        let state = candidate_in(&self.candidates, candidate);
        Model::within_boundary(self.model, typed(&mut self.typed, &self.parts, state))
    }

    fn fingerprint(&mut self, state: &ActorModelState<A, H>, bits: FingerprintBits) -> Fingerprint {
        let ids = self.parts.ids_of(state);
        fingerprint(&Contents(&self.parts, &ids), bits)
    }

    fn width(&self) -> usize {
        1
    }

    fn look_for(&mut self, properties: &[usize]) {
        self.open = properties.to_vec();
        self.parts.update();
    }

    fn propose(&mut self, state: ActorModelState<A, H>) -> usize {
        if let Some(visit) = self.visitor {
            visit(&state);
        }
        self.next = self.parts.ids_of(&state);
        self.propose_next()
    }

    fn mark(&mut self, state: &[Self::Word], planes: &[Plane], containing: &mut Vec<usize>) {
        let state = typed(&mut self.typed, &self.parts, &state[0]);
        let contains = |at: &usize| planes[*at].contains(self.properties, self.model, state);
        containing.extend((0..planes.len()).filter(contains));
    }

    fn expand(&mut self, state: &[Self::Word], successors: &mut Successors<'_>) {
        self.drops_and_deliveries(&state[0], successors);
        self.local_steps(&state[0], successors);
    }

    fn keep(
        &mut self,
        candidate: usize,
        _: Option<&[Self::Word]>,
        frontier: &mut Vec<Self::Word>,
        witnessed: &mut Vec<usize>,
    ) {
        let ids = candidate_in(&self.candidates, candidate);
        let state = typed(&mut self.typed, &self.parts, ids);
        let is_witnessed =
            |index: &&usize| is_witness(&self.properties[**index], self.model, state);
        witnessed.extend(self.open.iter().filter(is_witnessed));
        frontier.push(ids.into());
    }

    fn clear(&mut self) {
        self.candidates.clear();
        if self.outcomes.len() > OUTCOMES_MAX {
            self.outcomes.clear();
        }
    }
}
