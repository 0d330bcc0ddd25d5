//! Runs the model on ids. Looks up the states and messages that the ids stand for, and passes them
//! to the user's handlers and properties.

use std::any::Any;
use std::collections::BTreeSet;
use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::Arc;

use foldhash::fast::RandomState;
use hashbrown::HashTable;
use itertools::Itertools;
use stateright::Model;
use stateright::actor::{self, ActorModelAction, Envelope, Network, Timers};

use super::group::Generator;
use super::network::{HISTORY, Kind, LOCALS, NONE};
use super::parts::{Local, Mirrors, Tables};
use super::table::Id;
use super::terms::{Event, Goals, Input, Outcome, Part, Record, locals};
use super::typed::Typed;
use crate::properties::Property;
use crate::search::FingerprintBits::Bits128;
use crate::search::actors::Declined;
use crate::search::actors::ages::BoundedTimer;
use crate::search::actors::erased::{Action, ActorsState, ErasedActor, State, Synchrony};
use crate::search::actors::model::Mark;
use crate::search::actors::model::per_round::{Fact, facts};
use crate::search::actors::model::renaming::Renaming;
use crate::search::actors::model::span::Span;
use crate::search::actors::model::step::{Effects, Own};
use crate::search::component_search::{Mask, each};
use crate::search::distinct::is_same;
use crate::search::erased::{ErasedState, Key};
use crate::search::fingerprint::fingerprint;
use crate::search::short::{Short, sort_short};

/// A model that works on the ids of interned values. It caches no results.
///
/// A `running` argument lists each actor's local state, with `NONE` for an actor that is down.
pub struct IdModel {
    pub model: Synchrony,
    properties: Vec<Property<Synchrony>>,
    parts: Mirrors<ErasedActor, ErasedState>,
    /// The search stores a state as ids, but some properties need the whole state as a Rust value.
    /// The ids are decoded into this buffer, which is reused between evaluations.
    evaluated: Option<Typed<ErasedActor, ErasedState>>,
    initial: (Vec<Id>, Vec<Id>),
}

struct ByteCount(usize);

impl Hasher for ByteCount {
    fn write(&mut self, bytes: &[u8]) {
        self.0 += bytes.len();
    }

    fn finish(&self) -> u64 {
        self.0 as u64
    }
}

fn local_of(state: &State, actor: usize) -> Local<ErasedActor> {
    let timers = state.clocks.iter().flat_map(|it| &it.timers);
    let own = timers.filter(|((id, _), _)| usize::from(*id) == actor);
    with_sorted_options(Local {
        spans: (own.map(|((_, timer), clock)| (timer.clone(), clock.span))).collect(),
        ..Local::of(&state.actors, actor)
    })
}

/// The order of a choice's options has no effect, but would make symmetric actors differ.
fn with_sorted_options(mut local: Local<ErasedActor>) -> Local<ErasedActor> {
    for options in local.choices.map.values_mut() {
        sort_short(options, Clone::clone);
    }
    local
}

fn renamed<By>(
    local: &Local<ErasedActor>,
    renaming: &Renaming<ErasedActor, ErasedState, By>,
    (to, actor): (&By, usize),
) -> Local<ErasedActor> {
    let (mut timers, mut choices) = (Timers::new(), local.choices.clone());
    for timer in local.timers.iter() {
        timers.set((renaming.timer)(timer, to));
    }
    for option in choices.map.values_mut().flatten() {
        *option = (renaming.random)(option, to);
    }
    let spans = (local.spans.iter()).map(|(timer, span)| ((renaming.timer)(timer, to), *span));
    with_sorted_options(Local {
        actor,
        state: Arc::new((renaming.state)(&local.state, to)),
        timers,
        is_crashed: local.is_crashed,
        choices,
        storage: (local.storage.as_ref()).map(|it| (renaming.storage)(it, to)),
        spans: spans.sorted_short_by(|it| it.0.clone()).collect(),
    })
}

impl IdModel {
    pub fn new(model: &Synchrony, properties: &[Property<Synchrony>]) -> Result<Self, Declined> {
        let Some(state) = model.init_states().pop() else {
            return Err(Declined::new("the initial state is outside the boundary"));
        };
        let mut ids = Self {
            model: model.clone(),
            properties: properties.to_vec(),
            parts: Mirrors::new(
                &Tables::default(),
                Kind::Duplicating,
                model.model.actors.len(),
            ),
            evaluated: None,
            initial: Default::default(),
        };
        ids.initial = ids.ids_of(&state);
        sort_short(&mut ids.initial.1, |it| ids.parts.envelopes.hash(*it));
        Ok(ids)
    }

