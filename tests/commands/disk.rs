//! A disk that is nearly full, or too small.

use std::fs;
use std::os::unix::fs::MetadataExt;

use quorate_test_support::{Cluster, Running, Text, eventually, fails, quorate};

/// From the next start on, the disks of a cluster are nearly full. Returns the text of its file as it was.
pub fn fill_disks(cluster: &Cluster) -> String {
    let text = fs::read_to_string(cluster.file()).unwrap();
    let reserve = format!("disk-reserve-bytes = {}", 256 << 20);
    assert!(text.contains(&reserve), "{text}");
    // More than any disk has free.
    let low = text.replace(&reserve, &format!("disk-reserve-bytes = {}", i64::MAX));
    fs::write(cluster.file(), low).unwrap();
    text
}

/// This write is refused, and the status says why.
fn refuses<'a>(cluster: &Cluster, write: impl IntoIterator<Item = &'a str>) {
    let output = cluster.ask(write);
    assert_eq!(output.status.code(), Some(4), "{output:?}");
    let told = String::from_utf8(output.stderr).unwrap();
    assert!(told.contains("disk is nearly full"), "{told}");
    let told = cluster.prints(4, ["status"]);
    assert_eq!(told.matches("nearly full").count(), 3, "{told}");
}

#[test]
fn while_the_disk_is_nearly_full_reads_are_answered_and_writes_are_refused() {
    let cluster = Cluster::new();
    let mut running = cluster.run();
    cluster.prints(0, ["put", "key", "value"]);
    running.stop();
    let text = fill_disks(&cluster);
    let nodes: Vec<_> = (0..3)
        .map(|node| Running::start_until(cluster.serve(node), "the disk is nearly full"))
        .collect();
    // A leader is elected all the same.
    assert_eq!(cluster.prints(0, ["get", "key"]), "value\n");
    refuses(&cluster, ["put", "key", "other"]);
    drop(nodes);
    fs::write(cluster.file(), text).unwrap();
    let _running = cluster.run();
    cluster.prints(0, ["put", "key", "other"]);
}

#[test]
fn nodes_of_other_protocols_refuse_writes_too_while_their_disks_are_nearly_full() {
    let (deposit, balance) = (["deposit", "purse", "5"], ["balance", "purse"]);
    let (write, read) = (["write", "greeting", "hello"], ["read", "greeting"]);
    let services = [
        ("two-phase-commit", deposit, balance, "5\n"),
        ("paxos", write, read, "hello\n"),
        ("abd", write, read, "hello\n"),
    ];
    for (protocol, write, read, value) in services {
        let cluster = Cluster::new();
        let flags = ["--protocol", protocol];
        let mut running = cluster.run_with(&flags);
        cluster.prints(0, write);
        running.stop();
        fill_disks(&cluster);
        let mut running = cluster.run_with(&flags);
        refuses(&cluster, write);
        assert_eq!(cluster.prints(0, read), value, "{protocol}");
        running.stop();
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_follower_with_a_nearly_full_disk_helps_to_commit_while_the_other_is_frozen() {
    for protocol in ["raft", "multi-paxos"] {
        let cluster = Cluster::made(&["--protocol", protocol]);
        let nodes = [0, 1].map(|node| cluster.start(node));
        fill_disks(&cluster);
        let mut low = cluster.start(2);
        eventually(|| {
            cluster
                .ask(["transfer-leadership", "--to", "0"])
                .status
                .success()
        });
        cluster.prints(0, ["put", "a", "1"]);
        low.says("falls behind its leader");
        cluster
            .prints(0, ["status"])
            .assert_contains("node 2 lacks disk space");
        nodes[1].child.signal(rustix::process::Signal::STOP);
        cluster.prints(0, ["delete", "a", "--timeout", "60"]);
        cluster.prints(4, ["put", "b", "1"]);
        cluster.prints(4, ["status"]);
    }
}

#[test]
fn more_than_the_machine_has_is_refused_at_once() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path().join("data");
    let mut cluster = quorate(["cluster", "--port", "0", "--room-bytes", "1000000000000000"]);
    cluster.arg("--directory").arg(&data);
    fails(cluster, "free some space, or preallocate less");
    // Nor are there ports for so many nodes.
    let mut cluster = quorate(["cluster", "--port", "0", "--nodes", "65535", "--metrics"]);
    cluster.arg("--directory").arg(&data);
    fails(cluster, "need ports above 65535");
    // Another attempt succeeds.
    let mut cluster = quorate(["cluster", "--port", "0", "--room-bytes", "0", "--directory"]);
    cluster.arg(&data);
    let mut running = Running::start_until(cluster, "3 nodes serve");
    running.stop();
}

fn occupied(cluster: &Cluster, node: usize) -> u64 {
    let files = ["quorate.redb", "quorate.wal"].map(|name| cluster.node(node).join(name));
    let blocks = files.map(|file| fs::metadata(file).unwrap().blocks());
    blocks.iter().sum::<u64>() * 512
}

/// Writes twelve values of 1 MiB, applies `before_deleting`, deletes all values but one, and waits
/// until each node's file has shrunk.
fn deletes_give_space_back(cluster: &Cluster, before_deleting: impl Fn()) {
    let occupied = |node| occupied(cluster, node);
    let value = cluster.data().join("value");
    fs::write(&value, vec![b'x'; 1 << 20]).unwrap();
    let keys = Vec::from_iter((0..12).map(|key: u8| key.to_string()));
    let mut running = cluster.run();
    for key in &keys {
        cluster.prints(0, ["put", key, "--from", value.to_str().unwrap()]);
    }
    eventually(|| (0..3).all(|node| occupied(node) > 12 << 20));
    running.stop();
    before_deleting();
    let mut running = cluster.run();
    cluster.prints(0, ["cas", "absent", "--delete"]);
    for key in &keys[1..] {
        cluster.prints(0, ["delete", key]);
    }
    eventually(|| (0..3).all(|node| occupied(node) < 6 << 20));
    running.stop();
    let _running = cluster.run();
    assert_eq!(
        cluster.prints(0, ["range"]),
        format!("0\t{}\n", "x".repeat(1 << 20))
    );
}

#[test]
fn on_a_nearly_full_disk_a_cluster_starts_deletes_keys_and_returns_their_space() {
    let cluster = Cluster::made(&[]);
    deletes_give_space_back(&cluster, || drop(fill_disks(&cluster)));
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn deleting_most_keys_returns_their_space_without_a_nearly_full_disk() {
    let cluster = Cluster::made(&[]);
    cluster.edit("snapshot-bytes = 67108864", "snapshot-bytes = 1000000");
    deletes_give_space_back(&cluster, || {});
}

#[test]
fn a_nearly_full_disk_gets_back_space_that_no_recent_delete_has_freed() {
    let cluster = Cluster::new();
    cluster.run_with(&["--room-bytes", "20000000"]).stop();
    let occupied = || occupied(&cluster, 0);
    assert!(occupied() > 16 << 20);
    fill_disks(&cluster);
    let _running = cluster.run();
    eventually(|| occupied() < 2 << 20);
}
