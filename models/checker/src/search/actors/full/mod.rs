//! Visits every state with its messages. Models that allow no reduction need these searches.
//!
//! `stepper` lets the general breadth-first search step an `ActorModel` on ids. `timed` starts the
//! search with durations from every state.

use stateright::actor::ActorModel;

use super::ids::parts::Tables;
use super::model::types::{CheckableActor, History};
use crate::properties::{Condition, Exploration, Parts, Property};
use crate::search::Settings;
use crate::search::explore::explore_with;
use crate::search::model_stepper::explore_model;

mod stepper;
mod timed;

use stepper::ActorStepper;
pub use timed::explore_timed;

/// Searches on ids where possible. The counts and verdicts equal those of [`explore_model`].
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
        // After a panic, search again: the stepper reorders actions, so it cannot name the cause.
        if found.panic.is_none() {
            return found;
        }
    }
    explore_model(parts, None, settings)
}
