//! Clusters with their default timeouts, whose nodes reach each other through links of a limited rate.

use std::fs;
use std::num::NonZeroU64;
use std::process::Output;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use quorate::protocol::ProcessId;
use quorate_node::key_value::{Client, Role, Session, VALUE_MAX};
use quorate_node::links::{Condition, Link};
use quorate_node::{registers, replication};
use quorate_test_support::{Cluster, PATIENCE, eventually, quorate};
use tokio::runtime::Runtime;

use crate::linked::Linked;

const MIB: u64 = 1 << 20;
const LOGS: [&str; 2] = ["raft", "multi-paxos"];

impl Linked {
    /// Waits until a node has applied the leader's log, or `may_go_on` fails.
    fn catches_up(&self, node: usize, may_go_on: impl Fn()) {
        let last = self.leader().last;
        eventually(|| {
            may_go_on();
            self.status(node).is_some_and(|it| it.commit >= last)
        });
    }

    /// Stores `mebibytes` in a snapshot on all nodes but the last, which has never run.
    fn with_a_node_that_lacks(flags: &str, mebibytes: u64) -> Self {
        let mut linked = Self::new(flags);
        linked.settings["raft"]["snapshot-bytes"] = 1_000_000.into();
        let others = 0..linked.nodes.len() - 1;
        linked.start(others.clone());
        linked.put(mebibytes, VALUE_MAX);
        // The leader keeps no tail that is larger than its snapshot.
        linked.put(2, VALUE_MAX);
        let last = linked.leader().last;
        for node in others {
            eventually(|| {
                linked
                    .status(node)
                    .is_some_and(|it| it.snapshot >= last - 1)
            });
        }
        linked
    }

    fn ask(&self, file: &std::path::Path, line: &str) -> Output {
        let value = self.cluster.data().join("value");
        fs::write(&value, vec![b'x'; VALUE_MAX]).unwrap();
        let words = (line.split(' ')).map(|it| it.replace("LARGEST", value.to_str().unwrap()));
        let mut command = quorate(words);
        command.args(["--timeout", "60", "--config"]).arg(file);
        let output = command.output().unwrap();
        assert!(output.status.success(), "{line:.80}: {output:?}");
        output
    }
}

