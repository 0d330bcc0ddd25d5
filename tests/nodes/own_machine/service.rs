//! What a `state_machine::Cluster` promises its users.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use quorate::raft::Raft;
use quorate_node::state_machine::ProcessId;
use quorate_test_support::{eventually, free_address, free_addresses};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use super::deployed::Deployed;
use super::jobs::{Command, Jobs, add, assert_fails};
use super::served::{Log, Served, on_both_logs};

on_both_logs! {
    a_command_whose_reply_is_lost_is_retried_and_applied_once,
    #[ignore = "slow: .ci/run runs it"]
    local_and_remote_clients_see_one_order_while_leaders_restart,
    a_leader_without_a_majority_answers_no_query,
    a_node_takes_snapshots_by_itself_and_restarts_from_them,
    a_leader_that_shuts_down_names_no_leader_and_its_followers_report_the_next,
    a_client_whose_session_is_evicted_opens_another,
    #[ignore = "slow: .ci/run runs it"]
    a_backlog_of_tiny_commands_is_applied_once_each,
    a_panic_of_the_machine_is_the_result_of_waiting_for_its_node,
    the_store_of_a_deployment_is_refused_and_stays_usable,
    a_node_that_has_lost_its_store_does_not_start,
}

/// Forwards connections. If `loses` is set, it is cleared, and the next response is lost together
/// with its connection.
async fn proxy(listener: TcpListener, node: &str, loses: &AtomicBool) {
    loop {
        let (mut from_client, mut to_client) = listener.accept().await.unwrap().0.into_split();
        let (mut from_node, mut to_node) = TcpStream::connect(node).await.unwrap().into_split();
        let responses = async {
            let mut bytes = [0; 1024];
            while let Ok(count @ 1..) = from_node.read(&mut bytes).await {
                if loses.swap(false, SeqCst) || to_client.write_all(&bytes[..count]).await.is_err()
                {
                    break;
                }
            }
        };
        tokio::select! {
            _ = tokio::io::copy(&mut from_client, &mut to_node) => {}
            () = responses => {}
        }
    }
}

fn a_command_whose_reply_is_lost_is_retried_and_applied_once(log: Log) {
    let addresses = free_addresses(2);
    let served = Served::new(log.at(&addresses[..1]), 1);
    let client = log.at(&addresses[1..]).client().unwrap();
    let loses = AtomicBool::new(false);
    let commands = async {
        for count in 1..=4 {
            assert_eq!(client.execute(&add(1)).await.unwrap().count, count);
            assert!(!loses.swap(true, SeqCst), "no reply was lost");
        }
    };
    served.run(async {
        let listener = TcpListener::bind(&addresses[1]).await.unwrap();
        tokio::select! {
            () = proxy(listener, &addresses[0], &loses) => {}
            () = commands => {}
        }
    });
    assert_eq!(served.execute(add(1)), 5);
}

fn local_and_remote_clients_see_one_order_while_leaders_restart(log: Log) {
    let mut served = Served::new(log.of(3).snapshot_bytes(2000), 3);
    let (seen, is_over) = (
        Arc::new(AtomicU64::new(0)),
        Arc::new(AtomicBool::new(false)),
    );
    let local = served.nodes.values().map(|node| node.client());
    let clients = local.chain([&served.client; 2]).cloned().map(|client| {
        let (seen, is_over) = (Arc::clone(&seen), Arc::clone(&is_over));
        async move {
            let mut counts = Vec::new();
            while !is_over.load(SeqCst) {
                let before = seen.load(SeqCst);
                let read = client.query(&0).await.unwrap().count;
                assert!(read >= before, "a query is stale");
                let before = seen.fetch_max(read, SeqCst).max(read);
                let written = client.execute(&add(1)).await.unwrap().count;
                assert!(written > before, "a command is lost");
                seen.fetch_max(written, SeqCst);
                counts.push(written);
            }
            counts
        }
    });
    let clients = served.run(async { JoinSet::from_iter(clients) });
    for node in 0..3 {
        served.elect(node);
        served.start(node).unwrap();
        let goal = seen.load(SeqCst) + 50;
        eventually(|| seen.load(SeqCst) >= goal);
    }
    is_over.store(true, SeqCst);
    let mut counts = served.run(clients.join_all()).concat();
    counts.sort_unstable();
    assert_eq!(counts, Vec::from_iter(1..served.execute(add(1))));
}

fn a_leader_without_a_majority_answers_no_query(log: Log) {
    let mut served = Served::new(log.of(2), 2);
    served.elect(0);
    served.stop(1);
    let impatient = served.cluster.clone().timeout(Duration::from_millis(300));
    assert_fails(
        served.run(impatient.client().unwrap().query(&0)),
        "no effect",
    );
}

