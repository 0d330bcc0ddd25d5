//! The properties of a [`System`] in an [`ActorSystem`], and the command line's view of it.

use std::sync::Arc;

use quorate::protocol::Protocol;
use quorate_checker::check::Runner;
use quorate_checker::entry::MutantSummary;
use quorate_checker::explorer::Exhibit;
use quorate_checker::report::{CheckReport, Engine, RunReport};
use quorate_checker::request::{Report, Request, run_model};
use quorate_checker::{
    Claimed, Condition, Fairness, OnCase, OnState, OnStep, Property, Run, Search,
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
    pub forgetting: Option<Box<dyn Runner>>,
}

impl<P, A> Runner for ActorChecks<P, A>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Send + Sync + 'static,
    A: Application<P, View: Send + Sync> + Send + Sync + 'static,
{
    fn run(&self, request: &Request<'_>) -> Report {
        if let (Some(system), Some(SPENT)) = (&self.forgetting, request.target) {
            return without_addresses(system.run(request));
        }
        let mut report = run_model(request, (self.build)(), ActorSystem::describe, |_, _| ());
        let check = &mut report.check;
        match self
            .forgetting
            .as_deref()
            .filter(|_| request.target.is_none())
        {
            Some(_) if request.engine != Engine::Quorate => check.unchecked.push(SPENT),
            Some(system) if check.exhausted => add_forgetting(check, system, request.clone()),
            _ => {}
        }
        report
    }

    fn open(&self, _: Option<&MutantSummary>) -> Exhibit {
        Exhibit::new((self.build)(), Processes)
    }
}

/// The Explorer addresses of a `System`'s runs mean nothing in the other framework.
fn without_addresses(mut report: Report) -> Report {
    for verdict in &mut report.check.properties {
        verdict.address = None;
    }
    report
}

/// Adds the verdict on obsolete messages.
fn add_forgetting(report: &mut CheckReport, system: &dyn Runner, mut request: Request<'_>) {
    request.settings.properties = Some(&[]);
    request.settings.search = Search::Full;
    let checked = without_addresses(system.run(&request)).check;
    report.seconds += checked.seconds;
    let stopped = checked
        .stopped
        .map(|why| format!("The search of the System stopped {why}."));
    for mut verdict in checked.properties {
        verdict.reason.extend(stopped.clone());
        report.properties.push(verdict);
    }
    report.panic = checked.panic;
}
