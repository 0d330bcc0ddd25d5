//! The stores of the `state_machine` service, as version 7 of an application has written them.

use std::path::{Path, PathBuf};

use itertools::iproduct;
use quorate_node::state_machine::{Cluster, Error, ProcessId, StateMachine};
use quorate_node::storage;
use quorate_test_support::{
    PATIENCE, Running, Text, command_of, free_addresses, status_and_text, succeeds,
};

use super::{directory, trees, unpack};
use crate::simulated_machine::journal::{Append, Journal};
use crate::upgrade::build_old;

/// [`fill`] wrote the fixtures. Those that name a release had its libraries.
const FIXTURES: [&str; 5] = [
    "state-machine-1",
    "state-machine-a4e64bba",
    "state-machine-5142b860",
    "state-machine-layouts-1",
    "state-machine-layouts-2",
];
const LOGS: [&str; 2] = ["raft", "multi-paxos"];
const NODE: ProcessId = ProcessId(0);
const VERSION: u32 = 7;
const COMMANDS: usize = 40;

fn describe(log: &str) -> Cluster<Journal> {
    describe_with(log)
}

fn describe_with<M: StateMachine>(log: &str) -> Cluster<M> {
    let cluster = match log {
        "raft" => Cluster::raft("journal", free_addresses(1)),
        _ => Cluster::multi_paxos("journal", free_addresses(1)),
    };
    cluster.unwrap().timeout(PATIENCE)
}

/// Leaves half of the commands in a snapshot, and half in the log.
async fn fill(log: &str, directory: &Path) {
    let cluster = describe(log).version(VERSION, [6]).snapshot_bytes(10_000);
    cluster.create(directory).unwrap();
    let node = cluster.start(NODE, directory).await.unwrap();
    for id in 0..COMMANDS {
        let is_long = id == COMMANDS / 2;
        let text = "x".repeat(if is_long { 20_000 } else { 1 });
        node.client().execute(&Append { id, text }).await.unwrap();
        let snapshot =
            async { while is_long && node.client().status(NODE).await.unwrap().snapshot == 0 {} };
        tokio::time::timeout(PATIENCE, snapshot).await.unwrap();
    }
    node.shutdown().await.unwrap();
}

async fn check(cluster: Cluster<Journal>, directory: &Path) {
    let node = cluster.start(NODE, directory).await.unwrap();
    let status = node.client().status(NODE).await.unwrap();
    assert!(
        0 < status.snapshot && status.snapshot + 10 < status.last,
        "{status:?}"
    );
    let next = Append {
        id: COMMANDS,
        text: String::new(),
    };
    let reply = node.client().execute(&next).await.unwrap();
    assert_eq!(reply.journal, Vec::from_iter(0..=COMMANDS));
    node.shutdown().await.unwrap();
}

/// If `QUORATE_NEW_FIXTURE` names a directory, this also writes stores for a new fixture there.
#[tokio::test]
async fn a_new_store_of_the_service_opens_whole() {
    for log in LOGS {
        let directory = directory();
        fill(log, directory.path()).await;
        check(describe(log).version(VERSION, []), directory.path()).await;
        if let Some(fixture) = std::env::var_os("QUORATE_NEW_FIXTURE") {
            fill(log, &PathBuf::from(fixture).join(log)).await;
        }
    }
}

#[tokio::test]
async fn each_fixture_of_the_service_opens_whole_for_each_compatible_version() {
    for (fixture, log) in iproduct!(FIXTURES, LOGS) {
        for (version, compatible) in [(VERSION, None), (6, None), (8, Some(VERSION))] {
            let cluster = describe(log).version(version, compatible);
            check(cluster, &unpack(fixture).path().join(log)).await;
        }
    }
}

#[tokio::test]
async fn each_fixture_of_the_service_is_refused_by_other_versions() {
    for (fixture, log) in iproduct!(FIXTURES, LOGS) {
        let fixture = unpack(fixture);
        for version in [0, 8] {
            let cluster = describe(log).version(version, []);
            let started = cluster.start(NODE, fixture.path().join(log)).await;
            let Err(Error::Store { error, .. }) = started else {
                panic!("{log}, version {version}: {started:?}");
            };
            assert!(
                matches!(
                    *error,
                    storage::Error::OtherApplication { kept: VERSION, .. }
                ),
                "{error}"
            );
        }
    }
}