fn a_node_takes_snapshots_by_itself_and_restarts_from_them(log: Log) {
    let mut served = Served::new(log.of(1).snapshot_bytes(1000), 1);
    served.execute(add(2000));
    served.await_snapshot(0);
    served.execute(add(1));
    served.start(0).unwrap();
    assert_ne!(served.status(0).snapshot, 0);
    assert_eq!(
        served
            .run(served.nodes[&0].client().query(&0))
            .unwrap()
            .count,
        2
    );
}

fn a_leader_that_shuts_down_names_no_leader_and_its_followers_report_the_next(log: Log) {
    let mut served = Served::new(log.of(3), 1);
    // These never campaign by themselves, so only a transfer can make one of them the leader.
    served.cluster = served.cluster.election_timeout(Duration::from_secs(3600));
    served.start(1).unwrap();
    served.start(2).unwrap();
    let mut watches = [0, 1, 2].map(|node| served.nodes[&node].leadership());
    for watch in &mut watches {
        served
            .run(watch.wait_for(|it| it.leader == Some(ProcessId(0))))
            .unwrap();
    }
    served.execute(add(1));
    let [stopped, mut follower, _] = watches;
    served.stop(0);
    assert_eq!(stopped.borrow().leader, None);
    assert!(stopped.has_changed().is_err(), "the channel is still open");
    served
        .run(follower.wait_for(|it| it.leader > Some(ProcessId(0))))
        .unwrap();
    assert_eq!(served.execute(add(1)), 2);
}

fn a_client_whose_session_is_evicted_opens_another(log: Log) {
    let served = Served::new(log.of(1).sessions_max(1), 1);
    served.execute(add(1));
    served
        .run(served.nodes[&0].client().execute(&add(1)))
        .unwrap();
    assert_eq!(served.execute(add(1)), 3);
}

fn a_backlog_of_tiny_commands_is_applied_once_each(log: Log) {
    let mut served = Served::new(log.of(3), 2);
    let commands = (0..2000).map(|_| {
        let client = served.client.clone();
        async move { client.execute(&add(0)).await.unwrap().count }
    });
    let mut counts = served.run(async { JoinSet::from_iter(commands).join_all().await });
    served.start(2).unwrap();
    served.elect(2);
    counts.push(served.execute(add(0)));
    counts.sort_unstable();
    assert_eq!(counts, Vec::from_iter(1..=2001));
}

fn a_panic_of_the_machine_is_the_result_of_waiting_for_its_node(log: Log) {
    let mut served = Served::new(log.of(1), 1);
    let node = served.nodes.remove(&0).unwrap();
    served.run(async {
        tokio::select! {
            ended = node.wait() => assert_fails(ended, "a job has failed"),
            reply = served.client.execute(&Command::Panic) => panic!("{reply:?}"),
        }
    });
}

fn the_store_of_a_deployment_is_refused_and_stays_usable(log: Log) {
    let mut deployed = Deployed::<Raft<Jobs>>::alone();
    deployed.execute(add(1));
    deployed.servers.clear();
    let served = Served::new(log.of(1), 0);
    assert_fails(
        served.run(served.cluster.start(ProcessId(0), &deployed.directory)),
        "custom protocol",
    );
    deployed.start(0).unwrap();
    assert_eq!(deployed.execute(add(1)), 2);
}

fn a_node_that_has_lost_its_store_does_not_start(log: Log) {
    let mut served = Served::new(log.of(3), 2);
    std::fs::remove_dir_all(served.directory.path().join("node-2")).unwrap();
    assert_fails(served.start(2), "must not rejoin");
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn dead_members_are_replaced_at_the_same_address_and_at_another() {
    let mut served = Served::new(Log::Raft.of(3).version(4, []).snapshot_bytes(1000), 3);
    served.execute(add(2000));
    for (dead, address) in [(0, None), (1, Some(free_address().parse().unwrap()))] {
        served.stop(dead);
        let new = served
            .run(served.client.replace(ProcessId(dead), address))
            .unwrap();
        served.start(new.0).unwrap();
        eventually(|| {
            served
                .run(served.client.members())
                .unwrap()
                .roster
                .is_removed(ProcessId(dead))
        });
        served.elect(new.0);
    }
    served.stop(2);
    served.start(3).unwrap();
    served.client = served.cluster.client().unwrap();
    assert_eq!(served.execute(add(1)), 2);
    assert_eq!(
        served
            .run(served.nodes[&4].client().query(&0))
            .unwrap()
            .count,
        2
    );
}

#[test]
fn multi_paxos_refuses_to_replace_a_member() {
    let served = Served::new(Log::MultiPaxos.of(1), 0);
    assert_fails(
        served.run(served.client.replace(ProcessId(0), None)),
        "only Raft",
    );
}
