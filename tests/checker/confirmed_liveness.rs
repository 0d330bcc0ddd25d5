//! Stateright's second opinion on liveness.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use quorate_checker::check::AnyModel;
use quorate_checker::report::{Outcome, Report, SAME_WORST_CASES};
use quorate_checker::{Engine, Liveness, ModelCheck, PartialSynchrony, Running, Settings, actors};
use quorate_test_support::Text;
use stateright::actor::LossyNetwork;

use crate::confirmation::is_in_stateright;
use crate::durations::{GOAL, milliseconds};
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, Scripts, lossy, script};
use crate::{panic_of, property};

type Check = ModelCheck<PartialSynchrony<Scripted, (), BTreeSet<u8>>>;

fn confirm(check: &Check) -> Report {
    let settings = Settings {
        engine: Engine::Stateright,
        confirms_liveness: true,
        threads: 1,
        ..Settings::default()
    };
    let named = ("model", String::new(), serde_json::json!({}));
    check.check_instance(named, &settings)
}

fn comparison(report: &Report) -> String {
    property(report, SAME_WORST_CASES).reason.concat()
}

fn timed(model: Scripts) -> Check {
    actors(model).partial_synchrony().with_durations()
}

fn reaches(state: u32) -> Liveness<Scripted> {
    Liveness::eventually_always(GOAL, move |running| *running[0].1 == state)
}

/// It needs a timeout of 100 to 150 ms, and then one of 20 to 35 ms, which the first tick does not
/// divide. No timer fires before stabilisation.
fn job() -> Check {
    let worker = script(&[
        (0, Start, &[SetFor(0, 100, 150)]),
        (0, Timer(0), &[Become(1), SetFor(0, 20, 35)]),
        (1, Timer(0), &[Become(2)]),
    ]);
    timed(lossy([worker])).postpone("timers", |_| true)
}

#[test]
fn one_call_confirms_the_worst_case_and_the_released_call_still_omits_liveness() {
    let report = job().liveness(reaches(2)).assert_liveness_with_stateright();
    property(&report, SAME_WORST_CASES).reason[0].assert_contains("worst case of 185 ms");
    let report = job().liveness(reaches(2)).assert_with_stateright();
    assert_eq!(report.unchecked, [GOAL]);
}

#[test]
fn a_stopped_confirmation_has_the_counts_of_the_search_that_stopped() {
    static STOP: AtomicBool = AtomicBool::new(false);
    // Only Stateright's search after stabilisation sees the second state of the job.
    let goal = Liveness::eventually_always(GOAL, |running: &Running<'_, Scripted>| {
        STOP.fetch_or(is_in_stateright() && *running[0].1 == 1, Ordering::Relaxed);
        *running[0].1 == 2
    });
    let worker = script(&[
        (0, Start, &[SetFor(0, 1, 1)]),
        (0, Timer(0), &[Become(1), SetFor(0, 1, 60_000)]),
        (1, Timer(0), &[Become(2)]),
    ]);
    let check = timed(lossy([worker])).postpone("timers", |_| true);
    let settings = Settings {
        engine: Engine::Stateright,
        confirms_liveness: true,
        interrupt: Some(&STOP),
        ..Settings::default()
    };
    let named = ("model", String::new(), serde_json::json!({}));
    let report = check.liveness(goal).check_instance(named, &settings);
    assert!(report.stopped.is_some());
    // The search of safety has only the initial state.
    assert!(report.states.unique > 1, "{}", report.states.unique);
}

#[test]
fn a_late_run_of_stateright_is_printed_from_the_initial_state() {
    // Only a timer that was set before stabilisation can be the slow one.
    let worker = script(&[
        (0, Start, &[SetFor(0, 10, 10)]),
        (0, Message(7), &[SetFor(0, 50, 90)]),
        (0, Timer(0), &[Become(2)]),
    ]);
    let model = lossy([worker, script(&[(0, Start, &[Send(0, 7)])])]);
    let check = timed(model).liveness(reaches(2).within(milliseconds(80)));
    let report = confirm(&check);
    comparison(&report).assert_contains("both find a run that misses the deadline of 80 ms");
    let run = property(&report, GOAL).counterexample.as_ref().unwrap();
    run.steps[0].action.assert_contains("receives 7");
    run.steps[1].action.assert_contains("stabilises");
    panic_of(|| check.assert_liveness_with_stateright()).assert_contains("deadline is 80 ms");
}

#[test]
fn a_run_that_runs_out_of_timers_misses_its_deadline() {
    let report = confirm(&job().liveness(reaches(3).within(milliseconds(500))));
    comparison(&report).assert_contains("both find a run that misses");
}

/// A goal that is state `theirs` in Stateright's search, and state `ours` in Quorate's.
fn disputed(ours: u32, theirs: u32) -> Liveness<Scripted> {
    Liveness::eventually_always(GOAL, move |running| {
        *running[0].1 >= if is_in_stateright() { theirs } else { ours }
    })
}

#[test]
fn the_check_fails_unless_both_checkers_find_the_same_worst_case() {
    for (liveness, difference) in [
        (disputed(1, 2), "150 ms, but Stateright finds a longer wait"),
        (
            disputed(2, 1),
            "185 ms, but Stateright finds only shorter waits",
        ),
        (
            disputed(3, 2).within(milliseconds(500)),
            "Stateright finds no run that misses",
        ),
    ] {
        let report = confirm(&job().liveness(liveness));
        assert_eq!(report.outcome(), Outcome::NotAsExpected);
        assert_ne!(property(&report, GOAL).holds, Some(true));
        comparison(&report).assert_contains(difference);
    }
}

#[test]
fn what_stateright_cannot_confirm_is_named() {
    let report = confirm(&job().liveness(reaches(3)));
    let verdict = property(&report, GOAL);
    assert_eq!(verdict.holds, Some(false));
    verdict
        .reason
        .concat()
        .assert_contains("it has no deadline");

    // It may leave state 0 after any number of timeouts.
    let dawdler = script(&[
        (ANY, Start, &[SetFor(0, 1, 1)]),
        (0, Timer(0), &[Choose(0, 1), SetFor(0, 1, 1)]),
        (0, Random(1), &[Become(1)]),
        (1, Timer(0), &[Become(2)]),
    ]);
    let avoids = Liveness::eventually_always(GOAL, |it: &Running<'_, Scripted>| *it[0].1 != 1);
    let worker = || script(&[(0, Start, &[SetFor(0, 1, 1)]), (0, Timer(0), &[Become(1)])]);
    let lossless = lossy([worker()]).lossy_network(LossyNetwork::No);
    let aimless = actors(lossy([worker()])).always("true", |_, _| true);
    let untimed = actors(lossy([worker()]))
        .partial_synchrony()
        .timers_take_turns();
    for (check, cause) in [
        (timed(lossy([dawdler])).liveness(avoids), "no upper limit"),
        (timed(lossless).liveness(reaches(1)), "loses messages"),
        (untimed.liveness(reaches(1)), "with_durations"),
        (aimless.partial_synchrony(), "no `Liveness` property"),
    ] {
        let report = confirm(&check);
        assert_eq!(report.outcome(), Outcome::NotExhausted, "{cause}");
        report.properties[0].reason.concat().assert_contains(cause);
    }
}
