//! Declares the trait bounds on the types of an actor model.

use std::borrow::Cow;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Duration;

use stateright::actor::{Actor, ActorModelAction, Id, Out};

use crate::search::erased::ErasedState;

/// An actor that `actors` accepts. This trait is implemented for every actor that
/// meets the trait bounds of Stateright's own searches.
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

/// Takes an actor's steps in place of its handlers. The second argument is the wrapper's own state,
/// which properties cannot see and a crash erases. The key of a random choice is not passed.
pub type Wrapper<A> = Arc<
    dyn Fn(&A, &mut Option<ErasedState>, &mut Cow<<A as Actor>::State>, Action<A>, &mut Out<A>)
        + Send
        + Sync,
>;

/// Starts an actor in place of `on_start`, and may give the [`Wrapper`] its first state.
pub type Starter<A> = Arc<
    dyn Fn(
            &A,
            Id,
            &mut Option<ErasedState>,
            &Option<<A as Actor>::Storage>,
            &mut Out<A>,
        ) -> <A as Actor>::State
        + Send
        + Sync,
>;

/// Wraps an actor during a random simulation run, for example to model a slow disk. A host has its
/// own state and timer, which properties cannot see.
///
/// This trait is public for `quorate-actors`, and may change in any release.
pub trait Host<A: Actor> {
    /// Handles `action`, or the host's own timeout if `action` is `None`. Returning `Some(delay)`
    /// sets the host's timer.
    fn step(
        &mut self,
        state: &mut Cow<'_, A::State>,
        action: Option<Action<A>>,
        out: &mut Out<A>,
    ) -> Option<Duration>;

    /// The name under which a printed run shows the timer that `Host::step` sets.
    fn timer(&self) -> &'static dyn Debug;
}