    /// Interns the parts of `state`, and returns two lists of ids:
    ///
    /// 1. `[history variable, NONE, state of actor 0, state of actor 1, ...]`. The second position
    ///    is reserved for the last delivered message, which this function ignores.
    /// 2. The messages in flight. Messages on the same link keep their order.
    pub fn ids_of(&mut self, state: &State) -> (Vec<Id>, Vec<Id>) {
        let actors = 0..self.model.model.actors.len();
        let mut tuple = vec![
            self.parts.histories.intern(state.actors.history.clone()),
            NONE,
        ];
        tuple.extend(actors.map(|actor| self.parts.locals.intern(local_of(state, actor))));
        (tuple, self.parts.copies(&state.actors.network))
    }

    /// The state that `tuple` stands for, with an empty network.
    pub fn decoded(&self, tuple: &[Id]) -> ActorsState {
        let mut typed = Typed::new(&self.parts, tuple, Kind::Duplicating);
        typed.of(&self.parts, tuple).clone()
    }

    pub fn envelope(&mut self, envelope: Envelope<Key>) -> Id {
        self.parts.envelopes.intern(envelope)
    }

    fn timeout(&mut self, actor: usize, timer: Key) -> Id {
        (self.parts.actions).intern(ActorModelAction::Timeout(actor.into(), timer))
    }

    pub fn actions(&self, (actor, input): Event) -> Vec<Action> {
        match input {
            Input::Deliver(envelope) => {
                let Envelope { src, dst, msg } = self.parts.envelopes.get(envelope).clone();
                vec![ActorModelAction::Deliver { src, dst, msg }]
            }
            Input::Timeout(id) | Input::Choose(id) => vec![self.parts.actions.get(id).clone()],
            Input::Crash => vec![ActorModelAction::Crash(actor.into())],
            Input::Restart => vec![
                ActorModelAction::Crash(actor.into()),
                ActorModelAction::Recover(actor.into()),
            ],
        }
    }

    fn changed(&self, before: &ErasedState, record: Record) -> Option<ErasedState> {
        let model = &self.model.model;
        let &Envelope { src, dst, ref msg } = self.parts.envelopes.get(record.envelope);
        let record = match record.is_received {
            true => model.record_msg_in,
            false => model.record_msg_out,
        };
        record(&model.cfg, before, Envelope { src, dst, msg }).filter(|it| it != before)
    }

    fn timer(&self, timeout: Id) -> (actor::Id, &Key) {
        match self.parts.actions.get(timeout) {
            ActorModelAction::Timeout(id, timer) => (*id, timer),
            _ => unreachable!("the id is that of a timeout"),
        }
    }

    fn running(&self, locals: &[Id]) -> Vec<(actor::Id, &ErasedState)> {
        let up = locals.iter().filter(|id| **id != NONE);
        let up = up.map(|id| self.parts.locals.get(*id));
        up.map(|local| (local.actor.into(), &*local.state))
            .collect()
    }

    /// Copies the model for another thread. An id stands for the same value in both copies.
    pub fn fork(&self) -> Self {
        Self {
            model: self.model.clone(),
            properties: self.properties.clone(),
            parts: self.parts.clone(),
            evaluated: None,
            initial: self.initial.clone(),
        }
    }

    /// Makes the values that other threads have interned visible to this thread.
    pub fn update(&mut self) {
        self.parts.update();
    }

    /// The initial state, as two lists of ids. The first list has the history variable and each
    /// actor's local state. The second list has the envelopes in flight.
    pub fn initial(&self) -> (&[Id], &[Id]) {
        (&self.initial.0, &self.initial.1)
    }

    /// The timeouts and random choices that are enabled in the local state `local`.
    pub fn inputs(&mut self, local: Id) -> Vec<Input> {
        let Mirrors {
            locals, actions, ..
        } = &mut self.parts;
        let own = locals.get(local).actions().into_iter().skip(1);
        let ids = own.map(|action| actions.intern(action)).collect_vec();
        let ids = ids
            .into_iter()
            .sorted_short_by(|id| actions.hash(*id))
            .dedup();
        let input = |id| match actions.get(id) {
            ActorModelAction::Timeout(..) => Input::Timeout(id),
            _ => Input::Choose(id),
        };
        ids.map(input).collect()
    }

