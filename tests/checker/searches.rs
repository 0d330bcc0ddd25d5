//! Symmetry, the depth bound, limits and stopping early, as builder methods and as flags.

use std::process::ExitCode;
use std::time::Duration;

use quorate_checker::report::Outcome;
use quorate_checker::{Condition, ModelCheck, Property, actors};
use quorate_test_support::{Text, with_captured_output};
use stateright::actor::ActorModel;
use stateright::{Expectation, Model, Representative};

use crate::actors::{Player, UNORDERED, network};
use crate::{panic_of, property, steps_to_violate};

/// Four counters, each of which counts up to this number.
struct Counters(u8);

#[derive(Clone, Debug, Hash, PartialEq)]
struct Counts {
    each: [u8; 4],
    total: u16,
}

impl Representative for Counts {
    fn representative(&self) -> Self {
        let mut sorted = self.clone();
        sorted.each.sort_unstable();
        sorted
    }
}

impl Model for Counters {
    type State = Counts;
    type Action = usize;

    fn init_states(&self) -> Vec<Counts> {
        vec![Counts {
            each: [0; 4],
            total: 0,
        }]
    }

    fn actions(&self, counts: &Counts, actions: &mut Vec<usize>) {
        actions.extend((0..4).filter(|at| counts.each[*at] < self.0));
    }

    fn next_state(&self, counts: &Counts, at: usize) -> Option<Counts> {
        let mut next = counts.clone();
        next.each[at] += 1;
        next.total += 1;
        Some(next)
    }
}

fn counters(limit: u8, condition: Condition<Counters>) -> ModelCheck<Counters> {
    ModelCheck::new(Counters(limit)).property(Property::holds("it", condition))
}

fn below(total: u16) -> Condition<Counters> {
    Condition::always(move |_, it: &Counts| it.total < total)
}

fn status(check: &ModelCheck<Counters>, flags: &str) -> ExitCode {
    (check.clone()).main_with_args(format!("counters check {flags}").split_whitespace())
}

#[test]
fn symmetry_visits_one_state_of_each_class() {
    with_captured_output(|| {
        let check = counters(3, below(13));
        assert_eq!(check.clone().assert_properties().states.unique, 256);
        assert_eq!(status(&check, "--symmetry"), 2.into());
        assert_eq!(check.symmetry().assert_properties().states.unique, 35);
    });
}

#[test]
fn a_representative_that_is_not_canonical_gives_a_shortest_real_counterexample() {
    let check = counters(3, below(9)).symmetry_fn(|counts| {
        let mut sorted = counts.clone();
        // One pass of a bubble sort.
        (0..3).for_each(|at| sorted.each[at..at + 2].sort_unstable());
        sorted
    });
    let report = check.check();
    assert!((36..256).contains(&report.states.unique));
    assert_eq!(steps_to_violate(property(&report, "it")), 9);
}

#[test]
fn a_property_that_names_a_counter_fails_the_check_of_symmetry() {
    with_captured_output(|| {
        let last_leads = Condition::sometimes(|_, it: &Counts| it.each[3] > it.each[0]);
        let check = counters(3, last_leads).symmetry();
        let message = panic_of(|| check.clone().assert_properties());
        message.assert_contains("agree on properties and enabled actions: violated");
        assert_eq!(status(&check, "--symmetry false"), ExitCode::SUCCESS);
    });
}

#[test]
fn liveness_is_checked_without_symmetry() {
    let check = counters(3, Condition::eventually(|_, it: &Counts| it.total == 12));
    assert_eq!(check.symmetry().assert_properties().states.unique, 256);
}

#[test]
fn safety_holds_within_a_depth_bound_that_is_one_step_too_small() {
    with_captured_output(|| {
        let check = counters(200, below(3)).depth(2);
        let report = check.clone().assert_properties();
        assert_eq!((report.states.unique, report.exhausted), (15, false));
        assert_eq!(
            report.stopped.unwrap().to_string(),
            "at the depth bound of 2 steps"
        );
        assert_eq!(status(&check, ""), ExitCode::SUCCESS);
        assert_eq!(status(&check, "--depth 3"), 1.into());
    });
}

#[test]
fn a_depth_bound_leaves_liveness_and_an_unreached_state_undecided() {
    let is_full = |_: &Counters, it: &Counts| it.total == 4;
    for condition in [
        Condition::eventually(is_full),
        Condition::sometimes(is_full),
    ] {
        let check = counters(1, condition);
        let message = panic_of(|| check.clone().depth(3).assert_properties());
        message.assert_contains_all(&["it: undecided", "No run within the depth bound"]);
        check.depth(5).assert_properties();
    }
}

#[test]
fn an_assertion_stops_at_a_violation_and_shows_the_changed_fields() {
    let first_below_two = Condition::always(|_, it: &Counts| it.each[0] < 2);
    let message = panic_of(|| counters(200, first_below_two).assert_properties());
    message.assert_contains_all(&["each[0]: 1 → 2", "total: 1 → 2", "Search: 15 states"]);
    assert!(!message.contains("each[1]"), "{message}");
}

#[test]
fn a_search_that_has_every_example_passes_early_unless_it_is_to_go_on() {
    with_captured_output(|| {
        let check = |limit| counters(limit, Condition::sometimes(|_, it: &Counts| it.total == 1));
        assert_eq!(check(3).assert_properties().states.unique, 5);
        assert_eq!(check(3).symmetry().assert_properties().states.unique, 2);
        assert_eq!(
            check(3).stop_early(false).assert_properties().states.unique,
            256
        );
        assert!(check(3).check().exhausted);
        assert_eq!(
            status(&check(200).state_limit(99), "--stop-early"),
            ExitCode::SUCCESS
        );
        let dice = ActorModel::new((), ())
            .actors([Player, Player])
            .init_network(network(UNORDERED));
        let report = actors(dice.property(Expectation::Sometimes, "thrown", |_, it| {
            it.network.len() > 0
        }))
        .check();
        assert_eq!(
            (report.states.unique, report.outcome()),
            (7, Outcome::AsExpected)
        );
    });
}

#[test]
fn an_assertion_that_reaches_a_limit_fails_and_names_it() {
    let check = || counters(200, below(999));
    for (limited, limit) in [
        (check().time_limit(Duration::ZERO), "the time limit"),
        (check().memory_limit(1), "the memory limit"),
        (check().state_limit(50), "the limit on states"),
    ] {
        panic_of(|| limited.assert_properties()).assert_contains_all(&["it: undecided", limit]);
    }
}
