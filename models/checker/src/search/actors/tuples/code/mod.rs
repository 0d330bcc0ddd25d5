//! The model's own code behind ids, so that the searches are compiled once for all models.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use foldhash::HashMap;
use itertools::Itertools;
use stateright::Model;
use stateright::actor::{self, ActorModelAction, ActorModelState, Envelope};

use super::Declined;
use super::group::{Group, Part, Permutation, Permuter};
use crate::properties::{Condition, Property};
use crate::search::actors::network::{HISTORY, Kind, LAST_DELIVERED, LOCALS, NONE};
use crate::search::actors::parts::{Action, CheckableActor, History, Local, Mirrors, Tables};
use crate::search::actors::span::Span;
use crate::search::actors::synchrony::{Mark, PartialSynchrony, PhasedAction, State};
use crate::search::actors::table::Id;
use crate::search::actors::typed::Typed;
use crate::search::distinct::lock;
use crate::search::synchronous::{Mask, each};

mod symmetry;

/// The cause of an actor's step.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Input {
    /// The id is an envelope's.
    Deliver(Id),
    /// The ids are those of actions.
    Timeout(Id),
    Choose(Id),
    /// A crash, and then the recovery.
    Restart,
}

#[derive(Clone)]
pub struct Outcome {
    pub local: Id,
    pub history: Id,
    pub sent: Vec<Id>,
    /// If timers have durations: the sorted timeouts of those that it starts or restarts.
    pub set: Vec<Id>,
}

/// What the liveness properties say about the running actors.
#[derive(Clone, Copy, Default, PartialEq)]
pub struct Goals {
    /// The goal is false. In a *leads to*, the trigger is also true.
    pub pending: Mask,
    /// Both the trigger and the goal of a *leads to* are false.
    pub idle: Mask,
}

impl Goals {
    /// Only those of these properties.
    pub fn of(self, properties: Mask) -> Self {
        Self {
            pending: self.pending & properties,
            idle: self.idle & properties,
        }
    }
}

/// A *tuple* is a state of [`Mirrors`] without envelopes. `locals` are only its actors, with `NONE`
/// for those that are down.
pub trait Code: Permuter + Send {
    /// Learns the ids that other threads have made.
    fn update(&mut self);
    /// Records the use of a timer, or the effect of a restriction, for the report.
    fn note(&mut self, mark: Mark, actor: usize, input: Input);
    /// Whether two local states differ in the actor's own state.
    fn differ(&self, one: Id, other: Id) -> bool;
    /// Checks that the properties and the boundary say the same of a tuple and its images.
    fn compare_images(&mut self, tuple: &[Id], open: Mask);
    /// The same for the liveness properties.
    fn compare_goals(&mut self, locals: &[Id]);
    /// Those of the `open` properties of which a tuple is a witness, whatever the boundary says. The
    /// actors in `down` have crashed.
    fn shown(&mut self, tuple: &[Id], down: &[usize], open: Mask) -> Mask;
    /// The initial tuple and envelopes.
    fn initial(&mut self) -> (Vec<Id>, Vec<Id>);
    /// `None` if the model takes no step.
    fn step(&mut self, tuple: &[Id], actor: usize, input: Input) -> Option<Outcome>;
    /// The timeouts and the random choices of a local state.
    fn inputs(&mut self, local: Id) -> Vec<Input>;
    fn is_postponed(&mut self, input: Input) -> bool;
    fn is_within_bound(&self, local: Id) -> bool;
    fn is_spent(&self, local: Id, envelope: Id) -> bool;
    fn receiver(&self, envelope: Id) -> usize;
    /// The sender and the receiver.
    fn link(&self, envelope: Id) -> (usize, usize);
    /// The actor of a timeout.
    fn owner(&self, timeout: Id) -> usize;
    /// The timeouts of a local state with their ranges, if timers have durations.
    fn spans(&mut self, local: Id) -> Vec<(Id, Span)>;
    /// Whether a step has set an unusable duration.
    fn is_refused(&self) -> bool;
    /// The history after an envelope is received or sent.
    fn recorded(&mut self, history: Id, envelope: Id, is_received: bool) -> Id;
    /// Checks that the history records the images of an envelope alike.
    fn compare_records(&mut self, history: Id, envelope: Id, is_received: bool);
    /// Those of the `open` properties of which a state is a witness; `None` outside the boundary.
    /// The actors in `down` have crashed.
    fn judge(&mut self, state: (&[Id], &[Id]), down: &[usize], open: Mask) -> Option<Mask>;
    /// The same for a step.
    fn judge_step(&mut self, tuple: &[Id], actor: usize, input: Input, open: Mask) -> Mask;
    fn goals(&self, locals: &[Id]) -> Goals;
    fn is_due(&mut self, locals: &[Id], timeout: Id) -> bool;
    /// An input in words.
    fn describe(&self, actor: usize, input: Input) -> String;
}

