//! Mistakes of a program, which must not stall it without a cause.

use std::time::Duration;

use quorate_node::state_machine::ProcessId;
use quorate_test_support::eventually;
use rustix::process::{Resource, getrlimit, setrlimit};
use tokio::runtime::{Builder, Runtime};

use super::jobs::{add, assert_fails};
use super::own_process::in_own_process;
use super::served::{Log, Served, on_both_logs};

on_both_logs! {
    a_client_reconnects_at_once_after_its_runtime_has_ended,
    a_client_does_not_wait_for_the_connections_of_an_idle_runtime,
    #[ignore = "slow: .ci/run runs it"]
    a_node_at_its_limit_of_clients_serves_its_own_program,
    a_held_value_of_the_leadership_blocks_neither_requests_nor_shutdown,
    stores_that_were_created_separately_are_reported_to_nodes_and_clients,
}

fn a_client_reconnects_at_once_after_its_runtime_has_ended(log: Log) {
    let served = Served::new(log.of(1), 1);
    // The client gives up before it would take a dead connection for a stalled one.
    let impatient = served.cluster.clone().timeout(Duration::from_secs(4));
    let client = impatient.client().unwrap();
    served.execute(add(1));
    for count in 2..5 {
        let reply = Runtime::new().unwrap().block_on(client.execute(&add(1)));
        assert_eq!(reply.unwrap().count, count);
    }
}

fn a_client_does_not_wait_for_the_connections_of_an_idle_runtime(log: Log) {
    let served = Served::new(log.of(1), 1);
    let impatient = served.cluster.clone().timeout(Duration::from_secs(4));
    let client = impatient.client().unwrap();
    served.execute(add(1));
    // Such a runtime runs its tasks only within `block_on`.
    let runtime = |_| Builder::new_current_thread().enable_all().build().unwrap();
    let runtimes = [0, 1].map(runtime);
    for count in 2..6 {
        let reply = runtimes[count % 2].block_on(client.execute(&add(1)));
        assert_eq!(reply.unwrap().count, count as u64);
    }
}

fn a_node_at_its_limit_of_clients_serves_its_own_program(log: Log) {
    in_own_process(&[], || {
        let mut files = getrlimit(Resource::Nofile);
        files.current = files.maximum;
        setrlimit(Resource::Nofile, files).unwrap();
        // The node's client gives up before a silent client could lose its slot.
        let served = Served::new(log.of(1).timeout(Duration::from_secs(4)), 1);
        let mut others = Vec::new();
        let refusal = loop {
            let client = served.cluster.client().unwrap();
            match served.run(client.query(&0)) {
                Ok(_) => others.push(client),
                Err(error) if others.len() >= 1024 => break error,
                Err(_) => {}
            }
            assert!(others.len() < 4096, "the node has no limit");
        };
        assert!(refusal.why().contains("1024"), "{refusal}");
        let own = served.nodes[&0].client();
        assert_eq!(served.run(own.execute(&add(1))).unwrap().count, 1);
    });
}

fn a_held_value_of_the_leadership_blocks_neither_requests_nor_shutdown(log: Log) {
    let mut served = Served::new(log.of(2), 2);
    served.elect(0);
    let mut leadership = served.nodes[&0].leadership();
    let held = served.run(leadership.wait_for(|it| it.leader == Some(ProcessId(0))));
    served.elect(1);
    assert_eq!(served.execute(add(1)), 1);
    served.stop(0);
    drop(held);
    eventually(|| leadership.has_changed().is_err());
    assert_eq!(leadership.borrow().leader, None);
}

fn stores_that_were_created_separately_are_reported_to_nodes_and_clients(log: Log) {
    const ADVICE: &str = "call `create` only once";
    in_own_process(&[ADVICE], || {
        let cluster = log.of(2).timeout(Duration::from_millis(500));
        let first = Served::new(cluster.clone(), 1);
        let mut second = Served::new(cluster, 0);
        second.start(1).unwrap();
        eventually(|| {
            let error = first.run(first.client.query(&0)).unwrap_err();
            error.why().contains(ADVICE)
        });
    });
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn a_node_with_an_unknown_id_says_that_it_waits_for_a_leader() {
    in_own_process(&["node 7 is not an initial node"], || {
        let served = Served::new(Log::Raft.of(1).timeout(Duration::from_secs(4)), 0);
        // No node runs, so the query lasts for its whole timeout.
        served.run(async {
            tokio::select! {
                started = served.cluster.start(ProcessId(7), &served.directory) => panic!("{started:?}"),
                reply = served.client.query(&0) => assert_fails(reply, "cannot connect"),
            }
        });
    });
}
