//! Nodes among strangers, crowds of clients and scripts.

use std::io::{Read, Write};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::future::try_join_all;
use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Limits};
use quorate_node::key_value::{Answer, Client, KEY_MAX, Operation, PROTOCOL, Refusal, VALUE_MAX};
use quorate_node::registers;
use quorate_node::replication::PRIMARY_BACKUP_REGISTERS;
use quorate_node::storage::Disks;
use quorate_node::transport::{
    CallError, Calls, Connection, Error, Hello, Speaker, TransportSettings,
};
use quorate_test_support::{Cluster, Running, in_shell, quorate};
use rustix::process::Signal;
use serde_json::Value;
use tokio::task::JoinSet;

use crate::objects::measured;

/// Longer than anything takes that is awaited.
const LONG: Duration = Duration::from_secs(60);

/// Starts a node that may open too few files for the places that it is to have.
fn with_few_files(cluster: &Cluster, node: usize) -> Running {
    let mut running = Running::start(in_shell("ulimit -n 128", &cluster.serve(node)));
    running.says("fewer client connection slots");
    running
}

/// Clients that take all places that are left, at all nodes.
pub async fn crowd(cluster: &Cluster, protocol: &str) -> Vec<Connection> {
    let hello = Hello {
        cluster: cluster.name(),
        protocol: protocol.to_owned(),
        speaker: Speaker::Client,
        disks: Disks::new(),
    };
    let (settings, mut crowd) = (TransportSettings::default(), Vec::new());
    for address in cluster.addresses() {
        loop {
            match Connection::dial(&address.into(), &hello, &settings, None).await {
                Ok(connection) => crowd.push(connection),
                Err(Error::Refused { why }) if why.contains("connections") => break,
                Err(error) => panic!("{error}"),
            }
        }
    }
    crowd
}

