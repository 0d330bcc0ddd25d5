//! A node refuses to run, or stops, rather than lose or change acknowledged data.

use std::fs::{self, File};
use std::net::SocketAddr;
use std::os::unix::fs::FileExt;
use std::path::Path;

use quorate_test_support::{Cluster, Running, Text, quorate, serve};

/// Flips one bit in every copy of this text in a node's store.
fn flip(directory: &Path, text: &str) {
    let path = directory.join("quorate.wal");
    let bytes = fs::read(&path).unwrap();
    let file = File::options().write(true).open(path).unwrap();
    let places: Vec<_> = bstr::ByteSlice::find_iter(&bytes[..], text).collect();
    assert!(!places.is_empty(), "{text} is not stored");
    for place in places {
        file.write_all_at(&[bytes[place] ^ 1], place as u64)
            .unwrap();
    }
}

/// Starts a node that must refuse to run. Returns its error.
pub fn refusal(cluster: &Cluster, file: &Path, node: usize) -> String {
    let mut command = serve(file, node, &cluster.node(node));
    // A node that does run ends at once, and successfully.
    let output = command.arg("--stop-at-end-of-input").output().unwrap();
    let error = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(1), "{error}");
    error
}

/// Writes a cluster's file by hand, without `disks`.
pub fn write_file(cluster: &Cluster, addresses: &[SocketAddr], settings: &str) {
    cluster.describe("by hand", addresses, &format!("room-bytes = 0\n{settings}"));
}

#[test]
fn a_node_refuses_a_list_with_fewer_or_more_nodes_under_every_protocol() {
    let protocols = [
        "raft",
        "two-phase-commit",
        "three-phase-commit",
        "paxos",
        "primary-backup",
        "t-connected",
        "abd",
        "quorum",
        "causal",
        "crdt",
    ];
    for protocol in protocols {
        let cluster = Cluster::new();
        let settings = format!("protocol = '{protocol}'\ncommit.assume-synchronous = true");
        let mut addresses = cluster.addresses();
        write_file(&cluster, &addresses, &settings);
        drop(cluster.serve_new());
        addresses.push(cluster.address(3));
        let fewest = if protocol.ends_with("commit") { 2 } else { 1 };
        for nodes in [fewest, 4] {
            write_file(&cluster, &addresses[..nodes], &settings);
            let error = refusal(&cluster, &cluster.file(), 0);
            error.assert_contains(&format!("nodes = 3, not {nodes}"));
        }
    }
}

