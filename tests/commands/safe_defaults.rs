//! Mistakes and mishaps after which a command must not report success.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::process::Command;

use quorate_test_support::{
    Cluster, Text, command_of, current_program, fails, in_shell, json_rows, quorate,
    status_and_text, succeeds, words,
};
use serde_json::json;

#[test]
fn an_argument_that_begins_like_the_short_flag_for_help_is_a_usage_error() {
    for line in [
        "put token -hX4_q",
        "get -hK9",
        "delete -hK9",
        "cas -hK9 --new value",
        "range -h",
        "deposit -hal 1",
        "transfer alice -hal 1",
        "balance -hal",
        "write name -hX",
        "read -hX",
        "add set -hX",
        "remove set -hX",
        "count -hX",
        "certificate client -hal --role read",
        "certificate revoke -hal.pem",
    ] {
        let (status, text) = status_and_text(&mut quorate(words(line)));
        assert_eq!(status, 2, "{line}: {text}");
        text.assert_contains("use '-- -h");
    }
    for line in ["put --help", "status -h", "member add -h"] {
        succeeds(&mut quorate(words(line))).assert_contains("Usage:");
    }
}

#[test]
fn a_shell_that_follows_the_hint_of_a_limited_range_gets_each_key_of_the_range_once() {
    let (cluster, _running) = Cluster::running(&["--nodes", "1"]);
    let file = cluster.file();
    let keys = ["-h", "a $HOME `b` \"c\"", "o'a'b", "o'c", r"p\n"];
    let end = r"p\x7a";
    for key in keys.into_iter().chain([end, "z"]) {
        succeeds(
            quorate(["put", "--config"])
                .arg(&file)
                .args(["--", key, "1"]),
        );
    }
    let (mut arguments, mut printed) = (format!("'' '{end}'"), String::new());
    for _ in keys {
        let line = format!("\"$0\" range --limit 1 --config \"$1\" {arguments}");
        let mut shell = command_of("sh", ["-c", &line]);
        let output = shell.arg(current_program()).arg(&file).output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
        printed += str::from_utf8(&output.stdout).unwrap();
        let hint = String::from_utf8(output.stderr).unwrap();
        arguments = hint[hint.find("--escaped").unwrap_or(0)..].to_owned();
    }
    assert_eq!(printed, cluster.prints(0, ["range", "", end]));
    assert_eq!(arguments, "");
}

#[test]
fn a_swap_deletes_its_key_only_on_request() {
    let (cluster, _running) = Cluster::running(&["--nodes", "1"]);
    cluster.does("put key old");
    for flags in ["", " --delete=false", " --delete --new other"] {
        let line = format!("cas key --expected old{flags}");
        let (status, text) = status_and_text(&mut cluster.client(&line));
        assert_eq!(status, 2, "{line}: {text}");
        text.assert_contains_all(&["--new", "--delete"]);
    }
    cluster.prints(6, words("cas key --expected other --delete"));
    cluster.does("cas key --expected old --delete");
    cluster.prints(5, ["get", "key"]);
}

#[test]
fn a_client_whose_guarantees_need_one_node_does_not_move_to_another_by_itself() {
    for protocol in ["quorum", "causal", "crdt", "t-connected"] {
        let cluster = Cluster::made(&["--protocol", protocol, "--nodes", "2"]);
        let _other = cluster.start(1);
        for line in ["write key lost --timeout 1", "read key --timeout 1"] {
            let output = cluster.ask(words(line));
            assert_eq!(output.status.code(), Some(4), "{protocol}: {output:?}");
            String::from_utf8_lossy(&output.stderr).assert_contains("--node");
        }
        let _default = cluster.start(0);
        cluster.does("write key kept --timeout 100");
        assert_eq!(cluster.does("read key --timeout 100"), "kept\n");
    }
}

#[test]
fn a_client_of_linearizable_registers_needs_no_particular_node() {
    let cluster = Cluster::made(&["--protocol", "abd"]);
    let _nodes = [1, 2].map(|node| cluster.start(node));
    cluster.does("write key value --timeout 100");
    assert_eq!(cluster.does("read key --timeout 100"), "value\n");
}

/// Makes each write to a file fail, as on a full disk.
fn without_space(command: &Command) -> Command {
    in_shell("trap '' XFSZ; ulimit -f 0", command)
}

#[test]
fn a_value_that_cannot_be_written_leaves_the_old_file() {
    let (cluster, _running) = Cluster::running(&["--nodes", "1"]);
    cluster.does("put key new");
    let [file, link] = ["file", "link"].map(|name| cluster.path(name));
    fs::write(&file, "old").unwrap();
    fs::set_permissions(&file, Permissions::from_mode(0o640)).unwrap();
    symlink(&file, &link).unwrap();
    let mut get = cluster.client("get key");
    get.arg("--to").arg(&link);
    fails(without_space(&get), "cannot write");
    assert_eq!(fs::read_to_string(&file).unwrap(), "old");
    succeeds(&mut get);
    assert_eq!(fs::read_to_string(&file).unwrap(), "new");
    assert_eq!(file.metadata().unwrap().mode() & 0o777, 0o640);
    assert_eq!(cluster.does("get key --to /dev/stdout"), "new");
}

#[test]
fn a_simulated_history_that_cannot_be_written_leaves_the_old_file() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("history");
    fs::write(&file, "old").unwrap();
    let mut simulate = quorate(words("simulate --protocol raft --seed 1 --history"));
    fails(without_space(simulate.arg(&file)), "cannot write");
    assert_eq!(fs::read_to_string(&file).unwrap(), "old");
}

