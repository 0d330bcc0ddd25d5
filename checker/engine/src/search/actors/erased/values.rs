//! Converts commands, actions and states between their typed and their erased form.

use std::any::Any;
use std::borrow::Cow;
use std::cell::RefCell;
use std::hash::Hash;
use std::sync::Arc;

use stateright::actor::{
    Actor, ActorModelAction, ActorModelState, Command, Envelope, Network, Out, RandomChoices,
    Timers,
};

use super::{Action, ActorsState, ErasedActor};
use crate::search::actors::model::types::{self, CheckableActor, History};
use crate::search::erased::{ErasedState, Key};

pub fn erased_commands<A: CheckableActor>(typed: Out<A>, out: &mut Out<ErasedActor>) {
    for command in typed {
        match command {
            Command::Send(to, message) => out.send(to, Key::of(message)),
            Command::SetTimer(timer, range) => out.set_timer(Key::of(timer), range),
            Command::CancelTimer(timer) => out.cancel_timer(Key::of(timer)),
            Command::ChooseRandom(key, all) => {
                out.choose_random(key, all.into_iter().map(Key::of).collect())
            }
            Command::Save(storage) => out.save(ErasedState::new(storage)),
        }
    }
}

/// Runs a typed `handler` on an erased state.
pub fn stepped<A: CheckableActor, T>(
    state: &mut Cow<ErasedState>,
    out: &mut Out<ErasedActor>,
    handler: impl FnOnce(&mut Cow<A::State>, &mut Out<A>) -> T,
) -> T {
    let (mut typed, mut commands) = (Cow::Borrowed(state.revealed()), Out::new());
    let result = handler(&mut typed, &mut commands);
    if let Cow::Owned(next) = typed {
        *state = Cow::Owned(ErasedState::new(next));
    }
    erased_commands(commands, out);
    result
}

pub fn revealed_action<A: CheckableActor>(action: &Action) -> types::Action<A> {
    use ActorModelAction::{Crash, Deliver, Drop, Recover, SelectRandom, Timeout};
    match *action {
        Deliver { src, dst, ref msg } => {
            let msg = msg.cloned();
            Deliver { src, dst, msg }
        }
        Drop(ref it) => Drop(map_envelope(it, Key::cloned)),
        Timeout(id, ref timer) => Timeout(id, timer.cloned()),
        Crash(id) => Crash(id),
        Recover(id) => Recover(id),
        SelectRandom {
            actor,
            ref key,
            ref random,
        } => {
            let (key, random) = (key.clone(), random.cloned());
            SelectRandom { actor, key, random }
        }
    }
}

pub fn map_envelope<M, N>(envelope: &Envelope<M>, convert: fn(&M) -> N) -> Envelope<N> {
    let (src, dst, msg) = (envelope.src, envelope.dst, convert(&envelope.msg));
    Envelope { src, dst, msg }
}

pub fn map_network<M: Eq + Hash, N: Eq + Hash>(
    network: &Network<M>,
    convert: fn(&M) -> N,
) -> Network<N> {
    let envelope = |it| map_envelope(it, convert);
    match network {
        Network::UnorderedDuplicating(set, last) => Network::UnorderedDuplicating(
            set.iter().map(envelope).collect(),
            last.as_ref().map(envelope),
        ),
        Network::UnorderedNonDuplicating(bag) => {
            Network::UnorderedNonDuplicating(bag.iter().map(|it| (envelope(it.0), *it.1)).collect())
        }
        Network::Ordered(links) => {
            // Unlike `collect`, `extend` does not compile a sort.
            let mut all = std::collections::BTreeMap::new();
            all.extend(
                links
                    .iter()
                    .map(|it| (*it.0, it.1.iter().map(convert).collect())),
            );
            Network::Ordered(all)
        }
    }
}

fn map_timers<T: Eq + Hash, U: Eq + Hash>(timers: &Timers<T>, convert: fn(&T) -> U) -> Timers<U> {
    let mut all = Timers::new();
    timers.iter().for_each(|it| _ = all.set(convert(it)));
    all
}

fn map_choices<R, S>(choices: &RandomChoices<R>, convert: fn(&R) -> S) -> RandomChoices<S> {
    let all = choices.map.iter();
    let all = all.map(|it| (it.0.clone(), it.1.iter().map(convert).collect()));
    RandomChoices { map: all.collect() }
}

