//! `quorate member`: a running Raft cluster replaces, adds, removes and moves its members.

use std::fs;
use std::net::SocketAddr;
use std::path::Path;

use quorate::protocol::ProcessId;
use quorate_node::key_value::{Answer, Change, Client, Operation, PROTOCOL, Query, Refusal, Reply};
use quorate_node::transport::Calls;
use quorate_test_support::{
    Cluster, PATIENCE, Running, command_of, current_program, eventually, fails, free_address,
    json_rows, quorate, serve, serve_with,
};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::load::Writers;
use crate::upgrade::{created_by, old_program};

fn ids(rows: &[Value]) -> Vec<u64> {
    Vec::from_iter(rows.iter().map(|row| row["node"].as_u64().unwrap()))
}

pub fn block_on<T>(future: impl Future<Output = T>) -> T {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    runtime.enable_all().build().unwrap().block_on(future)
}

/// A stopped cluster of three that takes a snapshot after a few writes.
fn with_snapshots() -> Cluster {
    let cluster = Cluster::made(&[]);
    cluster.edit("snapshot-bytes = 67108864", "snapshot-bytes = 4000");
    cluster
}

#[test]
fn after_a_deleted_node_is_replaced_and_another_is_killed_every_key_is_read_back() {
    let cluster = with_snapshots();
    let mut nodes = cluster.serve_all();
    let writers = Writers::start(&cluster);
    nodes[0].says("a snapshot has replaced the log");
    fs::remove_dir_all(cluster.node(1)).unwrap();
    let (_, error) = nodes[1].ends();
    assert!(error.contains("quorate member replace"), "{error}");
    let new = cluster.enlist("member replace 1", 3);
    let address = cluster.addresses()[1].to_string();
    let replaced = json!({"node": 3, "address": address, "done": true});
    assert_eq!(cluster.rows("member replace 1"), [replaced]);
    assert_eq!(cluster.members(), [0, 2, 3]);
    drop(nodes.remove(0));
    let acknowledged = writers.finish();
    // The new member restarts from its own store, without `--join`.
    drop(new);
    let _new = cluster.start(3);
    let stored = cluster.rows("range");
    assert!(acknowledged.len() > 10);
    assert_eq!(stored.len(), acknowledged.len());
    for key in acknowledged {
        assert!(stored.contains(&json!({"key": key, "value": "value"})));
    }
    fails(cluster.serve(1), "node 1 was removed from the cluster");
}

#[test]
fn a_follower_that_missed_the_replacement_of_all_its_peers_catches_up_and_forwards() {
    let cluster = with_snapshots();
    let mut nodes = cluster.serve_all();
    drop(nodes.pop());
    let mut new = [(0, 3), (1, 4)].map(|(old, new)| {
        let line = format!("member replace {old} --address {}", free_address());
        let running = cluster.enlist(&line, new);
        let (status, log) = nodes[old].ends();
        assert!(status.success() && log.contains("was removed"), "{log}");
        running
    });
    cluster.rows(&format!("put key {}", "x".repeat(8000)));
    cluster.rows("put key value");
    for node in &mut new {
        node.says("a snapshot has replaced the log");
    }
    fs::remove_file(cluster.roster_file()).unwrap();
    let _follower = cluster.start(2);
    cluster.converges();
    eventually(|| (cluster.ask(["transfer-leadership", "--to", "3"]).status).success());

    // This is the wire of clients that know no rosters.
    let calls =
        Calls::<Result<Answer, Refusal>>::new(&cluster.name(), PROTOCOL, cluster.addresses());
    block_on(async {
        let deadline = Instant::now() + PATIENCE;
        let get = Operation::Read(Query::Get { key: "key".into() });
        let reply = loop {
            match calls.ask(ProcessId(2), &get, deadline).await.unwrap() {
                Ok(reply) => break reply,
                Err(Refusal::NotLeader { leader: None } | Refusal::Deposed { leader: None }) => {}
                Err(other) => panic!("{other:?}"),
            }
        };
        assert_eq!(reply, Answer::Replied(Reply::Value(Some("value".into()))));
        let status = calls.ask(ProcessId(2), Operation::Status, deadline).await;
        let Ok(Ok(Answer::Status(status))) = status else {
            panic!("{status:?}");
        };
        assert!(matches!(status.leader, None | Some(ProcessId(2))));
        assert_eq!(status.keys, 1);
    });

    fs::remove_file(cluster.roster_file()).unwrap();
    eventually(|| {
        ids(&json_rows(
            &cluster.ask(["status", "--format", "json"]).stdout,
        )) == [2, 3, 4]
    });
    drop(new);
    let _one_of_them = cluster.start(4);
    cluster.rows("put key later");
}

