//! Runs protocols in Stateright's `ActorModel`.

pub mod actor;
pub(crate) mod actor_system;
