//! A cluster of the last release is upgraded, converted and downgraded again, while clients write.
//! An older cluster must stop for its upgrade.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use quorate_node::key_value::Client;
use quorate_test_support::{
    Cluster, PATIENCE, Running, command_of, current_program, fails, free_address, quorate,
    serve_with, succeeds,
};

use crate::load::Writers;

/// Builds the program of a commit, unless it is built already.
pub fn old_program(commit: &str) -> PathBuf {
    build_old(&[commit])
}

/// Runs `tools/build-old-program`, and returns the path of the program.
pub fn build_old(arguments: &[&str]) -> PathBuf {
    // One build at a time, because they share a directory.
    static BUILD: std::sync::Mutex<()> = std::sync::Mutex::new(());
    let _only = BUILD.lock();
    let tool = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tools/build-old-program");
    let output = Command::new(tool)
        .args(arguments)
        .stderr(Stdio::inherit())
        .output();
    let output = output.unwrap();
    assert!(output.status.success(), "{arguments:?} cannot be built");
    String::from_utf8(output.stdout).unwrap().trim_end().into()
}

/// Starts a new cluster with a released program, so that the program can open its stores.
pub fn created_by(old: &Path, protocol: &str) -> (Cluster, Running) {
    let cluster = Cluster::new();
    let mut make = command_of(old, ["cluster", "--room-bytes", "0", "--directory"]);
    make.arg(cluster.data())
        .args(["--protocol", protocol])
        .args(["--port", &cluster.addresses()[0].port().to_string()]);
    let made = Running::start_until(make, "3 nodes serve");
    (cluster, made)
}

/// Converts a stopped node's store. Returns the command's output.
pub fn convert(node: &Path, flag: &str) -> String {
    let mut command = quorate(["convert", flag, "--directory"]);
    let output = command.arg(node).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn a_running_node_and_a_directory_without_a_store_are_not_converted() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let _node = cluster.start(0);
    for (directory, cause) in [(cluster.node(0), "in use"), (cluster.data(), "no store")] {
        let mut command = quorate(["convert", "--downgrade", "--directory"]);
        command.arg(directory);
        fails(command, cause);
    }
    cluster.prints(0, ["put", "key", "value"]);
}

#[test]
#[ignore = "builds the released program from git history: .ci/nightly runs it"]
fn a_rolling_upgrade_and_downgrade_of_d6c4e122_lose_no_write_with_either_protocol() {
    upgrade_and_downgrade("d6c4e122", "raft", false);
    upgrade_and_downgrade("d6c4e122", "raft", true);
    upgrade_and_downgrade("d6c4e122", "multi-paxos", false);
}

#[test]
#[ignore = "builds the released programs from git history: .ci/nightly runs it"]
fn an_older_cluster_is_refused_with_the_step_by_which_it_upgrades() {
    // The first sends no greeting, the second offers no level, and the others offer a low one.
    let cases = [
        ("9b648b5", "raft"),
        ("eb2cc6d9", "multi-paxos"),
        ("753c2fcc", "raft"),
        ("8390e480", "multi-paxos"),
    ];
    for (release, protocol) in cases {
        let old = old_program(release);
        let (cluster, mut made) = created_by(&old, protocol);
        cluster.prints(0, ["put", "key", "value"]);
        made.stop();
        let mut old_node = Running::start(serve_with(&old, &cluster.file(), 0, &cluster.node(0)));
        let mut new_node = cluster.start(1);
        new_node.says("stop all nodes, and then start the new program");
        old_node.stop();
        new_node.stop();

        let _nodes = [0, 1, 2].map(|node| cluster.start(node));
        let mut get = command_of(&old, ["get", "key", "--config"]);
        assert_eq!(succeeds(get.arg(cluster.file())), "value\n", "{release}");
    }
}

fn upgrade_and_downgrade(release: &str, protocol: &str, replaces_a_node: bool) {
    let (old, new) = (old_program(release), current_program());
    let (cluster, mut made) = created_by(&old, protocol);
    let mut members = [0, 1, 2];
    if replaces_a_node {
        let mut replace = command_of(&old, ["member", "replace", "2", "--timeout", "100"]);
        replace.args(["--address", &free_address(), "--config"]);
        let output = replace.arg(cluster.file()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        members[2] = 3;
    }
    made.stop();
    cluster.edit("snapshot-bytes = 67108864", "snapshot-bytes = 20000");
    let file = fs::read(cluster.file()).unwrap();
    let start = |program: &Path, node| {
        let mut running = Running::start(serve_with(
            program,
            &cluster.file(),
            node,
            &cluster.node(node),
        ));
        running.says("serving");
        running
    };
    let mut nodes = members.map(|node| start(&old, node));
    let client = match protocol {
        "raft" => Client::new,
        _ => Client::of_multi_paxos,
    };
    let writers = Writers::of(client(&cluster.name(), cluster.addresses(), PATIENCE));
    // Upgrade, downgrade, and upgrade again with the stale high-water marks. Then convert
    // the stores, and convert them back for a second downgrade.
    let steps = [
        (new, None),
        (&old, None),
        (new, None),
        (new, Some("--downgrade")),
        (&old, Some("--room-bytes=0")),
    ];
    for (program, conversion) in steps {
        for (node, running) in members.into_iter().zip(&mut nodes) {
            running.stop();
            if let Some(flag) = conversion {
                assert!(convert(&cluster.node(node), flag).starts_with("converted"));
            }
            *running = start(program, node);
            running.says("a snapshot has replaced the log");
            for client in [&old, new] {
                let mut put = command_of(client, ["put", "client", "value", "--config"]);
                assert!(put.arg(cluster.file()).status().unwrap().success());
            }
        }
    }
    let acknowledged = writers.finish();
    let range = cluster.prints(0, ["range"]);
    let stored = BTreeSet::from_iter(range.lines().map(|line| line.split('\t').next().unwrap()));
    assert!(!acknowledged.is_empty());
    assert!(acknowledged.iter().all(|key| stored.contains(key.as_str())));
    cluster.prints(0, ["check"]);
    assert_eq!(fs::read(cluster.file()).unwrap(), file);
}
