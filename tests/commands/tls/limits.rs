//! One caller cannot take the sessions or the connection slots of others.

use std::io::Write;
use std::net::TcpStream;

use futures_util::FutureExt;
use futures_util::future::join_all;
use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Limits, Origin};
use quorate_node::key_value::{Answer, Command, Operation, Refusal};
use quorate_node::transport::{Calls, Outbox, Request, Response, Speaker, TransportSettings};
use quorate_test_support::{Cluster, PATIENCE, succeeds};
use tokio::time::Instant;

use super::{Secured, until_closed};

type Reply = Result<Answer, Refusal>;

async fn ask(calls: &Calls<Reply>, operation: Operation) -> Reply {
    let deadline = Instant::now() + PATIENCE;
    calls.ask(ProcessId(0), operation, deadline).await.unwrap()
}

/// Opens a session, and returns its first command.
async fn open(calls: &Calls<Reply>, id: u128) -> Operation {
    let client = ClientId(id.to_le_bytes());
    match ask(calls, Operation::Open { client }).await {
        Ok(Answer::Opened(session)) => Operation::Execute {
            origin: Origin {
                client,
                session,
                sequence: 1,
            },
            command: Command::Delete { key: "key".into() },
        },
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_client_can_neither_use_nor_evict_the_sessions_of_another() {
    let (cluster, _running) = Cluster::secured("--nodes 1");
    cluster.does("certificate client greedy --role write");
    let [modest, greedy] =
        ["admin", "greedy"].map(|it| cluster.calls_with(Some(cluster.credentials_of(it))));
    let (of_modest, of_greedy) = (open(&modest, 0).await, open(&greedy, 1).await);
    assert_eq!(ask(&greedy, of_modest.clone()).await, Err(Refusal::Ended));
    let ids = Vec::from_iter(2..2 + Limits::default().sessions_max as u128);
    for ids in ids.chunks(512) {
        join_all(ids.iter().map(|id| open(&greedy, *id))).await;
    }
    assert_eq!(ask(&greedy, of_greedy).await, Err(Refusal::Ended));
    ask(&modest, of_modest).await.unwrap();
}

#[tokio::test]
async fn a_client_cannot_take_the_connection_slots_of_another() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    cluster.edit("connections = 1024", "connections = 8");
    cluster.does("certificate client greedy --role read");
    let _node = cluster.start(0);
    let [modest, greedy] = ["admin", "greedy"].map(|it| cluster.credentials_of(it));
    let mut operator = cluster
        .dial(Speaker::Operator, Some(&modest))
        .await
        .unwrap();
    let mut held = Vec::new();
    for speaker in [&[Speaker::Operator; 20][..], &[Speaker::Client; 2]].concat() {
        held.push(cluster.dial(speaker, Some(&greedy)).await.unwrap());
    }
    let refused = cluster.dial(Speaker::Client, Some(&greedy)).await;
    let refused = refused.unwrap_err().to_string();
    assert!(
        refused.contains("client greedy has 2 connections"),
        "{refused}"
    );
    cluster.does("put key value");
    until_closed(&mut held[0]).await;
    let requests = Outbox::new(&TransportSettings::default());
    requests
        .put(&Request {
            number: 1,
            query: Operation::Status,
        })
        .unwrap();
    tokio::select! {
        error = operator.sender.send_all(&requests) => panic!("{error}"),
        response = operator.receiver.next::<Response<Reply>>() => assert!(response.unwrap().is_some()),
    }
}

#[tokio::test]
#[ignore = "slow: .ci/nightly runs it"]
async fn a_client_at_its_quota_replaces_only_its_own_silent_connection() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    cluster.edit("connections = 1024", "connections = 4");
    cluster.does("certificate client vanishes --role read");
    let _node = cluster.start(0);
    let [other, own] = ["admin", "vanishes"].map(|it| cluster.credentials_of(it));
    let mut oldest = cluster.dial(Speaker::Client, Some(&other)).await.unwrap();
    let mut silent = cluster.dial(Speaker::Client, Some(&own)).await.unwrap();
    let replace = async { while cluster.dial(Speaker::Client, Some(&own)).await.is_err() {} };
    tokio::time::timeout(PATIENCE, replace).await.unwrap();
    until_closed(&mut silent).await;
    assert!(oldest.receiver.next::<()>().now_or_never().is_none());
}

#[tokio::test]
#[ignore = "slow: .ci/nightly runs it"]
async fn silent_clients_that_fill_the_default_quota_do_not_lock_out_a_command() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let (mut node, admin) = (cluster.start(0), cluster.credentials_of("admin"));
    let mut silent = Vec::new();
    for _ in 0..256 {
        silent.push(cluster.dial(Speaker::Client, Some(&admin)).await.unwrap());
    }
    succeeds(&mut cluster.client("put key value"));
    let warning = node.says("a new connection has taken its slot");
    assert!(warning.contains("from=127.0.0.1:"), "{warning}");
}

#[test]
fn unfinished_handshakes_keep_out_neither_peers_nor_clients() {
    let cluster = Cluster::made(&["--tls", "--nodes", "2"]);
    let mut flooded = cluster.start(0);
    let stall = |_| {
        let mut stream = TcpStream::connect(cluster.addresses()[0]).unwrap();
        // The beginning of a ClientHello.
        stream.write_all(&[22, 3, 1, 1, 0, 1]).unwrap();
        stream
    };
    let slots = TransportSettings::default().greetings_max;
    let _stalled = Vec::from_iter((0..slots + 16).map(stall));
    flooded.says("connection rejected");
    let _peer = cluster.start(1);
    cluster.does("put key value --timeout 100");
    cluster.does("check --timeout 100");
}
