//! Presents the result of a search as Stateright's `Checker`.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::thread::{self, JoinHandle};
use std::time::Instant;

use stateright::report::{ReportData, ReportDiscovery, Reporter};
use stateright::{Checker, DiscoveryClassification, Model, Path};

use super::paths::{Judge, path};
use crate::check::declaration::Declaration;
use crate::check::stop::Stop;
use crate::check::verdicts::note;
use crate::properties::validate::OUTLOOK_MAX;
use crate::properties::{
    Answer, Checkable, Condition, End, Exploration, Panic, Progress, Property, Run, Verdict,
};
use crate::search::distinct::lock;

/// A running or finished search, whose methods are those of [`Checker`]. Counts are current, but
/// discoveries appear only when the search has ended. Dropping the checker stops the search.
#[must_use = "the search runs in the background: call `join`"]
pub struct QuorateChecker<M: Model> {
    declaration: Declaration<M>,
    rules: Rules,
    progress: Arc<Mutex<Progress>>,
    /// The search has ended if it has set this, or if its thread has dropped the `Arc`.
    found: Arc<OnceLock<Found<M>>>,
    thread: Option<JoinHandle<()>>,
    _stop: StopOnDrop,
}

/// The builder's settings that affect an assertion.
pub(super) struct Rules {
    /// The limit on generated states, or 0.
    pub states_max: usize,
    pub trusts_hash: bool,
    /// Whether an `eventually` passes although a bound cuts a run before its goal.
    pub ignores_cut_runs: bool,
}

pub(super) struct Found<M: Model> {
    pub exploration: Exploration<M>,
    /// Sentences that explain verdicts, each with its property.
    pub reasons: Vec<(&'static str, String)>,
}

const CUT_RUN: &str = "That run may be a livelock. `liveness_within_bounds` ignores such runs.";

/// Sets the flag that interrupts the search.
struct StopOnDrop(Arc<AtomicBool>);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[track_caller]
fn fail_if_panicked<M: Checkable>(found: &Exploration<M>) {
    let Some(Panic {
        message,
        run,
        action,
    }) = &found.panic
    else {
        return;
    };
    let during = action
        .as_ref()
        .map_or_else(String::new, |it| format!(" during {it:?}"));
    let run = run
        .as_ref()
        .map_or_else(String::new, |it| path(it).to_string());
    panic!("the model panicked{during}: {message}\n{run}");
}

/// Whether Stateright could state the property. Its rules for the boundary then apply.
fn is_staterights<M: Model>(it: &Property<M>) -> bool {
    matches!(it.condition, Condition::Eventually(_)) && it.expected && it.bound.is_none()
}

fn discovered<M: Model>(it: &Verdict<M>) -> Option<&Run<M>> {
    (it.witness.as_ref()).filter(|_| it.answer != Answer::Undecided || is_staterights(&it.property))
}

impl<M: Checkable> QuorateChecker<M> {
    pub(super) fn spawn(
        declaration: Declaration<M>,
        rules: Rules,
        search: impl FnOnce(&(dyn Fn(&Progress) + Sync), &AtomicBool) -> Found<M> + Send + 'static,
    ) -> Self {
        let progress = Arc::<Mutex<Progress>>::default();
        let found = Arc::<OnceLock<Found<M>>>::default();
        let is_dropped = Arc::<AtomicBool>::default();
        let thread = thread::spawn({
            let progress = Arc::clone(&progress);
            let found = Arc::clone(&found);
            let is_dropped = Arc::clone(&is_dropped);
            move || {
                let result = search(&|it| *lock(&progress) = *it, &is_dropped);
                // A panic fails `join`, but the discoveries before it remain.
                fail_if_panicked(&found.get_or_init(|| result).exploration);
            }
        });
        Self {
            declaration,
            rules,
            progress,
            found,
            thread: Some(thread),
            _stop: StopOnDrop(is_dropped),
        }
    }

