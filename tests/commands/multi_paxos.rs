//! The key-value store on Multi-Paxos, as processes.

use std::cell::{Cell, RefCell};
use std::fs;
use std::sync::Arc;

use futures_util::future::join_all;
use quorate_node::key_value::Client;
use quorate_test_support::{
    Cluster, PATIENCE, Running, Text, eventually, fails, quorate, serve, succeeds,
};
use serde_json::{Value, json};

use crate::cluster::objects_violated;
use crate::load::Writers;
use crate::recover::recover;
use crate::transfer::NEVER;

const FLAGS: [&str; 2] = ["--protocol", "multi-paxos"];

#[test]
fn a_cluster_with_tls_serves_the_commands_of_keys_and_has_metrics() {
    let cluster = Cluster::new();
    let _running = cluster.run_with(&[FLAGS[0], FLAGS[1], "--tls", "--room-bytes", "0"]);
    for (status, line, output) in [
        (0, "put a 1", ""),
        (0, "cas a --expected 1 --new 2", ""),
        (6, "cas a --expected 1 --new 3", ""),
        (0, "put b 3", ""),
        (0, "put c 4", ""),
        (0, "delete c", ""),
        (5, "get c", ""),
        (0, "get a", "2\n"),
        (0, "range", "a\t2\nb\t3\n"),
    ] {
        assert_eq!(cluster.prints(status, line.split(' ')), output, "{line}");
    }
    cluster.prints(0, ["check"]);
    eventually(|| {
        let status = String::from_utf8(cluster.ask(["status"]).stdout).unwrap();
        status.contains("ballot") && status.matches("follower ").count() == 2
    });
    let metrics = cluster.prometheus(0, "/metrics");
    metrics.assert_contains("# HELP quorate_multi_paxos_ballot");
    assert!(!metrics.contains("quorate_raft_"), "{metrics}");
    for line in ["member list", "member remove 1"] {
        let mut command = quorate(line.split(' '));
        command.arg("--config").arg(cluster.file());
        fails(command, "needs Raft");
    }
}

#[test]
fn a_backup_moves_the_keys_from_each_protocol_to_the_other() {
    let mut cluster = Cluster::new();
    let mut running = cluster.run_with(&["--room-bytes", "0"]);
    let mut expected = String::new();
    for (key, protocol) in [("a", "multi-paxos"), ("b", "raft")] {
        cluster.prints(0, ["put", key, "1"]);
        expected += &format!("{key}\t1\n");
        let backup = cluster.data().with_extension("backup");
        cluster.prints(0, ["backup", "--to", backup.to_str().unwrap()]);
        running.stop();
        let next = Cluster::new();
        let port = next.addresses()[0].port().to_string();
        let mut restore = quorate(["restore", "--metrics", "--room-bytes", "0", "--port", &port]);
        restore.args(["--protocol", protocol, "--from"]).arg(backup);
        restore.arg("--config").arg(cluster.file());
        succeeds(restore.arg("--directory").arg(next.data()));
        cluster = next;
        running = cluster.run_with(&["--protocol", protocol]);
        assert_eq!(cluster.prints(0, ["range"]), expected);
    }
}

#[test]
fn leadership_moves_on_request_and_before_a_leader_stops() {
    let cluster = Cluster::made(&FLAGS);
    let first = cluster.start(0);
    // Without a transfer, the other nodes would never campaign.
    let never = format!("election-milliseconds = {NEVER}");
    cluster.edit("election-milliseconds = 300", &never);
    let (mut first, _others) = (first, [1, 2].map(|node| cluster.start(node)));
    let writers = Writers::of(Client::of_multi_paxos(
        &cluster.name(),
        cluster.addresses(),
        PATIENCE,
    ));
    for to in ["2", "1", "0"] {
        eventually(|| {
            cluster
                .ask(["transfer-leadership", "--to", to])
                .status
                .success()
        });
    }
    first.stop();
    cluster.prints(0, ["put", "key", "value"]);
    let written = writers.finish().len();
    assert_eq!(cluster.prints(0, ["range"]).lines().count(), written + 1);
}

