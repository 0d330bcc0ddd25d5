//! A node that is started on an older copy of its directory, and the nodes that meet it.

use std::fs;
use std::path::{Path, PathBuf};

use quorate_test_support::{Cluster, Running, Text, eventually, fails, quorate, serve, succeeds};
use rustix::process::Signal;

use crate::applications::unpack;
use crate::recover::recover;
use crate::survivors::{backup, refusal, with_stale_node};
use crate::transfer::NEVER;

const ONLY_COPY: &str = "This store may hold the only copy of acknowledged writes";
const OLDER_COPY: &str = "this store is an older copy";

/// A stopped cluster in which all nodes have one key.
fn with_one_key(protocol: &str) -> Cluster {
    let (cluster, mut running) = Cluster::running(&["--protocol", protocol]);
    cluster.does("put common 1");
    cluster.converges();
    running.stop();
    cluster
}

fn copy_of_node_1(cluster: &Cluster) -> PathBuf {
    let copy = cluster.path("copy");
    fs::create_dir(&copy).unwrap();
    for file in fs::read_dir(cluster.node(1)).unwrap() {
        let file = file.unwrap();
        fs::copy(file.path(), copy.join(file.file_name())).unwrap();
    }
    copy
}

/// Lets node 0 lead permanently, and copies node 1 in that term. Then only node 0 runs.
fn led_since_before_the_copy(cluster: &Cluster) -> (Running, PathBuf) {
    let leader = start_patient(cluster, 0);
    let others = [cluster.start(1), cluster.start(2)];
    cluster.elect(0);
    cluster.does("put common 1");
    cluster.converges();
    drop(others);
    (leader, copy_of_node_1(cluster))
}

fn roll_back(cluster: &Cluster, copy: &Path) {
    fs::remove_dir_all(cluster.node(1)).unwrap();
    fs::rename(copy, cluster.node(1)).unwrap();
}

/// Starts a node that never campaigns, and never steps down.
fn start_patient(cluster: &Cluster, node: usize) -> Running {
    let text = fs::read_to_string(cluster.file()).unwrap();
    let patient = format!("election-milliseconds = {NEVER}");
    let file = cluster.data().join("patient.toml");
    fs::write(&file, text.replace("election-milliseconds = 300", &patient)).unwrap();
    Running::start_until(serve(&file, node, &cluster.node(node)), "serving")
}

/// Asserts that the node exits, and that it refuses to start with the same error. Returns that.
fn stays_stopped(cluster: &Cluster, node: usize, mut running: Running) -> String {
    let (status, log) = running.ends();
    assert_eq!(status.code(), Some(1), "{log}");
    let (status, refusal) = Running::start(cluster.serve(node)).ends();
    assert_eq!(status.code(), Some(1), "{refusal}");
    // The suggested commands name the cluster file, which may differ.
    let (cause, _) = refusal.lines().last().unwrap().split_once('`').unwrap();
    log.assert_contains(cause);
    refusal
}

fn keys_of_recovery(cluster: &Cluster, from: &Path, to: &Path) -> String {
    // The settings that a patient node has kept would let no node campaign.
    succeeds(recover(from, to).arg("--config").arg(cluster.file()));
    let mut command = quorate(["cluster", "--directory"]);
    command.arg(to);
    let _running = Running::start_until(command, "nodes serve");
    succeeds(quorate(["range", "--config"]).arg(to.join("cluster.toml")))
}

/// Node 0 must be running. Returns its error.
fn the_healthy_copy_survives(cluster: Cluster, (healthy, copy): (Running, PathBuf)) -> String {
    let original = start_patient(&cluster, 1);
    succeeds(&mut cluster.client("put first history"));
    healthy.child.signal(Signal::STOP);
    drop(original);
    roll_back(&cluster, &copy);
    let others = [cluster.start(1), cluster.start(2)];
    succeeds(&mut cluster.client("put second history"));
    healthy.child.signal(Signal::CONT);
    let error = stays_stopped(&cluster, 0, healthy);
    error.assert_contains_all(&[ONLY_COPY, "quorate backup --from", "quorate recover --from"]);
    assert_eq!(cluster.does("range"), "common\t1\nsecond\thistory\n");

    drop(others);
    Running::start_until(cluster.command(), "2 nodes serve").stop();
    let backup_of = |node| {
        let mut command = quorate(["backup", "--from"]);
        command.arg(cluster.node(node));
        command
            .arg("--to")
            .arg(cluster.path(&format!("backup-{node}")));
        command
    };
    succeeds(&mut backup_of(0)).assert_contains("keys: 2");
    fails(backup_of(1), "node 0 may have writes that node 1 lacks");
    let recovered = keys_of_recovery(&cluster, &cluster.node(0), &cluster.path("new"));
    assert_eq!(recovered, "common\t1\nfirst\thistory\n");
    error
}

#[test]
fn a_raft_node_whose_committed_entries_are_contradicted_stops_and_keeps_them() {
    let cluster = with_one_key("raft");
    let led = led_since_before_the_copy(&cluster);
    the_healthy_copy_survives(cluster, led).assert_contains("member replace");
}

#[test]
fn a_raft_node_also_stops_if_the_older_copy_has_elected_another_leader_in_its_term() {
    let cluster = with_one_key("raft");
    let led = (cluster.start(0), copy_of_node_1(&cluster));
    the_healthy_copy_survives(cluster, led);
}