/// Receives a step with the states before and after it.
type Visit<'a, A, H> = dyn FnMut(&ActorModelState<A, H>, &Action<A>, &ActorModelState<A, H>) + 'a;

pub struct TypedCode<'a, A: CheckableActor, C, H: History> {
    model: &'a PartialSynchrony<A, C, H>,
    properties: &'a [Property<PartialSynchrony<A, C, H>>],
    parts: Mirrors<'a, A, H>,
    /// Its network is ordered, and holds only the input. After a step, it holds what was sent.
    stepped: Typed<A, H>,
    judged: Typed<A, H>,
    initial: Vec<Id>,
    tables: &'a Tables<A, H>,
    group: Arc<Group>,
    images: HashMap<(Part, Id, Permutation), Id>,
    known: Arc<Mutex<Known>>,
}

/// The steps that any thread has taken, and has compared with their images.
#[derive(Default)]
struct Known {
    /// By history, local state and input.
    outcomes: HashMap<(Id, Id, Input), Option<Outcome>>,
    /// By local state and input: the properties of steps that it violates.
    shown: HashMap<(Id, Input), Mask>,
}

fn local_of<A: CheckableActor, H>(state: &State<A, H>, actor: usize) -> Local<A> {
    let timers = state.clocks.iter().flat_map(|it| &it.timers);
    let own = timers.filter(|((id, _), _)| usize::from(*id) == actor);
    Local {
        spans: (own.map(|((_, timer), clock)| (timer.clone(), clock.span))).collect(),
        ..Local::of(&state.actors, actor)
    }
}

impl<'a, A: CheckableActor, C, H: History> TypedCode<'a, A, C, H> {
    pub fn new(
        model: &'a PartialSynchrony<A, C, H>,
        properties: &'a [Property<PartialSynchrony<A, C, H>>],
        tables: &'a Tables<A, H>,
    ) -> Result<Self, Declined> {
        let Some(state) = model.init_states().pop() else {
            return Err(Declined::new("the initial state is outside the boundary"));
        };
        let mut parts = Mirrors::new(tables, Kind::Duplicating, model.model.actors.len());
        let mut initial = parts.ids_of(&state.actors);
        initial[LAST_DELIVERED] = NONE;
        for actor in 0..model.model.actors.len() {
            initial[LOCALS + actor] = parts.locals.intern(local_of(&state, actor));
        }
        Ok(Self {
            model,
            properties,
            stepped: Typed::new(&parts, &initial, Kind::Ordered),
            judged: Typed::new(&parts, &initial, Kind::Duplicating),
            parts,
            initial,
            tables,
            group: Arc::new(Group::new(model.model.actors.len(), &[])),
            images: HashMap::default(),
            known: Arc::default(),
        })
    }

    /// The same code with the same ids, for another thread.
    pub fn fork(&self) -> Self {
        let fresh = Self::new(self.model, self.properties, self.tables);
        Self {
            group: Arc::clone(&self.group),
            known: Arc::clone(&self.known),
            ..fresh.expect("the model has an initial state")
        }
    }

    /// The tuple and the envelopes in flight. Each link's envelopes keep their order.
    pub fn ids_of(&mut self, state: &State<A, H>) -> (Vec<Id>, Vec<Id>) {
        let actors = 0..self.model.model.actors.len();
        let mut tuple = vec![
            self.parts.histories.intern(state.actors.history.clone()),
            NONE,
        ];
        tuple.extend(actors.map(|actor| self.parts.locals.intern(local_of(state, actor))));
        (tuple, self.parts.copies(&state.actors.network))
    }

