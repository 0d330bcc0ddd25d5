//! Compares each method of the switch's `Checker` with Stateright's, for each end of a search.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Barrier};
use std::time::Duration;

use quorate_checker::Quorate;
use quorate_test_support::with_captured_output;
use stateright::report::{ReportData, ReportDiscovery, Reporter};
use stateright::{Checker, HasDiscoveries, Model, Property};

/// Counts from 0 to `last`. The property "safe" always holds.
#[derive(Clone, Debug, Default)]
struct Counter {
    last: u32,
    /// The state that violates "good".
    bad: Option<u32>,
    panics_in: Option<u32>,
    outside: Option<u32>,
}

impl Model for Counter {
    type State = u32;
    type Action = ();

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, count: &u32, actions: &mut Vec<()>) {
        if *count < self.last {
            actions.push(());
        }
    }

    fn next_state(&self, count: &u32, (): ()) -> Option<u32> {
        assert_ne!(Some(*count), self.panics_in, "a bug of the model");
        Some(count + 1)
    }

    fn within_boundary(&self, count: &u32) -> bool {
        Some(*count) != self.outside
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("safe", |_, _| true),
            Property::always("good", |model: &Self, count| Some(*count) != model.bad),
        ]
    }
}

#[derive(Debug, Default)]
struct Reported {
    is_done: bool,
    discoveries: Vec<&'static str>,
}

impl Reporter<Counter> for Reported {
    fn report_checking(&mut self, data: ReportData) {
        self.is_done = data.done;
    }

    fn report_discoveries(
        &mut self,
        _: &Counter,
        all: BTreeMap<&'static str, ReportDiscovery<Counter>>,
    ) {
        self.discoveries.extend(all.keys());
    }

    fn delay(&self) -> Duration {
        Duration::ZERO
    }
}

const PANICS: &str = "panics";

fn result<T: Debug>(method: impl FnOnce() -> T) -> String {
    match catch_unwind(AssertUnwindSafe(method)) {
        Ok(value) => format!("{value:?}"),
        Err(_) => PANICS.to_owned(),
    }
}

/// What each method does once the search has ended.
fn results<C: Checker<Counter> + Send + Sync>(
    spawn: impl Fn() -> C,
) -> BTreeMap<&'static str, String> {
    let mut checker = spawn();
    let threads = Vec::from_iter(checker.handles().into_iter().map(|it| it.join().is_ok()));
    let mut reported = Reported::default();
    let mut joined = Reported::default();
    BTreeMap::from([
        ("handles", result(|| threads)),
        ("model", result(|| checker.model())),
        ("run_to_completion", result(|| checker.run_to_completion())),
        ("is_done", result(|| checker.is_done())),
        ("state_count", result(|| checker.state_count())),
        (
            "unique_state_count",
            result(|| checker.unique_state_count()),
        ),
        ("max_depth", result(|| checker.max_depth())),
        ("discoveries", result(|| checker.discoveries())),
        ("discovery", result(|| checker.discovery("good"))),
        (
            "discovery_classification",
            result(|| checker.discovery_classification("good").to_string()),
        ),
        ("assert_properties", result(|| checker.assert_properties())),
        (
            "assert_any_discovery",
            result(|| checker.assert_any_discovery("good")),
        ),
        (
            "assert_no_discovery",
            result(|| checker.assert_no_discovery("safe")),
        ),
        (
            "assert_discovery",
            result(|| checker.assert_discovery("good", vec![(); 2])),
        ),
        ("join", result(|| drop(spawn().join()))),
        ("report", result(|| drop(spawn().report(&mut reported)))),
        ("report: done", result(|| reported.is_done)),
        ("report: discoveries", result(|| reported.discoveries)),
        (
            "join_and_report",
            result(|| drop(spawn().join_and_report(&mut joined))),
        ),
        (
            "join_and_report: discoveries",
            result(|| joined.discoveries),
        ),
    ])
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Ending {
    Exhausted,
    Boundary,
    Depth,
    FinishWhen,
    States,
    Timeout,
    Panic,
}

