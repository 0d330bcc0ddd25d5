//! How a model is checked, a mutant looked for, and both shown in the Explorer, whatever the model's type.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use stateright::Model;

use crate::properties::{Answer, Checkable, Claimed, End, Exploration, Fairness, Property, Run};
use crate::reports::address::{DEFAULT_ADDRESS, address_of_run};
use crate::reports::exhibit::Exhibit;
use crate::reports::listed::{MutantSummary, Named};
use crate::reports::report::{
    CheckReport, Engine, MutantReport, PanicReport, RunReport, report_of_parts,
};
use crate::reports::shown::{AsTree, Shows};
use crate::search::erased::check_erased;
use crate::search::explore::explore_with;
use crate::search::simulate::simulate_with;
use crate::search::stateright_engine::StaterightSearch;
use crate::search::stepper::ModelStepper;
use crate::search::together::{Sign, occur_together};
use crate::search::{Options, Settings};

/// A model with its claims, of whatever type: all that a command line does with it.
pub trait AnyModel {
    /// Checks the claims.
    fn check(&self, named: Named, engine: Engine, options: &Options<'_>) -> CheckReport;

    /// Looks for the claim that a mutant breaks. This is the mutant's model.
    fn check_mutant(&self, mutant: &MutantSummary, options: &Options<'_>) -> MutantReport;

    /// Like [`check`](Self::check), with all settings. By default it uses only their options.
    fn check_with(&self, named: Named, engine: Engine, settings: &Settings<'_>) -> CheckReport {
        self.check(named, engine, &settings.options)
    }

    /// Like [`check_mutant`](Self::check_mutant), with all settings. By default it uses only their
    /// options.
    fn check_mutant_with(&self, mutant: &MutantSummary, settings: &Settings<'_>) -> MutantReport {
        self.check_mutant(mutant, &settings.options)
    }

    /// Whether one run shows all the signs. `None` if so many states do not decide it.
    #[doc(hidden)]
    fn occur_together(&self, _signs: &[Sign], _states_max: usize) -> Option<bool> {
        None
    }

    /// The model as the Explorer shows it. If it is a mutant's, the claim that this breaks is among those that are shown.
    fn exhibit(&self, mutant: Option<&MutantSummary>) -> Exhibit;
}

/// A model of your own for a command line. `build` makes it, with its claims: as often as needed, each time the same. The Explorer
/// shows its states as trees; [`shown_model`] says how else.
pub fn any_model<M>(build: impl Fn() -> Claimed<M> + 'static) -> Box<dyn AnyModel>
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
    shown_model(build, AsTree)
}

/// The same, and how the Explorer shows it.
pub fn shown_model<M>(
    build: impl Fn() -> Claimed<M> + 'static,
    shows: impl Shows<M> + Copy,
) -> Box<dyn AnyModel>
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
    Box::new(Buildable(build, shows))
}

/// A model that this builds, and how it is shown.
struct Buildable<F, S>(F, S);

impl<M, F, S> AnyModel for Buildable<F, S>
where
    F: Fn() -> Claimed<M>,
    S: Shows<M> + Copy,
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
    fn check(&self, named: Named, engine: Engine, options: &Options<'_>) -> CheckReport {
        self.check_with(named, engine, &options.clone().into())
    }

    fn check_with(&self, named: Named, engine: Engine, settings: &Settings<'_>) -> CheckReport {
        check_by_settings(named, &self.0, engine, settings, RunReport::of, |_, _| ()).0
    }

    fn check_mutant(&self, mutant: &MutantSummary, options: &Options<'_>) -> MutantReport {
        self.check_mutant_with(mutant, &options.clone().into())
    }

    fn check_mutant_with(&self, mutant: &MutantSummary, settings: &Settings<'_>) -> MutantReport {
        check_mutant_by_settings(mutant, &(self.0)(), settings, RunReport::of)
    }

    fn occur_together(&self, signs: &[Sign], states_max: usize) -> Option<bool> {
        let model = (self.0)().model;
        occur_together(&model, signs.len(), states_max, &mut |_, action, _| {
            let action = model.format_action(action);
            Some(Sign::bits(
                signs,
                |sign| matches!(sign, Sign::Text(text) if action.contains(text)),
            ))
        })
    }

    fn exhibit(&self, _: Option<&MutantSummary>) -> Exhibit {
        Exhibit::new((self.0)(), self.1)
    }
}

/// Checks the claims of a model, with the engine asked for. Returns the report, and what `finally` makes of Quorate's search and
/// of the model that it has searched. `describe` makes a report of a run.
pub fn check_and<M, T>(
    named: Named,
    build: impl Fn() -> Claimed<M>,
    engine: Engine,
    options: &Options<'_>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
    finally: impl Fn(&M, &Exploration<M>) -> T,
) -> (CheckReport, Option<T>)
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
    let settings = options.clone().into();
    check_by_settings(named, build, engine, &settings, describe, finally)
}

