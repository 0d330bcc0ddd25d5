//! Proxies between real nodes stop forwarding on their open connections.

use quorate_node::links::Link;
use quorate_test_support::eventually;

use crate::linked::Linked;

const WARNING: &str = "the peer has read nothing for 5 s";

/// Stalls all connections between the nodes. Then `write` must take effect, and `read` must see it.
fn resumes(flags: &str, write: &str, read: &str) {
    let mut linked = Linked::new(flags);
    let count = linked.nodes.len();
    linked.start(0..count);
    // A connection that is opened after the stall would work.
    for node in linked.nodes.iter_mut().flatten() {
        (1..count).for_each(|_| drop(node.says("connected to peer")));
    }
    let serves = |key: &str| {
        let [write, read] = [write, read].map(|it| it.replace("KEY", key));
        // A transfer of the ledger aborts while its shard is unreachable.
        eventually(|| {
            linked
                .cluster
                .client(&write)
                .output()
                .unwrap()
                .status
                .success()
        });
        eventually(|| linked.cluster.ask(read.split(' ')).stdout.ends_with(b"7\n"));
    };
    serves("before");
    linked.links.values().for_each(Link::stall);
    serves("after");
    let logs = Vec::from_iter(linked.nodes.iter_mut().flatten().map(|it| it.stop())).join("\n");
    let names_peer = |line: &str| line.contains(WARNING) && line.contains("peer=");
    assert!(logs.lines().any(names_peer), "{flags}: {logs}");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn every_service_resumes_after_a_stall_and_names_the_peer() {
    let log = ("put KEY 7", "get KEY");
    let ledger = ("deposit KEY 7", "balance KEY");
    let object = ("write KEY 7 --node 0", "read KEY --node 1");
    let services = [
        ("raft --nodes 5 --tls", log),
        ("multi-paxos", log),
        ("two-phase-commit", ledger),
        ("three-phase-commit --assume-synchronous", ledger),
        ("paxos", ("write KEY 7", "read KEY")),
        ("primary-backup", object),
        ("t-connected", object),
        ("abd", object),
        ("quorum --quorums 2,2", object),
        ("causal", object),
        ("crdt", object),
    ];
    for (flags, (write, read)) in services {
        resumes(flags, write, read);
    }
}
