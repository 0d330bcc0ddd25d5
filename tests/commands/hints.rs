//! The commands that messages suggest act on the cluster of the command that failed.

use std::fs;

use quorate::protocol::ProcessId;
use quorate_node::key_value::PROTOCOL;
use quorate_node::storage::{Disks, Incarnation};
use quorate_node::transport::{Connection, Hello, Speaker, TransportSettings};
use quorate_test_support::{
    Cluster, Running, Text, free_address, quorate, serve, status_and_text, succeeds,
};

#[test]
fn the_hint_for_lowering_a_role_revokes_in_the_same_cluster() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let run = |arguments: &[&str]| {
        let mut command = quorate(arguments);
        command.current_dir(cluster.path(""));
        command
    };
    let mut directory = cluster.data();
    for name in ["a `quoted` name", "quorate-data"] {
        fs::rename(directory, cluster.path(name)).unwrap();
        directory = cluster.path(name);
        let file = format!("{name}/cluster.toml");
        let issue = |role| {
            run(&[
                "certificate",
                "client",
                "bob",
                "--config",
                &file,
                "--role",
                role,
            ])
        };
        succeeds(&mut issue("write"));
        let (_, error) = status_and_text(&mut issue("read"));
        let (_, hint) = error.split_once("`quorate ").unwrap();
        let hint = shlex::split(hint.strip_suffix("`\n").unwrap()).unwrap();
        assert_eq!(error.contains("--config"), name != "quorate-data");
        succeeds(run(&[]).args(hint));
        succeeds(&mut issue("read"));
    }
}

#[test]
fn a_hint_from_the_leader_carries_the_cluster_file_and_the_identity() {
    let (cluster, _running) = Cluster::running(&["--tls", "--nodes", "1"]);
    cluster.does("certificate client ops --role admin");
    let file = cluster.file().display().to_string();
    let hint = format!("`quorate member list --config {file} --identity ops`");
    cluster.refuses("member remove 7 --identity ops", &hint);
}

#[test]
fn the_command_that_starts_an_added_member_names_the_cluster_file() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let _node = cluster.start(0);
    let line = format!("member add {} --no-wait", free_address());
    let hint = format!("--directory DIR --config {}`", cluster.file().display());
    cluster.does(&line).assert_contains(&hint);
}

#[test]
fn a_node_and_its_supervisor_name_the_cluster_file_in_their_hints() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let flag = format!("--config {}`", cluster.file().display());
    fs::remove_file(cluster.data().join("tls/node-0.pem")).unwrap();
    for mut command in [cluster.serve(0), cluster.command()] {
        let (_, error) = status_and_text(&mut command);
        error.assert_contains(&format!("`quorate certificate node 0 {flag}"));
    }
}

#[tokio::test]
async fn hints_in_a_log_name_the_cluster_file_in_both_formats() {
    let cluster = Cluster::made(&["--nodes", "2"]);
    let file = cluster.path("a \"quoted\" name.toml");
    fs::copy(cluster.file(), &file).unwrap();
    let hint = format!("`quorate member replace 1 --config '{}'`", file.display());
    let stranger = Hello {
        cluster: cluster.name(),
        protocol: PROTOCOL.to_owned(),
        speaker: Speaker::Node(ProcessId(0)),
        disks: Disks::from([0, 1].map(|id| (ProcessId(id), Incarnation::new("other".into())))),
    };
    for (format, hint) in [("text", hint.clone()), ("json", hint.replace('"', "\\\""))] {
        let mut command = serve(&file, 1, &cluster.node(1));
        command.args(["--log-format", format]);
        let mut node = Running::start_until(command, "serving");
        let (address, settings) = (cluster.address(1).into(), TransportSettings::default());
        let dialled = Connection::dial(&address, &stranger, &settings, None).await;
        assert!(dialled.is_err());
        node.says("quorate member replace").assert_contains(&hint);
    }
}

#[test]
fn a_key_that_looks_like_a_hint_stays_unchanged() {
    let (cluster, _running) = Cluster::running(&["--nodes", "1"]);
    for key in ["a `quorate status`", "b `quorate status`"] {
        cluster.prints(0, ["put", key, "value"]);
    }
    let (_, text) = status_and_text(&mut cluster.client("range --limit 1"));
    text.assert_contains("continue the range");
    text.assert_lacks("--config");
}
