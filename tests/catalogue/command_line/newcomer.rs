//! Tests what a new user tries: the smallest sizes, conflicting flags, and long searches.

use quorate_test_support::{Running, Text, command_of, words};

use super::searches::interleaved;
use super::serving::Explorer;
use super::{PROGRAM, assert_refused, json_lines, models};

#[test]
fn a_reduction_that_has_nothing_to_remove_does_not_fail_a_check() {
    for model in ["raft --servers 1", "membership --terms 1"] {
        let output = models(&words(&format!("check {model} --format json")));
        assert_eq!(output.status.code(), Some(0), "{model}");
        let report = &json_lines(&output)[0];
        let mut verdicts = report["properties"].as_array().unwrap().iter();
        assert!(verdicts.any(|it| it["kind"] == "reduction" && it["vacuous"] == true));
    }
    let (_, text) = interleaved("check raft --servers 1");
    text.assert_contains("Passed");
    text.assert_lacks("vacuous");
}

#[test]
fn each_finished_instance_shows_its_verdict() {
    let output = models(&words("check sketches --stop-at-states 100"));
    let log = String::from_utf8(output.stderr).unwrap();
    assert!(log.contains(" sketches 2pc-empty: passed, "), "{log}");
    log.assert_contains(" sketches paxos-accepted: UNDECIDED, ");
}

/// Starts a search that is too large to finish, and returns the first line that reports a
/// violation. Asserts that the search is still running at that point.
fn announcement(arguments: &str) -> String {
    let arguments = format!("{arguments} --threads 1 --time 100");
    let mut check = Running::start(command_of(PROGRAM, words(&arguments)));
    let line = check.says("violated");
    check.assert_is_running();
    line
}

#[test]
fn a_violation_is_announced_while_the_search_goes_on() {
    let sketch = "check sketches --instance 2pc --crashes 9 --members 3 --rounds 9";
    assert!(announcement(sketch).contains("sketches 2pc: violated: "));
    let expected =
        announcement("check ledger --instance asynchronous --transfers 2 --restarts true");
    assert!(expected.contains(": violated (expected): "), "{expected}");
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
    assert_eq!(log.matches("violated: Linearizability").count(), 1, "{log}");
}

#[test]
fn explore_accepts_the_flags_of_check_before_and_after_the_model() {
    for arguments in [
        "raft --servers 2 --liveness --engine quorate --property leader",
        "--liveness --instance replication raft --servers 2",
        "raft --servers 2 --liveness --stateright",
    ] {
        let subject = Explorer::start(arguments).json("GET /api/subject");
        let mut claims = subject["claims"].as_array().unwrap().iter();
        assert!(
            claims.any(|it| it["kind"] == "eventually always"),
            "{arguments}"
        );
    }
    assert_refused(&words("explore --liveness"), &["--liveness needs a model"]);
    assert_refused(
        &words("explore raft --property typo"),
        &["no property 'typo'"],
    );
    for command in ["draw", "export"] {
        let output = models(&words(&format!("{command} raft --liveness --run 0/0")));
        assert!(output.status.success() && output.stderr.starts_with(b"--liveness adds"));
    }
}

#[test]
fn staterights_explorer_takes_parameters_that_the_actor_model_refuses() {
    for flags in ["paxos --symmetry", "raft --disk buffered"] {
        let explorer = Explorer::start(&format!("{flags} --stateright"));
        assert!(
            explorer.json("GET /.status")["model"].is_string(),
            "{flags}"
        );
    }
}

#[test]
fn an_error_says_which_of_its_flags_come_from_the_instance() {
    for (arguments, source) in [
        (
            "explore 2pc --down-max 0",
            "'default', which has --crashes 1:",
        ),
        (
            "check raft --instance two-commands --crashes 0",
            "which has --any-restarts true:",
        ),
        (
            "check raft --instance two-commands --network fifo",
            "--settles true",
        ),
        (
            "simulate log-based --processes 1",
            "which has its own --clients:",
        ),
    ] {
        assert_refused(&words(arguments), &[source]);
    }
    let output = models(&words("check 2pc --crashes 1 --down-max 2"));
    assert!(
        output
            .stderr
            .starts_with(b"error: --down-max 2 is more than")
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
    let (_, run) = interleaved("mutants paxos --mutant counts-old-promises");
    let (_, diagram) = interleaved("draw paxos --run 0/0/1");
    let (_, sketch) = interleaved("check sketches --instance paxos-accepted");
    let panels = Explorer::start("paxos")
        .json("GET /api/run/0/0")
        .to_string();
    for (text, parts) in [
        (
            run,
            &[
                "Propose(B)",
                "Campaign(b1.0 for B)",
                "b2.0 for B: accepting B",
            ][..],
        ),
        (diagram, &["Propose(B)"]),
        (sketch, &["Propose('A')", "Accept(b1.1, 'B')", "accepted B"]),
        (panels, &["Propose(B)", "proposal B"]),
    ] {
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        parts
            .iter()
            .for_each(|part| assert!(text.contains(part), "{part}: {text}"));
    }
}