    #[track_caller]
    fn result(&self) -> &Exploration<M> {
        assert!(
            self.is_done(),
            "the search has no result: call `join` first"
        );
        let found = self.found.get();
        let found = found.expect("the search has no result, because its thread has panicked");
        &found.exploration
    }

    /// The lines that explain the verdict on `name`, each after a line break.
    fn reasons(&self, name: &str) -> String {
        let all = self.found.get().into_iter().flat_map(|it| &it.reasons);
        let own = all.filter(|(property, _)| *property == name);
        own.fold(String::new(), |lines, (_, line)| lines + "\n" + line)
    }

    #[track_caller]
    fn verdict(&self, name: &str) -> (&Exploration<M>, &Verdict<M>) {
        let found = self.result();
        let Some(verdict) = found.verdict(name) else {
            panic!("there is no property {name:?}");
        };
        (found, verdict)
    }

    /// Why the search left states within the model's boundary unexplored.
    fn stop(&self, found: &Exploration<M>) -> Option<Stop> {
        let progress = found.progress;
        match found.end {
            End::Exhausted | End::Boundary(_) if progress.frontier == 0 => None,
            End::Boundary(_) => Some(Stop::Depth(progress.depth - 1)),
            End::Panicked => Some(Stop::Search(End::Panicked)),
            End::Found => Some(Stop::Decided),
            _ if (1..=progress.generated).contains(&self.rules.states_max) => Some(Stop::States),
            end => Some(Stop::Search(end)),
        }
    }
}

impl<M: Checkable> Checker<M> for QuorateChecker<M> {
    fn model(&self) -> &M {
        &self.declaration.model
    }

    fn state_count(&self) -> usize {
        lock(&self.progress).generated
    }

    fn unique_state_count(&self) -> usize {
        lock(&self.progress).unique
    }

    fn max_depth(&self) -> usize {
        lock(&self.progress).depth
    }

    fn discoveries(&self) -> HashMap<&'static str, Path<M::State, M::Action>> {
        if !self.is_done() {
            return HashMap::new();
        }
        let verdicts = self.result().verdicts.iter();
        let runs = verdicts.filter_map(|it| Some((it.property.name, discovered(it)?)));
        HashMap::from_iter(runs.map(|(name, run)| (name, path(run))))
    }

    fn handles(&mut self) -> Vec<JoinHandle<()>> {
        Vec::from_iter(self.thread.take())
    }

    fn is_done(&self) -> bool {
        self.found.get().is_some() || Arc::strong_count(&self.found) == 1
    }

    /// Unlike Stateright's, this method fails if the model has panicked.
    #[track_caller]
    fn report<R: Reporter<M>>(self, reporter: &mut R) -> Self {
        let start = Instant::now();
        let status = |done| ReportData {
            total_states: self.state_count(),
            unique_states: self.unique_state_count(),
            max_depth: self.max_depth(),
            duration: start.elapsed(),
            done,
        };
        while !self.is_done() {
            reporter.report_checking(status(false));
            thread::sleep(reporter.delay());
        }
        reporter.report_checking(status(self.result().panic.is_none()));
        let mut discoveries = BTreeMap::new();
        for (name, path) in self.discoveries() {
            let classification = self.discovery_classification(name);
            discoveries.insert(
                name,
                ReportDiscovery {
                    path,
                    classification,
                },
            );
        }
        reporter.report_discoveries(self.model(), discoveries);
        fail_if_panicked(self.result());
        self
    }

    fn discovery_classification(&self, name: &str) -> DiscoveryClassification {
        let property = if self.found.get().is_some() {
            &self.verdict(name).1.property
        } else {
            let named = self
                .declaration
                .properties
                .iter()
                .find(|it| it.name == name);
            named.unwrap_or_else(|| panic!("there is no property {name:?}"))
        };
        match property.condition.witness_is_example() {
            true => DiscoveryClassification::Example,
            false => DiscoveryClassification::Counterexample,
        }
    }

