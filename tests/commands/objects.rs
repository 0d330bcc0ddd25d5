//! Replicated objects, as people run them: a cluster of each kind, and the experiments that compare all kinds.

use quorate_test_support::{
    Cluster, Running, eventually, fails, json_rows, quorate, succeeds, words,
};
use serde_json::Value;

fn run(cluster: &Cluster, flags: &[&str]) -> Running {
    cluster.run_with(&[flags, &["--room-bytes", "0"]].concat())
}

/// Repeats a read until it prints this, because updates reach some nodes later than others.
#[track_caller]
fn eventually_prints(cluster: &Cluster, line: &str, expected: &str) {
    eventually(|| cluster.ask(words(line)).stdout == expected.as_bytes());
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
        let cluster = Cluster::new();
        let mut running = run(&cluster, flags);
        cluster.prints(5, ["read", "greeting"]);
        cluster.does("write greeting hello --node 1");
        eventually_prints(&cluster, "read greeting --node 2", "hello\n");
        cluster.does("write greeting ahoy --node 2");
        eventually_prints(&cluster, "read greeting --node 0", "ahoy\n");
        cluster.does("status");
        fails(cluster.client("read greeting --node 3"), "has nodes 0 to 2");
        fails(
            cluster.client("add greeting ahoy"),
            "has registers and no sets",
        );
        running.stop();
        let mut running = run(&cluster, flags);
        eventually_prints(&cluster, "read greeting --node 1", "ahoy\n");
        running.stop();
    }
}

#[test]
fn sets_and_counters_are_changed_at_all_nodes_and_outlast_a_stop() {
    let flags = &["--protocol", "crdt", "--objects", "sets"];
    let cluster = Cluster::new();
    let mut running = run(&cluster, flags);
    cluster.does("add colours blue --node 0");
    cluster.does("add colours red --node 1");
    eventually_prints(&cluster, "read colours --node 2", "blue\nred\n");
    cluster.does("remove colours blue --node 2");
    running.stop();
    let mut running = run(&cluster, flags);
    eventually_prints(&cluster, "read colours --node 0", "red\n");
    fails(cluster.client("count colours"), "has sets and no counters");
    running.stop();

    let flags = &["--protocol", "crdt", "--objects", "counters"];
    let cluster = Cluster::new();
    let mut running = run(&cluster, flags);
    eventually_prints(&cluster, "read visits", "0\n");
    cluster.does("count visits --node 0");
    cluster.does("count visits 10 --node 1");
    cluster.does("count visits -3 --node 2");
    eventually_prints(&cluster, "read visits --node 0", "8\n");
    running.stop();
    let mut running = run(&cluster, flags);
    eventually_prints(&cluster, "read visits --node 1", "8\n");
    running.stop();
}

#[test]
fn a_flag_of_another_protocol_is_refused_and_so_are_quorums_that_cannot_be() {
    let cluster = Cluster::new();
    for (flags, why) in [
        (
            &["--protocol", "abd", "--reads", "any"] as &'static [&str],
            "--reads",
        ),
        (&["--quorums", "1,1"], "--protocol quorum"),
        (&["--protocol", "quorum", "--quorums", "4,1"], "use 1 to 3"),
        (&["--protocol", "causal", "--objects", "sets"], "--objects"),
    ] {
        let mut command = cluster.command();
        command.args(flags);
        fails(command, why);
    }
    let mut malformed = cluster.command();
    malformed.args(["--protocol", "quorum", "--quorums", "2"]);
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
    json_rows(succeeds(&mut bench))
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
