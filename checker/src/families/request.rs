//! Provides [`run`], the entry point for every search or random walk of an instance or a mutant.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Instant;

use stateright::Model;

use crate::properties::{Checkable, Claimed, Exploration, Parts, Property, Run};
use crate::reports::growth::diagnosis;
use crate::reports::report::{Report, RunReport, Seeds, Stop};
use crate::reports::summaries::Named;
use crate::search::erased::{ErasedModel, check_erased, erased_property, revealed_exploration};
use crate::search::growth::BOUNDED;
use crate::search::model_stepper::explore_model;
use crate::search::simulate::{take_walks, variant};
use crate::search::{Engine, Settings};

use quorate_engine::check::{NO_ACTORS, NO_PROTOCOL};

/// A check to perform.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Request<'a> {
    /// The model's name, the instance's name and the parameters, for the report.
    pub named: Named,
    /// The engine, the limits and the selected properties.
    pub settings: Settings<'a>,
}

impl<'a> Request<'a> {
    /// Creates a request to decide the selected properties of an instance.
    pub(super) fn instance(named: Named, settings: &Settings<'a>) -> Self {
        let mut settings = settings.clone();
        settings.started.get_or_insert_with(Instant::now);
        Self { named, settings }
    }
}

/// The result of a search or of random walks, paired with the number of walks (`None` for a
/// search).
pub type Explored<M> = (Exploration<M>, Option<u64>);

/// Performs a check. `search` visits the model's states, and `describe` formats a run.
pub fn run<'a, M: Model<State: PartialEq, Action: Clone + Debug + PartialEq>>(
    request: &Request<'a>,
    parts: Parts<'_, M>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
    search: impl FnOnce(&Settings<'a>) -> Explored<M>,
) -> Report {
    let (settings, mut reason) = (&request.settings, None);
    let (mut exploration, walks_taken) = search(settings);
    let mut verdicts = exploration.verdicts.iter();
    let grown = verdicts.position(|it| it.property.name == BOUNDED);
    let grown = grown.map(|at| exploration.verdicts.remove(at).witness);
    let named = request.named.clone();
    let mut report = Report::new(named, parts, &exploration, &describe);
    report.engine = settings.engine;
    report.seeds = walks_taken.and_then(|count| Seeds::of(settings.first_seed, count));
    if let Some(run) = grown {
        let run = run.map(|run| describe(parts.0, &run));
        report.growth = diagnosis(exploration.progress.depth, run.as_ref());
        report.stopped = Some(Stop::Growth);
    }
    if settings.engine == Engine::Stateright && exploration.is_refused() {
        report.stopped = Some(Stop::Refused);
        reason = Some(NO_ACTORS);
    }
    for verdict in &mut report.properties {
        verdict.reason.extend(reason.map(str::to_owned));
    }
    report
}

/// Calls [`run`] with the request's engine and properties.
pub fn run_model<M: Checkable>(
    request: &Request<'_>,
    mut claimed: Claimed<M>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
) -> Report {
    claimed.select(request.settings.properties);
    let model = Arc::new(claimed.model);
    let parts = (&*model, &claimed.properties[..], &claimed.fairness[..]);
    run(request, parts, describe, |settings| {
        if settings.engine != Engine::Quorate {
            return search_by_stateright(&model, parts.1, settings);
        }
        walk_or(parts, settings, || {
            settings.decline(NO_PROTOCOL);
            explore_model(parts, None, settings)
        })
    })
}

/// Runs Stateright's depth-first or breadth-first search, depending on `settings.engine`.
pub fn search_by_stateright<M: Checkable>(
    shared: &Arc<M>,
    properties: &[Property<M>],
    settings: &Settings<'_>,
) -> Explored<M> {
    // Only a `ModelCheck` knows the actors, which the reductions need.
    if settings.engine == Engine::Stateright {
        return (Exploration::refused(properties), None);
    }
    let erased = Vec::from_iter(properties.iter().map(erased_property));
    let found = check_erased(&ErasedModel::new(Arc::clone(shared)), &erased, settings);
    (revealed_exploration(found, properties), None)
}

/// Takes random walks if the settings request them, and otherwise calls `search`.
pub fn walk_or<M>(
    (model, properties, _): Parts<'_, M>,
    settings: &Settings<'_>,
    search: impl FnOnce() -> Exploration<M>,
) -> Explored<M>
where
    M: Model + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + PartialEq + Send,
{
    let Some(walks) = settings.walks else {
        return (search(), None);
    };
    let (exploration, taken) = take_walks(model, properties, walks, variant, settings);
    (exploration, Some(taken))
}