#[test]
fn a_recorded_history_that_cannot_be_written_leaves_the_old_file() {
    let (cluster, _running) = Cluster::running(&["--nodes", "1"]);
    let file = cluster.path("history");
    fs::write(&file, "old").unwrap();
    let mut bench = quorate(words("bench --clients 1 --keys 1 --seconds 0.1 --history"));
    bench.arg(&file).arg("--config").arg(cluster.file());
    fails(without_space(&bench), "File too large");
    assert_eq!(fs::read_to_string(&file).unwrap(), "old");
}

#[test]
fn a_check_after_a_restart_passes_only_once_it_has_compared_the_newest_writes() {
    for protocol in ["raft", "multi-paxos"] {
        let cluster = Cluster::made(&["--protocol", protocol, "--nodes", "2"]);
        let start = || [0, 1].map(|node| cluster.start(node));
        let nodes = start();
        cluster.does("put key value --timeout 100");
        let written = cluster.rows(&format!("backup --to {}", cluster.path("backup").display()));
        drop(nodes);
        // Without a leader, no node learns that its last entries are committed.
        let [soon, never] = [300, 3_000_000].map(|it| format!("election-milliseconds = {it}"));
        cluster.edit(&soon, &never);
        let nodes = start();
        cluster.prints(4, words("check --timeout 1"));
        drop(nodes);
        cluster.edit(&never, &soon);
        let _nodes = start();
        for row in cluster.rows("check") {
            assert_eq!(row["hash"], written[0]["hash"], "{protocol}");
        }
    }
}

#[test]
fn json_names_the_obstacle_of_a_transfer() {
    let (cluster, mut running) = Cluster::running(&["--protocol", "2pc"]);
    let declines =
        |line: &str| json_rows(cluster.prints(4, words(line).into_iter().chain(["--format=json"])));
    cluster.does("deposit alice 5 --timeout 100");
    assert_eq!(
        declines("transfer alice bob 6 --timeout 100"),
        [json!({"done": false, "obstacle": "insufficient-funds", "account": "alice"})]
    );
    assert_eq!(
        declines(&format!("deposit alice {} --timeout 100", i64::MAX)),
        [json!({"done": false, "obstacle": "overflow", "account": "alice"})]
    );
    running.stop();
    assert!(declines("transfer alice bob 1 --timeout 0.1").is_empty());
}

#[test]
fn a_node_does_not_start_with_a_directory_in_place_of_its_mark() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let mark = cluster.node(0).join("quorate.mark");
    fs::remove_file(&mark).unwrap();
    fs::create_dir(&mark).unwrap();
    let mut serve = cluster.serve(0);
    serve.arg("--stop-at-end-of-input");
    fails(serve, "quorate.mark");
}

#[test]
#[cfg(target_os = "linux")]
fn a_store_does_not_open_if_its_mark_may_not_be_read_or_written() {
    use quorate_node::storage::{MARK_FILE_NAME, Store};
    use rustix::thread::{CapabilitySet, capabilities, set_capabilities};

    // Permissions then also apply to root. Capabilities belong to a thread.
    let unprivileged = std::thread::spawn(|| {
        let mut sets = capabilities(None).unwrap();
        sets.effective = CapabilitySet::empty();
        set_capabilities(None, sets).unwrap();
        let directory = tempfile::tempdir().unwrap();
        let identity = crate::identities::identity_of("marked", 0, "test");
        drop(Store::create(directory.path(), &identity, 0).unwrap());
        let open_with = |mode| {
            let mark = directory.path().join(MARK_FILE_NAME);
            fs::set_permissions(mark, Permissions::from_mode(mode)).unwrap();
            Store::open(directory.path(), &identity).map(drop)
        };
        for mode in [0o000, 0o400] {
            let error = open_with(mode).unwrap_err().to_string();
            error.assert_contains_all(&[MARK_FILE_NAME, "chown"]);
        }
        open_with(0o600).unwrap();
    });
    unprivileged.join().unwrap();
}

#[test]
#[cfg(target_os = "linux")]
fn a_store_whose_mark_cannot_be_written_acknowledges_nothing_more_and_does_not_open() {
    use std::os::fd::AsRawFd;

    use quorate_node::storage::{Batch, Error, MARK_FILE_NAME, Store};
    use rustix::fs::{MemfdFlags, SealFlags, fcntl_add_seals, memfd_create};

    let directory = tempfile::tempdir().unwrap();
    let identity = crate::identities::identity_of("marked", 0, "test");
    // A seal makes writes fail, even through a descriptor that is already open.
    let mark = memfd_create("mark", MemfdFlags::ALLOW_SEALING | MemfdFlags::CLOEXEC).unwrap();
    let target = format!("/proc/self/fd/{}", mark.as_raw_fd());
    std::os::unix::fs::symlink(target, directory.path().join(MARK_FILE_NAME)).unwrap();
    let mut store = Store::create(directory.path(), &identity, 0).unwrap();
    store.write(Batch::new()).unwrap();

    fcntl_add_seals(&mark, SealFlags::WRITE).unwrap();
    let error = store.write(Batch::new()).unwrap_err().to_string();
    error.assert_contains_all(&[MARK_FILE_NAME, "the node has stopped writing"]);
    assert!(matches!(store.write(Batch::new()), Err(Error::Stopped)));
    drop(store);
    let error = Store::open(directory.path(), &identity).unwrap_err();
    error.to_string().assert_contains(MARK_FILE_NAME);
}
