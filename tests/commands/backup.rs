//! Backups of a running cluster, new clusters made of them, and the comparison of all nodes.

use std::fs::{self, File};
use std::io::BufReader;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_node::key_value::{Backup, Client, PROTOCOL};
use quorate_node::storage::Store;
use quorate_test_support::{Cluster, Running, fails, quorate, serve, succeeds};
use serde_json::Value;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use crate::identities::identity_of;

fn restore(backup: &Path, directory: &Path) -> Command {
    let mut command = quorate(["restore", "--room-bytes", "0", "--port", "0", "--from"]);
    command.arg(backup).arg("--directory").arg(directory);
    command.arg("--no-tls");
    command
}

/// A cluster that runs in this directory.
fn run(directory: &Path) -> Running {
    let mut command = quorate(["cluster", "--directory"]);
    command.arg(directory);
    Running::start_until(command, "3 nodes serve")
}

fn ask(arguments: &[&str], directory: &Path) -> Output {
    let file = directory.join("cluster.toml");
    quorate(arguments)
        .arg("--config")
        .arg(file)
        .output()
        .unwrap()
}

/// The hash of each node's map, as `quorate check` prints it.
fn hashes(checked: &Output) -> Vec<String> {
    let lines = str::from_utf8(&checked.stdout).unwrap().lines();
    let rows = lines.map(|line| serde_json::from_str::<Value>(line).unwrap());
    rows.map(|row| row["hash"].as_str().unwrap().to_owned())
        .collect()
}

/// Each client writes a number to its first key, and then to its second one: at every moment, the second has the number of the first, or the one
/// before it.
#[tokio::test(flavor = "multi_thread")]
async fn a_backup_under_load_is_of_one_moment_and_a_new_cluster_holds_the_same() {
    const CLIENTS: u64 = 8;
    let cluster = Cluster::new();
    let _running = cluster.run();
    let is_over = Arc::new(AtomicBool::new(false));
    // Every client has written often before the backup begins.
    let (is_at_work, mut at_work) = mpsc::channel(1);
    let client = Client::new(
        &cluster.name(),
        cluster.addresses(),
        Duration::from_secs(20),
    );
    let client = Arc::new(client);
    let mut writers = JoinSet::new();
    for writer in 0..CLIENTS {
        let (client, is_over) = (Arc::clone(&client), Arc::clone(&is_over));
        let is_at_work = is_at_work.clone();
        writers.spawn(async move {
            let mut session = client.session().await.unwrap();
            for number in 0_u64.. {
                for key in ["first", "second"] {
                    let key = format!("{writer} {key}");
                    session
                        .put(key.into(), number.to_string().into())
                        .await
                        .unwrap();
                }
                if number == 20 {
                    is_at_work.send(()).await.unwrap();
                }
                if is_over.load(Ordering::Relaxed) {
                    break;
                }
            }
        });
    }
    drop(is_at_work);
    for _ in 0..CLIENTS {
        at_work.recv().await.unwrap();
    }
    let file = cluster.data().join("backup");
    let to = file.to_str().unwrap();
    // Whatever is acknowledged before is in it.
    cluster.prints(0, ["put", "before", "the backup"]);
    cluster.prints(0, ["backup", "--to", to]);
    let checked = cluster.ask(["check", "--format", "json"]);
    assert!(checked.status.success(), "{checked:?}");
    is_over.store(true, Ordering::Relaxed);
    writers.join_all().await;
    // It is not overwritten.
    cluster.prints(1, ["backup", "--to", to]);

    let new = cluster.data().join("new");
    let restored = restore(&file, &new).output().unwrap();
    assert!(restored.status.success(), "{restored:?}");
    fails(restore(&file, &new), "use another --directory");
    let _running = run(&new);
    let value = |key: &str| {
        let output = ask(&["get", key], &new);
        assert!(output.status.success(), "{key}: {output:?}");
        String::from_utf8(output.stdout)
            .unwrap()
            .trim_end()
            .to_owned()
    };
    assert_eq!(value("before"), "the backup");
    for writer in 0..CLIENTS {
        let [first, second] = ["first", "second"].map(|key| value(&format!("{writer} {key}")));
        let [first, second] = [first, second].map(|number| number.parse::<u64>().unwrap());
        assert!(
            first == second || first == second + 1,
            "{first} and {second}"
        );
    }
    let backup = Backup::read(&mut BufReader::new(File::open(file).unwrap())).unwrap();
    let checked = ask(&["check", "--format", "json"], &new);
    let hash = format!("{:016x}", backup.summary.hash);
    assert_eq!(hashes(&checked), vec![hash; 3]);
    let put = ask(&["put", "before", "the restart"], &new);
    assert!(put.status.success(), "{put:?}");
}

