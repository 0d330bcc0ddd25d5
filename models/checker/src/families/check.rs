//! A type-erased interface for checking a model or a mutant, and for opening it in the Explorer.

use std::fmt::Debug;
use std::hash::Hash;

use stateright::Model;

use super::request::{Report, Request, explore_or_walk, run, run_model};
use crate::properties::{Checkable, Claimed, Exploration, Run};
use crate::reports::exhibit::Exhibit;
use crate::reports::listed::{MutantSummary, Named};
use crate::reports::report::{CheckReport, Engine, MutantReport, RunReport};
use crate::reports::shown::{AsTree, Shows};
use crate::search::together::{Sign, occur_together};
use crate::search::{Options, Settings};

/// A model and its properties, type-erased for the command line.
pub trait AnyModel {
    /// Checks the properties.
    fn check(&self, named: Named, engine: Engine, options: &Options<'_>) -> CheckReport;

    /// Searches for a violation of `mutant.breaks`. `self` must be the mutant's model.
    fn check_mutant(&self, mutant: &MutantSummary, options: &Options<'_>) -> MutantReport;

    /// Like [`check`](Self::check), but takes `Settings`. The default implementation ignores every
    /// setting except `settings.options`.
    fn check_with(&self, named: Named, engine: Engine, settings: &Settings<'_>) -> CheckReport {
        self.check(named, engine, &settings.options)
    }

    /// Like [`check_with`](Self::check_with), but also reports details such as worst-case times.
    #[doc(hidden)]
    fn report(&self, named: Named, engine: Engine, settings: &Settings<'_>) -> Report {
        self.check_with(named, engine, settings).into()
    }

    /// Like [`check_mutant`](Self::check_mutant), but takes `Settings`. The default implementation
    /// ignores every setting except `settings.options`.
    fn check_mutant_with(&self, mutant: &MutantSummary, settings: &Settings<'_>) -> MutantReport {
        self.check_mutant(mutant, &settings.options)
    }

    /// Each `Sign` detects the use of one protocol feature or fault. Returns whether a single run
    /// shows all the signs, or `None` if the search reaches its state limit first.
    #[doc(hidden)]
    fn occur_together(&self, _signs: &[Sign], _states_max: usize) -> Option<bool> {
        None
    }

    /// Whether the search may use subsumption, given the model's network and fault settings and the
    /// selected properties. Subsumption skips a state `s` if some visited state equals `s` plus
    /// extra messages in flight.
    #[doc(hidden)]
    fn allows_subsumption(&self, _settings: &Settings<'_>) -> bool {
        false
    }

    /// Prepares the model for the Explorer. For a mutant, the result includes the property that the
    /// mutant must violate.
    fn exhibit(&self, mutant: Option<&MutantSummary>) -> Exhibit;
}

/// A model that performs every kind of check through one method, `run`. Every `Runner` implements
/// [`AnyModel`].
#[doc(hidden)]
pub trait Runner {
    /// Builds the model, and passes it to the free function [`run`].
    fn run(&self, request: &Request<'_>) -> Report;

    /// See [`AnyModel::occur_together`].
    fn shows_all(&self, _signs: &[Sign], _states_max: usize) -> Option<bool> {
        None
    }

    /// See [`AnyModel::allows_subsumption`].
    fn admits_subsumption(&self, _settings: &Settings<'_>) -> bool {
        false
    }

    /// See [`AnyModel::exhibit`].
    fn open(&self, mutant: Option<&MutantSummary>) -> Exhibit;
}

impl<R: Runner> AnyModel for R {
    fn check(&self, named: Named, engine: Engine, options: &Options<'_>) -> CheckReport {
        self.check_with(named, engine, &options.clone().into())
    }

    fn check_with(&self, named: Named, engine: Engine, settings: &Settings<'_>) -> CheckReport {
        self.report(named, engine, settings).check
    }

    fn report(&self, named: Named, engine: Engine, settings: &Settings<'_>) -> Report {
        self.run(&Request::instance(named, engine, settings.clone()))
    }

    fn check_mutant(&self, mutant: &MutantSummary, options: &Options<'_>) -> MutantReport {
        self.check_mutant_with(mutant, &options.clone().into())
    }

    fn check_mutant_with(&self, mutant: &MutantSummary, settings: &Settings<'_>) -> MutantReport {
        self.run(&Request::mutant(mutant, settings.clone()))
            .into_mutant(mutant)
    }

    fn occur_together(&self, signs: &[Sign], states_max: usize) -> Option<bool> {
        self.shows_all(signs, states_max)
    }

    fn allows_subsumption(&self, settings: &Settings<'_>) -> bool {
        self.admits_subsumption(settings)
    }

    fn exhibit(&self, mutant: Option<&MutantSummary>) -> Exhibit {
        self.open(mutant)
    }
}

/// Wraps your own model for the command line. `build` may be called several times, and must always
/// return the same model and properties. The Explorer shows states as trees. Use [`shown_model`]
/// for a custom view.
pub fn any_model<M>(build: impl Fn() -> Claimed<M> + 'static) -> Box<dyn AnyModel>
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
    shown_model(build, AsTree)
}

/// Like [`any_model`], with a custom view for the Explorer.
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

/// `F` builds a model, and `S` renders that model in the Explorer.
struct Buildable<F, S>(F, S);

impl<M, F, S> Runner for Buildable<F, S>
where
    F: Fn() -> Claimed<M>,
    S: Shows<M> + Copy,
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
    fn run(&self, request: &Request<'_>) -> Report {
        run_model(request, (self.0)(), RunReport::of, |_, _| ())
    }

    fn shows_all(&self, signs: &[Sign], states_max: usize) -> Option<bool> {
        let model = (self.0)().model;
        occur_together(&model, signs.len(), states_max, &mut |_, action, _| {
            let action = model.format_action(action);
            Some(Sign::bits(
                signs,
                |sign| matches!(sign, Sign::Text(text) if action.contains(text)),
            ))
        })
    }

    fn open(&self, _: Option<&MutantSummary>) -> Exhibit {
        Exhibit::new((self.0)(), self.1)
    }
}

/// Checks a model's properties. `describe` formats a run for the report.
///
/// If `engine` is `Engine::Quorate`, `finally` runs after the search, and its result is returned
/// with the report. Other engines do not call `finally`.
#[doc(hidden)]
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

/// Like [`check_and`], but takes `Settings` instead of `Options`.
#[doc(hidden)]
pub fn check_by_settings<M: Checkable, T>(
    named: Named,
    build: impl Fn() -> Claimed<M>,
    engine: Engine,
    settings: &Settings<'_>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
    finally: impl Fn(&M, &Exploration<M>) -> T,
) -> (CheckReport, Option<T>) {
    let (request, mut found) = (Request::instance(named, engine, settings.clone()), None);
    let report = run_model(&request, build(), describe, |model, exploration| {
        found = (engine == Engine::Quorate).then(|| finally(model, exploration));
    });
    (report.check, found)
}

/// Searches for a violation of `mutant.breaks`. `describe` formats a run for the report.
#[doc(hidden)]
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

/// Like [`check_mutant`], but takes `Settings` instead of `Options`.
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
    let (request, parts) = (Request::mutant(mutant, settings.clone()), claimed.parts());
    let search = |settings: &Settings<'_>| explore_or_walk(parts, settings);
    run(&request, parts, describe, search).into_mutant(mutant)
}

/// Like [`check_mutant`], but the caller supplies the search.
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
    let request = Request::mutant(mutant, options.clone().into());
    let search = |settings: &Settings<'a>| (search(settings.options.clone()), None);
    run(&request, claimed.parts(), describe, search).into_mutant(mutant)
}

/// Builds the report of a mutant's search. `describe` formats a run.
#[doc(hidden)]
pub fn mutant_report<M>(
    mutant: &MutantSummary,
    model: &M,
    exploration: &Exploration<M>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
) -> MutantReport
where
    M: Model<State: PartialEq, Action: Clone + Debug + PartialEq>,
{
    let request = Request::mutant(mutant, Settings::default());
    Report::new(&request, (model, &[], &[]), exploration, describe).into_mutant(mutant)
}
