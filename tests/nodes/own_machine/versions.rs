//! Stores, peers and clients of an incompatible version of the application are refused.

use std::time::Duration;

use quorate::replicated_log::{Output, Request};
use quorate_node::state_machine::ProcessId;

use super::deployed::{self, Deployed, describe, propose, timers};
use super::jobs::{add, assert_fails};
use super::own_process::in_own_process;
use super::served::{self, Log, Served};

deployed::on_both_logs! {
    a_deployment_accepts_only_compatible_stores_and_clients,
    #[ignore = "slow: .ci/run runs it"]
    a_deployment_forms_no_majority_with_an_incompatible_peer,
}

served::on_both_logs! {
    the_service_accepts_only_compatible_stores_and_clients,
    #[ignore = "slow: .ci/run runs it"]
    the_service_forms_no_majority_with_an_incompatible_peer,
}

fn a_deployment_accepts_only_compatible_stores_and_clients<P: deployed::Log>() {
    let mut cluster = Deployed::<P>::alone();
    let first = cluster.deployment.clone();
    cluster.execute(add(1));
    cluster.deployment = first.clone().version(1, []);
    assert_fails(cluster.start(0), "version 0 of the application has written");
    cluster.deployment = first.clone().version(1, [0]);
    cluster.start(0).unwrap();
    assert_eq!(cluster.execute(add(1)), 2);
    cluster.deployment = first.clone().version(2, [1]);
    cluster.start(0).unwrap();
    for (version, cause) in [(0, "versions 0 and 2"), (3, "versions 2 and 3")] {
        cluster.client = first.clone().version(version, []).client().unwrap();
        assert_fails(cluster.submit(0, &propose(None, add(1))), cause);
    }
    cluster.deployment = first;
    assert_fails(cluster.start(0), "version 2 of the application has written");
}

fn the_service_accepts_only_compatible_stores_and_clients(log: Log) {
    let first = log.of(1);
    let mut served = Served::new(first.clone(), 1);
    served.execute(add(1));
    served.cluster = first.clone().version(1, []);
    assert_fails(served.start(0), "version 0 of the application has written");
    served.cluster = first.clone().version(1, [0]);
    served.start(0).unwrap();
    assert_eq!(served.execute(add(1)), 2);
    served.cluster = first.clone().version(2, [1]);
    served.start(0).unwrap();
    for (version, cause) in [(0, "versions 0 and 2"), (3, "versions 2 and 3")] {
        let client = first.clone().version(version, []).client().unwrap();
        assert_fails(served.run(client.execute(&add(1))), cause);
    }
    served.cluster = first;
    assert_fails(served.start(0), "version 2 of the application has written");
}

fn a_deployment_forms_no_majority_with_an_incompatible_peer<P: deployed::Log>() {
    in_own_process(&["versions 0 and 2"], || {
        let first = describe::<P>(2)
            .timers(timers(200))
            .timeout(Duration::from_secs(2));
        let mut cluster = Deployed::new(first.clone(), 1);
        cluster.deployment = first.clone().version(1, [0]);
        cluster.client = cluster.deployment.client().unwrap();
        cluster.start(1).unwrap();
        cluster.execute(add(1));
        cluster.deployment = first.version(2, [1]);
        cluster.start(1).unwrap();
        // This request has no response, so the nodes have its whole timeout to elect a leader.
        cluster.submit(0, &Request::TakeSnapshot).unwrap_err();
        for node in [0, 1] {
            let read = cluster.submit(node, &Request::Read(vec![(0, 0)]));
            assert!(!matches!(read, Ok(Output::Answered { .. })));
        }
    });
}

/// Upgrades node 0 until it is incompatible with the only other running node.
fn assert_needs_a_compatible_peer(mut served: Served) {
    let first = served.cluster.clone();
    let second = first.clone().version(1, [0]);
    served.cluster = second.clone();
    served.start(0).unwrap();
    assert_eq!(served.execute(add(1)), 1);
    served.cluster = first.version(2, [1]);
    served.start(0).unwrap();
    let client = second
        .clone()
        .timeout(Duration::from_secs(2))
        .client()
        .unwrap();
    assert_fails(served.run(client.query(&0)), "no effect");
    served.cluster = second;
    served.start(0).unwrap();
    assert_eq!(served.execute(add(1)), 2);
}

fn the_service_forms_no_majority_with_an_incompatible_peer(log: Log) {
    in_own_process(&["versions 0 and 2"], || {
        assert_needs_a_compatible_peer(Served::new(log.of(2), 2))
    });
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn a_roster_admits_no_incompatible_client_or_member() {
    let first = Log::Raft.of(3);
    let mut served = Served::new(first.clone(), 2);
    let new = served
        .run(served.client.replace(ProcessId(2), None))
        .unwrap();
    let roster = served.run(served.client.members()).unwrap().roster;
    served.cluster = first
        .clone()
        .roster(roster)
        .version(7, [])
        .timeout(Duration::from_secs(2));
    assert_fails(
        served.run(served.cluster.client().unwrap().query(&0)),
        "versions 0 and 7",
    );
    assert_fails(served.start(new.0), "versions 0 and 7");
    served.cluster = first;
    served.start(new.0).unwrap();
    served.elect(new.0);
    let is_replaced = || {
        served
            .run(served.client.members())
            .unwrap()
            .roster
            .is_removed(ProcessId(2))
    };
    served.write_until(is_replaced);
    served.stop(1);
    assert_needs_a_compatible_peer(served);
}