/// A state with `count` actors, whose own states are still missing.
fn blank<A: Actor, H>(count: usize, history: H) -> ActorModelState<A, H> {
    ActorModelState {
        actor_states: Vec::new(),
        network: Network::Ordered(Default::default()),
        timers_set: vec![Timers::new(); count],
        random_choices: vec![RandomChoices::default(); count],
        crashed: vec![false; count],
        history,
        actor_storages: vec![None; count],
    }
}

pub fn erased_state<A: CheckableActor, H: History + 'static>(
    typed: &ActorModelState<A, H>,
) -> ActorsState {
    let mut state: ActorsState =
        blank(typed.crashed.len(), ErasedState::new(typed.history.clone()));
    state.network = map_network(&typed.network, |it| Key::of(it.clone()));
    state.crashed.clone_from(&typed.crashed);
    for (at, own) in typed.actor_states.iter().enumerate() {
        let own = ErasedState::new(A::State::clone(own));
        state.actor_states.push(Arc::new(own));
        state.timers_set[at] = map_timers(&typed.timers_set[at], |it| Key::of(it.clone()));
        state.random_choices[at] = map_choices(&typed.random_choices[at], |it| Key::of(it.clone()));
        state.actor_storages[at] = typed.actor_storages[at].clone().map(ErasedState::new);
    }
    state
}

/// One state in both forms. Consecutive states differ little, so an update converts only the parts
/// that differ.
pub struct Revealed<A: Actor, H> {
    pub typed: ActorModelState<A, H>,
    erased: ActorsState,
}

/// Copies `new` to `old` unless they are the same, and returns whether it did.
fn replaces<T: Clone>(old: &mut T, new: &T, is_same: impl Fn(&T, &T) -> bool) -> bool {
    (!is_same(old, new)).then(|| old.clone_from(new)).is_some()
}

impl<A: CheckableActor, H: History + 'static> Revealed<A, H> {
    pub fn new(state: &ActorsState) -> Self {
        let mut own = Self {
            typed: blank(state.crashed.len(), state.history.cloned()),
            erased: blank(state.crashed.len(), state.history.clone()),
        };
        own.typed.actor_states = state.actor_states.iter().map(|it| it.shared()).collect();
        own.update(state);
        own
    }

    fn update(&mut self, new: &ActorsState) {
        let Self { typed, erased: old } = self;
        typed.crashed.copy_from_slice(&new.crashed);
        if replaces(&mut old.history, &new.history, ErasedState::is) {
            typed.history.clone_from(new.history.revealed());
        }
        if replaces(&mut old.network, &new.network, PartialEq::eq) {
            typed.network = map_network(&new.network, Key::cloned);
        }
        for (at, own) in new.actor_states.iter().enumerate() {
            if !std::ptr::addr_eq(&*typed.actor_states[at], own.as_any()) {
                typed.actor_states[at] = own.shared();
            }
            let (timers, choices) = (&new.timers_set[at], &new.random_choices[at]);
            if replaces(&mut old.timers_set[at], timers, |a, b| {
                a.iter().eq(b.iter())
            }) {
                typed.timers_set[at] = map_timers(timers, Key::cloned);
            }
            if replaces(&mut old.random_choices[at], choices, PartialEq::eq) {
                typed.random_choices[at] = map_choices(choices, Key::cloned);
            }
            let storage = &new.actor_storages[at];
            if replaces(&mut old.actor_storages[at], storage, |a, b| {
                a.iter().zip(b).any(|(a, b)| a.is(b))
            }) {
                typed.actor_storages[at] = storage.as_ref().map(ErasedState::cloned);
            }
        }
    }
}

thread_local! {
    /// The [`Revealed`] states that this thread has last used. A step property needs two.
    static SPARE: RefCell<Vec<Box<dyn Any>>> = const { RefCell::new(Vec::new()) };
}

/// Evaluates a predicate of the typed model, such as its boundary, in an erased state.
pub fn with_revealed<A: CheckableActor, H: History + 'static>(
    state: &ActorsState,
    holds: &dyn Fn(&ActorModelState<A, H>) -> bool,
) -> bool {
    let spare = SPARE.with_borrow_mut(Vec::pop);
    let mut own = match spare.map(|it| it.downcast::<Revealed<A, H>>()) {
        Some(Ok(it)) if it.typed.crashed.len() == state.crashed.len() => it,
        _ => Box::new(Revealed::new(state)),
    };
    own.update(state);
    let result = holds(&own.typed);
    SPARE.with_borrow_mut(|it| it.push(own));
    result
}
