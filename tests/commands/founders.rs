//! A founder that has lost its store must not found a second cluster under the same name.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use quorate_test_support::{
    Cluster, Running, Text, eventually, fails, free_address, quorate, serve,
};

use crate::data_loss::{refusal, write_file};

const CONTRADICTED: &str = "node 0 has a different store";

/// The command that creates node 0 with this cluster file.
fn found(cluster: &Cluster, file: &Path) -> Command {
    let mut command = serve(file, 0, &cluster.node(0));
    command.arg("--new");
    command
}

/// A cluster that grew from one node to three, and then lost node 0. Also returns nodes 1 and 2.
fn with_wiped_founder() -> (Cluster, [Running; 2]) {
    let cluster = Cluster::new();
    write_file(&cluster, &cluster.addresses()[..1], "");
    let founder = Running::start_until(found(&cluster, &cluster.file()), "serving");
    cluster.rows("put k old");
    let peers = [1, 2].map(|node| cluster.enlist(&format!("member add {}", free_address()), node));
    cluster.converges();
    drop(founder);
    fs::remove_dir_all(cluster.node(0)).unwrap();
    (cluster, peers)
}

/// Attempts one write, as a client with this cluster file.
fn put(file: &Path, value: &str) -> Output {
    let mut command = quorate(["put", "k", value, "--timeout", "1", "--config"]);
    command.arg(file).output().unwrap()
}

/// Starts a second founder while its peers are down, and waits until it accepts writes.
fn second_founder(cluster: &Cluster) -> Running {
    let file = cluster.file_without_roster();
    let founder = Running::start(found(cluster, &file));
    eventually(|| put(&file, "new").status.success());
    founder
}

#[test]
fn a_wiped_founder_is_not_created_again_beside_the_roster_file() {
    let (cluster, _peers) = with_wiped_founder();
    for fragment in ["cluster.members.json", "member replace 0"] {
        let mut command = found(&cluster, &cluster.file());
        // A node that does run ends at once, and successfully.
        command.arg("--stop-at-end-of-input");
        fails(command, fragment);
    }
    assert_eq!(cluster.prints(0, ["get", "k"]), "old\n");
}

#[test]
fn a_second_founder_whose_peers_run_acknowledges_no_write_and_never_starts_again() {
    let (cluster, _peers) = with_wiped_founder();
    let file = cluster.file_without_roster();
    let mut founder = Running::start(found(&cluster, &file));
    eventually(|| {
        let put = put(&file, "new");
        assert!(!put.status.success(), "a write was acknowledged");
        founder.child.try_wait().unwrap().is_some()
    });
    let (status, error) = founder.ends();
    assert!(!status.success() && error.contains(CONTRADICTED), "{error}");
    let error = refusal(&cluster, &file, 0);
    assert!(error.contains(CONTRADICTED), "{error}");
    assert_eq!(cluster.prints(0, ["get", "k"]), "old\n");
}

#[test]
fn a_client_with_the_roster_file_refuses_a_second_founder() {
    let (cluster, peers) = with_wiped_founder();
    drop(peers);
    let _founder = second_founder(&cluster);
    // A slow attempt may time out before it reaches the founder.
    eventually(|| {
        let put = put(&cluster.file(), "lost");
        assert!(!put.status.success(), "a write was acknowledged");
        String::from_utf8_lossy(&put.stderr).contains("wrong store")
    });
    cluster.prints(4, ["status"]);
}

#[test]
fn a_second_founder_exits_when_a_peer_returns() {
    let (cluster, peers) = with_wiped_founder();
    drop(peers);
    let mut founder = second_founder(&cluster);
    let _first = cluster.start(1);
    let (status, error) = founder.ends();
    assert!(!status.success() && error.contains(CONTRADICTED), "{error}");
    let _second = cluster.start(2);
    assert_eq!(cluster.prints(0, ["get", "k"]), "old\n");
}

#[test]
fn two_wiped_founders_stop_when_an_added_member_reaches_them() {
    let cluster = Cluster::new();
    write_file(&cluster, &cluster.addresses()[..2], "");
    let found_both = |file: &Path| {
        [0, 1].map(|node| {
            let mut command = serve(file, node, &cluster.node(node));
            command.arg("--new");
            Running::start(command)
        })
    };
    let founders = found_both(&cluster.file());
    cluster.rows("put k old");
    let _added = cluster.enlist(&format!("member add {}", free_address()), 2);
    drop(founders);
    for node in [0, 1] {
        fs::remove_dir_all(cluster.node(node)).unwrap();
    }
    // A founder that stops may leave the other waiting for its introduction.
    let mut founders = found_both(&cluster.file_without_roster());
    let stopped = || (0..2).find(|node| cluster.node(*node).join("contradicted").exists());
    eventually(|| stopped().is_some());
    let (status, error) = founders[stopped().unwrap()].ends();
    assert!(
        !status.success() && error.contains("has a different store"),
        "{error}"
    );
}

#[test]
fn the_error_of_a_node_that_has_never_run_names_the_flags_that_may_be_wrong() {
    for nodes in [1, 3] {
        let cluster = Cluster::new();
        write_file(&cluster, &cluster.addresses()[..nodes], "");
        let missing = refusal(&cluster, &cluster.file(), 0);
        fs::create_dir_all(cluster.node(0)).unwrap();
        let empty = refusal(&cluster, &cluster.file(), 0);
        for error in [missing, empty] {
            assert!(!error.contains("has run before"), "{error}");
            error.assert_contains_all(&["--new", "--directory"]);
            assert!(nodes == 1 || error.contains("member replace"), "{error}");
        }
    }
}