    pub fn envelope(&mut self, envelope: Envelope<A::Msg>) -> Id {
        self.parts.envelopes.intern(envelope)
    }

    fn timeout(&mut self, actor: usize, timer: A::Timer) -> Id {
        (self.parts.actions).intern(ActorModelAction::Timeout(actor.into(), timer))
    }

    pub fn actions(&self, actor: usize, input: Input) -> Vec<Action<A>> {
        match input {
            Input::Deliver(envelope) => {
                let Envelope { src, dst, msg } = self.parts.envelopes.get(envelope).clone();
                vec![ActorModelAction::Deliver { src, dst, msg }]
            }
            Input::Timeout(id) | Input::Choose(id) => vec![self.parts.actions.get(id).clone()],
            Input::Restart => vec![
                ActorModelAction::Crash(actor.into()),
                ActorModelAction::Recover(actor.into()),
            ],
        }
    }

    /// Takes the steps of an input, and shows each to `visit`.
    fn take(
        &mut self,
        tuple: &[Id],
        (actor, input): (usize, Input),
        visit: &mut Visit<'_, A, H>,
    ) -> Option<ActorModelState<A, H>> {
        let envelope = match input {
            Input::Deliver(envelope) => Some(envelope),
            _ => None,
        };
        let actions = self.actions(actor, input);
        let (first, mut last) = (self.stepped.holding(&self.parts, tuple, envelope), None);
        for action in actions {
            let before = last.as_ref().unwrap_or(first);
            let next = self.model.actor_step(before, action.clone())?;
            visit(before, &action, &next);
            last = Some(next);
        }
        last
    }

    fn outcome(&mut self, tuple: &[Id], actor: usize, input: Input) -> Option<Outcome> {
        let (model, mut set, mut fired) = (self.model, BTreeMap::new(), None);
        let next = self.take(tuple, (actor, input), &mut |before, action, _| {
            if model.durations.is_some() {
                set = model.timers_set_by(before, action);
                if let ActorModelAction::Timeout(_, timer) = action {
                    fired = Some(timer.clone());
                }
            }
        })?;
        let mut local = Local::of(&next, actor);
        if model.durations.is_some() {
            let old = &self.parts.locals.get(tuple[LOCALS + actor]).spans;
            let kept = |timer: &A::Timer| {
                let mut kept = old.iter().filter(|it| Some(&it.0) != fired.as_ref());
                kept.find(|it| it.0 == *timer).map(|it| it.1)
            };
            local.spans = model.pending_timers((&next, actor), &set, |span| span, kept);
        }
        let set = set.into_keys().map(|timer| self.timeout(actor, timer));
        Some(Outcome {
            set: set.sorted().collect(),
            local: self.parts.locals.intern(local),
            sent: self.parts.copies(&next.network),
            history: match next.history == *self.parts.histories.get(tuple[HISTORY]) {
                true => tuple[HISTORY],
                false => self.parts.histories.intern(next.history),
            },
        })
    }

    /// Whether a state is within the boundary, and the `open` properties of which it is a witness.
    fn judged(&mut self, ids: &[Id], open: Mask) -> (bool, Mask) {
        let (model, properties) = (self.model, self.properties);
        self.judged.lend(&self.parts, ids, |actors| {
            let state: State<A, H> = PartialSynchrony::<A, C, H>::unstable(actors);
            let shown =
                each(open).filter(|it| properties[*it].condition.is_shown_by(model, &state));
            let shown = shown.map(|index| 1 << index).sum();
            let is_within = Model::within_boundary(&*model.model, &state.actors);
            (state.actors, (is_within, shown))
        })
    }

    /// The same after these actors have crashed.
    fn judged_with(&mut self, ids: &[Id], down: &[usize], open: Mask) -> (bool, Mask) {
        if down.is_empty() {
            return self.judged(ids, open);
        }
        let (model, mut actors) = (self.model, self.judged.of(&self.parts, ids).clone());
        for &actor in down {
            let crashed = (model.model).next_state(&actors, ActorModelAction::Crash(actor.into()));
            actors = crashed.expect("a crash is always a step");
        }
        let is_within = Model::within_boundary(&*model.model, &actors);
        let state: State<A, H> = PartialSynchrony::<A, C, H>::unstable(actors);
        let shown =
            each(open).filter(|it| self.properties[*it].condition.is_shown_by(model, &state));
        (is_within, shown.map(|index| 1 << index).sum())
    }

