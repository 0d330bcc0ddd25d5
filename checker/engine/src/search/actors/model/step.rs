//! Defines an actor's step after stabilisation. The searches, the replay and the sampler all take
//! their steps here, and differ only in which steps they choose. Walks take their earlier steps
//! here too.
//!
//! A step has the effects of `ActorModel::next_state`. It also keeps what Stateright discards: the
//! timers' durations, and the order of the sends.

use std::borrow::Cow;
use std::rc::Rc;
use std::sync::Arc;

use itertools::Itertools;
use stateright::actor::{
    Actor, ActorModelAction, Command, Envelope, Id, Network, Out, RandomChoices, Timers,
    is_no_op_with_timer,
};

use super::types::{Action, CheckableActor, History};
use super::{PartialSynchrony, SetTimers, State, network};

/// The result of a handler.
pub struct Reaction<A: Actor> {
    /// The new state, if it differs from the old one.
    state: Option<Arc<A::State>>,
    /// Whether the handler has called `Cow::to_mut`, which Stateright counts as a change.
    is_touched: bool,
    pub out: Out<A>,
}

impl<A: Actor> Reaction<A> {
    pub fn of(old: &A::State, handler: impl FnOnce(&mut Cow<A::State>, &mut Out<A>)) -> Self {
        let (mut state, mut out) = (Cow::Borrowed(old), Out::new());
        handler(&mut state, &mut out);
        let is_touched = matches!(state, Cow::Owned(_));
        let state = (is_touched && *state != *old).then(|| Arc::new(state.into_owned()));
        Self {
            state,
            is_touched,
            out,
        }
    }

    pub fn state(&self) -> Option<&A::State> {
        self.state.as_deref()
    }
}

/// Calls an actor's handler, or looks up its result.
pub type React<'a, A> = &'a mut dyn FnMut(Id, &<A as Actor>::State, &Action<A>) -> Rc<Reaction<A>>;

/// One actor's part of a state.
pub struct Own<'a, A: Actor> {
    pub state: &'a mut Arc<A::State>,
    pub timers: &'a mut Timers<A::Timer>,
    pub choices: &'a mut RandomChoices<A::Random>,
    pub storage: &'a mut Option<A::Storage>,
}

#[derive_where::derive_where(Default)]
pub struct Effects<A: Actor> {
    pub sent: Vec<Envelope<A::Msg>>,
    /// The timers that the step starts. Empty if the model ignores durations.
    pub set: SetTimers<A::Timer>,
    /// Whether the actor's state or the history has changed, or the actor has crashed.
    pub has_changed: bool,
}

pub fn actor_of<M, T, R>(action: &ActorModelAction<M, T, R>) -> Option<Id> {
    match *action {
        ActorModelAction::Deliver { dst: id, .. }
        | ActorModelAction::Timeout(id, _)
        | ActorModelAction::Crash(id)
        | ActorModelAction::Recover(id)
        | ActorModelAction::SelectRandom { actor: id, .. } => Some(id),
        ActorModelAction::Drop(_) => None,
    }
}

impl<A: CheckableActor, C, H: History> PartialSynchrony<A, C, H> {
    /// Runs the handler for `action`. Only a recovery reads `storage`.
    pub(crate) fn react(
        &self,
        id: Id,
        (old, storage): (&A::State, &Option<A::Storage>),
        action: &Action<A>,
    ) -> Reaction<A> {
        let actor = &self.model.actors[usize::from(id)];
        Reaction::of(old, |state, out| match action {
            ActorModelAction::Deliver { src, msg, .. } => {
                actor.on_msg(id, state, *src, msg.clone(), out)
            }
            ActorModelAction::Timeout(_, timer) => actor.on_timeout(id, state, timer, out),
            ActorModelAction::SelectRandom { random, .. } => {
                actor.on_random(id, state, random, out)
            }
            ActorModelAction::Recover(_) => *state = Cow::Owned(actor.on_start(id, storage, out)),
            ActorModelAction::Crash(_) | ActorModelAction::Drop(_) => {}
        })
    }

    /// Whether Stateright skips the step. With durations, a timeout that only restarts its timer
    /// counts as a step, so that time can advance.
    pub(crate) fn is_no_op(&self, old: &A::State, action: &Action<A>, it: &Reaction<A>) -> bool {
        !it.is_touched
            && match action {
                ActorModelAction::Deliver { .. } => {
                    it.out.is_empty() && !matches!(self.model.init_network, Network::Ordered(_))
                }
                ActorModelAction::Timeout(_, timer) => {
                    self.durations.is_none()
                        && is_no_op_with_timer(&Cow::Borrowed(old), &it.out, timer)
                }
                _ => false,
            }
    }

