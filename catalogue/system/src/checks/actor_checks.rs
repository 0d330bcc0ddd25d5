//! Runs command-line checks and the Explorer on an [`ActorSystem`].

use std::cell::LazyCell;
use std::rc::Rc;
use std::sync::Arc;

use quorate::protocol::Protocol;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::MutantSummary;
use quorate_checker::explorer::Exhibit;
use quorate_checker::report::Report;
use quorate_checker::request::{Request, run, search_by_stateright};
use quorate_checker::{Claimed, Engine, Search};

use super::subject::Typed;
use super::system_model::{SystemModel, found};
use crate::actors::actor_system::{ActorSystem, CONFORMANCE, conform};
use crate::model::shown::Processes;
use crate::model::{Application, System};
use crate::reductions::reduction::{KIND, SPENT};

type Build<P, A> = dyn Fn() -> Claimed<System<P, A>>;

/// Runs checks on an `ActorSystem`, which wraps a Quorate `System` in a Stateright `ActorModel`.
///
/// For speed, Quorate's search runs the `System` directly, and verifies that the `ActorModel` takes
/// the same steps. Stateright's search and the Explorers run the `ActorModel` itself.
pub(super) struct ActorChecks<P: Protocol + 'static, A: Application<P> + 'static>(
    pub Rc<Build<P, A>>,
);

impl<P, A> ActorChecks<P, A>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Send + Sync + 'static,
    A: Application<P, View: Send + Sync> + Send + Sync + 'static,
{
    fn conforming(build: &Build<P, A>) -> Claimed<System<P, A>> {
        let mut checked = build();
        conform(&mut checked, ActorSystem::new(build().model));
        checked
    }

    fn run_by_stateright(&self, request: &Request<'_>) -> Report {
        let mut system = (self.0)();
        system.select(request.settings.properties);
        let forgets = system.model.application().spent_rules() > 0;
        let Claimed {
            model,
            properties,
            fairness,
        } = ActorSystem::with_properties(system);
        let model = Arc::new(model);
        let parts = (&*model, &properties[..], &fairness[..]);
        let mut report = run(request, parts, ActorSystem::describe, |settings| {
            search_by_stateright(&model, &properties, settings)
        });
        report.unchecked.extend(forgets.then_some(SPENT));
        report
    }
}

impl<P, A> AnyModel for ActorChecks<P, A>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Send + Sync + 'static,
    A: Application<P, View: Send + Sync> + Send + Sync + 'static,
{
    fn run(&self, request: &Request<'_>) -> Report {
        if request.settings.engine != Engine::Quorate {
            return self.run_by_stateright(request);
        }
        let build = Rc::clone(&self.0);
        let system = SystemModel(Box::new(move || Box::new(Self::conforming(&*build))));
        run_on_ids(&system, self, request)
    }

    fn exhibit(&self, _: Option<&MutantSummary>) -> Exhibit {
        let (system, actors) = (
            Self::conforming(&*self.0),
            ActorSystem::with_properties((self.0)()),
        );
        Exhibit::with_search(actors, Processes, move |_, own, _, settings| {
            let mut found = found(
                &Typed::new(&system.model, &system.properties, &system.fairness),
                settings,
            );
            let conformance = found.verdicts.split_off(own.len());
            assert!(
                conformance.iter().flatten().all(|verdict| verdict.holds),
                "the tables differ from the ActorModel: `check` shows where"
            );
            found
        })
    }
}

/// Searches `system`, and confirms each counterexample by replaying it on the `ActorModel`.
fn run_on_ids(system: &SystemModel, actors: &dyn AnyModel, request: &Request<'_>) -> Report {
    let selected = (request.settings.properties).map(|names| [names, &CONFORMANCE].concat());
    let mut request = request.clone();
    request.settings.decline("it needs --framework system");
    (request.settings.search, request.settings.properties) = (Search::Full, selected.as_deref());
    let (mut report, actors) = (system.run(&request), LazyCell::new(|| actors.exhibit(None)));
    for verdict in &mut report.properties {
        if verdict.name == SPENT || CONFORMANCE.contains(&verdict.name) {
            // `SPENT` and `CONFORMANCE` test the checker's own soundness, so their counterexamples
            // may not be runs of the `ActorModel`. The Explorer can show only runs of that model,
            // so remove the link to the Explorer (`address`).
            (verdict.kind, verdict.address) = (KIND, None);
        } else if let (Some(false), Some(address)) = (verdict.holds, &verdict.address)
            && !actors.confirms(verdict.name, address)
        {
            // The `ActorModel` does not reproduce the counterexample, so the property is undecided.
            // In random-walk mode, undecided counts as a pass, so keep the violation in that mode.
            verdict.holds = request.settings.walks.map(|_| false);
            (verdict.reason).push("The ActorModel does not confirm this run.".to_owned());
        }
    }
    report
}
