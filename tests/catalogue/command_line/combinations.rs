//! Tests the `coverage` command, `check --deep`, and `check --instance` with a comma-separated list
//! of features.

use std::collections::BTreeSet;

use quorate_test_support::Text;

use super::{assert_refused, code, json_lines, models};

fn run(words: &str) -> std::process::Output {
    models(&words.split(' ').collect::<Vec<_>>())
}

#[test]
fn every_cell_of_a_matrix_has_a_tier_or_a_reason_and_names_only_listed_instances() {
    let cells = json_lines(&run("coverage paxos --format json"));
    let listed = json_lines(&run("list paxos --format json"));
    let mut tiers = BTreeSet::new();
    for cell in &cells {
        assert_eq!(cell["tier"].is_null(), cell["reason"].is_string(), "{cell}");
        let is_listed = (listed.iter())
            .any(|it| it["instance"] == cell["instance"] && it["by_default"] == true);
        assert_eq!(is_listed, cell["tier"] == "default", "{cell}");
        tiers.insert(cell["tier"].as_str());
    }
    assert_eq!(tiers, BTreeSet::from([None, Some("deep"), Some("default")]));
    let table = String::from_utf8(run("coverage paxos").stdout).expect("text");
    assert!(table.contains("phase 1 needs every acceptor"), "{table}");
    assert!(
        table.lines().all(|line| line.chars().count() <= 80),
        "{table}"
    );
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_deep_run_reports_cells_that_reach_the_limit_apart_and_passes() {
    let deep = "check state-based --deep --stop-at-states 3000 --shard 1/9";
    let output = run(deep);
    let text = String::from_utf8_lossy(&output.stdout);
    assert_eq!(code(&output), 0, "{text}");
    text.assert_contains_all(&[
        "Matrix: ",
        "Not exhaustive: up to 3,000 states of",
        "every other search",
    ]);
    let lines = json_lines(&run(&format!("{deep} --format json")));
    let is_cell = |line: &&serde_json::Value| {
        line["instance"]
            .as_str()
            .is_some_and(|name| name.ends_with(",deep"))
    };
    let ends: BTreeSet<_> = lines
        .iter()
        .filter(is_cell)
        .map(|cell| cell["stopped"].as_str())
        .collect();
    assert_eq!(ends, BTreeSet::from([None, Some("at the limit on states")]));
    let statuses = lines
        .last()
        .and_then(|end| end["shard_end"]["statuses"].as_array());
    assert_eq!(statuses.map(Vec::len), Some(lines.len() - 2));
}

#[test]
fn a_search_that_reaches_the_limit_on_states_is_undecided() {
    assert_eq!(
        code(&run("check raft --instance election --stop-at-states 100")),
        3
    );
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_limit_on_states_also_stops_the_search_after_stabilisation() {
    let check = "check multi-paxos --instance one-entry,liveness,deep --stop-at-states 50000";
    let report = &json_lines(&run(&format!("{check} --format json")))[0];
    assert_eq!(report["stopped"], "at the limit on states");
    assert!(report["states"]["unique"].as_u64() < Some(50_000));
}

#[test]
fn a_merged_search_reports_a_violation_that_precedes_the_limit_on_states() {
    let flags = "--read-quorum 1 --search merging --property linearizable --stop-at-states 9000";
    let output = run(&format!("check quorum-registers {flags} --format json"));
    let verdict = &json_lines(&output)[0]["properties"][0];
    assert_eq!(verdict["title"], "Linearizability");
    assert_eq!(verdict["holds"], false);
}

#[test]
fn wrong_combinations_and_misplaced_flags_are_refused_with_the_cause() {
    for (words, cause) in [
        ("check raft --instance pre-vote,leases", "'leases'"),
        ("check raft --instance marks,crash,loss", "two faults"),
        ("check raft --deep --instance election", "omit --instance"),
        ("check raft --deep --engine stateright-bfs", "omit --engine"),
        ("mutants --deep", "only to check"),
        ("coverage sketches", "no features"),
        ("coverage paxos --generate .", "directory"),
    ] {
        assert_refused(&words.split(' ').collect::<Vec<_>>(), &[cause]);
    }
}
