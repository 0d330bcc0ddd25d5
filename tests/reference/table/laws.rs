//! The laws that each row of the table must satisfy, on random models.
//!
//! 1. A pass means that the reference finds no violation among the claimed runs. Walks and samples
//!    give no pass.
//! 2. A violation has a run that the reference can replay, and the reference finds it too.
//! 3. More faults never turn a violation into a pass.
//! 4. The row decides most properties, and both verdicts are frequent.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};

use fastrand::Rng;
use itertools::Itertools;
use quorate_checker::report::{SAME_STATES, SAME_WORST_CASES};
use quorate_reference::{Case, Event, Graph, Predicate, Property, Runs, Timers, Tuple, Wait};

/// Holds the first seed and the number of models, as in `20270109000,2000`.
const SEEDS: &str = "QUORATE_REFERENCE_SEEDS";
/// The name of the invariant that forbids one tuple.
const MISSED: &str = "missed";

/// One way to check a model.
pub struct Row {
    /// How many models the default run compares.
    pub models: usize,
    /// The reference gives up on a model with more states.
    pub states_max: usize,
    /// Draws a model.
    pub case: fn(&mut Rng) -> Case,
    /// Draws the options, and says which runs the check claims to cover with them.
    pub runs: fn(&mut Rng, &mut Case) -> Runs,
    /// The names of the properties that the check accepts.
    pub properties: &'static [&'static [&'static str]],
    /// Checks the model as a user does.
    pub check: fn(&Task) -> Vec<Verdict>,
    pub coverage: Coverage,
}

#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Coverage {
    /// The check is exhaustive, and accepts an invariant that forbids any one tuple.
    EachTuple,
    /// The check is exhaustive, but only for the row's own properties.
    OwnProperties,
    /// The check takes random runs.
    SomeRuns,
}

/// The input of a check.
#[derive(Clone)]
pub struct Task {
    pub seed: u64,
    pub case: Case,
    pub runs: Runs,
    pub properties: Vec<(&'static str, Property)>,
    /// The deadline of each `Liveness` property, in milliseconds.
    pub deadline: Option<u32>,
    /// A memory limit in bytes that is so small that searches fall back or stop.
    pub memory: Option<usize>,
    /// Receives each tuple on which the check evaluates its invariants.
    pub seen: Option<Arc<Mutex<BTreeSet<Tuple>>>>,
}

/// What a check says about one property.
#[derive(Debug)]
pub struct Verdict {
    pub name: &'static str,
    pub holds: Option<bool>,
    pub counterexample: Option<Vec<Event>>,
    /// The worst case, or the longest wait that a random run has had.
    pub wait: Option<Wait>,
    /// The check's own words, for the message of a failure.
    pub text: String,
}

impl Verdict {
    pub fn undecided(name: &'static str) -> Self {
        Self {
            name,
            holds: None,
            counterexample: None,
            wait: None,
            text: String::new(),
        }
    }
}

/// How often the reference has found each verdict, and how often the row has too.
#[derive(Debug, Default)]
struct Tally {
    expected: [usize; 2],
    found: [usize; 2],
}

struct Comparison<'a> {
    row: &'a Row,
    failures: Vec<String>,
    /// By whether the properties are of liveness.
    tallies: BTreeMap<bool, Tally>,
}

impl Row {
    /// Compares the row with the reference, and panics if it breaks a law.
    pub fn assert_laws(&self) {
        let (first, models) = match std::env::var(SEEDS) {
            Ok(text) => text
                .split(',')
                .map(|it| it.parse().unwrap())
                .collect_tuple()
                .unwrap(),
            Err(_) => (0, self.models as u64),
        };
        let mut comparison = Comparison {
            row: self,
            failures: Vec::new(),
            tallies: BTreeMap::new(),
        };
        let compared = (first..).filter(|seed| comparison.compare_seed(*seed));
        compared.take(models as usize).count();
        let failures = &comparison.failures;
        let headlines = failures
            .iter()
            .map(|it| it.lines().next().unwrap())
            .join("\n");
        assert!(
            failures.is_empty(),
            "{headlines}\n\n{}\n\nTo repeat one, set {SEEDS}=SEED,1.",
            failures[0]
        );
        if models >= self.models as u64 {
            comparison.assert_decisive();
        }
    }

    fn task(&self, seed: u64) -> Task {
        let random = &mut Rng::with_seed(seed);
        let mut case = (self.case)(random);
        let runs = (self.runs)(random, &mut case);
        let mut properties = Property::random(random, &case);
        // The kinds of properties that a check has can select its search. Without goals, no run would stabilise.
        let mut groups = self.properties.to_vec();
        if random.bool() {
            let stabilises = matches!(runs, Runs::Stabilising(_));
            groups.retain(|group| stabilises && group.contains(&"settles") || random.bool());
        }
        let accepted = groups.concat();
        properties.retain(|(name, _)| accepted.contains(name));
        let has_durations =
            matches!(&runs, Runs::Stabilising(it) if it.timers == Timers::HaveDurations);
        let has_goals = !accepted.contains(&"eventually");
        Task {
            seed,
            case,
            runs,
            properties,
            deadline: (has_durations && has_goals && random.u8(..3) == 0).then(|| random.u32(1..9)),
            memory: (random.u8(..8) == 0).then(|| 1 << random.u8(8..22)),
            seen: (self.coverage == Coverage::EachTuple).then(Arc::default),
        }
    }
}

