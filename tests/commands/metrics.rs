//! Metrics that could mislead, or reveal data.

use quorate_test_support::{Cluster, Text, eventually};

/// The metrics of a cluster's only node.
fn scrape(cluster: &Cluster) -> String {
    cluster.prometheus_at(1, "/metrics")
}

#[test]
fn a_counter_is_reported_as_zero_before_its_first_event() {
    let (cluster, _running) = Cluster::running(&["--nodes", "1"]);
    let metrics = scrape(&cluster);
    for name in [
        "requests_denied",
        "slow_steps",
        "snapshots_refused",
        "log_lines_dropped",
    ] {
        metrics.assert_contains(&format!("# HELP quorate_{name}_total "));
        metrics.assert_contains(&format!("\nquorate_{name}_total 0\n"));
    }
}

#[test]
fn the_quantiles_of_syncs_are_not_a_number_until_a_sync_has_finished() {
    let (cluster, _running) = Cluster::running(&["--nodes", "1", "--protocol", "paxos"]);
    let quantiles = || {
        let metrics = scrape(&cluster);
        let lines = metrics.lines();
        let of_syncs = lines.filter_map(|line| line.strip_prefix("quorate_sync_seconds{"));
        Vec::from_iter(of_syncs.map(|line| line.split_once(' ').unwrap().1.parse::<f64>().unwrap()))
    };
    let idle = quantiles();
    assert!(!idle.is_empty(), "{}", scrape(&cluster));
    assert!(idle.iter().all(|it| it.is_nan()), "{idle:?}");
    cluster.prints(0, ["write", "name", "value"]);
    eventually(|| quantiles().iter().all(|it| *it > 0.0));
}

#[test]
fn the_plain_port_of_a_cluster_with_tls_does_not_reveal_the_hash_of_the_map() {
    let (cluster, _running) = Cluster::running(&["--nodes", "1", "--tls"]);
    cluster.prints(0, ["put", "key", "secret"]);
    let metrics = scrape(&cluster);
    metrics.assert_contains("quorate_raft_commit_index");
    assert!(!metrics.contains("map_hash"), "{metrics}");
    cluster.prints(0, ["check"]);
}
