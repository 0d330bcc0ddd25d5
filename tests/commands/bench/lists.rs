//! Lists of values for `--nodes` and `--delay-ms`.

use std::fs;

use quorate_test_support::Text;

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
        ("--nodes 3,3", "repeats a value"),
        ("--nodes 3,5 --snapshots", "only one value"),
        ("--delay-ms 1,2 --rounds 1 --history h", "only one value"),
        ("--protocol 2pc --nodes 3,1", "at least one shard"),
    ] {
        site.refuses(flags, 2, cause);
    }
}
