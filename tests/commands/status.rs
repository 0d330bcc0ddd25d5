//! `quorate status` says whether the leader has a quorum.

use std::time::{Duration, Instant};

use quorate_test_support::{Cluster, Running};

use crate::transfer::led_by_the_first;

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