    /// Applies a reaction to the actor `src`. `cause` is `None` if the timer of its `Host` has
    /// fired.
    pub(crate) fn carry_out(
        &self,
        (src, own): (Id, Own<'_, A>),
        cause: Option<&Action<A>>,
        reaction: &Reaction<A>,
    ) -> Effects<A> {
        let mut effects = Effects::default();
        match cause {
            Some(ActorModelAction::Timeout(_, timer)) => _ = own.timers.cancel(timer),
            Some(ActorModelAction::SelectRandom { key, .. }) => _ = own.choices.remove(key),
            Some(ActorModelAction::Crash(_) | ActorModelAction::Recover(_)) => {
                (*own.timers, *own.choices) = Default::default()
            }
            _ => {}
        }
        if let Some(state) = &reaction.state {
            (*own.state, effects.has_changed) = (Arc::clone(state), true);
        }
        for command in reaction.out.iter() {
            match command {
                &Command::Send(dst, ref msg) => {
                    let msg = msg.clone();
                    effects.sent.push(Envelope { src, dst, msg });
                }
                Command::SetTimer(timer, _) => _ = own.timers.set(timer.clone()),
                Command::CancelTimer(timer) => _ = own.timers.cancel(timer),
                Command::ChooseRandom(key, all) if all.is_empty() => _ = own.choices.remove(key),
                Command::ChooseRandom(key, all) => own.choices.insert(key.clone(), all.clone()),
                Command::Save(storage) => *own.storage = Some(storage.clone()),
            }
        }
        if self.durations.is_some() {
            effects.set = self.timers_in(&reaction.out);
        }
        effects
    }

    /// Like [`Self::carry_out`], but also updates the history, the network and the clocks.
    pub(crate) fn apply(
        &self,
        state: &mut State<A, H>,
        (id, cause): (Id, Option<&Action<A>>),
        reaction: &Reaction<A>,
    ) -> Effects<A> {
        let (model, actors, at) = (&self.model, &mut state.actors, usize::from(id));
        let own = Own {
            state: &mut actors.actor_states[at],
            timers: &mut actors.timers_set[at],
            choices: &mut actors.random_choices[at],
            storage: &mut actors.actor_storages[at],
        };
        let mut effects = self.carry_out((id, own), cause, reaction);
        let received = match cause {
            Some(ActorModelAction::Deliver { src, msg, .. }) => {
                Some((model.record_msg_in, *src, id, msg))
            }
            _ => None,
        };
        let sent = (effects.sent.iter()).map(|it| (model.record_msg_out, id, it.dst, &it.msg));
        for (record, src, dst, msg) in received.into_iter().chain(sent) {
            if state.has_history
                && let Some(next) = record(&model.cfg, &actors.history, Envelope { src, dst, msg })
            {
                (actors.history, effects.has_changed) = (next, true);
            }
        }
        (effects.sent.iter()).for_each(|it| network::send(&mut actors.network, it.clone()));
        if let Some(clocks) = &mut state.clocks {
            (clocks.timers)
                .retain(|it, _| it.0 != id || actors.timers_set[at].iter().contains(&it.1));
            for (timer, span) in &effects.set {
                (clocks.timers).insert((id, timer.clone()), self.durations().clock(*span));
            }
            if let Some(action) = cause {
                self.note_ages(clocks, (id, action), &effects.set);
            }
        }
        if matches!(cause, Some(ActorModelAction::Crash(_))) {
            (actors.crashed[at], effects.has_changed) = (true, true);
            self.skip_absent_receivers(state);
        }
        effects
    }

    /// Lets an actor handle `action`. A message that its receiver ignores or cannot receive has no
    /// effect. Neither has a timeout that only restarts its timer, but it uses up that timer's turn.
    pub(super) fn handle(
        &self,
        state: &mut State<A, H>,
        action: &Action<A>,
        react: React<'_, A>,
    ) -> Option<Effects<A>> {
        let (id, actors) = (actor_of(action)?, &state.actors);
        let is_lost =
            matches!(action, ActorModelAction::Deliver { src, .. } if self.is_broken(*src, id));
        if is_lost || actors.crashed.get(usize::from(id)) != Some(&false) {
            return matches!(action, ActorModelAction::Deliver { .. }).then(Effects::default);
        }
        let old = &actors.actor_states[usize::from(id)];
        let reaction = react(id, old, action);
        if self.is_no_op(old, action, &reaction) {
            return Some(Effects::default());
        }
        Some(self.apply(state, (id, Some(action)), &reaction))
    }

    /// Takes a step that no clock causes. A delivery needs its message to be in flight.
    pub(crate) fn stable_step(
        &self,
        state: &mut State<A, H>,
        action: &Action<A>,
        react: React<'_, A>,
    ) -> Option<Effects<A>> {
        if let ActorModelAction::Deliver { src, dst, msg } = action.clone() {
            network::take(&mut state.actors.network, Envelope { src, dst, msg })?;
        }
        self.handle(state, action, react)
    }
}
