//! What `recover` and `backup --from` conclude from the stores and nodes around their directory.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;
use std::thread;

use quorate::protocol::ProcessId;
use quorate_node::storage::Store;
use quorate_test_support::{Cluster, Running, Text, eventually, quorate, succeeds};

use crate::identities::identity_of;
use crate::recover::recover;

pub fn backup(cluster: &Cluster, node: usize) -> Command {
    let mut command = quorate(["backup", "--from"]);
    command.arg(cluster.node(node));
    command.arg("--to").arg(cluster.path("backup"));
    command
}

pub fn refusal(mut command: Command) -> String {
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    String::from_utf8(output.stderr).unwrap()
}

/// Only the stale node 2, and node 0 with a later write, have directories.
pub fn with_stale_node() -> Cluster {
    let old = Cluster::made(&[]);
    for (voter, line) in [(2, "put early 1"), (1, "put late 2")] {
        let _nodes = [old.start(0), old.start(voter)];
        succeeds(&mut old.client(line));
    }
    fs::remove_dir_all(old.node(1)).unwrap();
    old
}

fn assert_is_unreadable(old: &Cluster) {
    let new = old.path("new");
    for command in [recover(&old.node(2), &new), backup(old, 2)] {
        refusal(command).assert_contains("node-0 may have writes that node 2 lacks, but cannot");
    }
    assert!(!new.exists() && !old.path("backup").exists());
}

#[test]
fn a_damaged_store_beside_the_survivor_may_have_later_writes() {
    let old = with_stale_node();
    let tables = old.node(0).join("quorate.redb");
    fs::write(&tables, "damaged").unwrap();
    assert_is_unreadable(&old);
    fs::remove_file(&tables).unwrap();
    assert_is_unreadable(&old);
    succeeds(backup(&old, 2).arg("--accept-lost-writes")).assert_contains("keys: 1;");
}

#[test]
fn a_later_store_counts_behind_a_broken_link_and_with_a_damaged_copy_of_its_settings() {
    let old = with_stale_node();
    let copy = old.node(0).join("last-cluster.toml");
    let settings = fs::read_to_string(&copy).unwrap();
    fs::write(copy, settings.replacen("name = \"", "name = \"x", 1)).unwrap();
    refusal(backup(&old, 2)).assert_contains("node 0 may have writes that node 2 lacks");
    fs::remove_dir_all(old.node(0)).unwrap();
    symlink(old.path("unmounted"), old.node(0)).unwrap();
    assert_is_unreadable(&old);
}

#[test]
#[cfg(target_os = "linux")]
fn a_store_that_may_not_be_read_may_have_later_writes_but_another_private_directory_has_none() {
    use rustix::thread::{CapabilitySet, remove_capability_from_bounding_set};

    let old = with_stale_node();
    let private = old.data().join("private");
    fs::create_dir(&private).unwrap();
    let set_mode = |path: &Path, mode| fs::set_permissions(path, Permissions::from_mode(mode));
    thread::scope(|scope| {
        scope.spawn(|| {
            // Permissions then also apply to the children of root. Other users need not do this.
            for capability in [CapabilitySet::DAC_OVERRIDE, CapabilitySet::DAC_READ_SEARCH] {
                let _ = remove_capability_from_bounding_set(capability);
            }
            set_mode(&private, 0).unwrap();
            set_mode(&old.node(0), 0).unwrap();
            assert_is_unreadable(&old);
            set_mode(&old.node(0), 0o700).unwrap();
            succeeds(&mut backup(&old, 0)).assert_contains("keys: 2;");
            set_mode(&private, 0o700).unwrap();
            set_mode(&old.data(), 0o100).unwrap();
            let unlisted = refusal(recover(&old.node(2), &old.path("new")));
            unlisted.assert_contains("cannot look for later stores");
            set_mode(&old.data(), 0o700).unwrap();
        });
    });
}

