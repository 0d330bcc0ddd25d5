//! Runs protocols in Stateright's `ActorModel`.

pub(crate) mod actor_system;
