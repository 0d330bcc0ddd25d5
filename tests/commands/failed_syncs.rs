//! Commands and nodes on a disk whose syncs fail or hang.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use quorate::protocol::ProcessId;
use quorate_node::key_value::Client;
use quorate_node::storage::DiskDelay;
use quorate_test_support::{Cluster, PATIENCE, Running, eventually, fails, free_address, quorate};

/// Compiles a library of this directory for `LD_PRELOAD`.
pub fn compile(cluster: &Cluster, name: &str) -> PathBuf {
    let library = cluster.data().with_file_name(format!("{name}.so"));
    let source = format!("../../tests/commands/{name}.c");
    let mut compile = Command::new("cc");
    compile.args(["-shared", "-fPIC", "-o"]).arg(&library);
    compile.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join(source));
    assert!(compile.status().unwrap().success());
    library
}

/// A stopped cluster of one node with TLS, whose syncs can be made to fail.
struct Disk {
    cluster: Cluster,
    library: PathBuf,
}

impl Disk {
    fn new() -> Self {
        let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
        let library = compile(&cluster, "failing_sync");
        Self { cluster, library }
    }

    fn command(&self, line: &str) -> Command {
        let mut command = quorate(line.split(' '));
        command.args(["--config", "cluster.toml"]);
        command.current_dir(self.cluster.data());
        command
    }

    fn succeeds(&self, line: &str) {
        let output = self.command(line).output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
    }

    /// Asserts that a command fails if the paths that match a pattern cannot be synced.
    fn fails(&self, line: &str, pattern: &str) {
        let mut command = self.command(line);
        command.env("LD_PRELOAD", &self.library);
        command.env("FAILING_SYNC", pattern);
        fails(command, "Input/output error");
    }

    /// Also asserts that the command changes no file in a directory, and then repeats it.
    fn fails_cleanly(&self, line: &str, pattern: &str, directory: &str) {
        let files = || {
            let entries = fs::read_dir(self.cluster.data().join(directory)).unwrap();
            let paths = entries.map(|entry| entry.unwrap().path());
            BTreeMap::from_iter(paths.map(|path| (path.clone(), fs::read_to_string(path).ok())))
        };
        let before = files();
        self.fails(line, pattern);
        assert!(files() == before, "{line}: {:?}", files().keys());
        self.succeeds(line);
    }
}

const REVOKE: &str = "certificate revoke tls/client-admin.pem";

#[test]
fn a_revocation_that_was_not_synced_does_not_appear_in_the_list() {
    Disk::new().fails_cleanly(REVOKE, "*/revoked.txt*", "tls");
}

#[test]
fn a_repeated_revocation_fails_as_long_as_its_directory_cannot_be_synced() {
    let disk = Disk::new();
    disk.fails(REVOKE, "*/tls");
    disk.fails(REVOKE, "*/tls");
    disk.succeeds(REVOKE);
}

#[test]
fn a_key_that_was_not_synced_is_not_left_behind() {
    Disk::new().fails_cleanly("certificate client bob --role read", "*.key*", "tls");
}

#[test]
fn a_roster_that_was_not_synced_does_not_replace_the_roster_file() {
    let disk = Disk::new();
    let mut node = disk.cluster.start(0);
    disk.succeeds(&format!("member add {} --no-wait", free_address()));
    node.stop();
    let address = free_address();
    let line = format!("member relocate --node 0 --directory node-0 1={address}");
    disk.fails_cleanly(&line, "*/cluster.members.json*", "");
}

#[test]
fn a_backup_whose_name_was_not_synced_fails_but_is_kept() {
    let disk = Disk::new();
    let _node = disk.cluster.start(0);
    disk.fails("backup --to backup --timeout 100", "*/data");
    assert!(disk.cluster.data().join("backup").exists());
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn status_names_a_hung_disk_at_a_leader_that_has_one_follower() {
    for protocol in ["raft", "multi-paxos"] {
        let cluster = Cluster::made(&["--protocol", protocol]);
        let (mut leader, hangs) = (cluster.serve(0), cluster.data().join("hangs"));
        leader.env("LD_PRELOAD", compile(&cluster, "hanging_sync"));
        leader.env("HANGING_SYNC", &hangs);
        let _nodes = [Running::start(leader), cluster.start(1)];
        eventually(|| {
            cluster
                .ask(["transfer-leadership", "--to", "0"])
                .status
                .success()
        });
        cluster.prints(0, ["put", "key", "value"]);
        fs::write(&hangs, "").unwrap();
        assert!(
            !cluster
                .ask(["put", "key", "other", "--timeout", "3"])
                .status
                .success()
        );
        let status = cluster.prints(4, ["status"]);
        assert!(status.contains("its disk is hung"), "{status}");
        fs::remove_file(hangs).unwrap();
        cluster.prints(0, ["put", "key", "other"]);
        eventually(|| cluster.ask(["status"]).status.success());
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn status_does_not_mistake_a_long_shrink_for_a_hung_disk() {
    let cluster = Cluster::new();
    cluster.run_with(&["--room-bytes", "20000000"]).stop();
    crate::disk::fill_disks(&cluster);
    let mut node = cluster.serve(0);
    node.env("LD_PRELOAD", compile(&cluster, "hanging_shrink"));
    node.env("HANGING_SHRINK", cluster.node(0).join("quorate.wal"));
    let _nodes = [Running::start(node), cluster.start(1)];
    let client = Client::new(&cluster.name(), cluster.addresses(), PATIENCE);
    let (runtime, node) = (tokio::runtime::Runtime::new().unwrap(), ProcessId(0));
    let is_shrinking = || {
        runtime.block_on(client.status(node)).is_ok()
            && matches!(client.disk_delay(node), Some(DiskDelay::Shrinking(_)))
    };
    eventually(is_shrinking);
    cluster.prints(4, ["delete", "key", "--timeout", "3"]);
    assert!(is_shrinking());
}