#[test]
fn the_only_surviving_store_is_backed_up_and_recovered_as_multi_paxos() {
    let old = Cluster::made(&FLAGS);
    // Without node 2, every acknowledged write has reached both other nodes.
    let nodes = [0, 1].map(|node| old.start(node));
    old.prints(0, ["put", "a", "1"]);
    old.prints(0, ["put", "b", "2"]);
    drop(nodes);
    // Only the store says which protocol it has.
    fs::remove_file(old.file()).unwrap();
    fs::remove_file(old.node(1).join("last-cluster.toml")).unwrap();
    let mut backup = quorate(["backup", "--to", "-", "--from"]);
    let backup = backup.arg(old.node(1)).output().unwrap();
    let said = String::from_utf8(backup.stderr).unwrap();
    for words in [
        "of ballot",
        "Later writes are missing",
        "never acknowledged",
        "keys: 2",
    ] {
        assert!(backup.status.success() && said.contains(words), "{said}");
    }
    let new = Cluster::new();
    succeeds(recover(&old.node(1), &new.data()).arg("--no-tls"));
    let mut run = quorate(["cluster", FLAGS[0], FLAGS[1], "--directory"]);
    run.arg(new.data());
    let _running = Running::start_until(run, "3 nodes serve");
    assert_eq!(new.prints(0, ["range"]), "a\t1\nb\t2\n");
}

#[test]
fn a_store_a_peer_and_a_client_of_raft_are_refused_by_name() {
    let cluster = Cluster::made(&FLAGS);
    let of_raft = cluster.data().with_extension("toml");
    let text = fs::read_to_string(cluster.file()).unwrap();
    let lines = text.lines().filter(|line| !line.starts_with("disks"));
    let text = Vec::from_iter(lines).join("\n");
    fs::write(&of_raft, text.replace("\"multi-paxos\"", "\"raft\"")).unwrap();
    fails(
        serve(&of_raft, 0, &cluster.node(0)),
        "multi-paxos key-value",
    );

    let _node = cluster.start(0);
    let mut peer = serve(&of_raft, 1, &cluster.data().with_extension("new"));
    peer.arg("--new");
    Running::start(peer).says("multi-paxos key-value");
    let mut status = quorate(["status", "--config"]);
    let status = String::from_utf8(status.arg(&of_raft).output().unwrap().stdout).unwrap();
    assert!(status.contains("multi-paxos"), "{status}");
}

#[tokio::test]
async fn the_history_stays_linearizable_while_leaders_are_killed() {
    const KILLS: usize = 2;
    const OPERATIONS_PER_LEADER: usize = 120;
    let cluster = Cluster::made(&FLAGS);
    let nodes = RefCell::new(Vec::from_iter(cluster.serve_all().into_iter().map(Some)));
    let (events, end) = (RefCell::new(Vec::<Value>::new()), Cell::new(usize::MAX));
    let connect = || {
        Arc::new(Client::of_multi_paxos(
            &cluster.name(),
            cluster.addresses(),
            PATIENCE,
        ))
    };
    let completed = || events.borrow().len() / 2;
    let work = async |process: usize| {
        let mut session = connect().session().await.unwrap();
        for number in (process..).step_by(4) {
            if completed() >= end.get() {
                return;
            }
            let key = ["x", "y"][number / 4 % 2];
            let record = |kind: &str, f: &str, value: Value| {
                let event =
                    json!({"process": process, "type": kind, "f": f, "key": key, "value": value});
                events.borrow_mut().push(event);
            };
            if process < 2 {
                record("invoke", "write", json!(number));
                session
                    .put(key.into(), number.to_string().into())
                    .await
                    .unwrap();
                record("ok", "write", json!(number));
            } else {
                record("invoke", "read", Value::Null);
                let value = session.client().get(key.into()).await.unwrap();
                record(
                    "ok",
                    "read",
                    value.map_or(Value::Null, |it| serde_json::from_slice(&it).unwrap()),
                );
            }
        }
    };
    let kill_leaders = async {
        let observer = connect();
        let mut killed = None;
        for _ in 0..KILLS {
            let goal = completed() + OPERATIONS_PER_LEADER;
            let leader = loop {
                let statuses = observer
                    .ask_members(async |node| observer.status(node).await)
                    .await;
                let mut statuses = statuses.into_iter().filter_map(|(.., status)| status.ok());
                let leader = statuses.find(|it| it.leader == Some(it.node));
                if let Some(leader) = leader.filter(|_| completed() >= goal) {
                    break leader.node.index();
                }
            };
            if let Some(earlier) = killed.replace(leader) {
                nodes.borrow_mut()[earlier] = Some(cluster.start(earlier));
            }
            drop(nodes.borrow_mut()[leader].take());
        }
        // The clients go on until the next leader has served them too.
        end.set(completed() + OPERATIONS_PER_LEADER);
    };
    tokio::join!(kill_leaders, join_all((0..4).map(work)));
    let mut lines = Vec::from_iter(events.take().iter().map(Value::to_string));
    assert_eq!(objects_violated(&lines.join("\n")), [""; 0]);
    // The check can fail: a last read that misses all writes violates it.
    for kind in ["invoke", "ok"] {
        lines.push(
            json!({"process": 9, "type": kind, "f": "read", "key": "x", "value": null}).to_string(),
        );
    }
    assert_eq!(objects_violated(&lines.join("\n")).len(), 1);
}