#[test]
fn the_advice_for_a_stale_voter_and_a_removed_node_ends_at_the_removed_node() {
    let old = Cluster::made(&[]);
    let [first, mut removed, stale] = [0, 1, 2].map(|node| old.start(node));
    old.elect(1);
    old.rows("put early 1");
    old.converges();
    drop(stale);
    old.rows("put late 2");
    // The removal needs node 2, so keep its stale state under another name.
    let copy = old.path("copy");
    fs::create_dir(&copy).unwrap();
    for file in fs::read_dir(old.node(2)).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), copy.join(file.file_name())).unwrap();
    }
    let voter = old.start(2);
    old.converges();
    old.rows("member remove 1");
    removed.ends();
    drop((first, voter));
    refusal(backup(&old, 1)).assert_contains("Use --from");
    fs::remove_dir_all(old.node(0)).unwrap();
    fs::remove_dir_all(old.node(2)).unwrap();
    fs::rename(copy, old.node(2)).unwrap();

    let new = old.path("new");
    refusal(recover(&old.node(2), &new)).assert_contains_all(&["use --from", "node-1"]);
    let last = refusal(recover(&old.node(1), &new));
    last.assert_contains_all(&["it is the best choice", "--accept-lost-writes"]);
    last.assert_lacks("--from");
    succeeds(recover(&old.node(1), &new).arg("--accept-lost-writes")).assert_contains("keys: 2;");
}

#[test]
fn the_advice_for_a_longer_log_and_one_of_a_higher_ballot_ends_at_the_higher_ballot() {
    use quorate::multi_paxos::Record;
    use quorate::replicated_log::{Batch, Entry};
    use quorate_node::key_value::{Command, MULTI_PAXOS, MultiPaxosProtocol};

    let old = Cluster::new();
    for (node, ballot, length) in [(0, 1, 3), (1, 2, 1)] {
        let command = Command::Put {
            key: "ballot".into(),
            value: vec![ballot].into(),
        };
        let origin = None;
        let entries = vec![Entry::Command { origin, command }; length];
        let entries = Batch::new(ballot.into(), entries).into();
        let (record, mut batch) = (Record::Accepted { after: 0, entries }, Default::default());
        quorate_node::storage::Batch::append::<MultiPaxosProtocol>(
            &mut batch,
            ProcessId(node),
            &record,
        )
        .unwrap();
        let identity = identity_of("lost", node.into(), MULTI_PAXOS);
        let mut store = Store::create(&old.node(node.into()), &identity, 0).unwrap();
        store.write(batch).unwrap();
    }
    refusal(backup(&old, 0)).assert_contains("use --from");
    refusal(backup(&old, 1)).assert_lacks("use --from");
}

#[test]
#[cfg(target_os = "linux")]
fn a_node_can_lock_its_store_while_a_backup_compares_it() {
    let old = with_stale_node();
    // The backup then hangs in the middle of reading this store.
    let mark = old.node(2).join("quorate.mark");
    fs::remove_file(&mark).unwrap();
    succeeds(Command::new("mkfifo").arg(mark));
    let running = Running::start(backup(&old, 0));
    eventually(|| {
        let files = fs::read_dir(format!("/proc/{}/fd", running.child.id())).unwrap();
        let mut paths = files.flatten().flat_map(|it| it.path().read_link());
        paths.any(|it| it.ends_with("node-2/quorate.wal"))
    });
    redb::Database::open(old.node(2).join("quorate.redb")).unwrap();
}

#[test]
fn a_second_recovery_does_not_take_the_new_cluster_with_tls_for_the_old_one() {
    let old = Cluster::made(&["--tls", "--nodes", "1"]);
    let [first, second] = ["first", "second"].map(|name| old.path(name));
    let mut command = quorate(["recover", "--nodes", "1", "--room-bytes", "0", "--port"]);
    command.arg(old.address(0).port().to_string());
    succeeds(
        command
            .arg("--from")
            .arg(old.node(0))
            .arg("--directory")
            .arg(&first),
    );
    let mut new = quorate(["cluster", "--directory"]);
    new.arg(&first);
    let _new = Running::start_until(new, "nodes serve");
    succeeds(&mut recover(&old.node(0), &second));
}
