//! Nodes of replicated objects compare their settings, and refuse a peer that would break a
//! guarantee.

use std::fs;

use quorate_test_support::{Cluster, Running, serve};

use crate::data_loss::write_file;

const ABD: &str = "protocol = 'abd'";
const QUORUM_1_1: &str = "protocol = 'quorum'\nobjects = { read-quorum = 1, write-quorum = 1 }";
const QUORUM_2_2: &str = "protocol = 'quorum'\nobjects = { read-quorum = 2, write-quorum = 2 }";
const QUORUM_2_3: &str = "protocol = 'quorum'\nobjects = { read-quorum = 2, write-quorum = 3 }";
const READS_PRIMARY: &str = "protocol = 'primary-backup'\nobjects.reads = 'primary'";
const READS_ANY: &str = "protocol = 'primary-backup'\nobjects.reads = 'any'";
const SYNCHRONOUS: &str = "protocol = 'primary-backup'\nobjects.replication = 'synchronous'";
const ASYNCHRONOUS: &str = "protocol = 'primary-backup'\nobjects.replication = 'asynchronous'";

const UNSAFE: &str = "unsafe difference";

/// Starts a node with a cluster file of its own. Clients use a copy of the latest such file.
fn start(cluster: &Cluster, node: usize, settings: &str, flags: &[&str]) -> Running {
    let own = cluster.data().join(format!("node-{node}.toml"));
    write_file(cluster, &cluster.addresses(), settings);
    fs::copy(cluster.file(), &own).unwrap();
    let mut command = serve(&own, node, &cluster.node(node));
    command.args(flags);
    Running::start(command)
}

/// Starts three new nodes, each with its entry of `settings`.
fn start_new(settings: [&str; 3]) -> (Cluster, Vec<Running>) {
    let cluster = Cluster::new();
    let nodes = (0..3).map(|node| start(&cluster, node, settings[node], &["--new"]));
    let nodes = nodes.collect();
    (cluster, nodes)
}

fn restart_last(cluster: &Cluster, nodes: &mut Vec<Running>, settings: &str, flags: &[&str]) {
    drop(nodes.pop());
    nodes.push(start(cluster, 2, settings, flags));
}

fn all_serve(cluster: &Cluster, nodes: &mut [Running]) {
    for node in nodes {
        node.says("serving");
    }
    cluster.prints(0, ["write", "key", "value"]);
}

/// Checks that new nodes do not serve until node 2 has `common` instead of `other`.
fn introduction_waits(common: &str, other: &str) {
    let (cluster, mut nodes) = start_new([common, common, other]);
    nodes[2].says(UNSAFE);
    cluster.prints(4, ["write", "key", "value", "--timeout", "1"]);
    restart_last(&cluster, &mut nodes, common, &[]);
    all_serve(&cluster, &mut nodes);
}

/// Runs a cluster with `common`, and restarts node 2 with `other`, which must be refused.
fn with_refused_peer(common: &str, other: &str) -> (Cluster, Vec<Running>) {
    let (cluster, mut nodes) = start_new([common; 3]);
    all_serve(&cluster, &mut nodes);
    restart_last(&cluster, &mut nodes, other, &["--accept-settings"]);
    nodes[2].says(UNSAFE);
    (cluster, nodes)
}

#[test]
fn new_nodes_whose_quorums_need_not_intersect_wait_for_a_correction() {
    introduction_waits(QUORUM_2_2, QUORUM_1_1);
}

#[test]
fn new_nodes_of_abd_and_of_small_quorums_wait_for_a_correction() {
    introduction_waits(ABD, QUORUM_1_1);
}

#[test]
fn a_new_backup_that_serves_reads_unknown_to_its_primary_waits_for_a_correction() {
    introduction_waits(READS_PRIMARY, READS_ANY);
}

#[test]
fn a_new_synchronous_backup_of_an_asynchronous_primary_waits_for_a_correction() {
    introduction_waits(ASYNCHRONOUS, SYNCHRONOUS);
}

#[test]
fn a_peer_that_restarts_with_unsafe_settings_is_refused_until_they_are_restored() {
    for (common, other) in [
        (QUORUM_2_2, QUORUM_1_1),
        (ABD, QUORUM_1_1),
        (READS_PRIMARY, READS_ANY),
        (ASYNCHRONOUS, SYNCHRONOUS),
    ] {
        let (cluster, mut nodes) = with_refused_peer(common, other);
        restart_last(&cluster, &mut nodes, common, &["--accept-settings"]);
        nodes[2].says("serving");
        cluster.prints(0, ["write", "key", "later", "--node", "2"]);
    }
}

#[test]
fn a_refused_peer_does_not_count_for_a_write_quorum() {
    let (cluster, mut nodes) = with_refused_peer(QUORUM_2_2, QUORUM_1_1);
    drop(nodes.remove(1));
    let write = cluster.ask(["write", "key", "later", "--node", "0", "--timeout", "1"]);
    assert!(matches!(write.status.code(), Some(3 | 4)), "{write:?}");
}

#[test]
fn nodes_whose_different_quorums_intersect_serve_and_log_the_difference() {
    let (cluster, mut nodes) = start_new([QUORUM_2_2, QUORUM_2_2, QUORUM_2_3]);
    cluster.prints(0, ["write", "key", "value", "--node", "2"]);
    assert_eq!(cluster.prints(0, ["read", "key", "--node", "0"]), "value\n");
    nodes[2].says("still safe");
}
