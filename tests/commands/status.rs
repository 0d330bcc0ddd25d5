//! `quorate status` says whether the leader has a quorum, and whether a follower has lost what it acknowledged.

use std::fs;
use std::time::{Duration, Instant};

use quorate_test_support::{Cluster, Running};
use rustix::process::Signal;

use crate::transfer::{NEVER, led_by_the_first};

/// The time within which the status must be true.
const PATIENCE: Duration = Duration::from_secs(30);

/// A cluster led by node 1, which has this election timeout, in milliseconds, and steps down after four of them without a quorum.
pub fn led_by_the_second(election: u32) -> (Cluster, Vec<Running>) {
    let (cluster, nodes) = led_by_the_first(election);
    cluster.prints(0, ["transfer-leadership", "--to", "1"]);
    (cluster, nodes)
}

#[test]
fn a_leader_without_a_quorum_does_not_count_as_one() {
    let (cluster, mut nodes) = led_by_the_second(4_000);
    drop((nodes.remove(2), nodes.remove(0)));
    let deadline = Instant::now() + PATIENCE;
    loop {
        let output = cluster.ask(["status", "--timeout", "1"]);
        let told = String::from_utf8_lossy(&output.stdout);
        if output.status.code() == Some(4) {
            assert!(told.contains("leader, without a quorum"), "{told}");
            return;
        }
        assert!(Instant::now() < deadline, "{told}");
    }
}

#[test]
fn a_follower_whose_disk_is_an_older_copy_is_reported() {
    let (cluster, mut nodes) = led_by_the_second(NEVER);
    let data = cluster.data().join("node-2");
    let copy = data.with_extension("copy");
    drop(nodes.pop());
    fs::create_dir(&copy).unwrap();
    for file in fs::read_dir(&data).unwrap() {
        let file = file.unwrap();
        fs::copy(file.path(), copy.join(file.file_name())).unwrap();
    }
    let start = || Running::start_until(cluster.serve(2), "serving");
    let last = start();
    // Without node 0, node 2 must acknowledge this write.
    nodes[0].child.signal(Signal::STOP);
    cluster.prints(0, ["put", "key", "later"]);
    nodes[0].child.signal(Signal::CONT);
    drop(last);
    fs::remove_dir_all(&data).unwrap();
    fs::rename(&copy, &data).unwrap();
    let _last = start();
    nodes[1].says("has lost entries that it had acknowledged");
    let told = cluster.prints(4, ["status"]);
    assert!(told.contains("node 2 has lost entries"), "{told}");
}