    /// All properties of steps that a step violates.
    fn violated_by(&mut self, tuple: &[Id], actor: usize, input: Input) -> Mask {
        let mut steps = Vec::new();
        self.take(tuple, (actor, input), &mut |from, action, to| {
            if from.actor_states[actor] != to.actor_states[actor] {
                let [from, to] =
                    [from, to].map(|it| PartialSynchrony::<A, C, H>::unstable(it.clone()));
                steps.push((from, PhasedAction::Actors(action.clone()), to));
            }
        });
        let violated = self.properties.iter().positions(|it| {
            matches!(it.condition, Condition::EveryStep(_))
                && (steps.iter()).any(|(from, action, to)| {
                    it.condition.is_shown_by_step(self.model, from, action, to)
                })
        });
        violated.map(|index| 1 << index).sum()
    }

    fn may_fire(&self, locals: &[Id], timeout: Id) -> bool {
        match self.parts.actions.get(timeout) {
            ActorModelAction::Timeout(id, timer) => {
                self.model.is_due(&self.running(locals), *id, timer)
            }
            _ => true,
        }
    }

    fn running(&self, locals: &[Id]) -> Vec<(actor::Id, &A::State)> {
        let up = locals.iter().filter(|id| **id != NONE);
        let up = up.map(|id| self.parts.locals.get(*id));
        up.map(|local| (local.actor.into(), &*local.state))
            .collect()
    }
}