#[test]
fn a_multi_paxos_node_whose_chosen_values_are_contradicted_stops_and_keeps_them() {
    let cluster = with_one_key("multi-paxos");
    let led = led_since_before_the_copy(&cluster);
    the_healthy_copy_survives(cluster, led).assert_lacks("member replace");
}

/// Returns the error of node 1.
fn the_older_copy_stops(protocol: &str) -> String {
    let cluster = with_one_key(protocol);
    let (_leader, copy) = led_since_before_the_copy(&cluster);
    let original = cluster.start(1);
    succeeds(&mut cluster.client("put later 2"));
    drop(original);
    roll_back(&cluster, &copy);
    let error = stays_stopped(&cluster, 1, Running::start(cluster.serve(1)));
    error.assert_contains(OLDER_COPY);
    error.assert_lacks(ONLY_COPY);
    let _voter = cluster.start(2);
    eventually(|| cluster.ask(["get", "later"]).stdout == b"2\n");
    error
}

#[test]
fn a_raft_follower_on_an_older_copy_stops() {
    the_older_copy_stops("raft").assert_contains("member replace");
}

#[test]
fn a_multi_paxos_follower_on_an_older_copy_stops() {
    let error = the_older_copy_stops("multi-paxos");
    error.assert_contains("quorate restore --protocol multi-paxos");
    error.assert_lacks("member replace");
}

#[test]
fn a_file_contradicted_that_names_no_cause_still_keeps_the_node_from_starting() {
    let cluster = Cluster::made(&["--protocol", "multi-paxos", "--nodes", "1"]);
    fs::write(cluster.node(0).join("contradicted"), "").unwrap();
    fails(cluster.serve(0), ONLY_COPY);
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn a_node_stops_before_a_snapshot_of_another_history_replaces_its_data() {
    for protocol in ["raft", "multi-paxos"] {
        let cluster = with_one_key(protocol);
        let (healthy, copy) = led_since_before_the_copy(&cluster);
        let original = start_patient(&cluster, 1);
        for _ in 0..2 {
            succeeds(&mut cluster.client("put first history"));
        }
        healthy.child.signal(Signal::STOP);
        drop(original);
        roll_back(&cluster, &copy);
        cluster.edit("snapshot-bytes = 67108864", "snapshot-bytes = 2000");
        let mut others = [cluster.start(1), cluster.start(2)];
        for value in ["1", "2", "3", &"x".repeat(4000)] {
            succeeds(&mut cluster.client(&format!("put second {value}")));
        }
        for other in &mut others {
            other.says("a snapshot has replaced the log");
        }
        // A restart drops the entries that the leader has kept or queued for node 0.
        others.iter_mut().for_each(Running::kill);
        let _others = [cluster.start(1), cluster.start(2)];
        succeeds(&mut cluster.client("get second"));
        healthy.child.signal(Signal::CONT);
        stays_stopped(&cluster, 0, healthy).assert_contains(ONLY_COPY);
        succeeds(&mut backup(&cluster, 0)).assert_contains("keys: 2");
    }
}

#[test]
fn a_store_that_is_known_to_lack_writes_is_used_only_on_request() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let other_store =
        "node 1 runs in a cluster of the same name, in which node 0 has a different store\n";
    for (line, cause) in [
        ("lost entry 7\n", "is an older copy"),
        (other_store, "has a different store"),
    ] {
        fs::write(cluster.node(0).join("contradicted"), line).unwrap();
        let new = cluster.path("new");
        let commands = || [backup(&cluster, 0), recover(&cluster.node(0), &new)];
        for command in commands() {
            refusal(command).assert_contains_all(&[cause, "--accept-lost-writes"]);
        }
        for mut command in commands() {
            succeeds(command.arg("--accept-lost-writes"));
        }
        fs::remove_file(cluster.path("backup")).unwrap();
        fs::remove_dir_all(new).unwrap();
    }
}

#[test]
fn a_store_whose_alarm_cannot_be_read_counts_as_the_only_copy() {
    let cluster = with_stale_node();
    fs::write(cluster.node(2).join("contradicted"), "").unwrap();
    fails(
        backup(&cluster, 0),
        "node 2 may have writes that node 0 lacks",
    );
    succeeds(&mut backup(&cluster, 2));
}

/// In each of the fixture's clusters, a node of d6c4e122 has stopped at an alarm: node 0 in
/// `only-copy`, and node 1 in `older-copy`.
#[test]
fn the_contradicted_stores_of_d6c4e122_stay_stopped_and_open_whole() {
    let fixture = unpack("contradicted-d6c4e122");
    for protocol in ["raft", "multi-paxos"] {
        for (name, node, cause) in [("only-copy", 0, ONLY_COPY), ("older-copy", 1, OLDER_COPY)] {
            let data = fixture.path().join(protocol).join(name);
            let directory = data.join(format!("node-{node}"));
            fails(serve(&data.join("cluster.toml"), node, &directory), cause);
            let mut command = quorate(["backup", "--from"]);
            command.arg(directory).arg("--to").arg(data.join("backup"));
            if cause == ONLY_COPY {
                succeeds(&mut command).assert_contains("keys: 2;");
            } else {
                assert_eq!(command.output().unwrap().status.code(), Some(1));
                succeeds(command.arg("--accept-lost-writes")).assert_contains("keys: 1;");
            }
        }
    }
}
