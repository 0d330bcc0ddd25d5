//! The files that `--to` and `--history` name: links, logs, pipes, full disks and signals.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;

use quorate_node::key_value::Backup;
use quorate_test_support::{
    Cluster, Running, Text, command_of, current_program, fails, in_shell, quorate, succeeds, words,
};
use rustix::fs::{CWD, Mode, XattrFlags, getxattr, mkfifoat, setxattr};
use rustix::process::Signal;

use crate::failed_syncs::compile;

/// A cluster of one node, in which `key` has the value `new`.
fn cluster() -> (Cluster, Running) {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let node = cluster.start(0);
    cluster.does("put key new --timeout 100");
    (cluster, node)
}

fn get(cluster: &Cluster, file: impl AsRef<Path>) -> Command {
    let mut command = cluster.client("get key");
    command.arg("--to").arg(file.as_ref());
    command
}

/// Runs a test with the backup of a running cluster, and then with that of its stopped node. Both
/// commands lack only the value of `--to`.
fn with_each_backup(test: impl Fn(&Cluster, &dyn Fn() -> Command)) {
    let (cluster, mut node) = cluster();
    test(&cluster, &|| {
        let mut command = cluster.client("backup");
        command.arg("--to");
        command
    });
    node.stop();
    test(&cluster, &|| {
        let mut command = quorate(["backup", "--from"]);
        command.arg(cluster.node(0)).arg("--to");
        command
    });
}

#[track_caller]
fn assert_is_backup(mut bytes: &[u8]) {
    assert_eq!(Backup::read(&mut bytes).unwrap().summary.keys, 1);
}

/// Starts a command whose last argument is a file in an empty directory, and returns it while it
/// syncs that file. It continues when its standard input is closed.
fn paused_in_sync(cluster: &Cluster, mut command: Command) -> (Running, PathBuf) {
    let directory = tempfile::tempdir_in(cluster.path("")).unwrap().keep();
    command.arg(directory.join("file"));
    command.env("LD_PRELOAD", compile(cluster, "paused_sync"));
    let mut running = Running::start(command);
    running.says("the sync is paused");
    (running, directory)
}

fn names_in(directory: &Path) -> Vec<String> {
    let entries = directory.read_dir().unwrap();
    Vec::from_iter(entries.map(|it| it.unwrap().file_name().into_string().unwrap()))
}

#[test]
fn a_value_is_written_in_place_so_its_file_keeps_its_mode_attributes_and_links() {
    let (cluster, _node) = cluster();
    let [file, link] = ["file", "link"].map(|name| cluster.path(name));
    fs::write(&file, "old and longer").unwrap();
    fs::set_permissions(&file, Permissions::from_mode(0o750)).unwrap();
    // An ACL is an extended attribute too.
    setxattr(&file, "user.note", b"mine", XattrFlags::CREATE).unwrap();
    fs::hard_link(&file, &link).unwrap();
    succeeds(&mut get(&cluster, &file));
    assert_eq!(fs::read_to_string(&link).unwrap(), "new");
    assert_eq!(file.metadata().unwrap().mode() & 0o777, 0o750);
    assert_eq!(getxattr(&file, "user.note", &mut [0; 9]), Ok(4));

    cluster.prints(5, ["get", "absent", "--to", file.to_str().unwrap()]);
    assert_eq!(fs::read_to_string(&file).unwrap(), "new");
    cluster.prints(0, ["put", "key", ""]);
    succeeds(&mut get(&cluster, &file));
    assert_eq!(fs::read_to_string(&file).unwrap(), "");
}

#[test]
fn a_value_is_written_through_a_link_to_a_new_private_file() {
    let (cluster, _node) = cluster();
    let [file, link] = ["file", "link"].map(|name| cluster.path(name));
    symlink("file", &link).unwrap();
    let limited = in_shell("trap '' XFSZ; ulimit -f 0", &get(&cluster, &link));
    fails(limited, "File too large");
    assert!(link.is_symlink() && !file.exists());
    succeeds(&mut get(&cluster, &link));
    assert_eq!(fs::read_to_string(&file).unwrap(), "new");
    assert_eq!(file.metadata().unwrap().mode() & 0o777, 0o600);
}

#[test]
fn a_log_behind_standard_output_or_error_keeps_its_lines() {
    let (cluster, _node) = cluster();
    let path = cluster.path("log");
    fs::write(&path, "old\n").unwrap();
    let log = || File::options().append(true).open(&path).unwrap();
    succeeds(get(&cluster, "/dev/stdout").stdout(log()));
    succeeds(get(&cluster, "/dev/stderr").stderr(log()));
    assert_eq!(fs::read_to_string(&path).unwrap(), "old\nnewnew");
    let simulate = words("simulate --protocol paxos --seed 1 --history /dev/stdout");
    succeeds(quorate(simulate).stdout(log()));
    let text = fs::read_to_string(&path).unwrap();
    text.assert_contains_all(&["old\nnewnew", "\"invoke\"", "Passed"]);
}

