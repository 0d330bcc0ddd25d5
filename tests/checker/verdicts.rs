//! A verdict claims what was checked, and a decidable question is decided.

use itertools::iproduct;
use quorate_checker::check::AnyModel;
use quorate_checker::report::Outcome;
use quorate_checker::{
    Answer, Condition, End, Engine, Liveness, Property, Search, Settings, actors,
    check_with_stateright,
};
use quorate_test_support::Text;
use stateright::Expectation::Always;

use crate::durations::Answer::{Violated, Within};
use crate::durations::{GOAL, answer_of, milliseconds};
use crate::reports::report_of;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, Scripts, lossy, script};
use crate::{property, steps_to_violate};

const SEARCHES: [Search; 2] = [Search::Automatic, Search::Full];

/// Each server finishes at its first timeout.
fn servers(count: usize) -> Scripts {
    lossy(vec![
        script(&[
            (0, Start, &[SetFor(0, 1, 1)]),
            (0, Timer(0), &[Become(1)])
        ]);
        count
    ])
}

fn all_finish() -> Liveness<Scripted> {
    Liveness::eventually_always(GOAL, |all| all.iter().all(|it| *it.1 == 1))
}

#[test]
fn a_verdict_counts_the_servers_that_are_down_only_if_any_of_them_may_be() {
    let reason = |liveness| {
        let check =
            actors(servers(4).max_crashes(2)).actor_names((0..4).map(|it| format!("server {it}")));
        property(&check.partial_synchrony().liveness(liveness).check(), GOAL)
            .reason
            .concat()
    };
    reason(all_finish().tolerating(2, 0..4)).assert_contains("2 servers down");
    let halves = all_finish()
        .tolerating_together([0, 1])
        .tolerating_together([2, 3]);
    reason(halves).assert_contains("server 0 and server 1 or server 2 and server 3 down");
}

#[test]
fn a_tolerated_crash_that_the_boundary_excludes_does_not_pass() {
    for (search, is_timed) in iproduct!(SEARCHES, [false, true]) {
        let model = servers(2)
            .max_crashes(1)
            .within_boundary(|_, it| !it.crashed[1]);
        let check = actors(model).partial_synchrony();
        let check = if is_timed {
            check.with_durations()
        } else {
            check
        };
        let outcome = |down: usize| {
            report_of(
                &check.clone().liveness(all_finish().tolerating(1, [down])),
                search,
            )
            .outcome()
        };
        assert_eq!(
            [0, 1].map(outcome),
            [Outcome::AsExpected, Outcome::NotAsExpected]
        );
    }
}

#[test]
fn a_report_names_the_phases_of_an_invariant_an_unused_representative_and_the_instant_messages() {
    let check = actors(servers(1).property(Always, "own", |_, _| true)).symmetry_fn(Clone::clone);
    let check = check
        .partial_synchrony()
        .with_durations()
        .safety_after_stabilisation();
    let report = report_of(&check.liveness(all_finish()), Search::Automatic);
    property(&report, "own")
        .reason
        .concat()
        .assert_contains("before and after stabilisation");
    report
        .timing
        .unwrap()
        .assert_contains("messages take no time");
    report
        .symmetry
        .unwrap()
        .assert_contains_all(&["not used", "interchangeable"]);
}

#[test]
fn staterights_searches_report_that_a_boundary_has_excluded_states() {
    let model = || servers(2).within_boundary(|_, it| *it.actor_states[0] == 0);
    let idle = Property::holds(
        "idle",
        Condition::always(|_: &Scripts, it| *it.actor_states[0] == 0),
    );
    let check = actors(model()).property(idle.clone());
    let found = check_with_stateright(model(), &[idle], &Settings::default());
    assert_eq!(
        (found.end, found.verdicts[0].answer),
        (End::Boundary(2), Answer::Undecided)
    );
    let [own, theirs] = [Engine::Quorate, Engine::StaterightDfs].map(|engine| {
        let report = check.check_instance(
            ("model", String::new(), ().into()),
            &Settings {
                engine,
                ..Settings::default()
            },
        );
        (report.outcome(), report.stopped.map(|it| it.to_string()))
    });
    assert!(
        own == theirs && own.1.as_ref().unwrap().contains("boundary"),
        "{own:?} {theirs:?}"
    );
}