    /// Runs an actor's handler for `input` in the local state `local`. Returns `None` if the model
    /// skips the step as a no-op. The caller fills in [`Outcome::violated`].
    pub fn step(&mut self, local: Id, input: Input) -> Option<Outcome> {
        let old = self.parts.locals.get(local);
        let (actor, action) = (old.actor, &self.actions((old.actor, input)).pop()?);
        let reaction = (self.model).react(actor.into(), (&old.state, &old.storage), action);
        if self.model.is_no_op(&old.state, action, &reaction) {
            return None;
        }
        let mut next = old.clone();
        let Local {
            state,
            timers,
            choices,
            storage,
            spans,
            ..
        } = &mut next;
        let own = Own {
            state,
            timers,
            choices,
            storage,
        };
        let Effects {
            sent,
            set,
            has_changed,
        } = (self.model).carry_out((actor.into(), own), Some(action), &reaction);
        spans.retain(|it| !set.contains_key(&it.0) && timers.iter().contains(&it.0));
        for (timer, span) in &set {
            spans.insert(
                spans.partition_point(|it| it.0 < *timer),
                (timer.clone(), *span),
            );
        }
        Some(Outcome {
            changes_state: has_changed,
            is_within_bound: self.model.is_within_bound(&next.state),
            local: match has_changed || next != *old {
                true => self.parts.locals.intern(with_sorted_options(next)),
                false => local,
            },
            sent: sent.into_iter().map(|it| self.envelope(it)).collect(),
            set: (set.into_iter().map(|it| self.timeout(actor, it.0)))
                .sorted_short()
                .collect(),
            violated: 0,
        })
    }

    pub fn recorded(&mut self, history: Id, record: Record) -> Id {
        let next = self.changed(self.parts.histories.get(history), record);
        next.map_or(history, |it| self.parts.histories.intern(it))
    }

    /// Whether `records` turn the history `from` into `to`. This hashes nothing.
    pub fn records_lead_to(
        &self,
        from: Id,
        records: impl IntoIterator<Item = Record>,
        to: Id,
    ) -> bool {
        let (first, mut last) = (self.parts.histories.get(from), None);
        for record in records {
            last = self
                .changed(last.as_ref().unwrap_or(first), record)
                .or(last);
        }
        last.map_or(from == to, |last| {
            is_same(self.parts.histories.get(to), &last)
        })
    }

    /// Whether `record` would change `history`. Unlike [`Self::recorded`], it hashes nothing.
    pub fn changes_history(&self, history: Id, record: Record) -> bool {
        self.changed(self.parts.histories.get(history), record)
            .is_some()
    }

    /// Whether the update `record` would change any value of the history variable seen so far.
    pub fn changes_some_history(&self, record: Record) -> bool {
        self.parts
            .histories
            .values()
            .any(|it| self.changed(it, record).is_some())
    }

    /// The number of distinct values of the history variable seen so far.
    pub fn histories(&self) -> usize {
        self.parts.histories.values().count()
    }

    /// Applies each list of updates to each interned history whose id is below `count`.
    ///
    /// `result[l][h]` is the id of the history that list `l` produces from history `h`. It is
    /// `None` if the produced history has no id below `count`.
    pub fn known_histories_after(
        &self,
        lists: &mut dyn Iterator<Item = &[Record]>,
        count: usize,
    ) -> Vec<Vec<Option<Id>>> {
        let (all, hasher, mut ids) = (
            &self.parts.histories,
            RandomState::default(),
            HashTable::new(),
        );
        for (id, history) in (0..).zip(all.values().take(count)) {
            ids.insert_unique(hasher.hash_one(history), id, |id| {
                hasher.hash_one(all.get(*id))
            });
        }
        let after = |records: &[Record], (id, first): (Id, &ErasedState)| {
            let last = records.iter().fold(None, |last, it| {
                self.changed(last.as_ref().unwrap_or(first), *it).or(last)
            });
            last.map_or(Some(id), |last| {
                ids.find(hasher.hash_one(&last), |id| *all.get(*id) == last)
                    .copied()
            })
        };
        lists
            .map(|records| {
                (0..)
                    .zip(all.values().take(count))
                    .map(|it| after(records, it))
                    .collect()
            })
            .collect()
    }

