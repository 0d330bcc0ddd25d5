//! What a failed or interrupted `restore` or `recover` leaves behind.

use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

use quorate_test_support::{Cluster, Running, Text, fails, quorate, succeeds};

use crate::recover::recover;
use crate::survivors::{backup, refusal};

/// More room than any disk has.
const TOO_MUCH: u64 = 1 << 60;

fn with_backup() -> Cluster {
    let old = Cluster::made(&["--tls", "--nodes", "1"]);
    succeeds(&mut backup(&old, 0));
    old
}

fn restore(old: &Cluster, to: &Path, room: u64) -> Command {
    let mut command = quorate(["restore", "--port", "0", "--config"]);
    command.arg(old.file());
    command.arg("--from").arg(old.path("backup"));
    command.args(["--room-bytes", &room.to_string(), "--directory"]);
    command.arg(to);
    command
}

fn start(directory: &Path) -> Command {
    let mut command = quorate(["cluster", "--port", "0", "--directory"]);
    command.arg(directory);
    command
}

fn assert_does_not_start(directory: &Path) {
    let (status, error) = Running::start(start(directory)).ends();
    assert!(!status.success());
    error.assert_contains("has not finished: repeat that command");
}

#[test]
fn a_restore_that_fails_leaves_no_directory_and_no_empty_cluster_takes_its_place() {
    let old = with_backup();
    let [absent, empty] = ["absent", "empty"].map(|name| old.path(name));
    fs::create_dir(&empty).unwrap();
    for directory in [&absent, &empty] {
        let existed = directory.exists();
        refusal(restore(&old, directory, TOO_MUCH)).assert_contains("repeat this command");
        assert_eq!(directory.exists(), existed);
        assert_does_not_start(directory);
        succeeds(&mut restore(&old, &directory.join("."), 0));
        assert!(!directory.with_added_extension("unfinished").exists());
        Running::start_until(start(directory), "nodes serve").stop();
        let settings = fs::read_to_string(directory.join("cluster.toml")).unwrap();
        settings.assert_contains("[tls]");
    }
    fails(restore(&old, &absent, 0), "already has a cluster");
}

#[test]
fn a_restore_that_is_killed_while_it_reads_leaves_its_mark_but_a_refused_one_leaves_nothing() {
    let old = Cluster::made(&["--nodes", "1"]);
    let new = old.path("new");
    fails(restore(&old, &new, 0), "backup: No such file");
    assert!(!new.with_added_extension("unfinished").exists());

    succeeds(Command::new("mkfifo").arg(old.path("backup")));
    let reading = Running::start(restore(&old, &new, 0));
    // This waits until the restore has opened the pipe.
    let pipe = File::create(old.path("backup")).unwrap();
    drop((reading, pipe));
    assert_does_not_start(&new);
    fs::remove_file(old.path("backup")).unwrap();
    fails(restore(&old, &new, 0), "backup: No such file");
    assert_does_not_start(&new);
}

#[test]
fn a_mark_counts_even_if_only_its_directory_is_visible() {
    let site = Cluster::new();
    fs::create_dir(site.path("new.unfinished")).unwrap();
    assert_does_not_start(&site.path("new"));
    fs::create_dir(site.path("new")).unwrap();
    let mut inside = start(Path::new("."));
    inside.current_dir(site.path("new"));
    let (_, error) = Running::start(inside).ends();
    error.assert_contains("has not finished");
}

#[test]
fn a_store_that_was_moved_beside_a_mark_is_not_deleted() {
    let old = with_backup();
    let target = old.path("target");
    fs::create_dir(&target).unwrap();
    refusal(restore(&old, &target, TOO_MUCH));
    let survivor = target.join("node-0");
    fs::rename(old.node(0), &survivor).unwrap();
    fails(recover(&survivor, &target), "--from is inside");
    fails(restore(&old, &target, 0), "the directory is not empty");
    fs::create_dir(target.join("node-1")).unwrap();
    let nested = target.join("node-1/node-0");
    fs::rename(survivor, &nested).unwrap();
    fails(restore(&old, &target, 0), "the directory is not empty");
    succeeds(&mut recover(&nested, &old.path("new")));
}

#[test]
fn an_authority_that_was_moved_beside_a_mark_is_not_deleted() {
    let old = with_backup();
    let target = old.path("target");
    fs::create_dir_all(&target).unwrap();
    refusal(restore(&old, &target, TOO_MUCH));
    fs::create_dir(target.join("tls")).unwrap();
    let key = target.join("tls/ca.key");
    fs::copy(old.data().join("tls/ca.key"), &key).unwrap();
    fails(restore(&old, &target, 0), "the directory is not empty");
    assert!(key.exists());
}