#[test]
fn both_searches_call_a_goal_that_is_never_false_and_a_model_without_steps_vacuous() {
    for search in SEARCHES {
        let always = Liveness::eventually_always(GOAL, |_| true);
        let check = actors(servers(1)).partial_synchrony().liveness(always);
        assert!(property(&report_of(&check, search), GOAL).vacuous);
        let check = actors(lossy([script(&[])])).every_change("any", |_, _| true);
        assert!(property(&report_of(&check, search), "any").vacuous);
    }
}

#[test]
fn safety_is_decided_for_a_counter_that_ends_after_205_timeouts() {
    let tick = SetFor(0, 1, 1);
    let counter = script(&[
        (0, Start, &[tick]),
        (205, Timer(0), &[]),
        (ANY, Timer(0), &[Increment, tick]),
    ]);
    let check = actors(lossy([counter]))
        .always("at most 205", |all, _| *all[0] <= 205)
        .always("below 205", |all, _| *all[0] < 205)
        .partial_synchrony()
        .with_durations()
        .postpone("timers", |_| true);
    let report = check.safety_after_stabilisation().check();
    assert_eq!(
        ["at most 205", "below 205"].map(|it| property(&report, it).holds),
        [Some(true), Some(false)]
    );
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_deadline_is_missed_after_more_than_20_000_heartbeats() {
    let tick = SetFor(0, 1, 1);
    let slow = script(&[
        (0, Start, &[tick, SetFor(1, 25_000, 25_000)]),
        (ANY, Timer(0), &[tick]),
        (0, Timer(1), &[Become(1)]),
    ]);
    let check = actors(lossy([slow])).partial_synchrony().with_durations();
    let report = report_of(
        &check.liveness(all_finish().within(milliseconds(21_000))),
        Search::Automatic,
    );
    assert_eq!(answer_of(&report, GOAL), Ok(Violated));
    assert!(
        property(&report, GOAL)
            .counterexample
            .as_ref()
            .unwrap()
            .actions()
            .len()
            < 50
    );
}

#[test]
fn heartbeats_that_drift_apart_slowly_have_a_worst_case() {
    // With a failure detector, a heartbeat is not idle.
    for heard in [&[Become(1)][..], &[Become(1), SetFor(1, 300, 300)]] {
        let node = |me: usize| {
            let beat = SetFor(0, 100, 101);
            script(&[
                (0, Start, &[beat]),
                (ANY, Timer(0), &[Send((me + 1) % 3, 0), beat]),
                (ANY, Message(0), heard),
                (ANY, Timer(1), &[Become(0)]),
            ])
        };
        let check = actors(lossy((0..3).map(node)))
            .partial_synchrony()
            .with_durations();
        let report = report_of(
            &check.liveness(all_finish()).memory_limit(1 << 30),
            Search::Automatic,
        );
        assert_eq!(answer_of(&report, GOAL), Ok(Within(101)));
    }
}

#[test]
fn a_message_that_is_spent_only_before_stabilisation_is_delivered_after_it() {
    let sender = script(&[
        (0, Start, &[SetFor(0, 1, 1)]),
        (0, Timer(0), &[Become(1), Send(1, 0), Send(1, 1)]),
    ]);
    let receiver = script(&[(0, Message(0), &[Become(1)]), (1, Message(1), &[Become(2)])]);
    let check = actors(lossy([sender, receiver]))
        .partial_synchrony()
        .with_durations();
    let check = check
        .postpone("timers", |_| true)
        .spent(|own, message| (*own, *message) == (0, 1));
    let report = report_of(&check.liveness(all_finish()), Search::Automatic);
    assert_eq!(answer_of(&report, GOAL), Ok(Violated));
}

#[test]
fn a_violation_that_needs_300_heartbeats_of_drift_is_not_hidden_by_hulls() {
    // The timers alternate until the faster one has gained a whole period.
    let (fast, slow) = (SetFor(0, 299, 299), SetFor(1, 300, 300));
    let node = script(&[
        (0, Start, &[fast, slow]),
        (ANY, Timer(0), &[Increment, fast]),
        (ANY, Timer(1), &[Become(0), slow]),
    ]);
    let check = actors(lossy([node])).always(GOAL, |all, _| *all[0] < 2);
    let report = check
        .partial_synchrony()
        .timed_from_start()
        .assume_no_transient_faults()
        .check();
    assert!(steps_to_violate(property(&report, GOAL)) > 590);
}