#[test]
fn a_node_refuses_other_quorums_reads_or_replication() {
    let (quorum, primary) = ("protocol = 'quorum'", "protocol = 'primary-backup'");
    let changes = [
        (
            "protocol = 'abd'",
            quorum.to_owned(),
            "protocol = abd, not quorum",
        ),
        (
            quorum,
            format!("{quorum}\nobjects.read-quorum = 2"),
            "read-quorum = 1, not 2",
        ),
        (
            quorum,
            format!("{quorum}\nobjects.write-quorum = 3"),
            "write-quorum = 1, not 3",
        ),
        (
            primary,
            format!("{primary}\nobjects.reads = 'any'"),
            "reads = primary, not any",
        ),
        (
            primary,
            format!("{primary}\nobjects.replication = 'asynchronous'"),
            "replication = synchronous, not asynchronous",
        ),
    ];
    for (before, after, expected) in changes {
        let cluster = Cluster::new();
        write_file(&cluster, &cluster.addresses(), before);
        drop(cluster.serve_new());
        write_file(&cluster, &cluster.addresses(), &after);
        let error = refusal(&cluster, &cluster.file(), 1);
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn addresses_and_timeouts_may_change() {
    let cluster = Cluster::new();
    write_file(&cluster, &cluster.addresses(), "");
    drop(cluster.serve_new());
    let moved = Cluster::new().addresses();
    write_file(&cluster, &moved, "raft.election-milliseconds = 400");
    let _nodes = cluster.serve_all();
    cluster.prints(0, ["put", "key", "value"]);
}

#[test]
fn a_node_refuses_to_start_after_damage_to_its_last_commit() {
    let services = [("raft", "put", "get"), ("abd", "write", "read")];
    for (protocol, write, read) in services {
        let cluster = Cluster::made(&["--protocol", protocol, "--nodes", "1"]);
        let node = cluster.start(0);
        cluster.prints(0, [write, "key", "old"]);
        cluster.prints(0, [write, "key", "the newest value"]);
        drop(node);
        flip(&cluster.node(0), "the newest value");
        // The first attempt must not destroy the evidence.
        let errors = [0, 1].map(|_| refusal(&cluster, &cluster.file(), 0));
        for error in &errors {
            assert!(error.contains("node-0: the data is damaged"), "{error}");
        }
        // A lazy record may have followed the write. The damage is then found without the mark.
        if protocol == "abd" {
            assert!(errors[0].contains("To accept the loss"), "{}", errors[0]);
            fs::remove_file(cluster.node(0).join("quorate.mark")).unwrap();
            let _node = cluster.start(0);
            assert_eq!(cluster.prints(0, [read, "key"]), "old\n");
        }
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_checkpoint_that_reads_a_damaged_record_stops_the_node() {
    let cluster = Cluster::made(&["--protocol", "paxos", "--nodes", "1"]);
    let mut node = cluster.start(0);
    cluster.prints(0, ["write", "key", "the chosen value"]);
    let filler = cluster.data().join("filler");
    fs::write(&filler, vec![b'x'; 1 << 20]).unwrap();
    let write = |name: u32| {
        let (name, from) = (name.to_string(), filler.to_str().unwrap());
        let output = cluster.ask(["write", &name, "--from", from, "--timeout", "5"]);
        output.status.success()
    };
    // Each write has three records. 64 MiB of them start a checkpoint.
    assert!((0..15).all(write));
    flip(&cluster.node(0), "the chosen value");
    assert!(!(15..60).all(write), "the node has not stopped");
    let (status, error) = node.ends();
    assert_eq!(status.code(), Some(1), "{error}");
    error.assert_contains_all(&[
        "node-0: the data is damaged",
        "of quorate.wal",
        "no way to repair",
    ]);
}

#[test]
fn a_node_whose_directory_is_removed_acknowledges_no_further_write() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let mut node = cluster.start(0);
    cluster.prints(0, ["put", "key", "kept"]);
    fs::remove_dir_all(cluster.node(0)).unwrap();
    let put = cluster.ask(["put", "key", "lost", "--timeout", "1"]);
    // The outcome is unknown, or the node had stopped before the request.
    assert!(matches!(put.status.code(), Some(3 | 4)), "{put:?}");
    let (status, error) = node.ends();
    assert_eq!(status.code(), Some(1), "{error}");
    error.assert_contains("node-0: a file of the store was removed");
}

#[test]
fn an_idle_node_stops_when_a_file_of_its_store_is_truncated() {
    for name in ["quorate.wal", "quorate.redb"] {
        let cluster = Cluster::made(&["--nodes", "1"]);
        let mut node = cluster.start(0);
        cluster.prints(0, ["put", "key", "value"]);
        let file = File::options().write(true).open(cluster.node(0).join(name));
        file.unwrap().set_len(1000).unwrap();
        let (status, error) = node.ends();
        assert_eq!(status.code(), Some(1), "{error}");
        assert!(error.contains(&format!("{name} is truncated")), "{error}");
    }
}

#[test]
fn the_advice_for_an_older_copy_of_the_log_states_how_much_it_lacks() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let (node, log) = (cluster.start(0), cluster.node(0).join("quorate.wal"));
    cluster.prints(0, ["put", "key", "old"]);
    let older = fs::read(&log).unwrap();
    for _ in 0..5 {
        cluster.prints(0, ["put", "key", &"x".repeat(200)]);
    }
    drop(node);
    fs::write(log, older).unwrap();
    let mut backup = quorate(["backup", "--to", "-", "--from"]);
    let backup = backup.arg(cluster.node(0)).output().unwrap();
    let errors = [
        String::from_utf8(backup.stderr).unwrap(),
        refusal(&cluster, &cluster.file(), 0),
    ];
    for error in errors {
        let number_after = |text| -> u64 {
            let (_, rest) = error.split_once(text).expect(&error);
            rest.split(' ').next().unwrap().parse().unwrap()
        };
        assert!(
            (1000..2000).contains(&number_after("lacks about ")),
            "{error}"
        );
        assert!(number_after("up to ") >= 10, "{error}");
        assert!(!error.contains("last commit"), "{error}");
    }
}

#[test]
fn an_idle_node_whose_directory_is_moved_stops_and_status_shows_it() {
    let cluster = Cluster::made(&["--protocol", "paxos"]);
    let mut nodes = cluster.serve_all();
    fs::rename(cluster.node(2), cluster.data().join("elsewhere")).unwrap();
    let (_, error) = nodes[2].ends();
    assert!(error.contains("leave this node out"), "{error}");
    cluster.prints(4, ["status"]);
}

#[test]
fn a_cluster_runs_without_one_lost_node_but_not_without_two() {
    for (protocol, write) in [("raft", "put"), ("paxos", "write")] {
        let cluster = Cluster::made(&["--protocol", protocol]);
        fs::write(cluster.node(0).join("quorate.redb"), "damaged").unwrap();
        let mut running = Running::start_until(cluster.command(), "nodes serve clients");
        cluster.prints(0, [write, "key", "value"]);
        running.stop();
        fs::remove_dir_all(cluster.node(1)).unwrap();
        let (status, error) = Running::start(cluster.command()).ends();
        assert_eq!(status.code(), Some(1), "{error}");
        assert!(error.contains("too few nodes have their data"), "{error}");
    }
}
