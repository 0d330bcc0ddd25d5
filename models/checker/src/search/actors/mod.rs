//! The search of Stateright's `ActorModel` on ids.
//!
//! Millions of states share a few thousand local states, envelopes and histories. Each of these gets
//! an id, by `==`. Networks get none, because there are about as many as states. The model's own
//! `next_state` computes each distinct step of an actor once, and `network` moves the envelopes.

use stateright::actor::ActorModel;

use super::Settings;
use super::explore::explore_with;
use super::model_stepper::explore_model;
use crate::properties::{Condition, Exploration, Parts, Property};

mod network;
mod parts;
mod renaming;
mod span;
mod stepper;
mod synchrony;
mod table;
pub mod tuples;
mod typed;

use parts::Tables;
pub use parts::{CheckableActor, History};
pub use renaming::{IdPermutation, Renaming};
use stepper::ActorStepper;
pub use synchrony::{
    DELIVERIES_END, Durations, Liveness, LivenessOf, PartialSynchrony, Phased, PhasedAction,
    Restrictions, Running,
};

/// Has the counts and verdicts of [`explore_model`].
pub fn explore_actors<A: CheckableActor, C: Sync, H: History>(
    parts @ (model, properties, fairness): Parts<'_, ActorModel<A, C, H>>,
    settings: &Settings<'_>,
) -> Exploration<ActorModel<A, C, H>> {
    // A step property needs a typed copy of every successor, so ids would save nothing.
    let is_of_steps = |it: &Property<_>| {
        matches!(
            it.condition,
            Condition::EveryStep(_) | Condition::SomeStep(_)
        )
    };
    if !properties.iter().any(is_of_steps) {
        let tables = Tables::default();
        let stepper = || ActorStepper::new(parts, &tables);
        let found = explore_with(model, properties, fairness, settings, &stepper);
        // The stepper has another order of actions, so it cannot name the one that panicked.
        if found.panic.is_none() {
            return found;
        }
    }
    explore_model(parts, None, settings)
}
