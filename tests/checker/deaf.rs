//! Actors that receive nothing after stabilisation.

use quorate_checker::{Liveness, ModelCheck, Search};
use quorate_test_support::Text;

use crate::durations::GOAL;
use crate::property;
use crate::reports::report_of;
use crate::sampling::some_actor_finishes;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{Scripted, lossy, script};

/// Whether a run with a deaf actor 0 can have actor 1 down.
fn actor_1_may_stay_down(tolerate: fn(Liveness<Scripted>) -> Liveness<Scripted>) -> bool {
    let is_up = Liveness::eventually_always(GOAL, |all| all.iter().any(|it| it.0 == 1.into()));
    let model = lossy(vec![script(&[]); 3]).max_crashes(2);
    let check = ModelCheck::new(model).partial_synchrony().deaf(0);
    let report = check
        .links_replace_crashes()
        .liveness(tolerate(is_up))
        .check();
    property(&report, GOAL).holds == Some(false)
}

#[test]
fn a_deaf_actor_keeps_the_crashes_of_each_call_that_does_not_name_it() {
    assert!(actor_1_may_stay_down(|it| {
        it.tolerating_together([0]).tolerating_together([1])
    }));
    assert!(actor_1_may_stay_down(|it| {
        it.tolerating(1, [0]).tolerating(1, [1, 2])
    }));
    assert!(actor_1_may_stay_down(|it| {
        it.tolerating(1, 0..3).tolerating_together([1])
    }));
}

#[test]
fn a_deaf_actor_is_one_of_the_faults_of_each_call_that_names_it() {
    assert!(!actor_1_may_stay_down(|it| it.tolerating(1, 0..3)));
    assert!(actor_1_may_stay_down(|it| it.tolerating(2, 0..3)));
    assert!(actor_1_may_stay_down(|it| it.tolerating_together([0, 1])));
}

#[test]
fn a_run_shows_a_message_to_a_deaf_actor_as_lost() {
    let beat = SetFor(0, 10, 10);
    let sender = script(&[(0, Start, &[beat]), (0, Timer(0), &[Send(1, 7), beat])]);
    let model = lossy([sender, script(&[(0, Message(7), &[Become(1)])])]);
    let untimed = ModelCheck::new(model).partial_synchrony().deaf(1);
    let untimed = untimed.liveness(some_actor_finishes());
    let timed = untimed.clone().with_durations();
    for check in [untimed, timed] {
        for report in [report_of(&check, Search::Full), check.check()] {
            let run = property(&report, GOAL).counterexample.as_ref().unwrap();
            let text = run.actions().join("\n");
            text.assert_contains("the network loses 7 from actor 0 to actor 1");
            assert!(!text.contains("receives"), "{text}");
        }
    }
}
