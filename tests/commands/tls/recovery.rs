//! The TLS and tuning settings that `recover` and `restore` carry over to a new cluster.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use quorate_test_support::{Cluster, Running, fails, quorate, succeeds};
use toml::Table;

use super::Secured;
use crate::recover::recover;

/// A stopped one-node cluster with TLS, a key, and settings that differ from the defaults.
fn tuned() -> Cluster {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    cluster.edit("election-milliseconds = 300", "election-milliseconds = 310");
    cluster.edit("reserve-bytes = 268435456", "reserve-bytes = 4096");
    cluster.edit("metrics = false", "metrics = true");
    let absolute = format!("directory = {:?}", cluster.tls_file(""));
    cluster.edit("directory = \"tls\"", &absolute);
    let _node = cluster.start(0);
    cluster.does("put key value");
    cluster
}

/// Runs a command that creates a cluster in `new`. Returns its settings.
fn create(command: &mut Command, new: &Path) -> Table {
    let output = command.arg("--nodes=1").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let file = fs::read_to_string(new.join("cluster.toml")).unwrap();
    file.parse().unwrap()
}

#[track_caller]
fn assert_tuned(settings: &Table, has_tls: bool) {
    assert_eq!(settings.contains_key("tls"), has_tls, "{settings}");
    assert_eq!(settings["raft"]["election-milliseconds"], 310.into());
    assert_eq!(settings["disk-reserve-bytes"], 4096.into());
}

fn beside(cluster: &Cluster, name: &str) -> PathBuf {
    cluster.data().with_file_name(name)
}

#[test]
fn recovery_from_a_node_directory_alone_keeps_tls_and_the_tuning() {
    let old = tuned();
    let (new, authority) = (beside(&old, "new"), old.tls_file("ca.pem"));
    let before = fs::read(&authority).unwrap();
    fs::remove_file(old.file()).unwrap();
    let settings = create(&mut recover(&old.node(0), &new), &new);
    assert_tuned(&settings, true);
    assert_eq!(settings["tls"]["metrics"], true.into());
    assert_eq!(fs::read(authority).unwrap(), before);
    assert_ne!(fs::read(new.join("tls/ca.pem")).unwrap(), before);

    let mut run = quorate(["cluster", "--directory"]);
    run.arg(&new);
    let mut running = Running::start(run);
    running.says("nodes serve");
    let mut get = quorate(["get", "key", "--config"]);
    let got = get.arg(new.join("cluster.toml")).output().unwrap();
    assert_eq!(got.stdout, b"value\n", "{got:?}");
}

#[test]
fn recovery_without_a_copy_of_the_settings_uses_only_the_file_of_the_same_cluster() {
    let old = tuned();
    // Earlier releases kept no copy.
    let _ = fs::remove_file(old.node(0).join("last-cluster.toml"));
    let new = beside(&old, "same");
    assert_tuned(&create(&mut recover(&old.node(0), &new), &new), true);

    old.edit(&old.name(), "another");
    let new = beside(&old, "other");
    fails(recover(&old.node(0), &new), "may have used TLS");
    let settings = create(recover(&old.node(0), &new).arg("--no-tls"), &new);
    assert!(!settings.contains_key("tls"));
}

#[test]
fn a_given_file_without_tls_does_not_remove_tls_from_a_recovered_cluster() {
    let old = tuned();
    let secured = fs::read_to_string(old.file()).unwrap();
    fs::write(old.file(), secured.split_once("[tls]").unwrap().0).unwrap();
    let mut command = recover(&old.node(0), &beside(&old, "new"));
    command.arg("--config").arg(old.file());
    fails(command, "--no-tls");
}

#[test]
fn a_cluster_that_was_moving_to_tls_is_recovered_as_one_that_requires_it() {
    let old = tuned();
    old.edit("\"require\"", "\"prefer\"");
    let new = beside(&old, "new");
    let mut command = recover(&old.node(0), &new);
    let settings = create(command.arg("--config").arg(old.file()), &new);
    assert_eq!(settings["tls"]["mode"], "require".into());
}

