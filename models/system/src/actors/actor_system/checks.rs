//! The properties of a [`System`] in an [`ActorSystem`], and the command line's view of it.

use std::sync::Arc;

use quorate::protocol::Protocol;
use quorate_checker::check::{AnyModel, check_by_settings, check_mutant_by_settings};
use quorate_checker::entry::MutantSummary;
use quorate_checker::explorer::Exhibit;
use quorate_checker::instances::Named;
use quorate_checker::report::{CheckReport, Engine, MutantReport, RunReport};
use quorate_checker::{
    Claimed, Condition, Fairness, OnCase, OnState, OnStep, Options, Property, Run, Settings,
};

use super::ActorSystem;
use crate::model::shown::{OfSystem, Processes};
use crate::model::{Application, System};
use crate::reductions::reduction::SPENT;

impl<P: Protocol + 'static, A: Application<P> + 'static> ActorSystem<P, A> {
    /// A system with its properties and fairness assumptions, in an `ActorModel`.
    ///
    /// # Panics
    ///
    /// As [`ActorSystem::new`].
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
        let on_state = |holds: OnState<System<P, A>>| -> OnState<Self> {
            Arc::new(move |model, state| holds(&model.system, &state.history.0))
        };
        let on_case = |holds: OnCase<System<P, A>>| -> OnCase<Self> {
            Arc::new(move |model, state, case| holds(&model.system, &state.history.0, case))
        };
        let on_step = |holds: OnStep<System<P, A>>| -> OnStep<Self> {
            Arc::new(move |model, from, action, to| {
                holds(&model.system, &from.history.0, action, &to.history.0)
            })
        };
        Property {
            name: property.name,
            expected: property.expected,
            bound: property.bound.map(on_state),
            condition: match property.condition {
                Condition::Always(holds) => Condition::Always(on_state(holds)),
                Condition::Sometimes(holds) => Condition::Sometimes(on_state(holds)),
                Condition::EveryStep(holds) => Condition::EveryStep(on_step(holds)),
                Condition::SomeStep(holds) => Condition::SomeStep(on_step(holds)),
                Condition::Eventually(goal) => Condition::Eventually(on_state(goal)),
                Condition::InfinitelyOften(goal) => Condition::InfinitelyOften(on_state(goal)),
                Condition::EventuallyAlways(goal) => Condition::EventuallyAlways(on_state(goal)),
                Condition::LeadsTo {
                    cases,
                    trigger,
                    goal,
                } => Condition::LeadsTo {
                    cases,
                    trigger: on_case(trigger),
                    goal: on_case(goal),
                },
            },
        }
    }

    fn describe(&self, run: &Run<Self>) -> RunReport {
        self.system
            .describe_ids(&self.system.ids_of_run(run, Self::of_system))
    }
}

/// An [`ActorSystem`] for the command line.
pub(crate) struct ActorChecks<P: Protocol + 'static, A: Application<P> + 'static> {
    pub build: Box<dyn Fn() -> Claimed<ActorSystem<P, A>>>,
    /// The same instance as a `System`, if it forgets obsolete messages. Its search checks that they
    /// have no effect, which is a property of the protocol's code and not of the framework.
    pub forgetting: Option<Box<dyn AnyModel>>,
}

impl<P, A> AnyModel for ActorChecks<P, A>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Send + Sync + 'static,
    A: Application<P, View: Send + Sync> + Send + Sync + 'static,
{
    fn check(&self, named: Named, engine: Engine, options: &Options<'_>) -> CheckReport {
        self.check_with(named, engine, &options.clone().into())
    }

    fn check_with(&self, named: Named, engine: Engine, settings: &Settings<'_>) -> CheckReport {
        let (describe, names) = (ActorSystem::describe, named.clone());
        let (mut report, _) =
            check_by_settings(named, &self.build, engine, settings, describe, |_, _| ());
        match &self.forgetting {
            Some(_) if engine != Engine::Quorate => report.unchecked.push(SPENT),
            Some(system) if report.exhausted => {
                add_forgetting(&mut report, &**system, names, settings)
            }
            _ => {}
        }
        report
    }

    fn check_mutant(&self, mutant: &MutantSummary, options: &Options<'_>) -> MutantReport {
        self.check_mutant_with(mutant, &options.clone().into())
    }

    fn check_mutant_with(&self, mutant: &MutantSummary, settings: &Settings<'_>) -> MutantReport {
        match self.forgetting.as_ref().filter(|_| mutant.breaks == SPENT) {
            Some(system) => MutantReport {
                address: None,
                ..system.check_mutant_with(mutant, settings)
            },
            None => {
                check_mutant_by_settings(mutant, &(self.build)(), settings, ActorSystem::describe)
            }
        }
    }

    fn exhibit(&self, _: Option<&MutantSummary>) -> Exhibit {
        Exhibit::new((self.build)(), Processes)
    }
}

/// Adds the verdict on obsolete messages. Its Explorer address would belong to the other framework.
fn add_forgetting(
    report: &mut CheckReport,
    system: &dyn AnyModel,
    named: Named,
    settings: &Settings<'_>,
) {
    let mut settings = settings.clone();
    settings.properties = Some(&[]);
    let checked = system.check_with(named, Engine::Quorate, &settings);
    report.seconds += checked.seconds;
    let stopped = checked
        .stopped
        .map(|why| format!("The search of the System stopped {why}."));
    for mut verdict in checked.properties {
        verdict.address = None;
        verdict.reason.extend(stopped.clone());
        report.properties.push(verdict);
    }
    report.panic = checked.panic;
}