    pub fn renamed(&mut self, part: Part, id: Id, by: &Generator) -> Id {
        let renaming = self.model.interchangeable[by.set].1.clone();
        self.converted((part, id), (&renaming, &by.map), &|it| by.map.of(it))
    }

    /// Applies `renaming` to a value, and `moved` to the actors that the value belongs to.
    pub fn converted<By>(
        &mut self,
        (part, id): (Part, Id),
        (renaming, to): (&Renaming<ErasedActor, ErasedState, By>, &By),
        moved: &dyn Fn(actor::Id) -> actor::Id,
    ) -> Id {
        let parts = &mut self.parts;
        match part {
            Part::Local => {
                let own = parts.locals.get(id);
                (parts.locals).intern(renamed(own, renaming, (to, moved(own.actor.into()).into())))
            }
            Part::History => {
                (parts.histories).intern((renaming.history)(parts.histories.get(id), to))
            }
            Part::Envelope => {
                let Envelope { src, dst, msg } = parts.envelopes.get(id);
                let (src, dst, msg) = (moved(*src), moved(*dst), (renaming.message)(msg, to));
                parts.envelopes.intern(Envelope { src, dst, msg })
            }
            Part::Action => parts.actions.intern(match parts.actions.get(id).clone() {
                ActorModelAction::Timeout(actor, timer) => {
                    ActorModelAction::Timeout(moved(actor), (renaming.timer)(&timer, to))
                }
                ActorModelAction::SelectRandom { actor, key, random } => {
                    let (actor, random) = (moved(actor), (renaming.random)(&random, to));
                    ActorModelAction::SelectRandom { actor, key, random }
                }
                _ => unreachable!("only timeouts and choices have ids"),
            }),
        }
    }

    /// Hashes the value behind `id`. Unlike the id, the hash does not depend on thread timing.
    pub fn hash(&self, part: Part, id: Id) -> u64 {
        let hash = match part {
            Part::Local => self.parts.locals.hash(id),
            Part::History => self.parts.histories.hash(id),
            Part::Envelope => self.parts.envelopes.hash(id),
            Part::Action => self.parts.actions.hash(id),
        };
        hash as u64
    }

    /// The text of a value.
    pub fn show(&self, part: Part, id: Id) -> String {
        match part {
            Part::Local => format!("{:?}", self.parts.locals.get(id).state),
            Part::History => format!("{:?}", self.parts.histories.get(id)),
            Part::Envelope => format!("{:?}", self.parts.envelopes.get(id).msg),
            Part::Action => format!("{:?}", self.parts.actions.get(id)),
        }
    }

    pub fn storage_hash(&self, local: Id) -> u64 {
        fingerprint(&self.parts.locals.get(local).storage, Bits128) as u64
    }

    /// Estimates the total size of the values whose ids are in `tuple`. The estimate is the number
    /// of bytes that the values feed to a hasher.
    pub fn size(&self, tuple: &[Id]) -> usize {
        let mut count = ByteCount(0);
        self.parts.histories.get(tuple[HISTORY]).hash(&mut count);
        self.running(locals(tuple)).hash(&mut count);
        count.0
    }

    pub fn state(&self, local: Id) -> &dyn Any {
        self.parts.locals.get(local).state.as_any()
    }

    pub fn history(&self, id: Id) -> &dyn Any {
        self.parts.histories.get(id).as_any()
    }

    pub fn facts(&self, history: Id) -> BTreeSet<Fact> {
        facts(self.parts.histories.get(history))
    }

    pub fn actor(&self, local: Id) -> usize {
        self.parts.locals.get(local).actor
    }

    /// The actor whose timer causes `timeout`.
    pub fn owner(&self, timeout: Id) -> usize {
        self.timer(timeout).0.into()
    }

    /// The sender and the receiver of `envelope`.
    pub fn link(&self, envelope: Id) -> (usize, usize) {
        let Envelope { src, dst, .. } = *self.parts.envelopes.get(envelope);
        (src.into(), dst.into())
    }

