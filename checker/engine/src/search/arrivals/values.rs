//! Reads the network of an `ActorModel` whose types are known.

use std::marker::PhantomData;

use stateright::Model;
use stateright::actor::{ActorModel, ActorModelAction, ActorModelState, Envelope, Network};

use crate::search::actors::{Action, CheckableActor, History};
use crate::search::erased::{
    ErasedAction, ErasedModel, ErasedState, Identify, Reader, erased_action,
};

/// Reads the values of the model `M`.
pub struct ByValue<M>(pub PhantomData<fn(M)>);

fn envelope<A: CheckableActor>(delivery: &ErasedAction) -> Option<Envelope<A::Msg>> {
    match delivery.cloned::<Action<A>>() {
        ActorModelAction::Deliver { src, dst, msg } => Some(Envelope { src, dst, msg }),
        _ => None,
    }
}

impl<A: CheckableActor, C: Send + Sync + 'static, H: History + 'static> Reader
    for ByValue<ActorModel<A, C, H>>
{
    fn key(&self, _: &ErasedAction, id: u64) -> Option<u64> {
        Some(id)
    }

    fn sent(
        &self,
        model: &ErasedModel,
        (state, action): (&ErasedState, &ErasedAction),
        identify: &Identify,
    ) -> Option<Vec<u64>> {
        // A step on an empty network leaves exactly its own messages there.
        let mut emptied: ActorModelState<A, H> = state.cloned();
        emptied.network = Network::new_unordered_duplicating([]);
        let next = model.next_state(&ErasedState::new(emptied), action.clone())?;
        let mut keys = Vec::new();
        for sent in next.revealed::<ActorModelState<A, H>>().network.iter_all() {
            let Envelope { src, dst, msg } = sent.to_cloned_msg();
            let delivery: Action<A> = ActorModelAction::Deliver { src, dst, msg };
            keys.push(identify(&erased_action::<ActorModel<A, C, H>>(&delivery))?);
        }
        Some(keys)
    }

    fn copies(&self, state: &ErasedState, delivery: &ErasedAction) -> Option<usize> {
        match &state.revealed::<ActorModelState<A, H>>().network {
            Network::UnorderedNonDuplicating(bag) => bag.get(&envelope::<A>(delivery)?).copied(),
            _ => None,
        }
    }

    fn ignores(
        &self,
        _: &ErasedModel,
        (state, delivery): (&ErasedState, &ErasedAction),
        _: &[ErasedAction],
    ) -> Option<bool> {
        let receiver = usize::from(envelope::<A>(delivery)?.dst);
        Some(!state.revealed::<ActorModelState<A, H>>().crashed[receiver])
    }

    fn are_alike(&self, state: &ErasedState, next: &ErasedState) -> bool {
        let state: &ActorModelState<A, H> = state.revealed();
        let next: &ActorModelState<A, H> = next.revealed();
        let has_same_messages = match (&state.network, &next.network) {
            (Network::UnorderedDuplicating(old, _), Network::UnorderedDuplicating(new, _)) => {
                old == new
            }
            (old, new) => old == new,
        };
        has_same_messages
            && state.actor_states == next.actor_states
            && state.history == next.history
            && state.timers_set == next.timers_set
            && state.random_choices == next.random_choices
            && state.crashed == next.crashed
            && state.actor_storages == next.actor_storages
    }
}
