//! Each method that weakens a check lets the faulty model pass that the default rejects.

use quorate_checker::{Quorate, actors};
use quorate_test_support::Text;
use stateright::{Checker, Expectation};

use crate::durations::GOAL;
use crate::ignored_messages::{booting, is_served};
use crate::panic_of;
use crate::wrong_passes::{Retries, announced, counter, impatient};

#[test]
fn safety_only_before_stabilisation_misses_a_later_violation() {
    let check = counter(2, true, false);
    check.safety_only_before_stabilisation().assert_properties();
}

#[test]
fn liveness_within_bounds_ignores_a_run_that_a_bound_cuts() {
    for depth in [0, 4] {
        let builder = Retries { losses_max: 99 }.quorate().target_max_depth(depth);
        let checker = builder.liveness_within_bounds().spawn_bfs().join();
        checker.assert_properties();
    }
}

#[test]
fn timers_that_take_turns_miss_a_timeout_that_is_too_short() {
    impatient(10).timers_take_turns().assert_properties();
    panic_of(|| impatient(10).timers_take_turns().with_durations().check())
        .assert_contains("contradicts `with_durations`");
}

#[test]
fn a_link_that_replaces_a_crash_misses_the_crash() {
    let check = announced(&[0]).broken_link(1, 2);
    check.links_replace_crashes().assert_properties();
}

#[test]
fn redelivery_lets_an_ignored_message_wait_for_its_receiver() {
    for duplicates in [false, true] {
        let model =
            || booting(duplicates, 1, false).property(Expectation::Eventually, GOAL, is_served);
        let check = actors(model()).deadlock_free(is_served);
        check.assume_redelivery().assert_properties();
        let checker = model().quorate().assume_redelivery().spawn_bfs().join();
        checker.assert_properties();
    }
}
