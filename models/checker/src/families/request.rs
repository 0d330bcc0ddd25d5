//! Provides [`run`], the entry point for every search or random walk of an instance or a mutant.
//!
//! This module is public for `quorate-system`, and may change in any release.

use std::fmt::Debug;
use std::hash::Hash;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use stateright::Model;

use crate::properties::{Checkable, Claimed, End, Exploration, Parts, Property, Run};
use crate::reports::ending::{Stop, Subsumption};
use crate::reports::growth::diagnosis;
use crate::reports::listed::{MutantSummary, Named};
use crate::reports::report::{
    CheckReport, Engine, MutantReport, Outcome, PropertyReport, RunReport, WorstCase,
    report_of_parts,
};
use crate::reports::settled::Settled;
use crate::search::Settings;
use crate::search::actors::Walked;
use crate::search::erased::{ErasedModel, check_erased, erased_property, revealed_exploration};
use crate::search::growth::BOUNDED;
use crate::search::model_stepper::explore_model;
use crate::search::simulate::{take_walks, variant};
use crate::search::stateright_engine::StaterightSearch;

use quorate_engine::check::NO_ACTORS;
pub use quorate_engine::check::NO_PROTOCOL;

const NEEDS_SEARCH: &str = "Random walks cannot decide this kind of property: use `mutants`.";

/// A check to perform.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Request<'a> {
    /// The model's name, the instance's name and the parameters, for the report.
    pub named: Named,
    /// The checker to use. Only Quorate's engine supports random walks.
    pub engine: Engine,
    /// The limits, and the selected properties.
    pub settings: Settings<'a>,
    /// The property that a mutant must violate. The check reports only this property, and ends at
    /// its first violation.
    pub target: Option<&'static str>,
}

impl<'a> Request<'a> {
    /// Creates a request to decide the selected properties of an instance.
    pub fn instance(named: Named, engine: Engine, mut settings: Settings<'a>) -> Self {
        settings.started.get_or_insert_with(Instant::now);
        Self {
            named,
            engine,
            settings,
            target: None,
        }
    }

    /// Creates a request to look for the violation that exposes a mutant.
    pub fn mutant(mutant: &MutantSummary, mut settings: Settings<'a>) -> Self {
        settings.started.get_or_insert_with(Instant::now);
        settings.properties = None;
        settings.options.stop_at = Some(mutant.breaks);
        Self {
            named: (
                mutant.model,
                mutant.instance.to_owned(),
                serde_json::Value::Null,
            ),
            engine: Engine::Quorate,
            settings,
            target: Some(mutant.breaks),
        }
    }
}

/// The result of a [`Request`]. The public `CheckReport` and `MutantReport` are derived from it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Report {
    /// The verdict on each property, and the statistics of the search.
    pub check: CheckReport,
    /// Why the search stopped early, or `None` if it visited every state.
    pub(crate) stop: Option<Stop>,
    subsumption: Option<Subsumption>,
    /// The liveness properties that hold under partial synchrony, regardless of the state in which
    /// the system stabilises.
    pub settled: Vec<Settled>,
    /// The worst-case time to reach each liveness goal, computed from the timers' durations.
    pub worst_cases: Vec<WorstCase>,
    /// The user can restrict an actor model, for example by bounding its states. These notes say
    /// which steps each restriction removed, and which timers never fired.
    pub restrictions: Vec<String>,
    /// An actor model's assumption about the writes that a crash loses. `None` if no actor restarts.
    pub disks: Option<&'static str>,
    /// An actor model's assumption about message delays.
    pub timing: Option<&'static str>,
    /// A note on how the search used symmetry between actors, or why it used none.
    pub symmetry: Option<String>,
    /// A note on how far the round-by-round search (`by_rounds`) got, or why it was not used.
    pub rounds: Option<String>,
    /// The reductions with which `--engine stateright` has searched.
    pub reductions: Vec<&'static str>,
    /// The lines of a warning that the state space looks infinite. The warning names the parts of
    /// the state that keep growing. Empty unless the search stopped for this reason.
    pub growth: Vec<String>,
    /// What happened in the random walks of an actor model.
    #[doc(hidden)]
    pub walked: Option<Walked>,
    /// The unchecked demands that do not fail an assertion.
    pub(crate) excused: Vec<&'static str>,
    /// The properties that are undecided for a cause which their verdicts name.
    pub(crate) refused: Vec<&'static str>,
    /// The length of the counterexample to the property that a mutant must violate.
    steps: Option<usize>,
    walks_taken: Option<u64>,
}