/// The two builders have the same methods, but share no trait.
macro_rules! spawn {
    ($builder:expr, $ending:expr) => {
        match $ending {
            Ending::Exhausted | Ending::Boundary | Ending::Panic => $builder,
            Ending::Depth => $builder.target_max_depth(5),
            Ending::FinishWhen => $builder.finish_when(HasDiscoveries::Any),
            Ending::States => $builder.target_state_count(5),
            Ending::Timeout => $builder.timeout(Duration::ZERO),
        }
        .spawn_bfs()
    };
}

fn compare(ending: Ending, bad: Option<u32>) {
    let model = Counter {
        last: 2000,
        bad,
        panics_in: (ending == Ending::Panic).then_some(5),
        outside: (ending == Ending::Boundary).then_some(5),
    };
    let ours = results(|| spawn!(model.clone().quorate(), ending));
    let mut expected = results(|| spawn!(model.clone().checker(), ending));
    if matches!(
        ending,
        Ending::FinishWhen | Ending::States | Ending::Timeout
    ) {
        // Stateright tests these conditions only once in 1,500 states.
        for count in ["state_count", "unique_state_count", "max_depth"] {
            expected.remove(count);
        }
    }
    if matches!(ending, Ending::States | Ending::Timeout | Ending::Panic) {
        // Stateright passes a property that it has not decided.
        expected.insert("assert_properties", PANICS.to_owned());
        expected.insert("assert_no_discovery", PANICS.to_owned());
    }
    if ending == Ending::FinishWhen && bad.is_some() {
        // The search has stopped at the other property's counterexample.
        expected.insert("assert_no_discovery", PANICS.to_owned());
    }
    if ending == Ending::Panic {
        expected.insert("report", PANICS.to_owned());
        expected.insert("report: done", "false".to_owned());
    }
    for (method, expected) in expected {
        assert_eq!(ours[method], expected, "{method}, {ending:?}, {bad:?}");
    }
}

#[test]
fn each_method_agrees_with_stateright_except_that_an_unfinished_search_never_passes() {
    with_captured_output(|| {
        use Ending::*;
        for ending in [Exhausted, Boundary, Depth, FinishWhen, States, Panic] {
            compare(ending, Some(2));
            compare(ending, None);
        }
        // A violation would race with the timeout.
        compare(Timeout, None);
    });
}

/// Counts to 10,000, but takes its first step only when the test has reached the barrier twice.
#[derive(Clone)]
struct Gated {
    gate: Arc<Barrier>,
    steps: Arc<AtomicU32>,
}

impl Gated {
    fn new() -> Self {
        Self {
            gate: Arc::new(Barrier::new(2)),
            steps: Arc::default(),
        }
    }
}

impl Model for Gated {
    type State = u32;
    type Action = ();

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, _: &u32, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u32, (): ()) -> Option<u32> {
        if self.steps.fetch_add(1, Ordering::Relaxed) == 0 {
            self.gate.wait();
            self.gate.wait();
        }
        (*count < 10_000).then_some(count + 1)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("safe", |_, _| true)]
    }
}

#[test]
fn a_dropped_checker_stops_searching() {
    let model = Gated::new();
    let mut checker = model.clone().quorate().spawn_bfs();
    let thread = checker.handles().remove(0);
    model.gate.wait();
    drop(checker);
    model.gate.wait();
    thread.join().unwrap();
    assert_eq!(model.steps.load(Ordering::Relaxed), 1);
}

#[test]
fn a_running_search_answers_as_stateright_does() {
    fn answers(checker: impl Checker<Gated>) -> [String; 4] {
        checker.model().gate.wait();
        let answers = [
            result(|| checker.is_done()),
            result(|| checker.discoveries()),
            result(|| checker.discovery_classification("safe").to_string()),
            result(|| checker.assert_properties()),
        ];
        checker.model().gate.wait();
        answers
    }
    let theirs = answers(Gated::new().checker().target_max_depth(3).spawn_bfs());
    assert_eq!(answers(Gated::new().quorate().spawn_bfs()), theirs);
}
