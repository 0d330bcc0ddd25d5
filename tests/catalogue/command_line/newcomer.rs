//! Tests what a new user tries: the smallest sizes, conflicting flags, and long searches.

use quorate_test_support::{Running, Text, command_of, words};

use super::searches::interleaved;
use super::serving::Explorer;
use super::{PROGRAM, assert_refused, json_lines, models};

#[test]
fn a_reduction_that_has_nothing_to_remove_does_not_fail_a_check() {
    let (status, text) = interleaved("check raft --servers 1");
    assert_eq!(status, Some(0), "{text}");
    text.assert_contains("Passed");
    text.assert_lacks("vacuous");
}

#[test]
fn each_finished_instance_shows_its_verdict() {
    let output = models(&words("check sketches --stop-at-states 100 --verbose"));
    let text = String::from_utf8(output.stdout).unwrap();
    for (instance, verdict) in [("2pc-empty", "passed "), ("paxos-accepted", "UNDECIDED ")] {
        let line = text.lines().find(|line| line.ends_with(instance));
        line.expect(&text).assert_starts_with(verdict);
    }
}

/// Starts a search that is too large to finish, and returns the first line that reports a
/// violation. Asserts that the search is still running at that point.
fn announcement(arguments: &str) -> String {
    let arguments = format!("{arguments} --threads 1 --time 100");
    let mut check = Running::start(command_of(PROGRAM, words(&arguments)));
    let line = check.says(": ✗ ");
    check.assert_is_running();
    line
}

#[test]
fn a_violation_is_announced_while_the_search_goes_on() {
    let sketch = "check sketches --instance 2pc --crashes 9 --members 3 --rounds 9";
    let unexpected = announcement(sketch);
    unexpected.assert_starts_with("sketches 2pc");
    unexpected.assert_contains("(violated)");
    let expected =
        announcement("check sketches --instance 2pc-crash --crashes 9 --members 3 --rounds 9");
    expected.assert_contains("(expected)");
}

#[test]
fn a_search_by_subsumption_announces_a_violation() {
    let flags =
        "--read-quorum 1 --search subsumption --property linearizable --stop-at-states 9000";
    let output = models(&words(&format!(
        "check quorum-registers {flags} --format json"
    )));
    assert!(json_lines(&output)[0]["tuples"].is_number());
    let log = String::from_utf8(output.stderr).unwrap();
    assert_eq!(
        log.matches("✗ Linearizability (violated)").count(),
        1,
        "{log}"
    );
}

#[test]
fn explore_accepts_the_flags_of_check_before_and_after_the_model() {
    for arguments in [
        "3pc --instance asynchronous --liveness --engine quorate --property decides",
        "--liveness --instance asynchronous 3pc --participants 1",
        "3pc --instance asynchronous --liveness --stateright",
    ] {
        let subject = Explorer::start(arguments).json("GET /api/subject");
        let mut claims = subject["claims"].as_array().unwrap().iter();
        assert!(
            claims.any(|it| it["name"] == "whoever does not fail decides: non-blocking"),
            "{arguments}"
        );
    }
    assert_refused(&words("explore --liveness"), &["need a model"]);
    assert_refused(
        &words("explore raft --property typo"),
        &["no property 'typo'"],
    );
    for command in ["draw", "export"] {
        let output = models(&words(&format!(
            "{command} 3pc --instance asynchronous --liveness --run 0/0"
        )));
        assert!(output.status.success() && output.stderr.starts_with(b"--liveness adds"));
    }
}

#[test]
fn an_error_says_which_of_its_flags_come_from_the_instance() {
    for (arguments, source) in [
        (
            "explore 3pc --timers asynchronous",
            "'default', which has --crashes 2, --recovery false:",
        ),
        (
            "check 3pc --instance lossy --timers asynchronous",
            "which has --losses 1",
        ),
        (
            "simulate log-based --processes 1",
            "which has its own --clients:",
        ),
    ] {
        assert_refused(&words(arguments), &[source]);
    }
    let output = models(&words("check 3pc --participants 16"));
    assert!(
        output
            .stderr
            .starts_with(b"error: --participants 16 is out of range")
    );
}

#[test]
fn no_unknown_flag_leads_to_the_tip_deep() {
    for arguments in [
        "--depth 5",
        "check raft --depth 5",
        "explore raft --depth=5",
        "check --dep",
    ] {
        let (code, text) = interleaved(arguments);
        assert!(code == Some(2) && !text.contains("--deep"), "{text}");
        assert_eq!(
            text.contains("no bound on depth"),
            arguments.contains("depth"),
            "{text}"
        );
    }
}

#[test]
fn the_values_of_paxos_are_letters_in_reports_diagrams_and_panels() {
    let (_, run) = interleaved("mutants paxos --mutant counts-old-promises --verbose");
    let (_, diagram) = interleaved("draw paxos --run 0/1");
    let (_, sketch) = interleaved("check sketches --instance paxos-accepted --verbose");
    let panels = Explorer::start("paxos")
        .json("GET /api/run/0/1")
        .to_string();
    for (text, parts) in [
        (
            run,
            &["Propose('B')", "campaign b1.1 for 'B'", "accepting 'B'"][..],
        ),
        (diagram, &["Propose('B')"]),
        (sketch, &["Propose('A')", "Accept(b1.1, 'B')", "accepted B"]),
        (panels, &["Propose('B')", "for 'B'"]),
    ] {
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        parts
            .iter()
            .for_each(|part| assert!(text.contains(part), "{part}: {text}"));
    }
}