#[test]
fn a_restart_of_all_nodes_of_multi_paxos_sends_no_value_again() {
    let mut linked = Linked::new("multi-paxos");
    linked.start(0..3);
    linked.put(27, 36_000);
    (0..3).for_each(|node| linked.catches_up(node, || ()));
    linked.nodes.iter_mut().for_each(|node| *node = None);
    linked.limit(None, 8, 0);
    let before = linked.total();
    let sends_little = |linked: &Linked| assert!(linked.total() - before < 10 * 36_000);
    // The third node joins a leader that is already elected.
    for nodes in [0..2, 2..3] {
        linked.start(nodes.clone());
        nodes.for_each(|node| linked.catches_up(node, || sends_little(&linked)));
    }
    assert_eq!(linked.cluster.prints(0, ["get", "36000-26"]).len(), 36_001);
    sends_little(&linked);
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn a_snapshot_crosses_a_slow_link_once() {
    for protocol in LOGS {
        let mut linked = Linked::with_a_node_that_lacks(protocol, 12);
        linked.limit(Some(2), 50, 0);
        linked.start([2]);
        linked.catches_up(2, || {
            assert!(linked.received(2) < 18 * MIB, "{protocol}");
        });
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_follower_catches_up_on_a_distant_link_while_clients_write() {
    for protocol in LOGS {
        let mut linked = Linked::with_a_node_that_lacks(protocol, 24);
        linked.limit(Some(2), 100, 20);
        linked.start([2]);
        let written = std::cell::Cell::new(0);
        linked.catches_up(2, || {
            // The writes follow the bytes on the link, at a tenth of their rate.
            while written.get() < linked.received(2) / 10 {
                linked.put(1, 100_000);
                written.set(written.get() + 100_000);
            }
            let lacked = 24 * MIB + written.get();
            assert!(linked.received(2) < lacked * 3 / 2, "{protocol}");
        });
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_lagging_node_that_campaigns_first_does_not_keep_the_others_from_serving() {
    let mut linked = Linked::with_a_node_that_lacks("multi-paxos --nodes 5", 48);
    linked.limit(Some(4), 40, 0);
    // One node dies. The other three restart with longer timeouts, so that the lagging one is first.
    linked.nodes.iter_mut().for_each(|node| *node = None);
    linked.settings["raft"]["election-milliseconds"] = 3000.into();
    linked.start(1..4);
    linked.settings["raft"]["election-milliseconds"] = 300.into();
    linked.start([4]);
    linked.put(1, 10);
    assert_ne!(linked.leader().node.index(), 4);
    assert!(linked.received(4) < 48 * MIB);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_centre_of_a_star_downloads_a_snapshot_over_the_slowest_links_and_commits() {
    let mut linked = Linked::with_a_node_that_lacks("multi-paxos --nodes 4", 2);
    linked.limit(Some(3), 2, 0);
    let between_others = linked
        .links
        .iter()
        .filter(|((from, to), _)| from.max(to) < &3);
    between_others.for_each(|(_, link)| link.set(Condition::Cut));
    // A node that still led would send the snapshot itself.
    eventually(|| {
        (0..3).all(|node| {
            linked
                .status(node)
                .is_some_and(|it| it.role == Role::Candidate)
        })
    });
    let ballot = linked.status(0).unwrap().term;
    linked.start([3]);
    linked.put(1, 10);
    let leader = linked.leader();
    assert_eq!((leader.node.0, leader.keys), (3, 3));
    assert!(leader.term <= ballot + 4, "{leader:?}");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_new_leader_does_not_send_the_values_again_whose_commit_its_followers_have_missed() {
    for protocol in LOGS {
        let mut linked = Linked::new(protocol);
        linked.limit(None, 8, 0);
        linked.start(0..3);
        let (leader, client) = (linked.leader().node.index(), linked.client());
        // The commit notices queue behind the values.
        let puts = linked.runtime.spawn(async move {
            let sessions = try_join_all((0..12).map(|_| client.session())).await?;
            let put = async |mut it: Session| it.put("key".into(), vec![0; 200_000].into()).await;
            try_join_all(sessions.into_iter().map(put)).await
        });
        let others = Vec::from_iter((0..3).filter(|node| *node != leader));
        eventually(|| {
            let [Some(one), Some(other)] = [0, 1].map(|it| linked.status(others[it])) else {
                return false;
            };
            one.last == other.last
                && one.last.min(other.last) >= one.commit.max(other.commit) + 4
                && linked.received(others[0]) > 800_000
        });
        puts.abort();
        for (_, link) in linked.links.iter().filter(|((from, _), _)| *from == leader) {
            link.set(Condition::Cut);
        }
        linked.nodes[leader] = None;
        linked.put(1, 10);
        let between =
            [(others[0], others[1]), (others[1], others[0])].map(|it| linked.links[&it].bytes());
        assert!(between[0] + between[1] < 500_000, "{protocol}: {between:?}");
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_largest_value_crosses_the_slowest_link_once_and_deposes_no_leader() {
    for protocol in LOGS {
        let mut linked = Linked::new(protocol);
        linked.limit(None, 2, 0);
        // The leader needs its only follower.
        linked.start(0..2);
        linked.put(1, 10);
        let before = linked.leader();
        linked.put(1, VALUE_MAX);
        assert_eq!(linked.leader().term, before.term, "{protocol}");
        assert!(linked.total() < MIB * 3 / 2, "{protocol}");
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_dead_leader_is_replaced_while_its_last_message_is_still_arriving() {
    for protocol in LOGS {
        let mut linked = Linked::new(protocol);
        linked.limit(None, 2, 0);
        linked.start(0..3);
        let (leader, client) = (linked.leader().node.index(), linked.client());
        let put = linked.runtime.spawn(async move {
            let mut session = client.session().await.unwrap();
            session.put("key".into(), vec![0; VALUE_MAX].into()).await
        });
        eventually(|| linked.total() > MIB / 8);
        put.abort();
        linked.nodes[leader] = None;
        linked.put(1, 10);
        assert!(linked.total() < 2 * MIB, "{protocol}");
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_client_on_the_slowest_link_writes_swaps_and_reads_the_largest_value() {
    let mut linked = Linked::new("raft --nodes 1");
    linked.start([0]);
    let link = linked
        .runtime
        .block_on(Link::to(linked.addresses[0]))
        .unwrap();
    link.limit(NonZeroU64::new(250_000));
    let client = Arc::new(Client::new(
        &linked.cluster.name(),
        [link.address],
        Duration::from_secs(20),
    ));
    let (key, value) = (
        bytes::Bytes::new(),
        Some(bytes::Bytes::from(vec![0; VALUE_MAX])),
    );
    linked.runtime.block_on(async {
        let mut session = client.session().await.unwrap();
        session
            .put(key.clone(), value.clone().unwrap())
            .await
            .unwrap();
        assert_eq!(client.get(key.clone()).await.unwrap(), value);
        let swap = session.compare_and_swap(key, value.clone(), value);
        assert!(swap.await.unwrap());
    });
    assert!(link.bytes() < 4 * MIB);
}

/// Writes the largest value through the slowest links, and reads it at another node. No link may
/// carry more than `copies` of it.
fn serves_the_largest_value(flags: &str, copies: u64) {
    let mut linked = Linked::new(flags);
    linked.limit(None, 2, 0);
    linked.start(0..3);
    let file = linked.cluster.file();
    let at = |node| match flags {
        "paxos" => String::new(),
        _ => format!(" --node {node}"),
    };
    linked.ask(&file, &format!("write small 1{}", at(0)));
    linked.ask(&file, &format!("write large --from LARGEST{}", at(0)));
    eventually(|| (1..3).all(|node| linked.received(node) > MIB));
    // These queue behind all copies.
    for node in 0..3 {
        let (name, next) = (format!("after-{node}"), at((node + 1) % 3));
        linked.ask(&file, &format!("write {name} 1{}", at(node)));
        let mut read = quorate(format!("read {name}{next} --config").split(' '));
        read.arg(&file);
        eventually(|| read.output().unwrap().stdout == b"1\n");
    }
    let most = linked.links.values().map(Link::bytes).max().unwrap();
    assert!(most < copies * MIB + MIB / 2, "{flags}: {most} bytes");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn no_service_resends_a_value_that_is_still_on_its_way() {
    // Paxos has the value in Accept, in Accepted and in the decision.
    let services = [
        ("paxos", 3),
        ("primary-backup", 1),
        ("t-connected", 1),
        ("abd", 1),
        ("quorum --quorums 1,1", 1),
        ("causal", 1),
        ("crdt", 1),
    ];
    std::thread::scope(|scope| {
        for (flags, copies) in services {
            scope.spawn(move || serves_the_largest_value(flags, copies));
        }
    });
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn no_service_resends_a_backlog_of_small_values() {
    const WRITES: u64 = 3000;
    const BYTES: usize = 200;
    let services = [
        (
            "primary-backup --replication asynchronous",
            replication::PRIMARY_BACKUP_REGISTERS,
        ),
        ("quorum --quorums 1,1", replication::QUORUM_REGISTERS),
        ("causal", replication::CAUSAL_REGISTERS),
        ("crdt", replication::MERGED_REGISTERS),
    ];
    for (flags, protocol) in services {
        let mut linked = Linked::new(flags);
        linked.limit(None, 2, 0);
        linked.start(0..3);
        let (name, nodes) = (linked.cluster.name(), linked.addresses.clone());
        let at = |node| {
            replication::Client::<replication::Registers>::new(
                &name,
                protocol,
                nodes.clone(),
                ProcessId(node),
                PATIENCE,
            )
        };
        let (writer, reader) = (at(0), at(1));
        let write = async |first: u64| {
            for key in (first..WRITES).step_by(10) {
                writer
                    .write(key.to_string(), vec![0; BYTES].into())
                    .await
                    .unwrap();
            }
        };
        linked.runtime.block_on(join_all((0..10).map(write)));
        let (link, lacked) = (&linked.links[&(0, 1)], WRITES * (BYTES as u64 + 20));
        linked
            .runtime
            .block_on(writer.write("last".into(), "1".into()))
            .unwrap();
        eventually(|| {
            assert!(link.bytes() < lacked * 3 / 2, "{flags}");
            link.bytes() > WRITES * BYTES as u64
                && linked
                    .runtime
                    .block_on(reader.read("last".into()))
                    .unwrap()
                    .is_some()
        });
    }
}

#[test]
fn a_restarted_backup_closes_its_gap_while_clients_write() {
    let cluster = Cluster::made(&[
        "--protocol",
        "primary-backup",
        "--replication",
        "asynchronous",
        "--reads",
        "any",
    ]);
    let _others = [0, 2].map(|node| cluster.start(node));
    let at = |node| {
        let protocol = replication::PRIMARY_BACKUP_REGISTERS;
        let patience = Duration::from_secs(20);
        replication::Client::<replication::Registers>::new(
            &cluster.name(),
            protocol,
            cluster.addresses(),
            ProcessId(node),
            patience,
        )
    };
    let (writer, reader) = (at(0), at(1));
    Runtime::new().unwrap().block_on(async {
        for key in ["a", "b", "c"] {
            writer.write(key.into(), "1".into()).await.unwrap();
        }
        let write_forever = async {
            loop {
                writer.write("d".into(), "1".into()).await.unwrap();
            }
        };
        let _backup = cluster.start(1);
        let read = async { while reader.read("c".into()).await.unwrap().is_none() {} };
        tokio::select! {
            () = read => {}
            never = write_forever => never,
        }
    });
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_largest_transfer_commits_over_the_slowest_link() {
    use quorate::ledger::Change;
    use quorate_node::ledger::{self, ACCOUNT_MAX, CHANGES_MAX};
    for flags in [
        "two-phase-commit",
        "three-phase-commit --assume-synchronous",
    ] {
        let mut linked = Linked::new(&format!("{flags} --nodes 2"));
        linked.limit(None, 2, 0);
        linked.start([1, 0]);
        let protocol = format!(
            "{} ledger",
            flags
                .split(' ')
                .next()
                .unwrap()
                .replace("-commit", " commit")
        );
        let client = ledger::Client::new(
            &linked.cluster.name(),
            &protocol,
            linked.addresses.clone(),
            PATIENCE,
        );
        let changes = (0..CHANGES_MAX).map(|number| Change {
            account: format!("{number:0ACCOUNT_MAX$}"),
            by: 1,
        });
        let outcome = linked.runtime.block_on(client.transfer(changes.collect()));
        assert_eq!(outcome, Ok(()), "{flags}");
        assert!(linked.total() < MIB * 3 / 2, "{flags}");
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn distant_registers_refuse_no_write_of_a_burst() {
    let mut linked = Linked::new("paxos");
    linked.limit(None, 0, 50);
    linked.start(0..3);
    let (name, first) = (linked.cluster.name(), linked.addresses[0]);
    // Unlike a client, these calls do not retry.
    let calls = quorate_node::transport::Calls::new(&name, registers::PROTOCOL, [first]);
    let write = async |number: usize| {
        let (name, value) = (number.to_string(), "value".into());
        let (write, deadline) = (
            registers::Operation::Write { name, value },
            tokio::time::Instant::now() + PATIENCE,
        );
        calls.ask(ProcessId(0), write, deadline).await.unwrap()
    };
    linked.runtime.block_on(write(0));
    let answers: Vec<registers::Answer> = linked.runtime.block_on(join_all((1..=300).map(write)));
    assert_eq!(
        answers
            .iter()
            .filter(|it| **it == registers::Answer::Full)
            .count(),
        0
    );
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn rival_writers_of_a_register_agree_over_distant_or_slow_links() {
    for (megabits, delay, bytes) in [(0, 100, 10), (2, 0, 200_000)] {
        let mut linked = Linked::new("paxos");
        linked.limit(None, megabits, delay);
        linked.start(0..3);
        let (name, nodes) = (linked.cluster.name(), linked.addresses.clone());
        let calls = quorate_node::transport::Calls::new(&name, registers::PROTOCOL, nodes);
        for name in ["a", "b", "c"] {
            let write = |node: u8| {
                let (name, value) = (name.to_owned(), vec![node; bytes].into());
                let deadline = tokio::time::Instant::now() + PATIENCE;
                calls.ask(
                    ProcessId(node.into()),
                    registers::Operation::Write { name, value },
                    deadline,
                )
            };
            let answers: Vec<registers::Answer> = linked
                .runtime
                .block_on(try_join_all((0..3).map(write)))
                .unwrap();
            assert!(matches!(answers[0], registers::Answer::Holds(Some(_))));
            assert!(answers.iter().all(|it| *it == answers[0]));
        }
    }
}