    /// The timers set in state `local`, with their duration ranges. Empty in an untimed model.
    pub fn spans(&mut self, local: Id) -> Vec<(Id, Span)> {
        let Local { actor, spans, .. } = self.parts.locals.get(local);
        let (actor, spans) = (*actor, spans.clone().into_iter());
        (spans.map(|(timer, span)| (self.timeout(actor, timer), span))).collect()
    }

    /// The timers in state `local` that are never early or never late.
    pub fn bounded_timers(&mut self, local: Id) -> Vec<BoundedTimer<Id>> {
        let owner = self.actor(local);
        let mut all = Vec::new();
        for (key, span) in self.spans(local) {
            if let Some(limits) = self.model.limits(self.timer(key).1, span) {
                all.push(BoundedTimer { owner, key, limits });
            }
        }
        all
    }

    pub fn is_postponed(&self, timeout: Id) -> bool {
        self.model.is_postponed(self.timer(timeout).1)
    }

    pub fn is_obsolete(&self, local: Id, envelope: Id) -> bool {
        let (local, envelope) = (
            self.parts.locals.get(local),
            self.parts.envelopes.get(envelope),
        );
        (self.model.obsolete.iter()).any(|is_obsolete| is_obsolete(&local.state, &envelope.msg))
    }

    /// Whether the user's guards on timeouts (set with `due`) allow `timeout` to fire. Returns
    /// `None` if the model has no such guard.
    pub fn is_due(&self, running: &[Id], timeout: Id) -> Option<bool> {
        let (id, timer) = self.timer(timeout);
        (!self.model.due.is_empty()).then(|| self.model.is_due(&self.running(running), id, timer))
    }

    pub fn goals(&self, running: &[Id]) -> Goals {
        let (running, mut goals) = (self.running(running), Goals::default());
        for (index, liveness) in self.model.liveness.iter().enumerate() {
            match &liveness.trigger {
                _ if (liveness.goal)(&running) => {}
                Some(trigger) if !trigger(&running) => goals.idle |= 1 << index,
                _ => goals.pending |= 1 << index,
            }
        }
        goals
    }

    /// Evaluates each property whose bit is set in `open`. The actors in `down` count as crashed.
    ///
    /// Returns the result of Stateright's `within_boundary`, and the mask of the properties for
    /// which `state` is an example or a counterexample.
    pub fn evaluate(
        &mut self,
        (tuple, envelopes): (&[Id], &[Id]),
        down: &[usize],
        open: Mask,
    ) -> (bool, Mask) {
        let Self {
            model,
            properties,
            parts,
            evaluated,
            ..
        } = self;
        let mut ids = tuple.to_vec();
        ids[HISTORY + 1..LOCALS].fill(NONE);
        envelopes.iter().for_each(|id| parts.send(&mut ids, *id));
        let evaluate = |actors| {
            let state: State = Synchrony::unstable(actors);
            let witnessed =
                each(open).filter(|it| properties[*it].condition.is_shown_by(model, &state));
            let witnessed = witnessed.map(|index| 1 << index).sum();
            let is_within = Model::within_boundary(&*model.model, &state.actors);
            (state.actors, (is_within, witnessed))
        };
        let evaluated = evaluated.get_or_insert_with(|| Typed::new(parts, &ids, Kind::Duplicating));
        let has_copies = ids.len() < tuple.len() + envelopes.len();
        if down.is_empty() && !has_copies {
            return evaluated.lend(parts, &ids, evaluate);
        }
        let crashed = down
            .iter()
            .try_fold(evaluated.of(parts, &ids).clone(), |actors, actor| {
                (model.model).next_state(&actors, ActorModelAction::Crash((*actor).into()))
            });
        let mut actors = crashed.expect("a crash is always a step");
        if has_copies {
            let all = envelopes.iter().map(|id| parts.envelopes.get(*id).clone());
            actors.network = Network::new_unordered_nonduplicating(all);
        }
        evaluate(actors).1
    }

    /// Whether a step has set a timer to an unsupported duration, such as zero.
    pub fn is_refused(&self) -> bool {
        (self.model.durations.as_ref()).is_some_and(|it| it.refusal().is_some())
    }

    pub fn note(&self, mark: Mark, event: Event) {
        self.model.note(mark, &self.actions(event)[0]);
    }

    pub fn describe(&self, event: Event) -> String {
        self.model.model.format_action(&self.actions(event)[0])
    }
}
