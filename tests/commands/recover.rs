//! `quorate recover`, and backups of a stopped node's directory.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::hash::{DefaultHasher, Hasher};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;

use quorate::protocol::ProcessId;
use quorate::raft::{Batch, ClientId, Entry, Origin, Record};
use quorate_node::key_value::{self, PROTOCOL, Protocol};
use quorate_node::storage::{self, Store};
use quorate_test_support::{Cluster, Running, assert_matches, fails, quorate, serve, succeeds};
use serde_json::Value;

use crate::identities::identity_of;

pub fn recover(from: &Path, to: &Path) -> Command {
    let mut command = quorate(["recover", "--room-bytes", "0", "--port", "0", "--from"]);
    command.arg(from).arg("--directory").arg(to);
    command
}

fn run(directory: &Path) -> Running {
    let mut command = quorate(["cluster", "--directory"]);
    command.arg(directory);
    Running::start_until(command, "nodes serve")
}

fn prints(arguments: &[&str], directory: &Path) -> String {
    let mut command = quorate(arguments);
    command.arg("--config").arg(directory.join("cluster.toml"));
    let output = command.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn one_disk_of_three_makes_a_new_cluster_that_refuses_the_old_nodes() {
    let old = Cluster::made(&[]);
    // Without node 2, every acknowledged write has reached both other nodes.
    let nodes = [0, 1].map(|node| old.start(node));
    old.prints(0, ["put", "a", "1"]);
    old.prints(0, ["put", "b", "2"]);
    let new = old.data().join("new");
    fails(recover(&old.node(0), &new), "the node is running");
    drop(nodes);
    fs::remove_dir_all(old.node(1)).unwrap();

    let recovered = recover(&old.node(0), &new).arg("--format=json").output();
    let recovered = recovered.unwrap();
    let said = String::from_utf8_lossy(&recovered.stderr);
    assert!(said.contains("Later writes are missing"), "{recovered:?}");
    let summary: Value = serde_json::from_slice(&recovered.stdout).unwrap();
    assert_eq!((&summary["keys"], &summary["node"]), (&2.into(), &0.into()));
    let file = fs::read_to_string(new.join("cluster.toml")).unwrap();
    assert!(file.contains(summary["cluster"].as_str().unwrap()));
    fails(
        serve(&new.join("cluster.toml"), 2, &old.node(2)),
        "the data belongs to node 2 of cluster",
    );
    let _running = run(&new);
    prints(&["put", "c", "3"], &new);
    assert_eq!(prints(&["range"], &new), "a\t1\nb\t2\nc\t3\n");
}

#[test]
fn a_store_is_neither_recovered_nor_backed_up_while_one_beside_it_has_later_writes() {
    for protocol in ["raft", "multi-paxos"] {
        let old = Cluster::made(&["--protocol", protocol]);
        let nodes = [0, 2].map(|node| old.start(node));
        old.does("put early 1 --timeout 100");
        drop(nodes);
        let nodes = [0, 1].map(|node| old.start(node));
        old.does("put late 2 --timeout 100");
        drop(nodes);
        let [new, stale, file] = ["new", "stale", "backup"].map(|name| old.path(name));
        let mut backup = quorate(["backup", "--from"]);
        backup.arg(old.node(2)).arg("--to").arg(&file);
        for command in [recover(&old.node(2), &new), backup] {
            fails(command, "may have writes that node 2 lacks");
        }
        assert!(!new.exists() && !file.exists());
        let accepted = succeeds(recover(&old.node(2), &stale).arg("--accept-lost-writes"));
        assert!(accepted.starts_with("keys: 1;"), "{accepted}");
        assert!(succeeds(&mut recover(&old.node(1), &new)).starts_with("keys: 2;"));
    }
}

#[test]
fn a_cluster_is_not_recovered_while_its_other_nodes_run() {
    for flags in [&[][..], &["--tls"]] {
        let old = Cluster::made(flags);
        let nodes = [0, 1].map(|node| old.start(node));
        // As on another machine, neither a store nor a certificate lies beside the survivor.
        let [survivor, new] = ["survivor", "new"].map(|name| old.path(name));
        let mut last = old.start(2);
        old.converges();
        last.stop();
        fs::rename(old.node(2), &survivor).unwrap();
        fails(recover(&survivor, &new), "still runs");
        assert!(!new.exists());
        drop(nodes);
        succeeds(&mut recover(&survivor, &new));
    }
}

#[test]
fn the_store_of_a_removed_node_is_recovered_only_on_request() {
    let old = Cluster::made(&["--nodes", "2"]);
    let [first, mut removed] = [0, 1].map(|node| old.start(node));
    // A leader commits its own removal, so its log has it.
    old.elect(1);
    old.rows("member remove 1");
    removed.ends();
    drop(first);
    fs::remove_dir_all(old.node(0)).unwrap();
    let new = old.path("new");
    fails(recover(&old.node(1), &new), "was removed or is a learner");
    succeeds(recover(&old.node(1), &new).arg("--accept-lost-writes"));
}

#[test]
fn a_retried_command_in_the_uncommitted_log_is_applied_once() {
    let directory = tempfile::tempdir().unwrap();
    let [node, file, new] = ["node", "backup", "new"].map(|name| directory.path().join(name));
    let client = ClientId([1; 16]);
    let put = |sequence, value: &'static str| Entry::Command {
        origin: Some(Origin {
            client,
            session: 1,
            sequence,
        }),
        command: key_value::Command::Put {
            key: "key".into(),
            value: value.into(),
        },
    };
    let open = Entry::OpenSession {
        client,
        ticket: 0,
        sessions_max: 8,
    };
    let entries = vec![open, put(1, "old"), put(2, "new"), put(1, "old")];
    let entries = Batch::new(1, entries).into();
    let mut batch = storage::Batch::new();
    (batch.append::<Protocol>(ProcessId(5), &Record::Append { after: 0, entries })).unwrap();
    let identity = identity_of("lost", 5, PROTOCOL);
    let mut store = Store::create(&node, &identity, 0).unwrap();
    store.write(batch).unwrap();
    drop(store);

    let mut backup = quorate(["backup", "--from"]);
    let backup = backup.arg(&node).arg("--to").arg(&file).output().unwrap();
    let said = String::from_utf8_lossy(&backup.stderr);
    assert!(said.contains("index 4 of term 1"), "{backup:?}");
    assert!(said.contains("after index 0 may include"), "{backup:?}");
    let mut restore = quorate(["restore", "--nodes=1", "--room-bytes=0", "--port=0"]);
    restore
        .arg("--no-tls")
        .arg("--from")
        .arg(&file)
        .arg("--directory")
        .arg(&new);
    succeeds(&mut restore);
    let _running = run(&new);
    assert_eq!(prints(&["get", "key"], &new), "new\n");
}

