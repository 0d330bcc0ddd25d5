//! What the search of arrivals must know about a network, and how it reads that from a model whose
//! types are known.

use std::marker::PhantomData;
use std::sync::Arc;

use stateright::Model;
use stateright::actor::{ActorModel, ActorModelAction, ActorModelState, Envelope, Network};

use crate::search::actors::{Action, CheckableActor, History};
use crate::search::erased::{ErasedAction, ErasedModel, ErasedState, erased_action};

/// An unordered network that loses no message.
pub struct LosslessNetwork {
    pub duplicates: bool,
    /// Gives each delivery the id of its message, and any other action none.
    pub identify: Box<Identify>,
    pub reader: Arc<dyn Reader>,
}

pub type Identify = dyn Fn(&ErasedAction) -> Option<u64> + Send + Sync;

/// Reads what `Model` does not tell. A method returns `None` if it cannot know the answer.
pub trait Reader: Send + Sync {
    /// The number by which [`Self::sent`] names the message that has this delivery and this id.
    fn key(&self, delivery: &ErasedAction, id: u64) -> Option<u64>;

    /// The keys of the messages that a step sends on a duplicating network.
    fn sent(
        &self,
        model: &ErasedModel,
        step: (&ErasedState, &ErasedAction),
        identify: &Identify,
    ) -> Option<Vec<u64>>;

    /// How many copies of a message are in flight on a network that does not duplicate.
    fn copies(&self, state: &ErasedState, delivery: &ErasedAction) -> Option<usize>;

    /// For a delivery that is no step, whether its receiver is up and ignores it. `offered` has all
    /// actions of the state.
    fn ignores(
        &self,
        model: &ErasedModel,
        step: (&ErasedState, &ErasedAction),
        offered: &[ErasedAction],
    ) -> Option<bool>;

    /// True only if two states differ at most in the last delivered message.
    fn are_alike(&self, state: &ErasedState, next: &ErasedState) -> bool;
}

impl LosslessNetwork {
    /// The same network for a model that wraps this network's model in another [`ErasedModel`].
    pub fn erased_again(self: &Arc<Self>) -> Self {
        let inner = Arc::clone(self);
        Self {
            duplicates: self.duplicates,
            identify: Box::new(move |action| (inner.identify)(action.revealed())),
            reader: Arc::new(ErasedAgain(Arc::clone(self))),
        }
    }
}

/// Removes one layer of erasure, and asks the inner model's reader.
struct ErasedAgain(Arc<LosslessNetwork>);

impl Reader for ErasedAgain {
    fn key(&self, delivery: &ErasedAction, id: u64) -> Option<u64> {
        self.0.reader.key(delivery.revealed(), id)
    }

    fn sent(
        &self,
        model: &ErasedModel,
        (state, action): (&ErasedState, &ErasedAction),
        _: &Identify,
    ) -> Option<Vec<u64>> {
        let step = (state.revealed(), action.revealed());
        self.0.reader.sent(model.revealed(), step, &self.0.identify)
    }

    fn copies(&self, state: &ErasedState, delivery: &ErasedAction) -> Option<usize> {
        self.0.reader.copies(state.revealed(), delivery.revealed())
    }

    fn ignores(
        &self,
        model: &ErasedModel,
        (state, delivery): (&ErasedState, &ErasedAction),
        offered: &[ErasedAction],
    ) -> Option<bool> {
        let offered: Vec<ErasedAction> = offered.iter().map(ErasedAction::cloned).collect();
        let step = (state.revealed(), delivery.revealed());
        self.0.reader.ignores(model.revealed(), step, &offered)
    }

    fn are_alike(&self, state: &ErasedState, next: &ErasedState) -> bool {
        self.0.reader.are_alike(state.revealed(), next.revealed())
    }
}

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