impl Comparison<'_> {
    /// Compares a model, and then the same model with one more kind of fault. Returns whether the
    /// first was of a useful size.
    fn compare_seed(&mut self, seed: u64) -> bool {
        let task = self.row.task(seed);
        let Some(with_fewer) = self.compare(&task) else {
            return false;
        };
        let Some(case) = Rng::with_seed(seed).choice(task.case.with_more_faults()) else {
            return true;
        };
        let task = Task { case, ..task };
        for (more, fewer) in self.compare(&task).iter().flatten().zip(with_fewer) {
            let is_monotone = !["witness", "reachable"].contains(&more.name);
            if is_monotone && fewer.holds == Some(false) && more.holds == Some(true) {
                self.fail(
                    &task,
                    &fewer,
                    "law 3: more faults turn a violation into a pass",
                );
            }
        }
        true
    }

    fn compare(&mut self, task: &Task) -> Option<Vec<Verdict>> {
        let graph = Graph::new(&task.case, &task.runs, self.row.states_max);
        // Only the guard has a cap that ends the search of an infinite model.
        let is_capped =
            matches!(task.runs, Runs::Guarded(_)) && graph.size() < self.row.states_max / 2;
        if graph.tuples().len() < 3 || !graph.is_complete() && !is_capped {
            return None;
        }
        if let Some(seen) = &task.seen {
            seen.lock().unwrap().clear();
        }
        let verdicts = self.judged(task, &graph);
        // A property may miss a state that the search has skipped, so forbid exactly that state.
        if let Some(seen) = &task.seen
            && !verdicts.is_empty()
            && let Some(missed) = graph.tuples().difference(&seen.lock().unwrap()).last()
        {
            let mut aimed = task.clone();
            aimed.seen = None;
            aimed
                .properties
                .push((MISSED, Property::Never(Predicate::Exactly(missed.clone()))));
            self.judged(&aimed, &graph);
        }
        Some(verdicts)
    }

    /// The verdicts of the check, in the order of the task's properties.
    fn judged(&mut self, task: &Task, graph: &Graph<'_>) -> Vec<Verdict> {
        let Ok(mut verdicts) = catch_unwind(AssertUnwindSafe(|| (self.row.check)(task))) else {
            self.fail(task, &Verdict::undecided("all"), "the check panics");
            return Vec::new();
        };
        let is_comparison = |it: &&Verdict| [SAME_STATES, SAME_WORST_CASES].contains(&it.name);
        for comparison in verdicts.iter().filter(is_comparison) {
            if comparison.holds == Some(false) {
                self.fail(task, comparison, "law 1: the two checkers disagree");
            }
        }
        let mut ordered = Vec::new();
        for (name, property) in &task.properties {
            let at = verdicts.iter().position(|it| it.name == *name);
            let verdict =
                verdicts.swap_remove(at.unwrap_or_else(|| panic!("no verdict on {name}")));
            if let Err(law) = self.judge(task, graph, property, &verdict) {
                self.fail(task, &verdict, &law);
            }
            ordered.push(verdict);
        }
        ordered
    }

    fn judge(
        &mut self,
        task: &Task,
        graph: &Graph<'_>,
        property: &Property,
        verdict: &Verdict,
    ) -> Result<(), String> {
        let mut expected = graph.holds(property);
        let is_timed = verdict.wait.is_some() || task.deadline.is_some();
        let mut wait = None;
        if expected == Some(true) && property.is_liveness() && is_timed {
            wait = Some(graph.wait(property));
            expected = Some(
                task.deadline
                    .is_none_or(|it| wait <= Some(Wait::Within(it))),
            );
        }
        if let Some(expected) = expected.filter(|_| task.memory.is_none()) {
            let tally = self.tallies.entry(property.is_liveness()).or_default();
            tally.expected[usize::from(expected)] += 1;
            tally.found[usize::from(expected)] += usize::from(verdict.holds.is_some());
        }
        let is_random = self.row.coverage == Coverage::SomeRuns;
        // A witness is shown by a run, and every other property is refuted by one.
        let is_witness = matches!(property, Property::Witness(_));
        let rests_on_absence = verdict.holds == Some(!is_witness);
        if rests_on_absence && (is_random || verdict.holds != expected && graph.is_complete()) {
            return Err("law 1: it is a wrong pass".to_owned());
        }
        if rests_on_absence && expected == Some(is_witness) {
            return Err("law 1: it is a wrong pass of a model that is too large".to_owned());
        }
        if verdict.holds == Some(is_witness) && expected == Some(!is_witness) {
            return Err("law 2: the reference has no such run".to_owned());
        }
        if let Some(run) = verdict.counterexample.as_ref().filter(|_| !is_witness)
            && !graph.replays(property, run)
        {
            return Err("law 2: the reference cannot replay the run".to_owned());
        }
        match (verdict.wait, wait) {
            (Some(own), Some(wait)) if own > wait || own < wait && !is_random => {
                Err(format!("law 1: the longest wait is {wait:?}, not {own:?}"))
            }
            _ => Ok(()),
        }
    }

    fn fail(&mut self, task: &Task, verdict: &Verdict, law: &str) {
        let Task {
            seed, case, runs, ..
        } = task;
        let property = task.properties.iter().find(|it| it.0 == verdict.name);
        let faults = (case.transport, case.is_lossy, case.crashes);
        self.failures.push(format!(
            "seed {seed}, {faults:?}, {:?}: {law}\n{property:?}\n{}\n{runs:?}\n{case:?}",
            verdict.name, verdict.text
        ));
    }

    fn assert_decisive(&self) {
        for Tally { expected, found } in self.tallies.values() {
            let all = expected[0] + expected[1];
            let is_frequent = |at: usize| found[at] * 2 > expected[at] && found[at] * 10 > all;
            let is_decisive = match self.row.coverage {
                // A sampled run that stays in a cycle refutes nothing.
                Coverage::SomeRuns => found[0] * 5 > expected[0],
                _ => is_frequent(0) && is_frequent(1),
            };
            assert!(is_decisive, "law 4: {:?}", self.tallies);
        }
    }
}
