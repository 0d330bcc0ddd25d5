//! A report advises only what helps against its cause.

use std::collections::BTreeSet;
use std::process::{Command, ExitCode};

use quorate_checker::{Liveness, ModelCheck, PartialSynchrony, Running, actors};
use quorate_test_support::{Text, status_and_text};
use stateright::actor::Network;

use crate::durations::{GOAL, milliseconds};
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, lossy, script};
use crate::{property, steps_to_violate};

type Check = ModelCheck<PartialSynchrony<Scripted, (), BTreeSet<u8>>>;

/// Passes the variant of the program, and its arguments, to a child process.
const WORDS: &str = "QUORATE_TEST_ADVICE";

/// A counter that grows forever, like the term of a cluster that keeps electing leaders.
fn growing() -> Check {
    let tick = SetFor(0, 10, 10);
    let counter = script(&[(ANY, Start, &[tick]), (ANY, Timer(0), &[Increment, tick])]);
    let check = actors(lossy([counter])).always("safe", |_, _| true);
    let check = check.partial_synchrony().with_durations();
    check.bound(|count| *count == 0)
}

/// The goal is lost at every twentieth timeout.
fn leads() -> Liveness<Scripted> {
    Liveness::eventually_always(GOAL, |it: &Running<'_, Scripted>| it[0].1 % 20 != 19)
}

#[test]
fn a_growing_run_is_shown_until_it_loses_the_goal_and_a_deadline_decides_it() {
    let early = growing().safety_only_before_stabilisation();
    let report = early.liveness(leads()).check();
    let verdict = property(&report, GOAL);
    assert_eq!(verdict.holds, None);
    verdict.reason[0].assert_contains("Give the property a deadline");
    verdict.reason.concat().assert_contains("20. at 190 ms");
    verdict.reason.concat().assert_lacks("21. at");
    assert_eq!(property(&report, "safe").holds, Some(true));

    let report = growing()
        .liveness(leads().within(milliseconds(100)))
        .check();
    assert_eq!(property(&report, GOAL).holds, Some(false));
}

#[test]
fn safety_in_a_growing_run_advises_the_check_before_stabilisation() {
    let report = growing().safety_after_stabilisation().check();
    let verdict = property(&report, "safe");
    assert_eq!(verdict.holds, None);
    verdict.reason[0].assert_contains("`safety_only_before_stabilisation`");
}

#[test]
fn a_description_that_panics_loses_no_counterexample() {
    let counter = script(&[(0, Start, &[Set(0)]), (0, Timer(0), &[Increment])]);
    let report = actors(lossy([counter]))
        .always("zero", |it, _| *it[0] == 0)
        .describe_violation("zero", |_| panic!("no words"))
        .describe_history(|_| panic!("no history"))
        .check();
    let verdict = property(&report, "zero");
    assert_eq!(steps_to_violate(verdict), 1);
    verdict.reason.concat().assert_contains_all(&[
        "`describe_violation` panicked: no words",
        "`describe_history` panicked: no history",
    ]);
}

fn main(variant: &str, arguments: Vec<&str>) -> ExitCode {
    if variant == "long" {
        // Stateright has a state for each pair of the clocks' values.
        let timers = [SetFor(0, 1, 60_000), SetFor(1, 1, 60_000)];
        let waiter = script(&[
            (ANY, Start, &timers),
            (ANY, Timer(0), &[Increment]),
            (ANY, Timer(1), &timers[1..]),
        ]);
        let check = actors(lossy([waiter])).partial_synchrony();
        let goal = Liveness::eventually_always(GOAL, |it: &Running<'_, Scripted>| *it[0].1 > 0);
        let check = check.with_durations().liveness(goal);
        return check.main_with_args(arguments);
    }
    let mut model = lossy([script(&[])]);
    match variant {
        "ordered" => model = model.init_network(Network::new_ordered([])),
        "outside" => model = model.within_boundary(|_, _| false),
        _ => {}
    }
    let mut check = actors(model).always("safe", |_, _| true);
    if variant == "misspelt" {
        check = check.describe_violation("save", |_| Vec::new());
    }
    check.main_with_args(arguments)
}

#[track_caller]
fn output(words: &str, expected_status: i32) -> String {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["advice::a_refusal_advises", "--nocapture"]);
    let (status, text) = status_and_text(command.env(WORDS, words));
    assert_eq!(status, expected_status, "{text}");
    text
}

#[test]
fn a_refusal_advises_nothing_but_its_cause() {
    if let Ok(words) = std::env::var(WORDS) {
        let mut words: Vec<_> = words.split(' ').collect();
        let variant = std::mem::replace(&mut words[0], "model");
        let status = main(variant, words);
        let code = (0..=u8::MAX).find(|code| status == ExitCode::from(*code));
        std::process::exit(code.unwrap().into());
    }
    let text = output("ordered check --engine stateright", 3);
    text.assert_contains("duplicating network");
    for advice in [
        "per second",
        "collision risk",
        "Lower a bound",
        "random walks",
    ] {
        text.assert_lacks(advice);
    }
}

#[test]
fn the_command_with_a_higher_limit_still_confirms_liveness() {
    let flags = "--engine stateright --confirm-liveness";
    output(&format!("long check {flags} --time 1"), 3)
        .assert_contains_all(&["Raise the limit", flags]);
}

#[test]
fn a_simulation_without_an_initial_state_does_not_pass() {
    output("plain simulate --seeds 2", 0);
    output("outside simulate --seeds 2", 3).assert_contains("no initial state is within");
}

#[test]
fn a_description_with_a_misspelt_name_gets_a_note() {
    output("misspelt check", 0).assert_contains("no property is named \"save\"");
    output("plain check", 0).assert_lacks("no property is named");
}
