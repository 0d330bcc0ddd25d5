//! Tells a duplicate from a message that has yet to arrive.
//!
//! A duplicating network keeps every message. If it also loses none, stabilisation must deliver
//! each message that has not arrived since it was last sent. A duplicate may arrive, but need not.

use stateright::actor::{ActorModelAction, Command, Envelope, Id, Network, Out};

use super::step::actor_of;
use super::types::{Action, CheckableActor, History};
use super::{PartialSynchrony, Phased, State};
use crate::search::erased::Key;

impl<S, T> Phased<S, T> {
    /// Whether the network holds a message that it need not deliver, although it loses none.
    pub(in crate::search::actors) fn has_duplicates(&self) -> bool {
        !self.arrived.is_empty()
    }
}

impl<A: CheckableActor, C, H: History> PartialSynchrony<A, C, H> {
    /// A lossy network can drop a duplicate instead.
    fn tracks_arrivals(&self) -> bool {
        !self.is_lossy() && matches!(self.model.init_network, Network::UnorderedDuplicating(..))
    }

    /// Records a step of the actor `src` before stabilisation. `out` has the step's commands.
    pub(in crate::search::actors) fn note_arrivals(
        &self,
        state: &mut State<A, H>,
        (src, action): (Id, &Action<A>),
        out: &Out<A>,
    ) {
        if !self.tracks_arrivals() {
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
        if self.stabilises
            && self.tracks_arrivals()
            && let Some(id) = actor_of(action)
        {
            let (actors, at) = (&before.actors, usize::from(id));
            let own = (&*actors.actor_states[at], &actors.actor_storages[at]);
            self.note_arrivals(next, (id, action), &self.react(id, own, action).out);
        }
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