#[test]
fn a_directory_without_the_data_of_a_raft_node_is_refused_and_nothing_is_created() {
    let paxos = Cluster::made(&["--protocol", "paxos", "--nodes", "1"]);
    let new = paxos.data().join("new");
    fails(recover(&paxos.node(0), &new), "not to Raft");
    fails(recover(&paxos.data(), &new), "name a node's own directory");
    fails(recover(&new, &new), "name a node's own directory");
    let identity = identity_of("lost", 3, PROTOCOL);
    drop(Store::create(&paxos.node(3), &identity, 0).unwrap());
    fails(recover(&paxos.node(3), &new), "never received any data");
    assert!(!new.exists());
}

/// The modification time and the hash of a directory and of each file in it.
fn fingerprint(directory: &Path) -> BTreeMap<PathBuf, (SystemTime, u64)> {
    let files = fs::read_dir(directory).unwrap();
    let paths = files.map(|it| it.unwrap().path()).chain([directory.into()]);
    let describe = |path: PathBuf| {
        let mut hasher = DefaultHasher::new();
        hasher.write(&fs::read(&path).unwrap_or_default());
        let modified = path.metadata().unwrap().modified().unwrap();
        (path, (modified, hasher.finish()))
    };
    paths.map(describe).collect()
}

#[test]
fn backup_and_recovery_write_nothing_to_the_read_only_directory_of_a_crashed_node() {
    let old = Cluster::made(&["--nodes", "1"]);
    let (node, directory) = (old.start(0), old.node(0));
    old.prints(0, ["put", "a", "1"]);
    drop(node);
    let before = fingerprint(&directory);
    for path in before.keys() {
        fs::set_permissions(path, Permissions::from_mode(0o500)).unwrap();
    }
    let mut backup = quorate(["backup", "--from"]);
    backup
        .arg(&directory)
        .arg("--to")
        .arg(old.data().join("backup"));
    let outputs = [backup, recover(&directory, &old.data().join("new"))].map(|mut it| it.output());
    fs::set_permissions(&directory, Permissions::from_mode(0o700)).unwrap();
    for output in outputs.map(Result::unwrap) {
        assert!(output.stdout.starts_with(b"keys: 1;"), "{output:?}");
    }
    assert_eq!(fingerprint(&directory), before);
}

#[test]
fn a_cluster_inspects_the_store_of_a_node_that_cannot_start_without_writing_to_it() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    // The node then exits before it opens its store.
    let cause =
        "node 1 runs in a cluster of the same name, in which node 0 has a different store\n";
    fs::write(cluster.node(0).join("contradicted"), cause).unwrap();
    let before = fingerprint(&cluster.node(0));
    fails(cluster.command(), cause.trim());
    assert_eq!(fingerprint(&cluster.node(0)), before);
}

#[test]
fn a_read_only_store_refuses_writes_and_excludes_a_node() {
    let directory = tempfile::tempdir().unwrap();
    let directory = directory.path();
    // These copies do not prevent the creation of a store.
    for name in [
        "last-cluster.toml",
        "last-revoked.txt",
        "last-revoked.txt.unfinished",
    ] {
        fs::write(directory.join(name), "").unwrap();
    }
    let identity = identity_of("lost", 0, PROTOCOL);
    drop(Store::create(directory, &identity, 1 << 20).unwrap());
    let before = fingerprint(directory);
    let (mut store, recovery) = Store::open_read_only(directory, &identity).unwrap();
    assert!(recovery.was_interrupted);
    let written = store.write(storage::Batch::new());
    assert_matches!(written, Err(storage::Error::ReadOnly));
    let opened = Store::open(directory, &identity);
    assert!(matches!(opened, Err(storage::Error::InUse)), "{opened:?}");
    Store::open_read_only(directory, &identity).unwrap();
    store.close().unwrap();
    assert_eq!(fingerprint(directory), before);
}