#[test]
fn a_value_of_which_only_a_part_fits_leaves_the_old_contents() {
    let (cluster, _node) = cluster();
    cluster.does(&format!("put key {}", "x".repeat(10_000)));
    let file = cluster.path("file");
    fs::write(&file, "old").unwrap();
    let limited = in_shell("trap '' XFSZ; ulimit -f 1", &get(&cluster, &file));
    fails(limited, "File too large");
    assert_eq!(fs::read_to_string(&file).unwrap(), "old");
}

#[test]
#[ignore = "needs root: .ci/nightly runs it"]
fn a_full_disk_leaves_the_old_value_and_needs_no_space_for_a_second_copy() {
    let (cluster, _node) = cluster();
    cluster.does(&format!("put key {}", "x".repeat(100_000)));
    fs::create_dir(cluster.path("disk")).unwrap();
    // ramfs cannot allocate space in advance, and has no size of its own.
    for (mount, limit) in [("-t tmpfs -o size=64k", ":"), ("-t ramfs", "ulimit -f 9")] {
        let script = format!(
            "mount {mount} none disk && cd disk && printf old > file && trap '' XFSZ && \
             ! ({limit}; \"$@\" get key --to file) && cat file && \
             mount -t tmpfs -o size=128k none ../disk && cd ../disk && \
             \"$@\" get key --to file && \"$@\" get key --to file && wc -c < file"
        );
        let script = script.replace("--to file", "--to file --config \"$0\"");
        let mut shell = command_of("unshare", ["--mount", "sh", "-c", &script]);
        shell.arg(cluster.file()).arg(current_program());
        let output = succeeds(shell.current_dir(cluster.path("")));
        assert_eq!(output, "old100000\n", "{mount}");
    }
}

#[test]
fn a_backup_is_written_to_a_named_pipe_or_to_standard_output_by_its_path() {
    with_each_backup(|cluster, backup| {
        let directory = tempfile::tempdir_in(cluster.path("")).unwrap();
        let pipe = directory.path().join("pipe");
        mkfifoat(CWD, &pipe, Mode::RWXU).unwrap();
        let reader = std::thread::spawn({
            let pipe = pipe.clone();
            || fs::read(pipe).unwrap()
        });
        succeeds(backup().arg(&pipe)).assert_contains("keys: 1");
        assert_is_backup(&reader.join().unwrap());
        assert!(!pipe.is_file());
        assert_is_backup(&backup().arg("/dev/stdout").output().unwrap().stdout);
    });
}

#[test]
fn a_backup_survives_sighup_and_is_private() {
    with_each_backup(|cluster, backup| {
        let (mut running, directory) = paused_in_sync(cluster, backup());
        running.child.signal(Signal::HUP);
        drop(running.child.stdin.take());
        let (status, errors) = running.ends();
        assert!(status.success(), "{status}: {errors}");
        let file = directory.join("file");
        assert_is_backup(&fs::read(&file).unwrap());
        assert_eq!(file.metadata().unwrap().mode() & 0o777, 0o600);
    });
}

#[test]
fn sigint_and_sigterm_end_a_backup_on_a_hung_disk_and_leave_no_file() {
    with_each_backup(|cluster, backup| {
        for signal in [Signal::INT, Signal::TERM] {
            let (mut running, directory) = paused_in_sync(cluster, backup());
            running.child.signal(signal);
            let (status, errors) = running.ends();
            assert_eq!(names_in(&directory), [""; 0]);
            assert_eq!(status.code(), Some(1), "{errors}");
            errors.assert_contains("interrupted, and no file was written");
        }
    });
}

#[test]
fn an_interrupted_simulation_leaves_no_unfinished_history() {
    let simulate = quorate(words("simulate --protocol paxos --seed 1 --history"));
    let cluster = Cluster::new();
    let (mut running, directory) = paused_in_sync(&cluster, simulate);
    running.interrupt();
    assert_eq!(names_in(&directory), [""; 0]);
}

#[test]
fn a_benchmark_that_is_interrupted_while_it_saves_its_baseline_finishes_the_file() {
    let (cluster, _node) = cluster();
    let mut bench = quorate(words("bench --clients 1 --keys 1 --seconds 0.1 --rounds 1"));
    bench.arg("--config").arg(cluster.file());
    bench.arg("--save-baseline");
    let (mut running, directory) = paused_in_sync(&cluster, bench);
    running.child.signal(Signal::TERM);
    drop(running.child.stdin.take());
    running.ends();
    assert_eq!(names_in(&directory), ["file"]);
}
