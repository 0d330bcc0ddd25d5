//! Provides fairness, state display and sequence diagrams for Stateright's `ActorModel`.
//!
//! [`crate::main`] accepts any model, and a generic function cannot be specialised for
//! `ActorModel<A, C, H>`. This module therefore recognises an actor model by its type names, and
//! [reads](reading) its states and actions from their `Debug` output. That format is stable, because
//! the version of Stateright is pinned.

use std::any::type_name;

use stateright::Model;
use stateright::actor::{ActorModelAction, ActorModelState};

mod diagram;
mod fairness;
mod reading;
mod recording;
mod view;

pub use fairness::Actors;
pub use recording::Recording;
pub use view::{ActorView, is_fault};

/// Whether `M` has the state and action types of an `ActorModel`. This can also be true of a model
/// that wraps an `ActorModel`.
pub fn is_actor_model<M: Model>() -> bool {
    is_like::<M::State, ActorModelState<()>>() && has_actor_actions::<M>()
}

/// Whether `M` has the action type of an `ActorModel`. Its state type may differ.
pub fn has_actor_actions<M: Model>() -> bool {
    is_like::<M::Action, ActorModelAction<(), (), ()>>()
}

/// Whether two types differ at most in their type parameters.
fn is_like<T, U>() -> bool {
    type_name::<T>().split('<').next() == type_name::<U>().split('<').next()
}