#[test]
fn a_restore_that_has_read_half_a_backup_keeps_its_mark_until_it_succeeds() {
    let old = with_backup();
    let whole = fs::read(old.path("backup")).unwrap();
    let cases = [
        ("piped", whole.len() / 2),
        ("piped-nothing", 0),
        ("file", 20),
    ];
    for (name, length) in cases {
        fs::write(old.path("backup"), &whole[..length]).unwrap();
        let new = old.path(name);
        let mut command = restore(&old, &new, 0);
        if name != "file" {
            command = quorate(["restore", "--tls", "--from", "-", "--directory"]);
            command.arg(&new);
            command.stdin(File::open(old.path("backup")).unwrap());
        }
        refusal(command).assert_contains("cannot read");
        assert!(new.with_added_extension("unfinished").exists(), "{name}");
        assert_does_not_start(&new);
        fs::write(old.path("backup"), &whole).unwrap();
        succeeds(&mut restore(&old, &new, 0));
    }
}

#[test]
fn files_that_look_like_those_of_an_earlier_attempt_are_not_deleted() {
    let old = with_backup();
    let [absent, empty] = ["absent", "empty"].map(|name| old.path(name));
    fs::create_dir(&empty).unwrap();
    let sibling = absent.with_added_extension("unfinished");
    for (target, marked) in [(&absent, &sibling), (&empty, &empty)] {
        refusal(restore(&old, target, TOO_MUCH));
        let moved = marked.join("node-0");
        fs::create_dir(&moved).unwrap();
        fs::copy(old.node(0).join("quorate.redb"), moved.join("quorate.redb")).unwrap();
        refusal(restore(&old, target, 0)).assert_contains_all(&["not empty", "node-0"]);
        assert!(moved.join("quorate.redb").exists());
        fs::remove_dir_all(moved).unwrap();
        succeeds(&mut restore(&old, target, 0));
    }
}

#[test]
fn a_mark_cannot_name_a_directory_elsewhere() {
    let old = with_backup();
    let target = old.path("target");
    fs::create_dir(&target).unwrap();
    fs::write(target.join("restore.unfinished"), "../data").unwrap();
    succeeds(&mut restore(&old, &target, 0));
    assert!(old.file().exists());
}

#[test]
fn a_restore_that_was_interrupted_between_its_last_renames_is_finished_by_the_next() {
    let old = with_backup();
    let target = old.path("target");
    succeeds(&mut restore(&old, &target, 0));
    let settings = fs::read(target.join("cluster.toml")).unwrap();
    let name = "unfinished-0123456789abcdef";
    fs::write(target.join("restore.unfinished"), name).unwrap();
    fs::create_dir(target.join(name)).unwrap();
    for entry in ["cluster.toml", "tls", "node-2"] {
        fs::rename(target.join(entry), target.join(name).join(entry)).unwrap();
    }
    assert_does_not_start(&target);
    fails(
        restore(&old, &target, 0),
        "the cluster of an earlier attempt",
    );
    assert_eq!(fs::read(target.join("cluster.toml")).unwrap(), settings);
    assert!(!target.join(name).exists());
    Running::start_until(start(&target), "3 nodes serve").stop();
}

#[test]
fn a_restore_does_not_finish_the_creation_of_an_empty_cluster() {
    let (old, empty) = (with_backup(), Cluster::made(&["--nodes", "1"]));
    let (target, name) = (empty.data(), "unfinished-0123456789abcdef");
    fs::write(target.join("cluster.toml.unfinished"), name).unwrap();
    fs::create_dir(target.join(name)).unwrap();
    fs::rename(empty.file(), target.join(name).join("cluster.toml")).unwrap();
    fails(restore(&old, &target, 0), "the directory is not empty");
    assert!(!empty.file().exists());
}

#[test]
fn the_working_directory_is_not_taken_for_an_unfinished_restore() {
    let empty = tempfile::tempdir().unwrap();
    let mut command = start(Path::new("."));
    command.args(["--nodes", "1", "--room-bytes", "0"]);
    command.current_dir(&empty);
    Running::start_until(command, "nodes serve").stop();
    assert!(empty.path().join("cluster.toml").exists());
}