impl Report {
    pub(super) fn new<M: Model<State: PartialEq, Action: Clone + Debug + PartialEq>>(
        request: &Request<'_>,
        parts: Parts<'_, M>,
        exploration: &Exploration<M>,
        describe: impl Fn(&M, &Run<M>) -> RunReport,
    ) -> Self {
        let (named, engine) = (request.named.clone(), request.engine);
        let run = (request.target).and_then(|name| exploration.verdict(name)?.counterexample());
        let check = report_of_parts(named, engine, parts, exploration, request.target, describe);
        Self {
            stop: (!exploration.exhausted()).then_some(Stop::Search(exploration.end)),
            subsumption: None,
            steps: run.map(|run| run.steps.len()),
            ..Self::from(check)
        }
    }

    /// Records that the search used subsumption. `tuples` is the number of distinct states when
    /// messages are ignored.
    pub fn note_subsumption(&mut self, tuples: usize, is_merged: bool) {
        self.subsumption = Some(Subsumption { tuples, is_merged });
        self.check.note_subsumption(tuples, is_merged);
    }

    /// Records that a liveness property holds under partial synchrony, regardless of the state in
    /// which the system stabilises.
    pub fn note_settled(&mut self, settled: Settled) {
        let mut verdicts = self.check.properties.iter_mut();
        if let Some(verdict) = verdicts.find(|it| it.name == settled.property) {
            verdict.reason = settled.reason();
            self.settled.push(settled);
        }
    }

    pub(crate) fn note_stop(&mut self, stop: Stop) {
        (self.stop, self.check.stopped) = (Some(stop), Some(stop.to_string()));
    }

    /// Changes the stop reason to `Stop::States` if the state limit was exceeded. The search itself
    /// reports `End::Memory` for both the state limit and the memory limit.
    pub(crate) fn note_states_max(&mut self, settings: &Settings<'_>) {
        let is_exceeded = self.states.unique > settings.states_max
            || (settings.exceeds_states_max).is_some_and(|flag| flag.load(Ordering::Relaxed));
        if is_exceeded && self.stop == Some(Stop::Search(End::Memory)) {
            self.note_stop(Stop::States);
        }
    }

    /// Whether the search stopped because the state space looks infinite: the search kept getting
    /// deeper while its frontier did not grow.
    pub fn has_grown(&self) -> bool {
        self.stop == Some(Stop::Growth)
    }

    /// Whether the search stopped at a limit, which a smaller model or a higher limit may avoid.
    #[doc(hidden)]
    pub fn has_reached_limit(&self) -> bool {
        match self.stop {
            Some(Stop::Search(end)) => matches!(end, End::Memory | End::Time | End::Interrupted),
            Some(stop) => matches!(stop, Stop::States | Stop::Growth),
            None => self.stopped.is_some(),
        }
    }

    /// Whether the verdict of each undecided property names the cause.
    pub(crate) fn explains_undecided(&self) -> bool {
        let mut undecided = self.properties.iter().filter(|it| it.holds.is_none());
        !self.refused.is_empty() && undecided.all(|it| self.refused.contains(&it.name))
    }

    /// Whether some run violates a property unexpectedly, or makes the model panic. A failed
    /// reachability property does not count, because it has no run that demonstrates a bug.
    pub(crate) fn shows_bug(&self) -> bool {
        let is_bug = |it: &PropertyReport| {
            it.expected && it.holds == Some(false) && !["sometimes", "some step"].contains(&it.kind)
        };
        self.panic.is_some() || self.properties.iter().any(is_bug)
    }