#[tokio::test]
async fn stored_layouts_refuse_another_machine_and_a_store_without_them_adopts_the_first() {
    let without_layouts = "state-machine-5142b860";
    let fixtures = [
        without_layouts,
        "state-machine-layouts-1",
        "state-machine-layouts-2",
    ];
    for (fixture, log) in iproduct!(fixtures, LOGS) {
        let unpacked = unpack(fixture);
        let directory = unpacked.path().join(log);
        if fixture == without_layouts {
            check(describe(log).version(VERSION, []), &directory).await;
        }
        let other = describe_with::<trees::Forest>(log).version(VERSION, []);
        let error = other.start(NODE, directory).await.unwrap_err().to_string();
        error.assert_contains("the store has `u64`, but this program has the enum `Tree`");
    }
}

/// Each release's `trees LOG ADDRESS fill LOG` wrote its fixture.
#[tokio::test]
async fn a_store_of_a_release_opens_whole_and_only_for_its_own_types() {
    for (fixture, log) in iproduct!(["trees-8390e480", "trees-d6c4e122"], LOGS) {
        let fixture = unpack(fixture);
        let (directory, address) = (fixture.path().join(log), free_addresses(1).join(","));
        let other = match log {
            "raft" => Cluster::<Journal>::raft("trees", [&address]),
            _ => Cluster::multi_paxos("trees", [&address]),
        };
        let error = other.unwrap().start(NODE, &directory).await.unwrap_err();
        error
            .to_string()
            .assert_contains("the store has the enum `Tree`");
        let node = trees::describe(log, &address)
            .start(NODE, directory)
            .await
            .unwrap();
        assert_eq!(node.client().execute(&trees::Tree::Leaf).await, Ok(4));
        node.shutdown().await.unwrap();
    }
}

#[tokio::test]
#[ignore = "builds the released program from git history: .ci/nightly runs it"]
async fn an_older_service_stops_for_its_upgrade_and_keeps_its_deep_commands_and_its_clients() {
    // This is beyond today's limit.
    upgrade_trees("a4e64bba", "3200", false).await;
    upgrade_trees("8390e480", "3000", false).await;
}

#[tokio::test]
#[ignore = "builds the released program from git history: .ci/nightly runs it"]
async fn a_service_of_d6c4e122_is_upgraded_and_downgraded_one_node_at_a_time() {
    upgrade_trees("d6c4e122", "3000", true).await;
}

/// The release commits a tree with this many branches before the upgrade.
async fn upgrade_trees(commit: &str, branches: &str, is_rolling: bool) {
    let program = build_old(&[commit, "tests/commands/applications/trees.rs"]);
    for log in LOGS {
        let (addresses, directory) = (free_addresses(3).join(","), directory());
        let data = directory.path().to_str().unwrap();
        let old = |words: &[&str]| command_of(&program, [&[log, &addresses], words].concat());
        let plant_with_old_client = |branches| succeeds(&mut old(&["plant", branches]));
        succeeds(&mut old(&["create", data]));
        let serve = |node| Running::start_until(old(&["serve", data, node]), "serving");
        let mut old_nodes = ["0", "1", "2"].map(serve);
        assert_eq!(plant_with_old_client(branches).trim(), "1");
        let cluster = trees::describe(log, &addresses).snapshot_bytes(1000);
        let (client, mut new_nodes, mut count) = (cluster.client().unwrap(), Vec::new(), 1);
        if !is_rolling {
            old_nodes.iter_mut().for_each(Running::kill);
        }
        for (node, old_node) in (0..).zip(&mut old_nodes) {
            if is_rolling {
                old_node.kill();
                count += 1;
                assert_eq!(client.execute(&trees::Tree::Leaf).await, Ok(count));
            }
            new_nodes.push(cluster.start(ProcessId(node), data).await.unwrap());
            if is_rolling || node == 2 {
                count += 1;
                assert_eq!(plant_with_old_client("0").trim(), count.to_string());
            }
        }
        // The nodes themselves refuse what an old client does not check.
        let (status, text) = status_and_text(&mut old(&["plant", "3200"]));
        assert!(status != 0 && text.contains("3072 levels"), "{text}");
        assert_eq!(client.query(&()).await, Ok(count));
        if !is_rolling {
            continue;
        }
        let mut old_nodes = Vec::new();
        for (node, new_node) in ["0", "1", "2"].into_iter().zip(new_nodes) {
            new_node.shutdown().await.unwrap();
            count += 1;
            assert_eq!(plant_with_old_client("0").trim(), count.to_string());
            old_nodes.push(serve(node));
            count += 1;
            assert_eq!(client.execute(&trees::Tree::Leaf).await, Ok(count));
        }
    }
}
