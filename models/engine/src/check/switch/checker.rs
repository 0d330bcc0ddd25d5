//! Presents the result of a search as Stateright's `Checker`.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock};
use std::thread::{self, JoinHandle};

use itertools::Itertools;
use stateright::{Checker, DiscoveryClassification, Model, Path};

use crate::check::declaration::Declaration;
use crate::check::stop::Stop;
use crate::check::verdicts::note;
use crate::properties::validate::{Outlook, outlook, validate};
use crate::properties::{
    Answer, Checkable, Condition, End, Exploration, Progress, Property, Run, Verdict,
};
use crate::search::distinct::lock;

/// A running or finished search, whose methods are those of [`Checker`]. Counts are current, but
/// discoveries appear only when the search has ended.
#[must_use = "the search runs in the background: call `join`"]
pub struct QuorateChecker<M: Model> {
    declaration: Declaration<M>,
    /// The limit on generated states, or 0.
    states_max: usize,
    progress: Arc<Mutex<Progress>>,
    /// The search has ended if it has set this, or if its thread has dropped the `Arc`.
    found: Arc<OnceLock<Exploration<M>>>,
    thread: Option<JoinHandle<()>>,
}

fn path<M: Checkable>(model: &M, run: &Run<M>) -> Path<M::State, M::Action> {
    let path = Path::from_actions(model, run.initial.clone(), run.steps.iter().map(|it| &it.0));
    path.expect("the search has replayed the run")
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
        states_max: usize,
        search: impl FnOnce(&(dyn Fn(&Progress) + Sync)) -> Exploration<M> + Send + 'static,
    ) -> Self {
        let (progress, found) = (Arc::<Mutex<_>>::default(), Arc::<OnceLock<_>>::default());
        let shared = (
            Arc::clone(&declaration.model),
            progress.clone(),
            found.clone(),
        );
        let thread = thread::spawn(move || {
            let (model, progress, found) = shared;
            let result = search(&|it| *lock(&progress) = *it);
            if let Some(it) = &result.panic {
                let run = it.run.iter().map(|run| path(&*model, run)).join("");
                let action = it
                    .action
                    .iter()
                    .map(|it| format!(" during {it:?}"))
                    .join("");
                panic!("the model panicked{action}: {}\n{run}", it.message);
            }
            found.get_or_init(|| result);
        });
        Self {
            declaration,
            states_max,
            progress,
            found,
            thread: Some(thread),
        }
    }

    #[track_caller]
    fn verdict(&self, name: &str) -> (&Exploration<M>, &Verdict<M>) {
        let found = self.found.get();
        let found = found.expect("the search has no result: call `join` first");
        // Stateright lets several properties share a name.
        let named = found.verdicts.iter().filter(|it| it.property.name == name);
        let Some(verdict) = named.max_by_key(|it| discovered(it).is_some()) else {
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
            End::Found => Some(Stop::Decided),
            _ if (1..=progress.generated).contains(&self.states_max) => Some(Stop::States),
            end => Some(Stop::Search(end)),
        }
    }

    /// Whether a run from `initial` with these actions is a discovery, as it is or with any cycle.
    fn shows(&self, property: &Property<M>, initial: M::State, actions: &[M::Action]) -> bool {
        let (mut run, fairness) = (Run::<M>::of(initial), self.declaration.assumptions());
        let Some(path) = Path::from_actions(self.model(), run.initial.clone(), actions) else {
            return false;
        };
        run.steps = Vec::from_iter(actions.iter().cloned().zip(path.into_states().split_off(1)));
        if property.condition.is_stays_reachable() {
            return matches!(outlook(self.model(), property, run.last()), Outlook::Lost);
        }
        (0..=actions.len()).any(|begins| {
            run.cycle = Some(begins);
            validate(self.model(), property, &fairness, &run).is_ok()
        })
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
        let verdicts = self.found.get().into_iter().flat_map(|it| &it.verdicts);
        let runs = verdicts.filter_map(|it| Some((it.property.name, discovered(it)?)));
        HashMap::from_iter(runs.map(|(name, run)| (name, path(self.model(), run))))
    }

    fn handles(&mut self) -> Vec<JoinHandle<()>> {
        Vec::from_iter(self.thread.take())
    }

    fn is_done(&self) -> bool {
        self.found.get().is_some() || Arc::strong_count(&self.found) == 1
    }

    fn discovery_classification(&self, name: &str) -> DiscoveryClassification {
        match self.verdict(name).1.property.condition.witness_is_example() {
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
    }

    #[track_caller]
    fn assert_any_discovery(&self, name: &'static str) -> Path<M::State, M::Action> {
        let (found, verdict) = self.verdict(name);
        match (discovered(verdict), self.stop(found)) {
            (Some(run), _) => path(self.model(), run),
            (None, None) => panic!("Discovery for {name:?} not found."),
            (None, Some(stop)) => {
                panic!("Discovery for {name:?} not found. The search stopped {stop}.")
            }
        }
    }

    #[track_caller]
    fn assert_no_discovery(&self, name: &'static str) {
        let (found, verdict) = self.verdict(name);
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
            let (kind, path) = (self.discovery_classification(name), path(self.model(), run));
            panic!(
                "Unexpected {name:?} {kind} {path}Last state: {:?}\n{end}",
                run.last()
            );
        }
        let is_open = verdict.answer == Answer::Undecided;
        match self.stop(found) {
            Some(Stop::Decided) => note(&format!("`finish_when` left {name:?} undecided")),
            Some(it) if it.is_requested() => note(&format!("the check of {name:?} stopped {it}")),
            Some(it) => panic!("{name:?} is undecided, because the search stopped {it}."),
            None if is_open && is_staterights(&verdict.property) => {
                note(&format!(
                    "a run can leave the boundary before it satisfies {name:?}"
                ));
            }
            None if is_open => panic!("{name:?} is undecided, because a bound cuts a run."),
            None if verdict.is_vacuous => panic!("{name:?} holds vacuously."),
            None => {}
        }
    }

    #[track_caller]
    fn assert_discovery(&self, name: &'static str, actions: Vec<M::Action>) {
        let found = self.assert_any_discovery(name).into_actions();
        let (property, initial) = (&self.verdict(name).1.property, self.model().init_states());
        assert!(
            found == actions
                || initial
                    .into_iter()
                    .any(|it| self.shows(property, it, &actions)),
            "Invalid discovery for {name:?}, but a valid one was found. found={found:?}"
        );
    }
}