    #[track_caller]
    fn assert_properties(&self) {
        // An unexpected discovery comes first, because it may have stopped the search.
        let mut properties = Vec::from_iter(&self.declaration.properties);
        properties.sort_by_key(|it| discovered(self.verdict(it.name).1).is_none());
        for it in properties {
            match it.expected == it.condition.witness_is_example() {
                true => drop(self.assert_any_discovery(it.name)),
                false => self.assert_no_discovery(it.name),
            }
        }
        fail_if_panicked(self.result());
    }

    #[track_caller]
    fn assert_any_discovery(&self, name: &'static str) -> Path<M::State, M::Action> {
        let (found, verdict) = self.verdict(name);
        match (discovered(verdict), self.stop(found)) {
            (Some(run), _) => path(run),
            (None, None) => panic!("Discovery for {name:?} not found."),
            (None, Some(stop)) => {
                panic!("Discovery for {name:?} not found. The search stopped {stop}.")
            }
        }
    }

    #[track_caller]
    fn assert_no_discovery(&self, name: &'static str) {
        let (found, verdict) = self.verdict(name);
        let reasons = self.reasons(name);
        if let Some(run) = discovered(verdict) {
            let end = match run.cycle {
                _ if run.is_dead_end() => "The run stays in its last state forever.".to_owned(),
                Some(at) => format!(
                    "The cycle begins with action {}, and repeats forever.",
                    at + 1
                ),
                None if verdict.answer == Answer::Undecided => {
                    "The run ends at a bound.".to_owned()
                }
                None if verdict.property.condition.is_liveness() => "The goal is lost.".to_owned(),
                None => String::new(),
            };
            let (kind, path) = (self.discovery_classification(name), path(run));
            panic!(
                "Unexpected {name:?} {kind} {path}Last state: {:?}\n{end}{reasons}",
                run.last()
            );
        }
        let is_open = verdict.answer == Answer::Undecided;
        let needs_goal = verdict.property.condition.is_liveness();
        let ignores_cut_runs = self.rules.ignores_cut_runs;
        match self.stop(found) {
            None | Some(Stop::Depth(_)) if !reasons.is_empty() => {
                panic!("{name:?} is undecided.{reasons}")
            }
            Some(Stop::Decided) => {
                panic!("{name:?} is undecided, because `finish_when` has stopped the search.")
            }
            Some(it @ Stop::Depth(_)) if needs_goal && !ignores_cut_runs => {
                panic!("{name:?} is undecided, because a run stopped {it}. {CUT_RUN}")
            }
            Some(it @ Stop::Depth(_)) => note(&format!("the check of {name:?} stopped {it}")),
            Some(it) => panic!("{name:?} is undecided, because the search stopped {it}.{reasons}"),
            None if is_open && is_staterights(&verdict.property) => assert!(
                ignores_cut_runs,
                "{name:?} is undecided, because a run can leave the boundary before its goal. \
                 {CUT_RUN}"
            ),
            None if is_open => panic!("{name:?} is undecided, because a bound cuts a run."),
            None if verdict.is_vacuous => panic!("{name:?} holds vacuously."),
            None => {}
        }
    }

    #[track_caller]
    fn assert_discovery(&self, name: &'static str, actions: Vec<M::Action>) {
        let found = self.assert_any_discovery(name).into_actions();
        let judge = Judge {
            model: &self.declaration.model,
            property: &self.verdict(name).1.property,
            fairness: &self.declaration.assumptions(),
            trusts_hash: self.rules.trusts_hash,
            erased: self.declaration.erased_model(),
            trap_max: self.unique_state_count().max(OUTLOOK_MAX),
        };
        let mut initial = self.model().init_states().into_iter();
        assert!(
            found == actions || initial.any(|it| judge.accepts(it, &actions)),
            "Invalid discovery for {name:?}, but a valid one was found. found={found:?}"
        );
    }
}