    /// The number of distinct states, disregarding messages in flight. `None` without subsumption.
    pub fn tuples(&self) -> Option<usize> {
        self.subsumption.map(|it| it.tuples)
    }

    /// Whether the search merged states that differ only in their messages. A merged state has the
    /// messages of all those states, and may be unreachable.
    pub fn is_merged(&self) -> bool {
        self.subsumption.is_some_and(|it| it.is_merged)
    }

    /// True if the search visited every state or if it stopped where the user asked.
    pub(crate) fn is_complete(&self) -> bool {
        self.exhausted || self.stop.is_some_and(Stop::is_requested)
    }

    /// The overall result of the check, as defined by [`CheckReport::outcome`].
    pub fn outcome(&self) -> Outcome {
        self.outcome_if(self.is_complete())
    }

    fn fill_counters(&self, request: &Request<'_>) {
        if let (Some(counter), Some(taken)) = (request.settings.walks_taken, self.walks_taken) {
            counter.store(taken, Ordering::Relaxed);
        }
        if let (Some(counter), Some(_)) = (request.settings.mutant_states, request.target) {
            counter.store(self.check.states.unique, Ordering::Relaxed);
        }
    }

    pub(super) fn into_mutant(self, mutant: &MutantSummary) -> MutantReport {
        let mut verdicts = self.check.properties.into_iter();
        let verdict = verdicts.find(|verdict| verdict.name == mutant.breaks);
        let (holds, counterexample, reason, address) = verdict
            .map(|it| (it.holds, it.counterexample, it.reason, it.address))
            .unwrap_or_default();
        // `self.steps` is set only if the search itself found the counterexample. Some checks, such
        // as a reduction's soundness check, add a counterexample to the report afterwards. Count
        // the steps of the reported counterexample as a fallback.
        let described_steps = counterexample.as_ref().map(|run| run.steps.len());
        MutantReport {
            model: mutant.model,
            mutant: mutant.mutant,
            breaks: mutant.breaks,
            instance: mutant.instance,
            // Do not test `counterexample` here. A mutant is also caught if it makes a required
            // state unreachable, and that failure has no counterexample.
            found: holds == Some(false),
            panic: self.check.panic,
            steps: self.steps.or(described_steps),
            seconds: self.check.seconds,
            summary: mutant.summary,
            // A finished search can still leave the property undecided: a run may have hit a bound
            // of the model, or a reduction may have failed its soundness check. In those cases
            // `holds` is `None` and `reason` is not empty, and the result counts as incomplete.
            complete: (holds.is_some() || reason.is_empty())
                && matches!(
                    self.stop,
                    None | Some(Stop::Search(End::Found) | Stop::Decided)
                ),
            counterexample,
            reason,
            address,
        }
    }
}

impl Deref for Report {
    type Target = CheckReport;

    fn deref(&self) -> &CheckReport {
        &self.check
    }
}

/// Wraps a plain `CheckReport`, for models that do not override `Entry::report`.
impl From<CheckReport> for Report {
    fn from(check: CheckReport) -> Self {
        Self {
            stop: check.stop(),
            subsumption: check.subsumption(),
            check,
            settled: Vec::new(),
            worst_cases: Vec::new(),
            restrictions: Vec::new(),
            symmetry: None,
            rounds: None,
            disks: None,
            timing: None,
            reductions: Vec::new(),
            growth: Vec::new(),
            excused: Vec::new(),
            refused: Vec::new(),
            steps: None,
            walked: None,
            walks_taken: None,
        }
    }
}

/// The result of a search or of random walks, paired with the number of walks (`None` for a
/// search).
pub type Searched<M> = (Exploration<M>, Option<u64>);

