//! The timelines of `--failover` and `--cut`.

use std::fs;
use std::process::Command;

use quorate_test_support::{Running, Text, eventually, json_rows, quorate, succeeds, words};
use serde_json::json;

use super::{Site, number};

fn bench(site: &Site, flags: &str) -> Command {
    let mut command = quorate(words(&format!("bench {flags}")));
    command.current_dir(site.path(""));
    command
}

#[test]
fn two_phase_commit_answers_nothing_without_its_coordinator_and_paxos_goes_on() {
    let flags = "--protocol 2pc,paxos --failover --kill leader --seconds 0.7 --clients 2 --json";
    let rows = json_rows(succeeds(&mut bench(&Site::new(), flags)));
    let [commit, paxos] = &rows[..] else {
        panic!("{rows:?}");
    };
    assert_eq!(commit["writes_per_second_during"], 0.0, "{commit}");
    assert!(number(&paxos["writes_per_second_during"]) > 0.0, "{paxos}");
    for row in &rows {
        let slots = row["slots"].as_array().unwrap();
        let written: f64 = slots.iter().map(|slot| number(&slot["writes"])).sum();
        assert!(written > 0.0, "{row}");
        assert_eq!(number(&row["verified_writes"]), written, "{row}");
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn one_plot_has_all_four_protocols_without_a_leader_and_without_a_follower() {
    let site = Site::new();
    let flags = "--protocol all --failover --seconds 0.5 --plot plot.svg";
    let output = succeeds(&mut bench(&site, flags));
    output.assert_contains_all(&["longest wait", "participant", "none was lost"]);
    let plot = fs::read_to_string(site.path("plot.svg")).unwrap();
    plot.assert_contains_all(&["\nRaft\n", "\nMulti-Paxos\n", "\nPaxos\n", "\n2PC\n"]);
    plot.assert_contains("time in seconds");
    assert_eq!(plot.matches("Longest wait without").count(), 8);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_write_that_disappears_after_its_acknowledgement_fails_the_run() {
    let site = Site::new();
    let flags = "--failover --kill follower --seconds 3 --clients 1";
    let mut running = Running::start_until(bench(&site, flags), "measuring");
    let succeeds = |line: &str| {
        let mut client = quorate(words(line));
        client.arg("--config");
        client.arg(site.path("quorate-bench/cluster/cluster.toml"));
        client.output().unwrap().status.success()
    };
    eventually(|| succeeds("get 0-0"));
    assert!(succeeds("delete 0-0"));
    let (status, errors) = running.ends();
    assert_eq!(status.code(), Some(1), "{errors}");
    errors.assert_contains("the acknowledged write of 0-0 was lost");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_failover_of_a_log_without_further_flags_has_a_row_for_each_event() {
    let rows = json_rows(succeeds(&mut bench(&Site::new(), "--failover --json")));
    let events = Vec::from_iter(rows.iter().map(|row| &row["the_leader"]));
    assert_eq!(events, ["hands-over", "stopped", "killed"]);
    assert_eq!(rows[2]["rounds"], 15);
}

#[test]
fn a_cut_of_one_protocol_has_its_guarantees_apart_from_the_verdict_on_the_history() {
    let flags = "--cut --protocol quorum --quorums 1,1 --network proxies --seconds 0.3 --json";
    let rows = json_rows(succeeds(&mut bench(&Site::new(), flags)));
    let guarantees = json!([
        "read-your-writes-in-one-order",
        "writes-follow-reads",
        "monotonic-reads-in-one-order"
    ]);
    assert_eq!(rows.len(), 1);
    assert_eq!(rows[0]["guarantees"], guarantees);
    assert_eq!(rows[0]["has_kept_guarantees"], true);
}

#[test]
fn a_fault_that_cannot_be_measured_is_a_usage_error() {
    for (flags, cause) in [
        ("--kill leader", "--failover"),
        ("--failover --protocol crdt --objects sets", "registers"),
        ("--cut --protocol crdt --objects counters", "registers"),
        ("--cut --reads lease", "needs --protocol"),
        ("--cut --quorums 2,2", "pass --protocol quorum"),
    ] {
        let output = bench(&Site::new(), flags).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{flags}");
        String::from_utf8(output.stderr)
            .unwrap()
            .assert_contains(cause);
    }
}
