//! Lists of values for `--nodes`, `--delay-ms` and `--value-bytes`.

use std::fs;

use quorate_test_support::Text;
use serde_json::json;

use super::{Site, number};

#[test]
fn a_list_of_sizes_measures_each_and_has_a_plot_and_a_baseline() {
    let site = Site::new();
    let flags = "--nodes 3,1 --rounds 1";
    let (output, _) = site.run(&format!("{flags} --plot plot.svg --save-baseline base"));
    output.assert_contains("Raft, 1 node ");
    output.assert_contains("Raft, 3 nodes");
    let plot = fs::read_to_string(site.path("plot.svg")).unwrap();
    for text in ["\nnodes\n", "median latency in ms", "Raft, put, 1 client"] {
        plot.assert_contains(text);
    }

    let rows = site.rows("--nodes 1,2 --rounds 1 --baseline base");
    let [alone, _, pair, _] = &rows[..] else {
        panic!("{rows:?}");
    };
    assert_eq!([&alone["nodes"], &pair["nodes"]], [1, 2]);
    assert_eq!(number(&alone["messages_per_operation"]), 0.0);
    assert!(number(&pair["messages_per_operation"]) >= 2.0, "{pair}");
    assert!(number(&alone["baseline"]["p50_ratio"]) > 0.0, "{alone}");
    assert_eq!(pair["baseline"]["verdict"], "not in the baseline");
    let differences = alone["baseline"]["differences"].to_string();
    assert!(!differences.contains("workload"), "{differences}");
}

#[test]
fn each_delay_of_a_list_applies_to_its_own_rows() {
    let rows = Site::new().rows("--nodes 2 --delay-ms 0,7.5 --rounds 1");
    let delays = Vec::from_iter(rows.iter().map(|row| number(&row["delay_milliseconds"])));
    assert_eq!(delays, [0.0, 0.0, 7.5, 7.5]);
    for row in &rows[2..] {
        assert!(number(&row["p50_milliseconds"]) >= 15.0, "{row}");
    }
}

#[test]
fn a_list_that_cannot_be_measured_is_refused() {
    let site = Site::new();
    for (flags, cause) in [
        ("--nodes 1,3 --delay-ms 1,2", "only one of"),
        ("--nodes 1,3 --value-bytes 1,2", "only one of"),
        ("--value-bytes 1,1", "repeats a value"),
        ("--protocol 2pc --value-bytes 1,2", "only those have values"),
        ("--nodes 3,3", "repeats a value"),
        ("--nodes 3,5 --snapshots", "only one value"),
        ("--delay-ms 1,2 --rounds 1 --history h", "only one value"),
        ("--protocol 2pc --nodes 3,1", "at least one shard"),
    ] {
        site.refuses(flags, 2, cause);
    }
}

#[test]
fn each_size_of_values_has_its_own_workload_and_two_phase_commit_is_measured_once() {
    let flags = "--protocol raft,2pc --nodes 2 --value-bytes 8,4096 --read-percent 0 --rounds 1";
    let rows = Site::new().rows(flags);
    let sizes = Vec::from_iter(
        rows.iter()
            .map(|row| row["workload"]["value_bytes"].as_u64()),
    );
    assert_eq!(sizes, [Some(8), Some(4096), None]);
    let workload = json!({"seconds": 0.1, "connections": 8, "rate": null, "read_percent": 0,
        "value_bytes": 4096, "keys": 10, "skew": null, "tls": false});
    assert_eq!(rows[1]["workload"], workload);
}

#[test]
fn a_plot_against_the_size_of_values_has_a_bar_for_each_point_and_the_table_has_cpu_times() {
    let site = Site::new();
    let flags = "--nodes 1 --value-bytes 8,4096 --read-percent 0 --rounds 2 --plot plot.svg";
    site.run(flags)
        .0
        .assert_contains_all(&["Raft, 4096 B", "node CPU", " µs"]);
    let plot = fs::read_to_string(site.path("plot.svg")).unwrap();
    plot.assert_contains_all(&[
        "size of a value in bytes",
        "\nWrites\n",
        "median of 2 rounds",
    ]);
    assert_eq!(plot.matches("stroke-width=\"5\"").count(), 4);
}
