//! `ModelCheck` on a plain model: imported properties, the builder, the boundary and failures.

use std::process::ExitCode;

use quorate_checker::report::Outcome;
use quorate_checker::{Condition, Fairness, ModelCheck, Property, Strength, assert_properties};
use quorate_test_support::{Text, output_of_test, with_captured_output};
use stateright::{Checker, Model};

use crate::{panic_of, property};

/// A walk from vertex 0 along directed edges. The vertices from 10 are outside the boundary.
#[derive(Clone)]
struct Walk {
    edges: &'static [(u8, u8)],
    goal: u8,
}

const ARRIVES: &str = "arrives";

impl Model for Walk {
    type State = u8;
    type Action = (u8, u8);

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, at: &u8, actions: &mut Vec<(u8, u8)>) {
        actions.extend(self.edges.iter().filter(|(from, _)| from == at));
    }

    fn next_state(&self, _: &u8, (_, to): (u8, u8)) -> Option<u8> {
        Some(to)
    }

    fn within_boundary(&self, at: &u8) -> bool {
        *at < 10
    }

    fn properties(&self) -> Vec<stateright::Property<Self>> {
        vec![
            stateright::Property::always("below 9", |_, at| *at < 9),
            stateright::Property::eventually(ARRIVES, |walk: &Self, at| *at == walk.goal),
        ]
    }
}

fn walk(edges: &'static [(u8, u8)], goal: u8) -> ModelCheck<Walk> {
    ModelCheck::new(Walk { edges, goal })
}

fn arrives(check: ModelCheck<Walk>) -> Option<bool> {
    property(&check.check(), ARRIVES).holds
}

/// A cycle with an exit from one of its two vertices.
const DETOUR: &[(u8, u8)] = &[(0, 1), (1, 0), (1, 2)];

#[test]
fn a_plain_model_stops_only_if_no_action_changes_its_state() {
    let line = || walk(&[(0, 0), (0, 1), (1, 1), (1, 2)], 2);
    let report = line().assert_properties();
    let assumptions: Vec<_> = report
        .fairness
        .iter()
        .map(|f| (f.name, f.strength))
        .collect();
    assert_eq!(assumptions, [("the next-state relation", Strength::Weak)]);
    assert_eq!(arrives(line().without_default_fairness()), Some(false));
}

#[test]
fn a_cycle_that_stateright_misses_violates_eventually() {
    let model = Walk {
        edges: DETOUR,
        goal: 2,
    };
    model
        .clone()
        .checker()
        .spawn_bfs()
        .join()
        .assert_properties();
    assert_eq!(arrives(ModelCheck::new(model)), Some(false));
}

#[test]
fn a_goal_that_holds_initially_passes_as_in_stateright() {
    assert_eq!(walk(DETOUR, 0).check().outcome(), Outcome::AsExpected);
}

#[test]
fn added_fairness_replaces_the_default_of_a_plain_model() {
    let edge = |_: &Walk, &(from, to): &(u8, u8)| Some(u64::from(from * 16 + to));
    let with = |fairness| arrives(walk(DETOUR, 2).fairness(fairness));
    assert_eq!(with(Fairness::strong("each edge", edge)), Some(true));
    assert_eq!(with(Fairness::weak("each edge", edge)), Some(false));
    let nothing = Fairness::weak("nothing", |_, _| None);
    assert_eq!(arrives(walk(&[(0, 1)], 1).fairness(nothing)), Some(false));
}

#[test]
fn added_properties_are_checked_with_the_models_own() {
    let report = walk(DETOUR, 1)
        .name("detour")
        .leads_to("0 to 1", |_, at| *at == 0, |_, at| *at == 1)
        .leads_to("1 to 0", |_, at| *at == 1, |_, at| *at == 0)
        .property(Property::holds(
            "ascends",
            Condition::every_step(|_, from, _, to| from < to),
        ))
        .check();
    let holding = report.properties.iter().map(|p| (p.name, p.holds.unwrap()));
    let expected = [
        ("below 9", true),
        (ARRIVES, true),
        ("0 to 1", true),
        ("1 to 0", false),
        ("ascends", false),
    ];
    assert_eq!(holding.collect::<Vec<_>>(), expected);
    assert_eq!(report.model, "detour");
}

#[test]
fn a_second_property_with_the_same_name_is_refused() {
    let message = panic_of(|| walk(DETOUR, 1).leads_to(ARRIVES, |_, _| true, |_, _| true));
    assert_eq!(message, "two properties are named \"arrives\"");
}

#[test]
fn properties_hold_within_a_boundary_that_runs_leave_only_after_the_goal() {
    with_captured_output(|| {
        let check = walk(&[(0, 1), (1, 10)], 1);
        let report = check.clone().assert_properties();
        report
            .stopped
            .unwrap()
            .to_string()
            .assert_contains("boundary");
        for engine in ["quorate", "stateright-bfs"] {
            let arguments = ["walk", "check", "--engine", engine];
            assert_eq!(check.clone().main_with_args(arguments), ExitCode::SUCCESS);
        }
    });
}

#[test]
fn the_output_of_a_check_that_passes_mentions_the_boundary() {
    let test = "builder::properties_hold_within_a_boundary_that_runs_leave_only_after_the_goal";
    let text = output_of_test(test);
    let note = "The verdicts cover only the states within the model's boundary.";
    text.assert_contains_all(&[" s, within the model's boundary", note]);
}

#[test]
fn liveness_is_undecided_if_a_run_can_leave_the_boundary_before_the_goal() {
    let check = walk(&[(0, 1), (0, 10)], 1);
    let message = panic_of(|| check.clone().assert_properties());
    message.assert_contains_all(&["arrives: undecided", "can leave the boundary"]);
    assert!(!message.contains("below 9"), "{message}");
}

#[test]
fn a_violation_within_the_boundary_counts_even_if_another_run_leaves_it() {
    assert_eq!(arrives(walk(&[(0, 2), (0, 10)], 1)), Some(false));
}

#[test]
fn a_failed_assertion_shows_each_counterexample() {
    let edges = &[(0, 1), (1, 0), (1, 9)];
    let message = panic_of(|| assert_properties(Walk { edges, goal: 9 }));
    message.assert_contains_all(&[
        "below 9: violated\n    1. (0, 1)\n    2. (1, 9)\n  Final state:\n       9\n",
        "arrives: violated\n       The following steps repeat forever:\n    1. (0, 1)\n",
        "Search: 3 states",
    ]);
}