#[test]
fn a_node_that_holds_something_else_is_found_and_one_that_is_down_is_named() {
    let cluster = Cluster::new();
    let mut running = cluster.run();
    cluster.prints(0, ["put", "key", "value"]);
    let [right, wrong] = ["right", "wrong"].map(|name| cluster.data().join(name));
    cluster.prints(0, ["backup", "--to", right.to_str().unwrap()]);
    cluster.prints(0, ["put", "key", "other"]);
    cluster.prints(0, ["backup", "--to", wrong.to_str().unwrap()]);
    running.stop();

    let new = cluster.data().join("new");
    succeeds(&mut restore(&right, &new));
    // Node 2 gets the other backup, at the same index.
    let read = |file| Backup::read(&mut BufReader::new(File::open(file).unwrap())).unwrap();
    let mut backup = read(&wrong);
    backup.summary.index = read(&right).summary.index;
    let text = fs::read_to_string(new.join("cluster.toml")).unwrap();
    let name = text.lines().next().unwrap();
    let identity = identity_of(name.split('"').nth(1).unwrap(), 2, PROTOCOL);
    let (mut store, _) = Store::open(&new.join("node-2"), &identity).unwrap();
    backup.restore(&mut store, ProcessId(2)).unwrap();
    store.close().unwrap();
    let mut running = run(&new);
    let checked = ask(&["check", "--format", "json"], &new);
    assert_eq!(checked.status.code(), Some(6), "{checked:?}");
    let hashes = hashes(&checked);
    assert!(
        hashes[0] == hashes[1] && hashes[1] != hashes[2],
        "{hashes:?}"
    );
    running.stop();
    // Of the nodes, only two run.
    let _nodes = [0, 1].map(|node| {
        let mut running = Running::start(serve(
            &new.join("cluster.toml"),
            node,
            &new.join(format!("node-{node}")),
        ));
        running.says("serving");
        running
    });
    let checked = ask(&["check", "--timeout", "2", "--format", "json"], &new);
    assert_eq!(checked.status.code(), Some(4), "{checked:?}");
    let told = String::from_utf8(checked.stdout).unwrap();
    let down: Vec<_> = told.lines().filter(|line| line.contains("error")).collect();
    assert!(
        matches!(&down[..], [line] if line.contains("\"node\":2")),
        "{told}"
    );
}

#[test]
fn an_interrupted_backup_leaves_nothing_that_blocks_the_next() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let file = cluster.data().join("backups/daily");
    let directory = file.parent().unwrap();
    fs::create_dir(directory).unwrap();
    let backup = ["backup", "--to", file.to_str().unwrap()];
    // In the node's place, a listener that never answers.
    let listener = TcpListener::bind(cluster.addresses()[0]).unwrap();
    let mut command = quorate(backup);
    command.arg("--config").arg(cluster.file());
    let interrupted = Running::start(command);
    let connection = listener.accept().unwrap();
    drop((interrupted, connection, listener));
    assert_eq!(fs::read_dir(directory).unwrap().count(), 0);
    // As an earlier version would have left it.
    fs::write(&file, "").unwrap();
    let _node = cluster.start(0);
    cluster.prints(0, backup);
    let written = fs::read(&file).unwrap();
    cluster.prints(0, ["put", "key", "value"]);
    cluster.prints(1, backup);
    assert_eq!(fs::read(&file).unwrap(), written);
    assert_eq!(fs::read_dir(directory).unwrap().count(), 1);
}

#[test]
fn a_backup_can_be_piped_into_restore() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let _node = cluster.start(0);
    cluster.prints(0, ["put", "key", "value"]);
    let mut backup = quorate(["backup", "--to", "-", "--config"]);
    backup.arg(cluster.file()).current_dir(cluster.data());
    backup.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut backup = backup.spawn().unwrap();
    let new = cluster.data().join("new");
    let mut restore = restore(Path::new("-"), &new);
    let restored = restore.stdin(backup.stdout.take().unwrap()).output();
    let outputs = [backup.wait_with_output().unwrap(), restored.unwrap()];
    assert!(outputs.iter().all(|it| it.status.success()), "{outputs:?}");
    let _running = run(&new);
    assert_eq!(ask(&["get", "key"], &new).stdout, b"value\n");
}
