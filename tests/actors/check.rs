//! Verdicts and planted bugs.

use std::collections::BTreeSet;

use quorate_actors::catalogue::Model;
use serde_json::Value;

use crate::{report, run};

fn properties(report: &Value) -> impl Iterator<Item = &Value> {
    report["properties"].as_array().unwrap().iter()
}

#[test]
fn a_check_prints_its_bounds_its_timeouts_and_the_expected_blocking() {
    let (status, text) = run("check 2pc");
    assert_eq!(status, 0, "{text}");
    for part in [
        "5 participants, 1 restart of the coordinator",
        "✓ safety    agreement, stability, validity",
        "within 6 timeouts after stabilisation",
        "✗ liveness  nobody blocks if the coordinator stays down (expected)",
        "coordinator crashes",
        "Passed",
    ] {
        assert!(text.contains(part), "{part:?} is not in:\n{text}");
    }
}

#[test]
fn a_verdict_names_the_timers_that_start_at_stabilisation() {
    let assumption = "heartbeats start at stabilisation";
    assert!(run("check raft --terms 1").1.contains(assumption));
    assert!(
        !run("check raft --servers 2 --terms 1 --early-timers")
            .1
            .contains(assumption)
    );
}

#[test]
fn every_property_holds_when_all_timers_fire_early_and_they_add_states() {
    for size in ["paxos --acceptors 2", "raft --servers 2", "raft --terms 1"] {
        let [late, early] = ["", "--early-timers"].map(|flag| report(&format!("{size} {flag}")));
        assert_eq!((late.0, early.0), (0, 0), "{size}");
        assert_ne!(
            late.1["states"]["generated"], early.1["states"]["generated"],
            "{size}"
        );
    }
}

#[test]
fn the_smallest_sizes_pass() {
    for size in [
        "2pc --participants 1 --restarts 0",
        "paxos --proposers 1 --acceptors 1",
        "raft --servers 1 --terms 1 --commands 0",
        "raft --servers 1 --commands 2",
    ] {
        let (status, text) = run(&format!("check {size}"));
        assert_eq!(status, 0, "{text}");
    }
}

#[test]
fn each_property_that_holds_is_violated_by_a_mutant_at_the_default_size() {
    for model in Model::all() {
        let mut broken = BTreeSet::new();
        for mutant in model.mutants() {
            let (status, report) = report(&format!(
                "{} --mutant {}",
                model.names().command,
                mutant.mutant
            ));
            let verdict = properties(&report).next().unwrap();
            assert_eq!((status, verdict["name"].as_str()), (1, Some(mutant.breaks)));
            assert!(
                verdict["counterexample"]["steps"].is_array(),
                "{}",
                mutant.mutant
            );
            broken.insert(mutant.breaks);
        }
        let claims = model.check().unwrap().exhibit(None).claims().into_iter();
        let holding = claims.filter(|it| it.expected && it.kind != "sometimes");
        assert_eq!(broken, holding.map(|it| it.name).collect());
    }
}

#[test]
fn a_bug_that_needs_a_permanent_crash_has_one_in_its_run() {
    for arguments in [
        "paxos --mutant needs-all-acceptors",
        "raft --mutant needs-all-servers",
    ] {
        let text = report(arguments).1.to_string();
        assert!(text.contains("stays down"), "{text}");
    }
}

#[test]
fn a_search_that_reaches_its_limit_is_undecided() {
    let (status, text) = run("check raft --terms 9 --memory 1");
    assert_eq!(status, 3, "{text}");
    assert!(
        text.contains("UNDECIDED") && !text.contains("✓ safety"),
        "{text}"
    );
}

#[test]
fn the_full_search_gives_the_same_verdicts() {
    let verdicts = |arguments: &str| {
        let report = report(arguments).1;
        let own = properties(&report).filter(|it| it["kind"] != "reduction");
        own.map(|it| (it["name"].clone(), it["holds"].clone()))
            .collect::<Vec<_>>()
    };
    for arguments in [
        "2pc --participants 1 --restarts 0",
        "2pc --participants 1 --restarts 0 --mutant presumes-nothing",
        "2pc --participants 1 --restarts 0 --mutant never-resends",
        "paxos --proposers 1 --acceptors 1",
        "paxos --proposers 1 --acceptors 1 --mutant promises-once",
        "raft --servers 2 --terms 1 --commands 0",
        "raft --servers 2 --terms 1 --commands 0 --mutant ignores-commit-index",
    ] {
        let reduced = verdicts(arguments);
        assert!(
            reduced.iter().all(|(_, holds)| holds.is_boolean()),
            "{arguments}"
        );
        assert_eq!(
            reduced,
            verdicts(&format!("{arguments} --search full")),
            "{arguments}"
        );
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_readme_has_the_output_of_the_default_run() {
    let readme = include_str!("../../README.md");
    let (_, output) = readme.split_once("```text\n").unwrap();
    let without_seconds = |text: &str| -> Vec<String> {
        let lines = text.lines().take_while(|line| *line != "```");
        lines
            .map(|line| line.split(" tuples, ").next().unwrap().to_owned())
            .collect()
    };
    let printed = String::from_utf8(crate::command("").output().unwrap().stdout).unwrap();
    assert_eq!(without_seconds(&printed), without_seconds(output));
}
