//! The unreduced searches. They visit every reachable combination of actor states and messages in
//! flight.
//!
//! The module `stepper` adapts an `ActorModel` to the generic breadth-first search, using interned
//! states. The module `timed` checks liveness with timer durations, from every reachable state.
//! The module `aged` checks safety if some timers are never early or never late.

use stateright::actor::{ActorModel, ActorModelState};

use super::ids::parts::Tables;
use super::model::types::{CheckableActor, History};
use crate::properties::{Condition, Exploration, Parts, Property};
use crate::search::Settings;
use crate::search::explore::explore_with;
use crate::search::model_stepper::explore_with_visitor;
use crate::search::strays::Visitor;

mod aged;
mod stepper;
mod ticks;
mod timed;

pub(crate) use aged::explore_aged;
use stepper::ActorStepper;
pub(crate) use ticks::explore_by_ticks;
pub(crate) use timed::explore_timed;

/// Searches an `ActorModel`, using interned states where possible. The counts and verdicts equal
/// those of [`explore_with_visitor`].
pub(crate) fn explore_actors<A: CheckableActor, C: Sync, H: History>(
    parts @ (model, properties, fairness): Parts<'_, ActorModel<A, C, H>>,
    visitor: Option<&Visitor<ActorModelState<A, H>>>,
    settings: &Settings<'_>,
) -> Exploration<ActorModel<A, C, H>> {
    // Skip interning if there is a step property. Such a property needs every successor as a full
    // `ActorModelState`, so interning would save nothing.
    let is_of_steps = |it: &Property<_>| {
        matches!(
            it.condition,
            Condition::EveryStep(_) | Condition::SomeStep(_)
        )
    };
    if !properties.iter().any(is_of_steps) {
        let tables = Tables::default();
        let stepper = || ActorStepper::new(parts, &tables, visitor);
        let found = explore_with(model, properties, fairness, settings, &stepper);
        // If the model panicked, search again without interning. `ActorStepper` reorders the
        // actions, so it cannot report which action caused the panic.
        if found.panic.is_none() {
            return found;
        }
    }
    explore_with_visitor(parts, None, visitor, settings)
}