/// Performs a check. `search` visits the model's states, and `describe` formats a run.
pub fn run<'a, M: Model<State: PartialEq, Action: Clone + Debug + PartialEq>>(
    request: &Request<'a>,
    parts @ (_, properties, _): Parts<'_, M>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
    search: impl FnOnce(&Settings<'a>) -> Searched<M>,
) -> Report {
    let needs_search = |Property {
                            name, condition, ..
                        }: &Property<M>| {
        request.target == Some(name) && (condition.is_liveness() || condition.witness_is_example())
    };
    let (mut settings, mut reason) = (request.settings.clone(), None);
    if let Some(walks) = &mut settings.options.walks
        && properties.iter().any(needs_search)
    {
        walks.count = 0;
        reason = Some(NEEDS_SEARCH);
    }
    let (mut exploration, walks_taken) = search(&settings);
    let mut verdicts = exploration.verdicts.iter();
    let grown = verdicts.position(|it| it.property.name == BOUNDED);
    let grown = grown.map(|at| exploration.verdicts.remove(at).witness);
    let mut report = Report {
        walks_taken,
        ..Report::new(request, parts, &exploration, &describe)
    };
    if let Some(run) = grown {
        let run = run.map(|run| describe(parts.0, &run));
        report.growth = diagnosis(exploration.progress.depth, run.as_ref());
        report.note_stop(Stop::Growth);
    }
    if settings.confirms && exploration.is_refused() {
        report.note_stop(Stop::Refused);
        reason = Some(NO_ACTORS);
    }
    for verdict in &mut report.check.properties {
        verdict.reason.extend(reason.map(str::to_owned));
    }
    report.fill_counters(request);
    report
}

/// Calls [`run`] with the request's engine and properties. `inspect` sees the raw search result.
pub fn run_model<M: Checkable>(
    request: &Request<'_>,
    mut claimed: Claimed<M>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
    inspect: impl FnOnce(&M, &Exploration<M>),
) -> Report {
    claimed.select(request.settings.properties);
    let model = Arc::new(claimed.model);
    let parts = (&*model, &claimed.properties[..], &claimed.fairness[..]);
    run(request, parts, describe, |settings| {
        let searched = match request.engine {
            Engine::Quorate => explore_or_walk(parts, settings),
            engine => search_by_stateright(engine, &model, parts.1, settings),
        };
        inspect(&model, &searched.0);
        searched
    })
}

/// The search of Stateright that `engine` names.
pub(crate) fn foreign(engine: Engine) -> Option<StaterightSearch> {
    match engine {
        Engine::Quorate => None,
        Engine::StaterightBfs => Some(StaterightSearch::BreadthFirst),
        Engine::StaterightDfs => Some(StaterightSearch::DepthFirst),
    }
}

/// Runs Stateright's depth-first or breadth-first search, depending on `engine`.
pub fn search_by_stateright<M: Checkable>(
    engine: Engine,
    shared: &Arc<M>,
    properties: &[Property<M>],
    settings: &Settings<'_>,
) -> Searched<M> {
    // Only a `ModelCheck` knows the actors, which the reductions need.
    if settings.confirms {
        return (Exploration::refused(properties), None);
    }
    let search = foreign(engine).unwrap_or(StaterightSearch::BreadthFirst);
    let erased = Vec::from_iter(properties.iter().map(erased_property));
    let found = check_erased(
        &ErasedModel::new(Arc::clone(shared)),
        &erased,
        search,
        settings,
    );
    (revealed_exploration(found, properties), None)
}

/// Runs Quorate's search or random walks, using only the methods of the `Model` trait.
pub(crate) fn explore_or_walk<M>(parts: Parts<'_, M>, settings: &Settings<'_>) -> Searched<M>
where
    M: Model + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + PartialEq + Send,
{
    walk_or(parts, settings, || {
        settings.decline(NO_PROTOCOL);
        explore_model(parts, None, settings)
    })
}

/// Takes random walks if the settings request them, and otherwise calls `search`.
pub fn walk_or<M>(
    (model, properties, _): Parts<'_, M>,
    settings: &Settings<'_>,
    search: impl FnOnce() -> Exploration<M>,
) -> Searched<M>
where
    M: Model + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + PartialEq + Send,
{
    let Some(walks) = settings.options.walks else {
        return (search(), None);
    };
    let (exploration, taken) = take_walks(model, properties, walks, variant, settings);
    (exploration, Some(taken))
}
