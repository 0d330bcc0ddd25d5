//! Interns the parts of an `ActorModelState`: each actor's local state, the history variable and
//! each message. A global state can then be stored as a list of ids.

use std::hash::{Hash, Hasher};
use std::iter::repeat_n;
use std::sync::Arc;

use derive_where::derive_where;
use stateright::actor::{
    Actor, ActorModelAction, ActorModelState, Envelope, Network, RandomChoices, Timers,
};

use super::network::{HISTORY, Kind, LAST_DELIVERED, LOCALS, NONE};
use super::table::{Id, Mirror, Table};
use crate::search::actors::model::span::Span;
use crate::search::actors::model::types::{Action, History};

/// One actor's part of a global state.
#[derive_where(Clone, Hash, PartialEq)]
pub struct Local<A: Actor> {
    pub actor: usize,
    pub state: Arc<A::State>,
    pub timers: Timers<A::Timer>,
    pub is_crashed: bool,
    pub choices: RandomChoices<A::Random>,
    pub storage: Option<A::Storage>,
    /// The minimum and maximum duration of each timer, sorted by timer. Empty in an untimed model.
    pub spans: Vec<(A::Timer, Span)>,
}

impl<A: Actor> Local<A> {
    pub fn of<H>(state: &ActorModelState<A, H>, actor: usize) -> Self {
        Self {
            actor,
            state: Arc::clone(&state.actor_states[actor]),
            timers: state.timers_set[actor].clone(),
            is_crashed: state.crashed[actor],
            choices: state.random_choices[actor].clone(),
            storage: state.actor_storages[actor].clone(),
            spans: Vec::new(),
        }
    }

    /// Lists the actor's crash or recovery action, then its timeouts, then its random choices.
    pub fn actions(&self) -> Vec<Action<A>> {
        let actor = self.actor.into();
        let mut actions = vec![match self.is_crashed {
            true => ActorModelAction::Recover(actor),
            false => ActorModelAction::Crash(actor),
        }];
        for timer in self.timers.iter() {
            actions.push(ActorModelAction::Timeout(actor, timer.clone()));
        }
        for (key, options) in &self.choices.map {
            for random in options.iter().cloned() {
                let key = key.clone();
                actions.push(ActorModelAction::SelectRandom { actor, key, random });
            }
        }
        actions
    }
}

#[derive_where(Default)]
pub struct Tables<A: Actor, H: History> {
    locals: Arc<Table<Local<A>>>,
    histories: Arc<Table<H>>,
    envelopes: Arc<Table<Envelope<A::Msg>>>,
    actions: Arc<Table<Action<A>>>,
}

/// One thread's copies of the shared interning tables. Reading a copy needs no lock.
#[derive_where(Clone)]
pub struct Mirrors<A: Actor, H> {
    pub locals: Mirror<Local<A>>,
    pub histories: Mirror<H>,
    pub envelopes: Mirror<Envelope<A::Msg>>,
    /// The actions that involve no message: crashes, recoveries, timeouts and random choices.
    pub actions: Mirror<Action<A>>,
    pub network: Kind,
    /// A state is encoded as a list of ids. The messages in flight come last, from this index on.
    pub in_flight: usize,
}

impl<A: Actor, H: History> Mirrors<A, H> {
    pub fn new(tables: &Tables<A, H>, network: Kind, actors: usize) -> Self {
        Self {
            locals: Mirror::of(&tables.locals),
            histories: Mirror::of(&tables.histories),
            envelopes: Mirror::of(&tables.envelopes),
            actions: Mirror::of(&tables.actions),
            network,
            in_flight: LOCALS + actors,
        }
    }

    /// Makes the values that other threads have interned visible to this thread.
    pub fn update(&mut self) {
        self.locals.update();
        self.histories.update();
        self.envelopes.update();
        self.actions.update();
    }

    #[inline]
    pub fn sort_key(&self, envelope: Id) -> u128 {
        match self.network {
            Kind::Ordered => {
                let Envelope { src, dst, .. } = self.envelopes.get(envelope);
                (usize::from(*src) as u128) << 64 | usize::from(*dst) as u128
            }
            Kind::Duplicating | Kind::NonDuplicating => self.envelopes.hash(envelope),
        }
    }

    #[inline]
    pub fn send(&self, state: &mut Vec<Id>, envelope: Id) {
        (self.network).send(state, self.in_flight, envelope, |it| self.sort_key(it));
    }

    /// Lists the messages in flight, including duplicates. Avoids Stateright's `iter_all`, which
    /// never terminates on an ordered network.
    pub fn copies(&mut self, network: &Network<A::Msg>) -> Vec<Id> {
        let mut ids = Vec::new();
        let mut add =
            |envelope, count| ids.extend(repeat_n(self.envelopes.intern(envelope), count));
        match network {
            Network::UnorderedDuplicating(set, _) => set.iter().for_each(|it| add(it.clone(), 1)),
            Network::UnorderedNonDuplicating(bag) => {
                bag.iter().for_each(|(it, count)| add(it.clone(), *count));
            }
            Network::Ordered(links) => {
                for (&(src, dst), queue) in links {
                    (queue.iter().cloned()).for_each(|msg| add(Envelope { src, dst, msg }, 1));
                }
            }
        }
        ids
    }

    pub fn ids_of(&mut self, typed: &ActorModelState<A, H>) -> Vec<Id> {
        let mut state = vec![self.histories.intern(typed.history.clone()), NONE];
        if let Network::UnorderedDuplicating(_, Some(last)) = &typed.network {
            state[LAST_DELIVERED] = self.envelopes.intern(last.clone());
        }
        for actor in 0..typed.actor_states.len() {
            state.push(self.locals.intern(Local::of(typed, actor)));
        }
        for envelope in self.copies(&typed.network) {
            self.send(&mut state, envelope);
        }
        state
    }
}

/// Hashes the values that a state's ids refer to. A hash of the ids themselves would not be
/// reproducible, because ids depend on the order in which threads intern the values.
pub struct Contents<'a, A: Actor, H>(pub &'a Mirrors<A, H>, pub &'a [Id]);

impl<A: Actor, H: History> Hash for Contents<'_, A, H> {
    #[inline]
    fn hash<S: Hasher>(&self, hasher: &mut S) {
        let Self(parts, state) = *self;
        hasher.write_u128(parts.histories.hash(state[HISTORY]));
        hasher.write_u128(match state[LAST_DELIVERED] {
            NONE => 1,
            last => parts.envelopes.hash(last),
        });
        for &local in &state[LOCALS..parts.in_flight] {
            hasher.write_u128(parts.locals.hash(local));
        }
        for &envelope in &state[parts.in_flight..] {
            hasher.write_u128(parts.envelopes.hash(envelope));
        }
    }
}
