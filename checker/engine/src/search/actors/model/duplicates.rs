//! Tells a message that has arrived from one that has yet to arrive, on an unordered network that
//! loses nothing.
//!
//! A duplicating network keeps every message. Stabilisation must deliver each message that has not
//! arrived since it was last sent. A duplicate may arrive, but need not.
//!
//! Stateright also keeps a message that its receiver ignores. Here, such a delivery is a step, and
//! the message has then arrived.

use stateright::actor::{ActorModelAction, Command, Envelope, Id, Network, Out};

use super::step::actor_of;
use super::types::{Action, CheckableActor, History};
use super::{PartialSynchrony, Phased, SetTimers, State, network};
use crate::search::erased::Key;

impl<S, T> Phased<S, T> {
    /// Whether the network holds a message that it need not deliver, although it loses none.
    pub(in crate::search::actors) fn has_duplicates(&self) -> bool {
        !self.arrived.is_empty()
    }
}

impl<A: CheckableActor, C, H: History> PartialSynchrony<A, C, H> {
    fn tracks_duplicates(&self) -> bool {
        self.tracks_arrivals && matches!(self.model.init_network, Network::UnorderedDuplicating(..))
    }

    /// Records a step of the actor `src` before stabilisation. `out` has the step's commands.
    pub(in crate::search::actors) fn note_arrivals(
        &self,
        state: &mut State<A, H>,
        (src, action): (Id, &Action<A>),
        out: &Out<A>,
    ) {
        if !self.tracks_duplicates() {
            return;
        }
        if let ActorModelAction::Deliver { src, dst, msg } = action.clone() {
            state.arrived.insert(Key::of(Envelope { src, dst, msg }));
        }
        for command in out.iter() {
            if let &Command::Send(dst, ref msg) = command {
                let msg = msg.clone();
                state.arrived.remove(&Key::of(Envelope { src, dst, msg }));
            }
        }
    }

    /// Like [`Self::note_arrivals`], for a step that Stateright has taken. Its state does not show
    /// a message that is sent again, so this function runs the handler once more.
    pub(super) fn note_arrivals_of_step(
        &self,
        before: &State<A, H>,
        action: &Action<A>,
        next: &mut State<A, H>,
    ) {
        if self.tracks_duplicates()
            && let Some(id) = actor_of(action)
        {
            let (actors, at) = (&before.actors, usize::from(id));
            let own = (&*actors.actor_states[at], &actors.actor_storages[at]);
            self.note_arrivals(next, (id, action), &self.react(id, own, action).out);
        }
    }

    /// If `action` delivers a message that has yet to arrive, and that a running actor ignores
    /// before stabilisation, returns the state in which it has arrived.
    pub(crate) fn after_ignoring(
        &self,
        state: &State<A, H>,
        action: &Action<A>,
    ) -> Option<State<A, H>> {
        let &ActorModelAction::Deliver { src, dst, ref msg } = action else {
            return None;
        };
        let at = usize::from(dst);
        if !self.tracks_arrivals || state.is_stable || state.actors.crashed.get(at) != Some(&false)
        {
            return None;
        }
        let old = &*state.actors.actor_states[at];
        if !Self::is_in_time(state, action)
            || !self.is_no_op(old, action, &self.react(dst, (old, &None), action))
        {
            return None;
        }
        let (mut next, msg) = (state.clone(), msg.clone());
        let envelope = Envelope { src, dst, msg };
        if !self.tracks_duplicates() {
            network::take(&mut next.actors.network, envelope)?;
        } else if !next.arrived.insert(Key::of(envelope)) {
            return None;
        }
        if let Some(clocks) = &mut next.clocks {
            self.note_ages(clocks, (dst, action), &SetTimers::new());
        }
        Some(next)
    }

    /// Removes the messages that have arrived from the network.
    pub(in crate::search::actors) fn omit_duplicates(state: &mut State<A, H>) {
        if let Network::UnorderedDuplicating(in_flight, _) = &mut state.actors.network {
            for envelope in &state.arrived {
                in_flight.remove(envelope.revealed::<Envelope<A::Msg>>());
            }
        }
    }
}