impl<A: CheckableActor, C: Send + Sync, H: History> Code for TypedCode<'_, A, C, H> {
    fn initial(&mut self) -> (Vec<Id>, Vec<Id>) {
        let (tuple, envelopes) = self.initial.split_at(self.parts.in_flight);
        (tuple.to_vec(), envelopes.to_vec())
    }

    fn step(&mut self, tuple: &[Id], actor: usize, input: Input) -> Option<Outcome> {
        let key = (tuple[HISTORY], tuple[LOCALS + actor], input);
        let known = lock(&self.known).outcomes.get(&key).cloned();
        if let Some(known) = known {
            self.update();
            return known;
        }
        let outcome = self.outcome(tuple, actor, input);
        self.compare_steps(tuple, (actor, input), outcome.as_ref());
        lock(&self.known).outcomes.insert(key, outcome.clone());
        outcome
    }

    fn update(&mut self) {
        self.parts.update();
    }

    fn note(&mut self, mark: Mark, actor: usize, input: Input) {
        // A timer may name an actor, and the search meets only some of its images.
        let count = if matches!(input, Input::Timeout(_)) {
            usize::MAX
        } else {
            1
        };
        for by in self.group.all().take(count) {
            let image = input.permuted(|part, id| self.image(part, id, by));
            self.model.note(mark, &self.actions(actor, image)[0]);
        }
    }

    fn differ(&self, one: Id, other: Id) -> bool {
        self.parts.locals.get(one).state != self.parts.locals.get(other).state
    }

    fn compare_images(&mut self, tuple: &[Id], open: Mask) {
        self.compare_tuples(tuple, open);
    }

    fn compare_goals(&mut self, locals: &[Id]) {
        self.compare_running(locals);
    }

    fn shown(&mut self, tuple: &[Id], down: &[usize], open: Mask) -> Mask {
        self.judged_with(tuple, down, open).1
    }

    fn inputs(&mut self, local: Id) -> Vec<Input> {
        let Mirrors {
            locals, actions, ..
        } = &mut self.parts;
        let own = locals.get(local).actions().into_iter().skip(1);
        let ids = own.map(|action| actions.intern(action)).collect_vec();
        let ids = ids
            .into_iter()
            .sorted_by_key(|id| actions.hash(*id))
            .dedup();
        let input = |id| match actions.get(id) {
            ActorModelAction::Timeout(..) => Input::Timeout(id),
            _ => Input::Choose(id),
        };
        ids.map(input).collect()
    }

    fn is_postponed(&mut self, input: Input) -> bool {
        matches!(input, Input::Timeout(id) if self.compare_postponed(id))
    }

    fn is_within_bound(&self, local: Id) -> bool {
        self.model
            .is_within_bound(&self.parts.locals.get(local).state)
    }

    fn is_spent(&self, local: Id, envelope: Id) -> bool {
        let (local, envelope) = (
            self.parts.locals.get(local),
            self.parts.envelopes.get(envelope),
        );
        (self.model.spent.iter()).any(|is_spent| is_spent(&local.state, &envelope.msg))
    }

    fn receiver(&self, envelope: Id) -> usize {
        self.parts.envelopes.get(envelope).dst.into()
    }

    fn link(&self, envelope: Id) -> (usize, usize) {
        let Envelope { src, dst, .. } = *self.parts.envelopes.get(envelope);
        (src.into(), dst.into())
    }

    fn owner(&self, timeout: Id) -> usize {
        match self.parts.actions.get(timeout) {
            ActorModelAction::Timeout(id, _) => usize::from(*id),
            _ => unreachable!("the id is that of a timeout"),
        }
    }

    fn spans(&mut self, local: Id) -> Vec<(Id, Span)> {
        let Local { actor, spans, .. } = self.parts.locals.get(local);
        let (actor, spans) = (*actor, spans.clone().into_iter());
        (spans.map(|(timer, span)| (self.timeout(actor, timer), span))).collect()
    }

    fn is_refused(&self) -> bool {
        (self.model.durations.as_ref()).is_some_and(|it| it.refusal().is_some())
    }

    fn recorded(&mut self, history: Id, envelope: Id, is_received: bool) -> Id {
        let (model, before) = (&self.model.model, self.parts.histories.get(history));
        let &Envelope { src, dst, ref msg } = self.parts.envelopes.get(envelope);
        let record = match is_received {
            true => model.record_msg_in,
            false => model.record_msg_out,
        };
        let next = record(&model.cfg, before, Envelope { src, dst, msg }).filter(|it| it != before);
        next.map_or(history, |it| self.parts.histories.intern(it))
    }

    fn compare_records(&mut self, history: Id, envelope: Id, is_received: bool) {
        self.compare_recording(history, envelope, is_received);
    }

    fn judge(
        &mut self,
        (tuple, envelopes): (&[Id], &[Id]),
        down: &[usize],
        open: Mask,
    ) -> Option<Mask> {
        let mut ids = tuple.to_vec();
        envelopes
            .iter()
            .for_each(|id| self.parts.send(&mut ids, *id));
        let (is_within, shown) = self.judged_with(&ids, down, open);
        is_within.then_some(shown)
    }

    fn judge_step(&mut self, tuple: &[Id], actor: usize, input: Input, open: Mask) -> Mask {
        let key = (tuple[LOCALS + actor], input);
        if let Some(known) = lock(&self.known).shown.get(&key) {
            return known & open;
        }
        let shown = self.violated_by(tuple, actor, input);
        self.compare_violations(tuple, (actor, input), shown);
        lock(&self.known).shown.insert(key, shown);
        shown & open
    }

    fn goals(&self, locals: &[Id]) -> Goals {
        let (running, mut goals) = (self.running(locals), Goals::default());
        for (index, liveness) in self.model.liveness.iter().enumerate() {
            match &liveness.trigger {
                _ if (liveness.goal)(&running) => {}
                Some(trigger) if !trigger(&running) => goals.idle |= 1 << index,
                _ => goals.pending |= 1 << index,
            }
        }
        goals
    }

    fn is_due(&mut self, locals: &[Id], timeout: Id) -> bool {
        self.model.due.is_empty() || {
            self.compare_due(locals, timeout);
            self.may_fire(locals, timeout)
        }
    }

    fn describe(&self, actor: usize, input: Input) -> String {
        self.model
            .model
            .format_action(&self.actions(actor, input)[0])
    }
}

/// The actors of a tuple.
pub fn locals(tuple: &[Id]) -> &[Id] {
    &tuple[LOCALS..]
}
