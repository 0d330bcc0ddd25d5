//! Replicated objects, as people run them: a cluster of each kind, and the experiments that compare all kinds.

use std::process::{Command, Output};
use std::time::{Duration, Instant};

use quorate::consistency::Consistency;
use quorate_command::load::free_ports;
use serde_json::Value;
use tempfile::TempDir;

use crate::programs::{PATIENCE, Running, fails, quorate};
use crate::promises;

struct Cluster {
    directory: TempDir,
    flags: &'static [&'static str],
    port: u16,
}

impl Cluster {
    fn new(flags: &'static [&'static str]) -> Self {
        Self {
            directory: tempfile::tempdir().unwrap(),
            flags,
            port: free_ports(3),
        }
    }

    fn command(&self) -> Command {
        let mut command = quorate(["cluster", "--room-bytes", "0", "--directory"]);
        command.arg(self.directory.path().join("data"));
        command.args(["--port", &self.port.to_string()]);
        command.args(self.flags);
        command
    }

    fn run(&self) -> Running {
        let mut running = Running::start(self.command());
        running.says("3 nodes serve");
        running
    }

    fn client(&self, arguments: &str) -> Command {
        let mut command = quorate(arguments.split(' '));
        command
            .arg("--config")
            .arg(self.directory.path().join("data/cluster.toml"));
        command
    }

    fn ask(&self, arguments: &str) -> Output {
        self.client(arguments).output().unwrap()
    }

    fn does(&self, arguments: &str) {
        let output = self.ask(arguments);
        assert!(output.status.success(), "{arguments}: {output:?}");
    }

    /// Waits until a client prints this: one node hears of it later than another.
    fn comes_to_print(&self, arguments: &str, expected: &str) {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let output = self.ask(arguments);
            if output.stdout == expected.as_bytes() {
                return;
            }
            assert!(Instant::now() < deadline, "{arguments}: {output:?}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

#[test]
fn registers_of_each_kind_are_written_at_one_node_and_read_at_another_and_outlast_a_stop() {
    let kinds: [&[&str]; 8] = [
        &["--protocol", "primary-backup"],
        &["--protocol", "primary-backup", "--reads", "any"],
        &[
            "--protocol",
            "primary-backup",
            "--replication",
            "asynchronous",
        ],
        &["--protocol", "t-connected"],
        &["--protocol", "abd"],
        &["--protocol", "quorum", "--quorums", "2,1"],
        &["--protocol", "causal"],
        &["--protocol", "crdt"],
    ];
    for flags in kinds {
        let cluster = Cluster::new(flags);
        let mut running = cluster.run();
        assert_eq!(cluster.ask("read greeting").status.code(), Some(5));
        cluster.does("write greeting hello --node 1");
        cluster.comes_to_print("read greeting --node 2", "hello\n");
        cluster.does("write greeting ahoy --node 2");
        cluster.comes_to_print("read greeting --node 0", "ahoy\n");
        cluster.does("status");
        fails(cluster.client("read greeting --node 3"), "has nodes 0 to 2");
        fails(
            cluster.client("add greeting ahoy"),
            "has registers and no sets",
        );
        running.stop();
        let mut running = cluster.run();
        cluster.comes_to_print("read greeting --node 1", "ahoy\n");
        running.stop();
    }
}

#[test]
fn sets_and_counters_are_changed_at_all_nodes_and_outlast_a_stop() {
    let cluster = Cluster::new(&["--protocol", "crdt", "--objects", "sets"]);
    let mut running = cluster.run();
    cluster.does("add colours blue --node 0");
    cluster.does("add colours red --node 1");
    cluster.comes_to_print("read colours --node 2", "blue\nred\n");
    cluster.does("remove colours blue --node 2");
    running.stop();
    let mut running = cluster.run();
    cluster.comes_to_print("read colours --node 0", "red\n");
    fails(cluster.client("count colours"), "has sets and no counters");
    running.stop();

    let cluster = Cluster::new(&["--protocol", "crdt", "--objects", "counters"]);
    let mut running = cluster.run();
    cluster.comes_to_print("read visits", "0\n");
    cluster.does("count visits --node 0");
    cluster.does("count visits 10 --node 1");
    cluster.does("count visits -3 --node 2");
    cluster.comes_to_print("read visits --node 0", "8\n");
    running.stop();
    let mut running = cluster.run();
    cluster.comes_to_print("read visits --node 1", "8\n");
    running.stop();
}

#[test]
fn a_flag_of_another_protocol_is_refused_and_so_are_quorums_that_cannot_be() {
    for (flags, why) in [
        (
            &["--protocol", "abd", "--reads", "any"] as &'static [&str],
            "--reads",
        ),
        (&["--quorums", "1,1"], "--protocol quorum"),
        (&["--protocol", "quorum", "--quorums", "4,1"], "use 1 to 3"),
        (&["--protocol", "causal", "--objects", "sets"], "--objects"),
    ] {
        fails(Cluster::new(flags).command(), why);
    }
    let mut malformed = Cluster::new(&["--protocol", "quorum", "--quorums", "2"]).command();
    let output = malformed.output().unwrap();
    assert_eq!(output.status.code(), Some(2));
    let told = String::from_utf8(output.stderr).unwrap();
    assert!(told.contains("expected two numbers"), "{told}");
}

/// The lines of JSON that `quorate bench` prints with these arguments.
pub fn measured(arguments: &[&str]) -> Vec<Value> {
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let mut bench = quorate(["bench", "--format", "json", "--directory"]);
    bench.arg(directory.path().join("data")).args(arguments);
    let output = bench.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let told = String::from_utf8(output.stdout).unwrap();
    let lines = told.lines().map(serde_json::from_str);
    lines.collect::<Result<_, _>>().unwrap()
}

/// The operations that a side answers while the network is cut.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Served {
    All,
    Reads,
    /// Reads of what a node knows for good.
    Known,
    Nothing,
}

/// With network namespaces where they are allowed, and with proxies elsewhere.
#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_cut_network_shows_of_each_kind_what_the_atlas_promises_and_who_is_served() {
    assert_cut_is_as_promised(&[]);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_network_that_proxies_cut_shows_the_same() {
    assert_cut_is_as_promised(&["--network", "proxies"]);
}

fn assert_cut_is_as_promised(network: &[&str]) {
    use Served::{All, Known, Nothing, Reads};
    let linearizable = || vec![Consistency::Linearizable];
    let expected = [
        ("two-phase commit", Vec::new(), [Nothing, Nothing]),
        ("Raft", linearizable(), [All, Nothing]),
        ("Paxos", linearizable(), [All, Known]),
        ("ABD", promises::quorum("default"), [All, Nothing]),
        (
            "backups, synchronous",
            promises::primary_backup("default"),
            [Reads, Nothing],
        ),
        (
            "asynchronous",
            promises::primary_backup("asynchronous"),
            [All, Nothing],
        ),
        (
            "reads anywhere",
            promises::primary_backup("reads-anywhere"),
            [Reads, Reads],
        ),
        ("t-connected", promises::t_connected(), [All, All]),
        (
            "quorums of 2",
            promises::quorum("last-writer-wins"),
            [All, Nothing],
        ),
        ("any replica", promises::quorum("own-replica"), [All, All]),
        ("causal memory", promises::causal_memory(), [All, All]),
        (
            "register by state",
            promises::merged_registers(),
            [All, All],
        ),
    ];
    let outcomes = measured(&[&["--cut", "--seconds", "3"], network].concat());
    assert_eq!(outcomes.len(), expected.len());
    for (outcome, (kind, promises, served)) in outcomes.iter().zip(&expected) {
        assert!(
            outcome["kind"].as_str().unwrap().contains(kind),
            "{outcome}"
        );
        assert_eq!(outcome["undecided"], Value::Array(Vec::new()), "{outcome}");
        let keeps = outcome["keeps"].as_array().unwrap();
        let kept = Consistency::ALL
            .iter()
            .filter(|model| keeps.contains(&model.name().into()));
        let kept: Vec<_> = kept.collect();
        for promise in promises {
            let is_kept = kept.iter().any(|model| model.implies(*promise));
            assert!(is_kept, "{kind} does not keep {promise}: {outcome}");
        }
        // The CAP theorem: where both sides are served, the history is not linearizable.
        if *served == [All, All] {
            assert!(!kept.contains(&&Consistency::Linearizable), "{outcome}");
        }
        for (side, served) in served.iter().enumerate() {
            let counts = &outcome["sides"][side]["while_cut"];
            let [writes, reads] = ["writes", "reads"].map(|what| counts[what] != 0);
            let is_as_expected = match served {
                All => writes && reads,
                Reads => !writes && reads,
                Known => !writes,
                Nothing => !writes && !reads,
            };
            assert!(is_as_expected, "{kind}, side {side}, {served:?}: {counts}");
        }
        let agree = !outcome["agreed_after_seconds"].is_null();
        // Writes that do not know of each other are never put into one order.
        assert_eq!(agree, *kind != "causal memory", "{outcome}");
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn all_kinds_are_compared_in_one_run() {
    let measured = measured(&["--kinds", "--clients", "1", "--seconds", "0.3"]);
    // Messages of a write and of a read at a node, by the theory, with two other nodes.
    let expected = [
        ("ABD", 8.0, 4.0),
        ("quorums of 2", 4.0, 4.0),
        ("any replica", 4.0, 4.0),
        ("causal memory", 4.0, 0.0),
    ];
    for (kind, write, read) in expected {
        for (work, messages) in [("write", write), ("read", read)] {
            let mut rows = measured.iter().filter(|row| {
                row["system"].as_str().unwrap().contains(kind) && row["work"] == work
            });
            let row = rows.next().unwrap();
            let sent = row["messages_per_operation"].as_f64().unwrap();
            assert!(sent <= messages * 1.5 + 0.5, "{row}");
        }
    }
    let kinds = measured.iter().filter(|row| row["work"] == "read");
    assert_eq!(kinds.count(), 10);
}
