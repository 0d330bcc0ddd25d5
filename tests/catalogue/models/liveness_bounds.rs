//! What a liveness check says about its bounds, and about the states before stabilisation.

use quorate_checker::{Condition, Property, Settings};
use quorate_models::{paxos, two_phase_commit};
use quorate_system::explore;
use quorate_test_support::Text;

use crate::named;

#[test]
fn a_property_that_a_bound_leaves_undecided_comes_with_the_run_that_uses_the_bound_up() {
    let flags = "--servers 2 --terms 1 --terms-left 1 --commands 0 --drops 0 --crashes 1";
    let report = named::check("raft", "catches-up", flags, &Settings::default()).unwrap();
    assert!(report.exhausted);
    let open = report.properties.iter().find(|it| it.holds.is_none());
    let open = open.unwrap();
    assert!(open.counterexample.is_none() && open.address.is_some());
    assert!(open.reason[0].contains("uses up a bound"), "{open:?}");
    assert!(open.reason[1].starts_with("  1. "), "{open:?}");
}

#[test]
fn the_steps_before_stabilisation_are_not_stored_and_the_verdicts_stay() {
    let parameters = paxos::parameters::INSTANCES.parameters("back-off-asynchronous");
    let mut checked = paxos::unbounded_model(&parameters, paxos::mutants::unmutated(&parameters));
    let options = Settings::default();
    let (model, properties, fairness) = checked.parts();
    let without = explore(model, properties, fairness, &options);
    // This kind of property needs the steps of all states.
    let trivial = Condition::infinitely_often(|_, _| true);
    checked.properties.push(Property::holds("trivial", trivial));
    let (model, properties, fairness) = checked.parts();
    let with = explore(model, properties, fairness, &options);
    assert_eq!(without.progress.unique, with.progress.unique);
    assert!(
        2 * without.steps < with.steps,
        "{} of {}",
        without.steps,
        with.steps
    );
    for (one, other) in without.verdicts.iter().zip(&with.verdicts) {
        assert!(one.as_expected() && other.as_expected(), "{one:?}");
    }
}

#[test]
fn a_trigger_before_stabilisation_fails_a_search_that_stores_no_steps_there() {
    let parameters = two_phase_commit::parameters::INSTANCES.parameters("stabilising");
    let protocol = two_phase_commit::mutants::unmutated(&parameters);
    let mut checked = two_phase_commit::model(&parameters, protocol);
    checked.model.liveness_begins_at_stabilisation();
    let options = Settings::default();
    let (model, properties, fairness) = checked.parts();
    let found = explore(model, properties, fairness, &options);
    found
        .panic
        .unwrap()
        .message
        .assert_contains("a trigger is true before stabilisation");
}