/// [`check_and`] with all settings.
#[doc(hidden)]
pub fn check_by_settings<M: Checkable, T>(
    named: Named,
    build: impl Fn() -> Claimed<M>,
    engine: Engine,
    settings: &Settings<'_>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
    finally: impl Fn(&M, &Exploration<M>) -> T,
) -> (CheckReport, Option<T>) {
    let mut claimed = build();
    claimed.select(settings.properties);
    let model = Arc::new(claimed.model);
    let (properties, fairness) = (&claimed.properties[..], &claimed.fairness[..]);
    let exploration = search(engine, &model, properties, fairness, settings);
    let found = (engine == Engine::Quorate).then(|| finally(&model, &exploration));
    let parts = (&*model, properties, fairness);
    let report = report_of_parts(named, engine, parts, &exploration, describe);
    (report, found)
}

/// Searches a model with the given engine.
pub(crate) fn search<M: Checkable>(
    engine: Engine,
    model: &Arc<M>,
    properties: &[Property<M>],
    fairness: &[Fairness<M>],
    settings: &Settings<'_>,
) -> Exploration<M> {
    let search = match engine {
        Engine::Quorate => return explore_or_walk((&**model, properties, fairness), settings),
        Engine::StaterightBfs => StaterightSearch::BreadthFirst,
        Engine::StaterightDfs => StaterightSearch::DepthFirst,
    };
    check_erased(Arc::clone(model), properties, search, &settings.options)
}

/// Searches the model, or takes random walks if the options say so.
pub(crate) fn explore_or_walk<M>(
    (model, properties, fairness): (&M, &[Property<M>], &[Fairness<M>]),
    settings: &Settings<'_>,
) -> Exploration<M>
where
    M: Model + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + PartialEq + Send,
{
    let stepper = || ModelStepper::new(model, properties, fairness);
    match settings.options.walks {
        None => explore_with(model, properties, fairness, settings, &stepper),
        Some(walks) => simulate_with(model, properties, walks, settings),
    }
}

/// Looks for the claim that a mutant breaks. `describe` makes a report of a run.
pub fn check_mutant<M>(
    mutant: &MutantSummary,
    claimed: &Claimed<M>,
    options: &Options<'_>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
) -> MutantReport
where
    M: Model + Sync,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Debug + PartialEq + Send,
{
    check_mutant_by_settings(mutant, claimed, &options.clone().into(), describe)
}

/// [`check_mutant`] with all settings.
#[doc(hidden)]
pub fn check_mutant_by_settings<M>(
    mutant: &MutantSummary,
    claimed: &Claimed<M>,
    settings: &Settings<'_>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
) -> MutantReport
where
    M: Model + Sync,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Debug + PartialEq + Send,
{
    check_mutant_by(mutant, claimed, &settings.options, describe, |options| {
        let settings = Settings {
            options,
            ..settings.clone()
        };
        let parts = (
            &claimed.model,
            &claimed.properties[..],
            &claimed.fairness[..],
        );
        settings.counted(explore_or_walk(parts, &settings))
    })
}

/// [`check_mutant`] with another search of the same model.
#[doc(hidden)]
pub fn check_mutant_by<'a, M>(
    mutant: &MutantSummary,
    claimed: &Claimed<M>,
    options: &Options<'a>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
    search: impl FnOnce(Options<'a>) -> Exploration<M>,
) -> MutantReport
where
    M: Model<State: PartialEq, Action: Clone + Debug + PartialEq>,
{
    let mut options = Options {
        stop_at: Some(mutant.breaks),
        ..options.clone()
    };
    let needs_search = claimed.properties.iter().any(
        |Property {
             name, condition, ..
         }| {
            *name == mutant.breaks && (condition.is_liveness() || condition.witness_is_example())
        },
    );
    let mut reason = Vec::new();
    if let Some(walks) = options.walks.as_mut().filter(|_| needs_search) {
        walks.count = 0;
        reason.push("Random walks cannot decide this kind of property: use `mutants`.".to_owned());
    }
    MutantReport {
        reason,
        ..mutant_report(mutant, &claimed.model, &search(options), describe)
    }
}

/// The report of a search for a mutant. `describe` makes one of a run.
pub fn mutant_report<M>(
    mutant: &MutantSummary,
    model: &M,
    exploration: &Exploration<M>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
) -> MutantReport
where
    M: Model<State: PartialEq, Action: Clone + Debug + PartialEq>,
{
    let verdict = exploration.verdict(mutant.breaks);
    let run = verdict.and_then(|verdict| verdict.counterexample());
    let panic = exploration.panic.as_ref();
    let panic = panic.map(|panic| PanicReport::new(panic, model, &describe));
    MutantReport {
        model: mutant.model,
        mutant: mutant.mutant,
        breaks: mutant.breaks,
        instance: mutant.instance,
        // That something never happens has no run to show it.
        found: verdict.is_some_and(|verdict| verdict.answer == Answer::Fails),
        panic,
        steps: run.map(|run| run.steps.len()),
        seconds: exploration.progress.elapsed.as_secs_f64(),
        summary: mutant.summary,
        complete: matches!(exploration.end, End::Exhausted | End::Found),
        counterexample: run.map(|run| describe(model, run)),
        reason: Vec::new(),
        address: run.map(|run| address_of_run(DEFAULT_ADDRESS, model, run)),
    }
}
