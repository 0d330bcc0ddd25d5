//! Fairness, cards and sequence diagrams for Stateright's `ActorModel`.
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
mod view;

pub use fairness::fairness;
pub use view::ActorView;

/// Whether a model has the states and actions of an `ActorModel`. A wrapper around one may have too.
pub fn is_actor_model<M: Model>() -> bool {
    let is_like = |name: &str, other: &str| name.split('<').next() == other.split('<').next();
    is_like(type_name::<M::State>(), type_name::<ActorModelState<()>>())
        && is_like(
            type_name::<M::Action>(),
            type_name::<ActorModelAction<(), (), ()>>(),
        )
}
