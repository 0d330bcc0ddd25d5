//! Timers that have durations never take turns unless the user says so.

use quorate_checker::{Liveness, actors};
use quorate_test_support::Text;

use crate::durations::GOAL;
use crate::property;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Do, Scripts, lossy, script};

/// Timer 2 starts a job of 100 ms and a watchdog of 1 ms. The watchdog gives up in state 5, at its
/// fourth timeout. The job ends in state 9.
fn watched_job(start: Do) -> Scripts {
    lossy([script(&[
        (0, Start, &[start]),
        (
            0,
            Timer(2),
            &[Become(1), SetFor(0, 100, 100), SetFor(1, 1, 1)],
        ),
        (ANY, Timer(0), &[Become(9), Cancel(1)]),
        (4, Timer(1), &[Become(5), Cancel(0)]),
        (ANY, Timer(1), &[Increment, SetFor(1, 1, 1)]),
    ])])
}

#[test]
fn safety_after_stabilisation_obeys_durations_without_a_liveness_property() {
    let check = actors(watched_job(SetFor(2, 5, 5)))
        .always("patient", |states, _| *states[0] != 5)
        .partial_synchrony()
        .bound(|state| *state == 0)
        .safety_after_stabilisation();
    assert_eq!(
        property(&check.clone().check(), "patient").holds,
        Some(false)
    );
    let with_turns = check.timers_take_turns().check();
    assert_eq!(property(&with_turns, "patient").holds, Some(true));
}

#[test]
fn a_duration_that_first_appears_beyond_a_bound_leaves_liveness_undecided() {
    let check = actors(watched_job(Set(2)))
        .partial_synchrony()
        .bound(|state| *state == 0)
        .liveness(Liveness::eventually_always(GOAL, |all| *all[0].1 == 9));
    let report = check.clone().check();
    let goal = property(&report, GOAL);
    assert_eq!(goal.holds, None);
    goal.reason
        .concat()
        .assert_contains("The timer 0 has a duration");
    let with_turns = check.timers_take_turns().check();
    assert_eq!(property(&with_turns, GOAL).holds, Some(true));
}
