//! `--engine stateright` on the four protocols.

use quorate_actors::mutants::Code;
use quorate_actors::two_phase_commit;
use quorate_checker::instances::Method;
use quorate_test_support::Text;

use crate::sizes::{Row, deep_rows, default_run};
use crate::{exits_with, report};

/// For each property that the summary names, a bug that violates it at Stateright's size.
const PLANTED: [(&str, &str, &str); 9] = [
    ("2pc", "aborts-in-doubt", "agreement"),
    ("2pc", "majority-commits", "validity"),
    ("paxos", "keeps-own-value", "agreement"),
    ("paxos", "adopts-a-default", "validity"),
    ("raft", "votes-twice", "Election Safety"),
    ("raft", "overwrites-its-log", "Log Matching"),
    ("raft", "overwrites-its-log", "State Machine Safety"),
    ("multi-paxos", "skips-phase-1", "one value in each slot"),
    ("multi-paxos", "adopts-no-ops", "only proposed values"),
];

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn stateright_finds_a_bug_for_each_property_that_the_default_run_lets_it_confirm() {
    let mut rows = default_run();
    rows.retain(|it| it.method == Method::Stateright);
    assert_eq!(rows.len(), 4);
    for (model, mutant, property) in PLANTED {
        let row = rows.iter().find(|it| it.model.name() == model).unwrap();
        let planted = format!("--mutant {mutant} --property '{property}' --threads 1");
        let text = exits_with(1, &format!("{} {planted}", row.command));
        text.assert_contains_all(&[&format!("{property} (violated)"), "    1. ", "Final state"]);
    }
}

#[test]
fn a_check_by_stateright_prints_its_reductions_and_the_comparison() {
    let size = "raft --servers 2 --terms 1";
    exits_with(0, &format!("check {size} --engine stateright")).assert_contains_all(&[
        "Stateright and Quorate reach the same states",
        "reduction   a crash and its recovery are one step",
        "not checked Leader Append-Only",
    ]);
    let (_, report) = report(&format!("{size} --engine stateright"));
    assert_eq!(report["engine"], "stateright-bfs");
    assert_eq!(report["reductions"].as_array().unwrap().len(), 5);
}

#[test]
fn stateright_prints_the_whole_run_that_elects_two_leaders() {
    let text = exits_with(
        1,
        "check raft --terms 1 --engine stateright --mutant votes-twice --threads 1",
    );
    text.assert_contains_all(&["Election Safety (violated)", "    6. ", "Final state"]);
    text.assert_lacks("    7. ");
}

#[test]
fn stateright_refuses_lost_writes_and_unbounded_terms() {
    for (flags, cause) in [
        ("--lost-writes", "disks"),
        ("--any-terms --entries 1", "a bound on the terms"),
    ] {
        let text = exits_with(3, &format!("check raft {flags} --engine stateright"));
        Vec::from_iter(text.split_whitespace())
            .join(" ")
            .assert_contains(cause);
        text.assert_lacks("smaller size");
    }
}

#[test]
fn a_test_confirms_a_model_with_one_call() {
    let mut size = two_phase_commit::Size::default();
    size.participants = 3;
    let report = two_phase_commit::check(size, Code::default()).assert_with_stateright();
    let comparison = report.properties.last().unwrap();
    assert_eq!(
        comparison.reason,
        ["569 states, apart from their messages in flight"]
    );
    assert!(report.unchecked.contains(&"nobody stays in doubt"));
}

/// For each row that confirms liveness, a bug that makes its goal late.
const LATE: [(&str, &str, &str); 5] = [
    ("2pc", "doubt", "presumes-nothing"),
    ("paxos", "decision", "needs-all-acceptors"),
    ("raft", "commit", "needs-all-servers"),
    ("raft", "apply", "leaks-window"),
    ("multi-paxos", "apply", "needs-prepare --servers=3"),
];

fn assert_that_stateright_finds_a_late_run_in_each(rows: Vec<Row>, count: usize) {
    let mut checked = 0;
    for row in rows {
        let Method::StaterightLiveness(word) = row.method else {
            continue;
        };
        let late = LATE
            .iter()
            .find(|it| (it.0, it.1) == (row.model.name(), word));
        let mutant = late.map_or("slow-heartbeat", |it| it.2);
        let text = exits_with(1, &format!("{} --mutant {mutant}", row.command));
        let (_, json) = report(&format!(
            "{} --mutant {mutant}",
            row.command.strip_prefix("check ").unwrap()
        ));
        Vec::from_iter(text.split_whitespace())
            .join(" ")
            .assert_contains_all(&[" 1. ", "the system stabilises", "and the deadline is"]);
        json.to_string()
            .assert_contains("both find a run that misses the deadline");
        checked += 1;
    }
    assert_eq!(checked, count);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn stateright_finds_a_late_run_in_each_size_at_which_the_default_run_confirms_liveness() {
    assert_that_stateright_finds_a_late_run_in_each(default_run(), 4);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn stateright_finds_a_late_run_in_each_size_at_which_the_deep_run_confirms_liveness() {
    assert_that_stateright_finds_a_late_run_in_each(deep_rows(), 5);
}

#[test]
fn the_flag_confirms_each_worst_case_and_names_what_it_cannot_confirm() {
    let command = "check 2pc --participants 2 --engine stateright --confirm-liveness";
    let text = exits_with(0, command);
    Vec::from_iter(text.split_whitespace())
        .join(" ")
        .assert_contains_all(&[
            "Stateright and Quorate find the same worst cases",
            "“nobody stays in doubt”, both find a worst case of 4,000 ms",
            "stays down”, Stateright has no opinion, because it has no deadline",
            "Only Quorate checks that every exchange of messages ends",
        ]);
}

#[test]
fn the_flag_needs_staterights_engine_and_liveness() {
    exits_with(2, "check 2pc --confirm-liveness").assert_contains("needs --engine stateright");
    exits_with(
        2,
        "check 2pc --engine stateright --confirm-liveness --safety",
    )
    .assert_contains("omit --safety");
    exits_with(2, "check 2pc --engine stateright --mutant presumes-nothing")
        .assert_contains("add --confirm-liveness");
}
