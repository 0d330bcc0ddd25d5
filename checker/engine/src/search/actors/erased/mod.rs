//! Erases the types of an actor model.
//!
//! The result is an `ActorModel` again, whose values are behind trait objects. They compare, hash
//! and print as the typed values do, so both models have the same runs and the same reports. Only
//! the conversions in this folder are compiled for each model.

use std::any::Any;
use std::borrow::Cow;
use std::sync::{Arc, OnceLock};

use stateright::actor::{
    Actor, ActorModel, ActorModelAction, ActorModelState, Command, Envelope, Id, Out,
};

use super::model::types::{self, CheckableActor, History, Starter, Wrapper};
use super::model::{self, PartialSynchrony};
use crate::search::erased::{ErasedState, Key};
use crate::search::strays::Strays;

mod declarations;
mod defaults;
mod renaming;
mod scopes;
mod values;

pub use declarations::Canonical;
pub(crate) use declarations::{
    erased_canonical, erased_fairness, erased_representative, phased_representative,
};
pub use defaults::Assumed;
pub use renaming::Renumbering;
pub use scopes::{RoundHints, Scopes, Split};
use values::{erased_commands, map_network, stepped, with_revealed};

pub type ErasedActors = ActorModel<ErasedActor, ErasedActor, ErasedState>;
pub type ActorsState = ActorModelState<ErasedActor, ErasedState>;
pub type Synchrony = PartialSynchrony<ErasedActor, ErasedActor, ErasedState>;
pub type State = model::State<ErasedActor, ErasedState>;
pub type Action = types::Action<ErasedActor>;

/// The user's code in an `ActorModel`.
trait Handlers: Send + Sync {
    fn name(&self, index: usize) -> String;
    fn start(
        &self,
        id: Id,
        storage: Option<&ErasedState>,
        out: &mut Out<ErasedActor>,
    ) -> ErasedState;
    fn handle(
        &self,
        id: Id,
        state: &mut Cow<ErasedState>,
        input: Input<'_>,
        out: &mut Out<ErasedActor>,
    );
    fn record(
        &self,
        is_received: bool,
        history: &ErasedState,
        envelope: Envelope<&Key>,
    ) -> Option<ErasedState>;
    fn is_within(&self, state: &ActorsState) -> bool;
}