#[test]
fn the_flag_that_requires_tls_is_refused_for_a_cluster_that_accepts_plain_text() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    cluster.edit("\"require\"", "\"prefer\"");
    let mut command = cluster.command();
    command.arg("--tls");
    let line = Running::start(command).line();
    assert!(line.contains("with a different --tls"), "{line}");
}

#[test]
fn recovery_prefers_an_explicit_file_and_drops_tls_on_request() {
    let old = tuned();
    old.edit("heartbeat-milliseconds = 50", "heartbeat-milliseconds = 40");
    let new = beside(&old, "new");
    let mut missing = recover(&old.node(0), &new);
    missing.arg("--config").arg(beside(&old, "missing"));
    fails(missing, "cannot load the cluster file");
    let mut command = recover(&old.node(0), &new);
    command.args(["--no-tls", "--config"]).arg(old.file());
    let settings = create(&mut command, &new);
    assert_tuned(&settings, false);
    assert_eq!(settings["raft"]["heartbeat-milliseconds"], 40.into());
}

#[test]
fn a_restored_cluster_has_the_settings_of_the_old_one_and_lacks_tls_only_on_request() {
    let old = tuned();
    let file = beside(&old, "backup");
    let mut backup = quorate(["backup", "--from"]);
    backup.arg(old.node(0)).arg("--to").arg(&file);
    assert!(backup.output().unwrap().status.success());
    let restore = |new: &Path| {
        let mut command = quorate(["restore", "--room-bytes=0", "--port=0", "--from"]);
        command.arg(&file).arg("--directory").arg(new);
        command
    };
    let new = beside(&old, "plain");
    fails(restore(&new), "--no-tls");
    assert!(!new.exists());
    let settings = create(restore(&new).arg("--no-tls"), &new);
    assert!(!settings.contains_key("tls"));
    let new = beside(&old, "secured");
    let settings = create(restore(&new).arg("--config").arg(old.file()), &new);
    assert_tuned(&settings, true);

    // As in the manual, the old cluster is in the default directory.
    fs::rename(old.data(), beside(&old, "quorate-data")).unwrap();
    let new = beside(&old, "found");
    let settings = create(restore(&new).current_dir(old.path("")), &new);
    assert_tuned(&settings, true);
}

#[test]
fn no_name_gains_rights_in_a_recovered_or_restored_cluster() {
    for (reader, admin) in [("alice", "admin"), ("admin", "admin-2")] {
        let old = tuned();
        old.revoke("client-admin");
        old.does(&format!("certificate client {reader} --role read"));
        old.edit("identity = \"admin\"", &format!("identity = {reader:?}"));
        // The node copies the settings into its directory.
        let node = old.start(0);
        old.does("get key");
        drop(node);
        let backup = beside(&old, "backup");
        let mut save = quorate(["backup", "--from"]);
        succeeds(save.arg(old.node(0)).arg("--to").arg(&backup));
        let [recovered, restored] = ["recovered", "restored"].map(|name| beside(&old, name));
        let mut restore = quorate(["restore", "--port=0", "--from"]);
        restore.arg(backup).arg("--config").arg(old.file());
        restore.arg("--directory").arg(&restored);
        let recover = recover(&old.node(0), &recovered);
        for (mut command, new) in [(recover, recovered), (restore, restored)] {
            let settings = create(&mut command, &new);
            assert_eq!(settings["tls"]["identity"], admin.into());
            assert!(new.join(format!("tls/client-{admin}.pem")).exists());
            assert!(!new.join(format!("tls/client-{reader}.pem")).exists());
        }
    }
}

#[test]
fn the_hint_for_new_certificates_names_the_new_cluster() {
    let old = tuned();
    let new = beside(&old, "new");
    let mut command = recover(&old.node(0), &new);
    let output = command.arg("--config").arg(old.file()).output().unwrap();
    let notes = String::from_utf8(output.stderr).unwrap();
    let hint = format!("--role ROLE --config {}/cluster.toml`", new.display());
    assert!(notes.contains(&hint), "{notes}");
}
