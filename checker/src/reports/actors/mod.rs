//! Provides state display and sequence diagrams for Stateright's `ActorModel`.
//!
//! [`crate::main`] accepts any model, and a generic function cannot be specialised for
//! `ActorModel<A, C, H>`. The checker therefore recognises an actor model by its type names, and
//! [reads](reading) its states and actions from their `Debug` output. That format is stable, because
//! the version of Stateright is pinned.

mod diagram;
mod reading;
mod recording;
mod view;

pub use recording::Recording;
pub use view::{ActorView, CRASHED_MEMORY, OwnViews, is_fault};
