//! The bounds on the types of an actor model.

use std::fmt::Debug;
use std::hash::Hash;

use stateright::actor::{Actor, ActorModelAction};

/// An actor that [`actors`](crate::actors) accepts. The bounds are those of Stateright's own
/// searches, and every actor that meets them implements this trait.
pub trait CheckableActor:
    Actor<
        Msg: Ord + Send + Sync,
        Timer: Ord + Send + Sync,
        State: Send + Sync,
        Storage: Send + Sync,
        Random: Send + Sync,
    > + Send
    + Sync
    + 'static
{
}

impl<A: Actor + Send + Sync + 'static> CheckableActor for A
where
    A::Msg: Ord + Send + Sync,
    A::Timer: Ord + Send + Sync,
    A::State: Send + Sync,
    A::Storage: Send + Sync,
    A::Random: Send + Sync,
{
}

pub trait History: Clone + Debug + Hash + PartialEq + Send + Sync {}

impl<H: Clone + Debug + Hash + PartialEq + Send + Sync> History for H {}

pub type Action<A> = ActorModelAction<<A as Actor>::Msg, <A as Actor>::Timer, <A as Actor>::Random>;