enum Input<'a> {
    Message(Id, &'a Key),
    Timeout(&'a Key),
    Random(&'a Key),
}

impl<A: CheckableActor, C: Send + Sync, H: History + 'static> Handlers for ActorModel<A, C, H> {
    fn name(&self, index: usize) -> String {
        self.actors[index].name()
    }

    fn start(
        &self,
        id: Id,
        storage: Option<&ErasedState>,
        out: &mut Out<ErasedActor>,
    ) -> ErasedState {
        let (storage, mut own) = (storage.map(ErasedState::revealed).cloned(), Out::new());
        let state = self.actors[usize::from(id)].on_start(id, &storage, &mut own);
        erased_commands(own, out);
        ErasedState::new(state)
    }

    fn handle(
        &self,
        id: Id,
        state: &mut Cow<ErasedState>,
        input: Input<'_>,
        out: &mut Out<ErasedActor>,
    ) {
        let actor = &self.actors[usize::from(id)];
        stepped(state, out, |state, out| match input {
            Input::Message(src, it) => actor.on_msg(id, state, src, it.cloned(), out),
            Input::Timeout(it) => actor.on_timeout(id, state, it.revealed(), out),
            Input::Random(it) => actor.on_random(id, state, it.revealed(), out),
        });
    }

    fn record(
        &self,
        is_received: bool,
        history: &ErasedState,
        Envelope { src, dst, msg }: Envelope<&Key>,
    ) -> Option<ErasedState> {
        let record = match is_received {
            true => self.record_msg_in,
            false => self.record_msg_out,
        };
        let msg = msg.revealed();
        record(&self.cfg, history.revealed(), Envelope { src, dst, msg }).map(ErasedState::new)
    }

    fn is_within(&self, state: &ActorsState) -> bool {
        with_revealed(state, &|it| (self.within_boundary)(&self.cfg, it))
    }
}

/// The actor with this index in a typed model. It also serves as the erased model's `cfg`.
pub struct ErasedActor {
    handlers: Arc<dyn Handlers>,
    index: usize,
    /// The number of actors in the model.
    count: usize,
    strays: Arc<Strays>,
    /// The `Debug` text of the first timer that any actor of the model has given a duration.
    first_timer_with_duration: Arc<OnceLock<String>>,
    wrapper: Option<Wrapper<Self>>,
    starter: Option<Starter<Self>>,
}

impl ErasedActor {
    /// Whether a wrapper, such as a disk that loses writes, takes the actor's steps.
    pub(crate) fn is_wrapped(&self) -> bool {
        self.wrapper.is_some()
    }

    /// What all actors of the model have sent to other ids.
    pub(crate) fn strays(&self) -> &Strays {
        &self.strays
    }

    fn note_commands(&self, id: Id, out: &Out<Self>) {
        for command in out.iter() {
            match command {
                Command::Send(to, message) => self.strays.note(self.count, id, *to, message),
                Command::SetTimer(timer, range) if !range.start.max(range.end).is_zero() => {
                    let first = &self.first_timer_with_duration;
                    first.get_or_init(|| format!("{timer:?}"));
                }
                _ => {}
            }
        }
    }

    fn handle(&self, id: Id, state: &mut Cow<ErasedState>, input: Input<'_>, out: &mut Out<Self>) {
        let Some(wrapper) = &self.wrapper else {
            self.handlers.handle(id, state, input, out);
            return self.note_commands(id, out);
        };
        let action = match input {
            Input::Message(src, msg) => {
                let (dst, msg) = (id, msg.clone());
                ActorModelAction::Deliver { src, dst, msg }
            }
            Input::Timeout(timer) => ActorModelAction::Timeout(id, timer.clone()),
            Input::Random(random) => {
                let (actor, key, random) = (id, String::new(), random.clone());
                ActorModelAction::SelectRandom { actor, key, random }
            }
        };
        let (own, mut hidden) = state.split();
        let mut own = Cow::Borrowed(&own);
        wrapper(self, &mut hidden, &mut own, action, out);
        self.note_commands(id, out);
        let next = own.into_owned().with_hidden(hidden);
        if next != **state {
            *state = Cow::Owned(next);
        }
    }
}

impl Actor for ErasedActor {
    type Msg = Key;
    type Timer = Key;
    type Random = Key;
    type State = ErasedState;
    type Storage = ErasedState;

    fn on_start(&self, id: Id, storage: &Option<ErasedState>, out: &mut Out<Self>) -> ErasedState {
        let mut hidden = None;
        let state = match &self.starter {
            Some(starter) => starter(self, id, &mut hidden, storage, out),
            None => self.handlers.start(id, storage.as_ref(), out),
        };
        self.note_commands(id, out);
        state.with_hidden(hidden)
    }

    fn on_msg(&self, id: Id, state: &mut Cow<ErasedState>, src: Id, msg: Key, out: &mut Out<Self>) {
        self.handle(id, state, Input::Message(src, &msg), out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<ErasedState>, timer: &Key, out: &mut Out<Self>) {
        self.handle(id, state, Input::Timeout(timer), out);
    }

    fn on_random(&self, id: Id, state: &mut Cow<ErasedState>, random: &Key, out: &mut Out<Self>) {
        self.handle(id, state, Input::Random(random), out);
    }

    fn name(&self) -> String {
        self.handlers.name(self.index)
    }
}

/// The actors' states and the history.
pub(crate) fn split(state: &ActorsState) -> (Vec<&dyn Any>, &dyn Any) {
    let states = state.actor_states.iter().map(|it| it.as_any());
    (states.collect(), state.history.as_any())
}

fn erased_model<A: CheckableActor, C: Send + Sync + 'static, H: History + 'static>(
    model: &Arc<ActorModel<A, C, H>>,
    wrapper: Option<Wrapper<ErasedActor>>,
    starter: Option<Starter<ErasedActor>>,
) -> ErasedActors {
    let count = model.actors.len();
    let strays = Arc::<Strays>::default();
    for it in model.init_network.iter_deliverable() {
        strays.note(count, it.src, it.dst, it.msg);
    }
    let first_timer_with_duration = Arc::default();
    let actor = |index| ErasedActor {
        handlers: Arc::clone(model) as _,
        index,
        count,
        strays: Arc::clone(&strays),
        first_timer_with_duration: Arc::clone(&first_timer_with_duration),
        wrapper: wrapper.clone(),
        starter: starter.clone(),
    };
    ActorModel {
        actors: (0..count).map(actor).collect(),
        cfg: actor(0),
        init_history: ErasedState::new(model.init_history.clone()),
        init_network: map_network(&model.init_network, |it| Key::of(it.clone())),
        lossy_network: model.lossy_network,
        max_crashes: model.max_crashes,
        properties: Vec::new(),
        record_msg_in: |cfg, history, it| cfg.handlers.record(true, history, it),
        record_msg_out: |cfg, history, it| cfg.handlers.record(false, history, it),
        within_boundary: |cfg, state| cfg.handlers.is_within(state),
    }
}

/// A copy of `model` in which a wrapper takes the steps of every actor.
pub(crate) fn wrapped(
    model: &ErasedActors,
    wrapper: &Wrapper<ErasedActor>,
    starter: &Starter<ErasedActor>,
) -> ErasedActors {
    let wrapped = |actor: &ErasedActor| ErasedActor {
        handlers: Arc::clone(&actor.handlers),
        index: actor.index,
        count: actor.count,
        strays: Arc::clone(&actor.strays),
        first_timer_with_duration: Arc::clone(&actor.first_timer_with_duration),
        wrapper: Some(Arc::clone(wrapper)),
        starter: Some(Arc::clone(starter)),
    };
    ActorModel {
        actors: model.actors.iter().map(wrapped).collect(),
        cfg: wrapped(&model.cfg),
        init_history: model.init_history.clone(),
        init_network: model.init_network.clone(),
        properties: Vec::new(),
        ..*model
    }
}
