//! Lifts the properties of a [`System`] to an [`ActorSystem`].

use std::sync::Arc;

use quorate::protocol::Protocol;
use quorate_checker::report::RunReport;
use quorate_checker::{Claimed, Fairness, OnCase, OnState, OnStep, Predicate, Property, Run};

use super::ActorSystem;
use crate::model::shown::OfSystem;
use crate::model::{Application, System};

impl<P: Protocol + 'static, A: Application<P> + 'static> ActorSystem<P, A> {
    /// Wraps `system` in an `ActorModel`, and keeps its properties and fairness assumptions.
    ///
    /// # Panics
    ///
    /// As [`ActorSystem::new`].
    #[doc(hidden)]
    pub fn with_properties(system: Claimed<System<P, A>>) -> Claimed<Self> {
        let fairness = system.fairness.into_iter().map(
            |Fairness {
                 name,
                 strength,
                 class,
             }| Fairness {
                name,
                strength,
                class: Arc::new(move |model: &Self, action| class(&model.system, action)),
            },
        );
        Claimed {
            model: Self::new(system.model),
            properties: system.properties.into_iter().map(Self::property).collect(),
            fairness: fairness.collect(),
        }
    }

    fn property(property: Property<System<P, A>>) -> Property<Self> {
        let on_state = |holds: &OnState<System<P, A>>| -> OnState<Self> {
            let holds = holds.clone();
            Predicate::new(Arc::new(move |model, state| {
                holds(&model.system, &state.history.0)
            }))
        };
        let on_case = |holds: &OnCase<System<P, A>>| -> OnCase<Self> {
            let holds = holds.clone();
            Predicate::new(Arc::new(move |model, state, case| {
                holds(&model.system, &state.history.0, case)
            }))
        };
        let on_step = |holds: &OnStep<System<P, A>>| -> OnStep<Self> {
            let holds = holds.clone();
            Predicate::new(Arc::new(move |model, from, action, to| {
                holds(&model.system, &from.history.0, action, &to.history.0)
            }))
        };
        property.map(&on_state, &on_step, &on_case)
    }

    pub(crate) fn describe(&self, run: &Run<Self>) -> RunReport {
        self.system
            .describe_ids(&self.system.ids_of_run(run, Self::of_system))
    }
}