#[test]
fn unsafe_changes_are_refused_with_the_reason_and_a_stuck_one_can_be_cancelled() {
    let cluster = Cluster::made(&[]);
    let mut nodes = cluster.serve_all();
    let [first, second, _] = cluster.addresses()[..] else {
        panic!("there are three nodes");
    };
    drop(nodes.pop());
    cluster.refuses("member remove 0", "no live quorum: 1 of 2 voters");
    cluster.refuses("member remove 9", "node 9 is not a member");
    cluster.refuses("member replace 0", "node 0 is still up");
    cluster.refuses(&format!("member add {first}"), "the address of node 0");
    cluster.refuses(&format!("member set-address 0 {second}"), "of node 1");
    let alias = second.to_string().replace("127.0.0.1", "localhost");
    cluster.refuses(&format!("member add {alias}"), "of node 1");
    cluster.refuses("member add 127.0.0.1:0", "port 0");
    cluster.refuses("member add node.invalid:4100", "allow-remote");
    fails(cluster.join(2), "one of the cluster's first nodes");
    fails(cluster.join(3), "node 3 is not a member");

    let add = format!("member add {}", free_address());
    let mut stuck = Running::start_until(cluster.client(&add), "node 3 at");
    assert_eq!(cluster.rows(&format!("{add} --no-wait"))[0]["node"], 3);
    let learner = &cluster.rows("member list")[3];
    assert_eq!(
        [&learner["role"], &learner["state"]],
        ["learner", "not started"]
    );
    cluster.refuses("member remove 2", "`quorate member remove 3 --config ");
    cluster.rows("member remove 3");
    assert!(stuck.ends().1.contains("the change was cancelled"));
    fails(cluster.join(3), "node 3 was removed");

    // A member that has lost its store cannot join again, even without the roster file.
    drop(cluster.enlist("member replace 2", 4));
    fs::remove_dir_all(cluster.node(4)).unwrap();
    fails(cluster.join(4), "quorate member replace");
    let other_disk = serde_json::from_value(json!("other")).unwrap();
    let client = Client::new(&cluster.name(), cluster.addresses(), PATIENCE);
    let (node, disk) = (ProcessId(4), other_disk);
    let error = block_on(client.change(Change::Join { node, disk })).unwrap_err();
    assert!(error.why().contains("a different store"), "{error}");

    cluster.rows("member remove 4");
    cluster.rows("member remove 0");
    cluster.refuses("member remove 1", "node 1 is the last voter");
    assert_eq!(cluster.members(), [1]);
}

#[test]
fn an_unsafe_change_is_refused_although_another_client_keeps_repeating_its_request() {
    let cluster = Cluster::made(&[]);
    let mut nodes = cluster.serve_all();
    drop(nodes.pop());
    let client = Client::new(&cluster.name(), cluster.addresses(), PATIENCE);
    let (node, address) = (ProcessId(1), cluster.addresses()[1].into());
    let unchanged = Change::SetAddress { node, address };
    std::thread::scope(|scope| {
        let operator = scope.spawn(|| cluster.refuses("member remove 0", "no live quorum"));
        block_on(async {
            while !operator.is_finished() {
                client.change(unchanged.clone()).await.unwrap();
            }
        });
    });
}

#[test]
fn cluster_runs_the_current_members_also_after_a_restart_and_a_backup_forgets_them() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let mut running = Running::start(cluster.command());
    cluster.rows("put key value");
    cluster.rows(&format!("member add {}", free_address()));
    cluster.rows(&format!("member replace 0 --address {}", free_address()));
    running.says("node 0 was removed");
    running.stop();
    let mut running = Running::start_until(cluster.command(), "2 nodes serve");
    assert_eq!(cluster.members(), [1, 2]);
    cluster.converges();

    let backup = cluster.data().with_file_name("backup");
    let summary = cluster.rows(&format!("backup --to {}", backup.display()));
    assert_eq!(summary[0]["keys"], 1);
    running.stop();
    for (command, source) in [("restore", backup), ("recover", cluster.node(2))] {
        let new = Cluster::new();
        let mut create = quorate([command, "--nodes=1", "--port=0", "--room-bytes=0", "--from"]);
        create.arg(source).arg("--directory").arg(new.data());
        create.arg("--config").arg(cluster.file());
        assert!(create.output().unwrap().status.success());
        let _node = new.start(0);
        assert_eq!(new.members(), [0]);
        assert_eq!(new.rows("range"), [json!({"key": "key", "value": "value"})]);
    }
}