#[tokio::test]
async fn with_all_places_taken_nodes_restart_elect_and_replicate() {
    let cluster = Cluster::made(&[]);
    let mut nodes = [0, 1, 2].map(|node| with_few_files(&cluster, node));
    let operator = Client::new(&cluster.name(), cluster.addresses(), LONG).with_turn(LONG);
    // The leader and the index of its own entry, once all nodes have committed that, behind this index.
    let agree_behind = async |index| {
        let deadline = Instant::now() + LONG;
        loop {
            let mut all = Vec::new();
            for node in 0..3 {
                let status = operator.status(ProcessId(node)).await.unwrap();
                all.push((status.leader, status.commit));
            }
            all.dedup();
            match all[..] {
                [(Some(leader), commit)] if commit > index => return (leader.index(), commit),
                _ => assert!(Instant::now() < deadline, "{all:?}"),
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let _crowd = crowd(&cluster, PROTOCOL).await;
    let (leader, index) = agree_behind(0).await;
    nodes[leader].kill();
    nodes[leader] = with_few_files(&cluster, leader);
    let _more = crowd(&cluster, PROTOCOL).await;
    agree_behind(index).await;
}

#[tokio::test]
async fn with_all_places_taken_nodes_of_replicated_objects_tell_their_status() {
    let cluster = Cluster::made(&["--protocol", "primary-backup"]);
    let _nodes = [0, 1, 2].map(|node| with_few_files(&cluster, node));
    let _crowd = crowd(&cluster, PRIMARY_BACKUP_REGISTERS).await;
    cluster.prints(0, ["status"]);
}

#[tokio::test]
#[ignore = "slow: .ci/nightly runs it"]
async fn twenty_thousand_clients_over_few_connections_are_served_or_told_why_not() {
    let cluster = Cluster::made(&[]);
    let _nodes = cluster.serve_all();
    let client = || Client::new(&cluster.name(), cluster.addresses(), LONG).with_turn(LONG);
    let connections: [_; 8] = std::array::from_fn(|_| Arc::new(client()));
    let clients = connections.into_iter().cycle().take(20_000);
    let puts = clients.map(async |client| {
        client
            .session()
            .await?
            .put("key".into(), "value".into())
            .await
    });
    let ends = puts.collect::<JoinSet<_>>().join_all().await;
    println!("{} are served", ends.iter().flatten().count());
    assert!(ends.iter().any(Result::is_ok));
    for end in ends {
        assert!(
            matches!(end, Ok(()) | Err(CallError::NotDone { .. })),
            "{end:?}"
        );
    }
}

#[tokio::test]
#[ignore = "slow: .ci/nightly runs it"]
async fn clients_that_together_write_more_than_a_node_has_room_for_are_all_served() {
    let cluster = Cluster::made(&[]);
    let _nodes = cluster.serve_all();
    let value = Bytes::from(vec![0; VALUE_MAX]);
    let puts = std::iter::repeat_n(value, 300).map(|value| {
        let client = Arc::new(Client::new(&cluster.name(), cluster.addresses(), 5 * LONG));
        async move { client.session().await?.put("key".into(), value).await }
    });
    for end in puts.collect::<JoinSet<_>>().join_all().await {
        assert_eq!(end, Ok(()));
    }
}

#[tokio::test]
#[ignore = "slow: .ci/nightly runs it"]
async fn many_large_values_at_once_are_all_chosen() {
    let cluster = Cluster::made(&["--protocol", "paxos"]);
    let _nodes = cluster.serve_all();
    let writes = (0..200).map(async |number| {
        let client = registers::Client::new(&cluster.name(), cluster.addresses(), 5 * LONG);
        let value = Bytes::from(vec![0; registers::VALUE_MAX]);
        client.write(format!("{number}"), value).await.map(drop)
    });
    try_join_all(writes).await.unwrap();
}

/// Nothing tells such a stranger from many clients, so that it does end the sessions that were idle for longest.
#[tokio::test]
async fn a_client_is_served_after_a_stranger_with_many_ids_has_ended_its_session() {
    let cluster = Cluster::made(&[]);
    let _nodes = cluster.serve_all();
    let client = Client::new(&cluster.name(), cluster.addresses(), LONG).with_turn(LONG);
    let client = Arc::new(client);
    let mut session = client.session().await.unwrap();
    let stranger =
        Calls::<Result<Answer, Refusal>>::new(&cluster.name(), PROTOCOL, cluster.addresses());
    let deadline = (Instant::now() + LONG).into();
    let (mut opened, mut node) = (0, 0);
    while opened < Limits::default().sessions_max {
        let opens = (0..1000).map(|_| {
            let client = ClientId(fastrand::u128(..).to_le_bytes());
            stranger.ask(ProcessId(node), Operation::Open { client }, deadline)
        });
        match try_join_all(opens).await.unwrap().iter().flatten().count() {
            0 => node = (node + 1) % 3,
            more => opened += more,
        }
    }
    session.put("key".into(), "value".into()).await.unwrap();
    assert_eq!(client.get("key".into()).await, Ok(Some("value".into())));
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn snapshots_under_load_can_be_measured() {
    let rows = Value::from(measured(&[
        "--snapshots",
        "--keys",
        "10000",
        "--seconds",
        "1",
    ]));
    assert_eq!(rows[0]["snapshots"], 0.0, "{rows}");
    assert!(rows[1]["snapshots"].as_f64() >= Some(10.0), "{rows}");
    assert!(rows[1]["memory_by_data"].as_f64() > Some(1.0), "{rows}");
}

#[test]
fn a_storm_of_strangers_leaves_a_few_lines_a_second_in_the_log() {
    let cluster = Cluster::made(&[]);
    let mut node = Running::start(cluster.serve(0));
    node.says("serving");
    let begin = Instant::now();
    // One breaks off within a frame, and one is refused.
    for bytes in [&b"?"[..], b"I am no node."].into_iter().cycle().take(400) {
        let mut stranger = TcpStream::connect(cluster.addresses()[0]).unwrap();
        stranger.write_all(bytes).unwrap();
        // The node may have reset the connection.
        let _ = stranger.shutdown(Shutdown::Write);
        let _ = stranger.read(&mut [0]);
    }
    let log = node.stop();
    for kind in [": connection lost", ": connection rejected"] {
        let lines = log.matches(kind).count() as u64;
        assert!(
            (1..=1 + begin.elapsed().as_secs()).contains(&lines),
            "{log}"
        );
    }
}

#[test]
fn a_trace_that_cannot_be_written_is_reported_and_the_node_serves_on() {
    let cluster = Cluster::made(&[]);
    let _other = Running::start(cluster.serve(1));
    let mut traced = cluster.serve(0);
    traced.args(["--trace", "/dev/full"]);
    let mut traced = Running::start(traced);
    traced.says("No space left");
    cluster.prints(0, ["put", "key", "value"]);
}

#[tokio::test]
async fn a_script_learns_the_ports_of_a_cluster_which_serves_no_client_of_another() {
    let directory = tempfile::tempdir().unwrap();
    let mut command =
        quorate("cluster --port 0 --room-bytes 0 --format json --directory".split(' '));
    command.arg(directory.path());
    let mut running = Running::watch_stdout(command);
    let told: Value = serde_json::from_str(&running.line()).unwrap();
    let nodes: Vec<SocketAddr> = serde_json::from_value(told["nodes"].clone()).unwrap();
    let client = |name: &str| Client::new(name, nodes.clone(), LONG).with_turn(LONG);
    let own = client(told["cluster"].as_str().unwrap());
    assert_eq!(own.get("key".into()).await, Ok(None));
    let refused = client(&Cluster::made(&[]).name())
        .status(ProcessId(0))
        .await
        .unwrap_err();
    assert!(refused.why().contains("cluster name mismatch"), "{refused}");
    running.stop();
}

#[test]
fn extreme_time_outs_and_keys_get_true_answers() {
    let cluster = Cluster::made(&[]);
    let nodes = cluster.serve_all();
    cluster.prints(2, ["get", "key", "--timeout", "1e19"]);
    let longest = "k".repeat(KEY_MAX);
    cluster.prints(0, ["put", &longest, "value"]);
    cluster.prints(0, ["range", "--escaped", &format!("{longest}\\x00")]);
    for read in ["get", "range"] {
        cluster.prints(4, [read, &longest.repeat(2)]);
    }
    // A client cannot know that there is no leader, only that none has answered.
    for node in &nodes[1..] {
        node.child.signal(Signal::STOP);
    }
    let deadline = Instant::now() + LONG;
    while !String::from_utf8_lossy(&cluster.ask(["status"]).stdout).contains("no leader answered") {
        assert!(Instant::now() < deadline);
    }
}