#[test]
fn a_member_moves_to_its_new_address_whether_it_was_up_or_down() {
    let cluster = Cluster::made(&[]);
    let mut nodes = cluster.serve_all();
    cluster.rows(&format!("member set-address 1 {}", free_address()));
    nodes[1].says("listening on the new address");
    drop(nodes.pop());
    let address = free_address();
    eventually(|| (cluster.ask(["member", "set-address", "2", &address]).status).success());
    // No roster file lies beside this copy. The running nodes would restore one that is deleted.
    let elsewhere = tempfile::tempdir().unwrap();
    let file = elsewhere.path().join("cluster.toml");
    fs::copy(cluster.file(), &file).unwrap();
    let mut moved = Running::start(serve(&file, 2, &cluster.node(2)));
    moved.says("listening on the new address");
    drop(nodes.remove(0));
    cluster.rows("put key value");
    assert_eq!(cluster.rows("member list")[2]["address"], address);
}

#[test]
fn a_sole_voter_cannot_move_and_cluster_finds_its_replacement_without_the_roster_file() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let mut running = Running::start_until(cluster.command(), "nodes serve");
    let address = free_address();
    cluster.refuses(&format!("member set-address 0 {address}"), "cannot move");
    cluster.rows(&format!("member replace 0 --address {address}"));
    running.stop();
    fs::remove_file(cluster.roster_file()).unwrap();
    let _running = Running::start_until(cluster.command(), "nodes serve");
    assert_eq!(cluster.members(), [1]);
}

#[test]
fn cluster_starts_without_a_member_that_was_moved_to_a_busy_port() {
    let cluster = Cluster::made(&[]);
    let mut running = cluster.run();
    let busy = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = busy.local_addr().unwrap().to_string();
    eventually(|| (cluster.ask(["member", "set-address", "1", &address]).status).success());
    running.stop();
    let _running = Running::start_until(cluster.command(), "the cluster runs without it");
    cluster.rows(&format!("member set-address 1 {}", free_address()));
}

#[test]
fn the_65th_id_is_refused_with_the_way_out() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let _node = cluster.start(0);
    let client = Client::new(&cluster.name(), cluster.addresses(), PATIENCE);
    let address: SocketAddr = free_address().parse().unwrap();
    block_on(async {
        for id in 1..64 {
            let address = address.into();
            let node = client.change(Change::Add { address }).await.unwrap();
            assert_eq!(node, ProcessId(id));
            client.change(Change::Remove { node }).await.unwrap();
        }
    });
    cluster.refuses(
        &format!("member add {address}"),
        "`quorate recover --config ",
    );
}

#[test]
#[ignore = "builds the released program from git history: .ci/nightly runs it"]
fn clients_of_9b648b5_survive_a_change_and_its_nodes_refuse_the_changed_store() {
    let old = old_program("9b648b5");
    let (cluster, mut made) = created_by(&old, "raft");
    made.stop();
    cluster.edit("snapshot-bytes = 67108864", "snapshot-bytes = 4000");
    let start_old = |node| {
        let command = serve_with(&old, &cluster.file(), node, &cluster.node(node));
        Running::start(command)
    };
    let mut nodes = [0, 1, 2].map(|node| cluster.start(node));
    let replace = |node| format!("member replace {node} --address {}", free_address());
    cluster.rows("put key old");
    cluster.converges();
    eventually(|| (cluster.ask(["transfer-leadership", "--to", "0"]).status).success());
    let _third = cluster.enlist(&replace(2), 3);
    let _fourth = cluster.enlist(&replace(1), 4);
    eventually(|| (cluster.ask(["transfer-leadership", "--to", "4"]).status).success());
    let ask = |program: &Path, line: &str| {
        let mut command = command_of(program, line.split(' '));
        let output = command.arg("--config").arg(cluster.file()).output();
        let output = output.unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
        output.stdout
    };
    ask(&old, "put key new");
    assert_eq!(ask(&old, "range"), b"key\tnew\n");
    assert_eq!(ask(current_program(), "range"), b"key\tnew\n");
    nodes[0].stop();
    let (_, error) = start_old(0).ends();
    assert!(error.contains("format 3"), "{error}");
}
