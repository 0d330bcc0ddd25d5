//! `quorate`, as whoever runs it does.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::fd::OwnedFd;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixDatagram;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use quorate_node::key_value::Client;
use quorate_node::transport::CallError;
use quorate_test_support::{
    Cluster, PATIENCE, Running, Text, assert_matches, fails, in_shell, quorate, serve,
};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

#[test]
fn a_cluster_starts_with_one_command_serves_and_keeps_what_it_has_over_a_stop() {
    let cluster = Cluster::new();
    let mut running = cluster.run();
    assert_eq!(cluster.prints(0, ["put", "greeting", "hello"]), "");
    assert_eq!(cluster.prints(0, ["get", "greeting"]), "hello\n");
    assert_eq!(cluster.prints(5, ["get", "nothing"]), "");
    let swap = [
        "cas",
        "greeting",
        "--expected",
        "hello",
        "--new",
        "good day",
    ];
    cluster.prints(0, swap);
    cluster.prints(6, swap);
    cluster.prints(0, ["cas", "other", "--new", "new"]);
    assert_eq!(
        cluster.prints(0, ["range"]),
        "greeting\tgood day\nother\tnew\n"
    );
    assert_eq!(cluster.prints(0, ["range", "h", "z"]), "other\tnew\n");
    cluster.prints(0, ["delete", "other"]);
    cluster.prints(5, ["delete", "other"]);
    let status = cluster.prints(0, ["status"]);
    assert_eq!(status.matches("leader ").count(), 1, "{status}");
    assert_eq!(status.matches("follower ").count(), 2, "{status}");
    running.stop();
    for (flag, value) in [("--protocol", "paxos"), ("--nodes", "5"), ("--port", "1")] {
        let mut other = quorate(["cluster", flag, value, "--directory"]);
        other.arg(cluster.data());
        fails(other, flag);
    }
    let mut running = cluster.run();
    assert_eq!(cluster.prints(0, ["range"]), "greeting\tgood day\n");
    running.stop();
}

/// Otherwise one's line may be cut by another's. Each write to this standard error is a datagram.
#[test]
fn a_cluster_and_its_nodes_write_whole_lines() {
    let cluster = Cluster::new();
    let (ours, its) = UnixDatagram::pair().unwrap();
    ours.set_read_timeout(Some(PATIENCE)).unwrap();
    let mut command = cluster.command();
    let mut child = command.stderr(OwnedFd::from(its)).spawn().unwrap();
    let mut bytes = [0; 4096];
    let mut writes = std::iter::from_fn(|| {
        let length = ours.recv(&mut bytes).ok()?;
        Some(String::from_utf8_lossy(&bytes[..length]).into_owned())
    });
    let last = writes.find(|write| !write.ends_with('\n') || write.contains("nodes serve clients"));
    child.kill().unwrap();
    child.wait().unwrap();
    let last = last.expect("it serves in time");
    assert!(last.starts_with("3 nodes serve"), "{last:?}");
}

/// A cluster starts its nodes so, and restarts only one that has ended.
#[test]
fn a_node_that_stops_or_fails_does_not_wait_for_the_end_of_its_input() {
    let cluster = Cluster::new();
    cluster.run_with(&["--room-bytes", "0"]).stop();
    let serve = |node| {
        let mut command = cluster.serve(node);
        command.arg("--stop-at-end-of-input");
        command
    };
    let mut others = [1, 2].map(|node| Running::start(serve(node)));
    // Its file cannot grow beyond 4 MiB, in blocks of 512 bytes.
    let mut failing = Running::start(in_shell("trap '' XFSZ; ulimit -f 8192", &serve(0)));
    failing.says("connected");
    let value = "x".repeat(100_000);
    for key in 0..100 {
        cluster.prints(0, ["put", &key.to_string(), &value]);
    }
    let (status, told) = failing.ends();
    assert_eq!(status.code(), Some(1), "{told}");
    assert!(told.contains("File too large"), "{told}");
    others[0].stop();
}

#[test]
#[cfg(target_os = "linux")]
fn nodes_of_a_cluster_that_are_killed_are_restarted() {
    let cluster = Cluster::new();
    let mut running = cluster.run();
    cluster.prints(0, ["put", "key", "value"]);
    let parent = running.child.id();
    let children = fs::read_to_string(format!("/proc/{parent}/task/{parent}/children")).unwrap();
    let children: Vec<_> = children.split_whitespace().collect();
    assert_eq!(children.len(), 3);
    for child in children {
        let killed = Pid::from_raw(child.parse().unwrap()).unwrap();
        kill_process(killed, Signal::KILL).unwrap();
        running.says("restarting in");
    }
    assert_eq!(cluster.prints(0, ["get", "key"]), "value\n");
    running.stop();
}

/// One node writes its log to a pipe that nobody reads, one to a device that is full, and one has no standard error.
#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn nodes_whose_log_cannot_be_written_serve_on_and_count_the_dropped_lines() {
    let cluster = Cluster::new();
    cluster.run().stop();
    let full = in_shell("exec 2> /dev/full", &cluster.serve(2));
    let closed = in_shell("exec 2>&-", &cluster.serve(1));
    let mut nodes = [cluster.serve(0), closed, full].map(|mut command| {
        command.env("RUST_LOG", "debug");
        Running::start(command)
    });
    cluster.prints(0, ["put", "key", "value"]);
    let has_dropped = |node| {
        let metrics = cluster.prometheus(node, "/metrics");
        let mut lines = metrics.lines();
        let dropped = lines.find_map(|line| line.strip_prefix("quorate_log_lines_dropped_total "));
        dropped.is_some_and(|dropped| dropped != "0")
    };
    // At this level, the log has a line about each stranger. Nobody reads those of node 0.
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        assert!(Instant::now() < deadline, "no line is counted as dropped");
        let addresses = cluster.addresses().into_iter().cycle().take(300);
        let strangers = addresses.map(|address| {
            let mut stranger = TcpStream::connect(address)?;
            stranger.write_all(b"I am no node of this cluster.")?;
            // The node may reset the connection.
            let _ = stranger.read(&mut [0]);
            std::io::Result::Ok(())
        });
        // A node may not listen yet.
        if strangers.flatten().count() == 300 && has_dropped(0) && has_dropped(2) {
            break;
        }
    }
    cluster.prints(0, ["put", "key", "other"]);
    for node in &mut nodes {
        assert_eq!(node.child.try_wait().unwrap(), None);
    }
}

#[test]
fn a_log_in_json_says_which_node_speaks() {
    let cluster = Cluster::new();
    cluster.run().stop();
    let mut command = cluster.serve(1);
    command.args(["--log-format", "json"]);
    let line = Running::start(command).says("serving");
    let line: Value = serde_json::from_str(&line).unwrap();
    assert_eq!(line["span"]["number"], 1, "{line}");
}

#[test]
fn a_value_of_any_bytes_a_shell_can_give_comes_back_as_it_was() {
    let cluster = Cluster::new();
    let _running = cluster.run();
    for value in ["", " ", "ü\n\t", "-"] {
        cluster.prints(0, ["put", "key", value]);
        assert_eq!(cluster.prints(0, ["get", "key"]), format!("{value}\n"));
    }
    let long = "x".repeat(100_000);
    cluster.prints(0, ["put", "long", &long]);
    assert_eq!(cluster.prints(0, ["get", "long"]), format!("{long}\n"));
    let output = cluster.ask(["put", &long, ""]);
    assert_eq!(output.status.code(), Some(4));
    let told = String::from_utf8(output.stderr).unwrap();
    assert!(told.contains("has no effect"), "{told}");
}

#[test]
fn metrics_are_told_though_others_connect_there_and_ask_nothing() {
    let cluster = Cluster::new();
    let _running = cluster.run();
    let address = cluster.address(3);
    let _silent: Vec<_> = (0..20)
        .map(|_| TcpStream::connect(address).unwrap())
        .collect();
    let answer = cluster.prometheus(0, "/metrics");
    assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    answer.assert_contains_all(&["content-type: text/plain", "quorate_raft_term"]);
    let answer = cluster.prometheus(0, "/");
    assert!(answer.starts_with("HTTP/1.1 404"), "{answer}");
}

#[test]
fn registers_and_outcomes_that_are_never_forgotten_are_counted() {
    for (flags, command, metric) in [
        (&["paxos"][..], "write", "registers"),
        (
            &["three-phase-commit", "--assume-synchronous"],
            "deposit",
            "transactions_remembered",
        ),
    ] {
        let cluster = Cluster::new();
        let _running = cluster.run_with(&[&["--room-bytes", "0", "--protocol"], flags].concat());
        for name in ["a", "b", "c"] {
            cluster.prints(0, [command, name, "1"]);
        }
        let line = format!("quorate_{metric} 3\n");
        let deadline = Instant::now() + Duration::from_secs(60);
        while !(0..3).any(|node| cluster.prometheus(node, "/metrics").contains(&line)) {
            assert!(Instant::now() < deadline, "no node says {line}");
        }
    }
}

#[test]
fn nodes_tell_prometheus_how_they_are() {
    let cluster = Cluster::new();
    let _running = cluster.run();
    cluster.prints(0, ["put", "key", "value"]);
    let mut leaders = 0;
    for node in 0..3 {
        let answer = cluster.prometheus(node, "/metrics");
        for name in [
            "raft_leads",
            "raft_term",
            "raft_commit_index",
            "raft_last_index",
            "sync_seconds",
            "batch_records",
            "records_pending",
            "requests_waiting",
            "messages_dropped",
            "map_hash",
            "turn_seconds",
        ] {
            assert!(
                answer.contains(&format!("quorate_{name}")),
                "{name}: {answer}"
            );
        }
        if answer.contains("quorate_raft_leads 1") {
            leaders += 1;
            answer.assert_contains("quorate_request_seconds{quantile");
        }
    }
    assert_eq!(leaders, 1);
}

#[test]
fn what_was_acknowledged_is_there_when_all_nodes_were_killed_and_started_by_themselves() {
    let cluster = Cluster::new();
    cluster.run().stop();
    for round in 0..3 {
        let mut running = cluster.serve_all();
        if round > 0 {
            let value = format!("{}\n", round - 1);
            assert_eq!(cluster.prints(0, ["get", "key"]), value);
        }
        cluster.prints(0, ["put", "key", &round.to_string()]);
        for node in &running {
            node.child.signal(Signal::KILL);
        }
        for node in &mut running {
            node.child.wait().unwrap();
        }
    }
}

#[test]
fn one_node_of_three_may_be_down_and_two_may_not() {
    let cluster = Cluster::new();
    cluster.run().stop();
    let mut running = cluster.serve_all();
    drop(running.pop());
    cluster.prints(0, ["put", "key", "value"]);
    assert_eq!(cluster.prints(0, ["get", "key"]), "value\n");
    drop(running.pop());
    cluster.prints(4, ["get", "key", "--timeout", "1"]);
    drop(running);
    let output = cluster.ask(["put", "key", "other", "--timeout", "0.3"]);
    assert_eq!(output.status.code(), Some(4), "{output:?}");
    let told = String::from_utf8(output.stderr).unwrap();
    assert!(told.contains("has no effect"), "{told}");
}

#[tokio::test]
async fn a_write_that_was_asked_for_and_not_answered_has_an_unknown_outcome() {
    let cluster = Cluster::new();
    cluster.run().stop();
    let running = cluster.serve_all();
    let client = Client::new(&cluster.name(), cluster.addresses(), Duration::from_secs(3));
    let client = Arc::new(client.with_turn(Duration::from_millis(500)));
    let mut session = client.session().await.unwrap();
    session.put("key".into(), "before".into()).await.unwrap();
    running
        .iter()
        .for_each(|node| node.child.signal(Signal::STOP));
    let outcome = session.put("key".into(), "after".into()).await;
    assert_matches!(outcome, Err(CallError::Unknown { .. }));
    running
        .iter()
        .for_each(|node| node.child.signal(Signal::CONT));
    let value = client.get("key".into()).await.unwrap().unwrap();
    assert!(value == "before" || value == "after", "{value:?}");
}

#[test]
fn only_their_owner_can_read_the_data_of_nodes() {
    let cluster = Cluster::new();
    cluster.run().stop();
    let node = cluster.data().join("node-0");
    for (path, expected) in [
        (cluster.data(), 0o700),
        (cluster.file(), 0o600),
        (node.clone(), 0o700),
        (node.join("quorate.redb"), 0o600),
        (node.join("quorate.wal"), 0o600),
    ] {
        let mode = fs::metadata(&path).unwrap().permissions().mode() & 0o777;
        assert_eq!(mode, expected, "{}: {mode:o}", path.display());
    }
}

#[test]
fn a_trace_has_each_step_as_a_line_of_json() {
    let cluster = Cluster::new();
    cluster.run().stop();
    let trace = cluster.path("trace");
    let _others = [1, 2].map(|node| Running::start(cluster.serve(node)));
    // A restart adds to the trace.
    for value in ["value", "other"] {
        let mut command = cluster.serve(0);
        command.arg("--trace").arg(&trace);
        let mut traced = Running::start_until(command, "serving");
        cluster.prints(0, ["put", "key", value]);
        traced.stop();
    }
    let trace = fs::read_to_string(trace).unwrap();
    let lines: Vec<Value> = trace
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    assert!(lines[0]["input"]["Start"].is_array(), "{}", lines[0]);
    let starts = lines
        .iter()
        .filter(|line| line["input"]["Start"].is_array());
    assert_eq!(starts.count(), 2);
    assert!(lines.iter().all(|line| line["process"] == 0));
    assert!(lines.iter().any(|line| line["durable"].is_u64()));
}

#[test]
fn a_file_that_is_none_of_a_cluster_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("cluster.toml");
    let get = || {
        let mut command = quorate(["get", "key", "--config"]);
        command.arg(&file);
        command
    };
    fails(get(), "choose one with --config FILE");
    for (text, why) in [
        ("name = 1", "name"),
        ("name = \"a\"\nnodes = []", "at least one node"),
        ("name = \"a\"\nnodes = [\"here\"]", "nodes"),
        (
            "name = \"a\"\nnodes = [\"127.0.0.1:1\"]\ncolour = 1",
            "colour",
        ),
        (
            "name = \"a\"\nnodes = [\"127.0.0.1:1\", \"127.0.0.1:1\"]",
            "appears twice",
        ),
        (
            "name = \"a\"\nnodes = [\"127.0.0.1:1\"]\nmetrics = [\"127.0.0.1:2\", \"127.0.0.1:3\"]",
            "one address per node",
        ),
        (
            "name = \"a\"\nnodes = [\"127.0.0.1:1\"]\ndisks = [\"1\", \"2\"]",
            "one entry per node",
        ),
        (
            "name = \"a\"\nnodes = [\"127.0.0.1:1\"]\n[raft]\nelection-milliseconds = 60",
            "twice heartbeat",
        ),
    ] {
        fs::write(&file, text).unwrap();
        fails(get(), why);
    }
    fs::write(&file, [0xff, 0xfe]).unwrap();
    fails(get(), "choose one with --config FILE");
    // The limit on memory ends a program that reads on.
    let endless = quorate(["get", "key", "--config", "/dev/zero"]);
    fails(
        in_shell("ulimit -v 2000000", &endless),
        "the file is longer than",
    );
}

#[test]
fn names_in_a_cluster_file_and_in_flags_may_have_any_letter_case() {
    let cluster = Cluster::made(&["--protocol", "Raft"]);
    cluster.edit("\"raft\"", "\"RAFT\"");
    cluster.edit("\"primary\"", "\"Primary\"");
    cluster.edit("\"synchronous\"", "\"SYNCHRONOUS\"");
    cluster.edit("\"registers\"", "\"Registers\"");
    let mut running = cluster.run();
    cluster.prints(0, ["put", "key", "value"]);
    cluster.prints(0, ["status", "--format", "JSON"]);
    running.stop();

    let get = || {
        let mut command = quorate(["get", "key", "--config"]);
        command.arg(cluster.file());
        command
    };
    // The mode is accepted, so the client goes on to its certificate.
    let text = fs::read_to_string(cluster.file()).unwrap();
    fs::write(cluster.file(), format!("{text}\n[tls]\nmode = 'REQUIRE'")).unwrap();
    fails(get(), ".pem");
    cluster.edit("\"RAFT\"", "\"RUFT\"");
    fails(get(), "expected one of `raft`");
}

#[test]
fn an_error_of_a_cluster_file_names_the_line() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("cluster.toml");
    let begin = "name = \"a\"\nnodes = [\"127.0.0.1:1\", \"127.0.0.1:2\"]";
    for (text, line) in [
        ("name = \"a\"\nnodes = [\"here\"]".to_owned(), "line 2"),
        (format!("{begin}\nnodes = []"), "line 3"),
        ("name = \"a\"\n\n# None.\nnodes = []".to_owned(), "line 4"),
        (
            "name = \"a\"\nnodes = [\"db-1.example:1\"]".to_owned(),
            "line 2: db-1.example:1 can be reached from other machines",
        ),
        (
            format!("{begin}\n\n[raft]\nsnapshot-bytes = 1\nheartbeat-milliseconds = 0"),
            "line 6: heartbeat-milliseconds is 0",
        ),
        (
            format!("{begin}\nclients = {{ connections = 0 }}"),
            "line 3: connections is 0",
        ),
        (
            format!("protocol = \"three-phase-commit\"\n{begin}"),
            "line 1: three-phase commit is atomic only if",
        ),
        // The default of the one does not fit the other, which is there.
        (
            format!("{begin}\n[raft]\nheartbeat-milliseconds = 200"),
            "cluster.toml: election-milliseconds is less",
        ),
    ] {
        fs::write(&file, text).unwrap();
        let mut command = quorate(["get", "key", "--config"]);
        command.arg(&file);
        fails(command, line);
    }
}

#[test]
fn nodes_find_each_other_by_the_names_of_their_machines() {
    let cluster = Cluster::new();
    cluster.run().stop();
    let text = fs::read_to_string(cluster.file()).unwrap();
    fs::write(cluster.file(), text.replace("127.0.0.1", "localhost")).unwrap();
    let mut running = cluster.run();
    cluster.prints(0, ["put", "key", "value"]);
    assert!(cluster.prints(0, ["status"]).contains("localhost:"));
    running.stop();
}

#[test]
fn a_node_is_not_started_on_what_is_not_its_own() {
    let cluster = Cluster::new();
    cluster.run().stop();
    let (file, data) = (cluster.file(), cluster.data());
    let empty = cluster.path("empty");
    fs::create_dir(&empty).unwrap();
    fails(serve(&file, 7, &empty), "there is no node 7");
    fails(serve(&file, 0, &empty), "the directory has no store");
    fails(
        serve(&file, 0, &data.join("node-1")),
        "the data belongs to node 1",
    );
    let mut again = cluster.serve(0);
    again.arg("--new");
    fails(
        again,
        "this is not the store that the cluster file lists for node 0",
    );
    let mut running = Running::start_until(cluster.serve(0), "serving");
    fails(cluster.serve(0), "in use");
    running.stop();
    // Another cluster's, at the same addresses.
    let text = fs::read_to_string(&file).unwrap();
    let other = cluster.path("other.toml");
    let name = cluster.name();
    fs::write(&other, text.replace(&name, "other")).unwrap();
    fails(
        serve(&other, 0, &data.join("node-0")),
        &format!("of cluster {name:?}"),
    );
    // Addresses that others reach, without saying so.
    fs::write(&other, text.replace("127.0.0.1", "0.0.0.0")).unwrap();
    fails(serve(&other, 0, &data.join("node-0")), "allow-remote");
}

#[test]
fn a_directory_in_which_another_command_makes_a_cluster_is_left_alone() {
    let cluster = Cluster::new();
    fs::create_dir(cluster.data()).unwrap();
    let mark = fs::File::create(cluster.data().join("cluster.toml.unfinished")).unwrap();
    let name = "unfinished-0123456789abcdef";
    std::io::Write::write_all(&mut &mark, name.as_bytes()).unwrap();
    let node = cluster.data().join(name).join("node-0");
    fs::create_dir_all(&node).unwrap();
    mark.lock().unwrap();
    fails(
        cluster.command(),
        "another command is creating a cluster there",
    );
    assert!(node.exists());
    // That command has come to an end, and left this.
    drop(mark);
    cluster.run().stop();
}

#[test]
fn a_node_that_others_may_reach_says_so_each_time() {
    let cluster = Cluster::new();
    cluster.run().stop();
    let text = fs::read_to_string(cluster.file()).unwrap();
    let open = text.replace("allow-remote = false", "allow-remote = true");
    assert_ne!(text, open);
    fs::write(cluster.file(), open).unwrap();
    for _ in 0..2 {
        Running::start(cluster.serve(0)).says("nothing is encrypted or authenticated");
    }
}

/// The data of a replaced disk has the same node, cluster and protocol: it is known by its incarnation.
#[test]
fn a_node_is_not_started_on_a_disk_that_replaces_its_own() {
    let (cluster, other) = (Cluster::new(), Cluster::new());
    cluster.run_with(&["--room-bytes", "0"]).stop();
    other.run_with(&["--room-bytes", "0"]).stop();
    // Two clusters that the same command has made have different names.
    let (of_other, own) = (other.data().join("node-0"), cluster.data().join("node-0"));
    for (file, data) in [(cluster.file(), &of_other), (other.file(), &own)] {
        fails(
            serve(&file, 0, data),
            "the data belongs to node 0 of cluster",
        );
    }
    let text = fs::read_to_string(cluster.file()).unwrap();
    let disks = text
        .lines()
        .find(|line| line.starts_with("disks = "))
        .unwrap();
    // A file that names another disk of this node, and one that names another disk of another.
    for (place, why) in [
        (
            1,
            "this is not the store that the cluster file lists for node 0",
        ),
        (5, "lists different `disks` than when this node first ran"),
    ] {
        let disk = disks.split('"').nth(place).unwrap();
        let altered = cluster.path("altered.toml");
        fs::write(&altered, text.replace(disk, "0")).unwrap();
        fails(serve(&altered, 0, &own), why);
    }

    // A new disk, by a file without names: the other nodes refuse it, so that it elects no leader.
    let lines = text.lines().filter(|line| !line.starts_with("disks = "));
    let nameless = cluster.path("nameless.toml");
    fs::write(&nameless, lines.collect::<Vec<_>>().join("\n")).unwrap();
    let mut wiped = serve(&nameless, 0, &cluster.path("wiped"));
    wiped.arg("--new");
    let mut wiped = Running::start(wiped);
    let _second = Running::start(cluster.serve(1));
    wiped.says("node 0 previously had a different store");
    cluster.prints(4, ["put", "key", "value", "--timeout", "1"]);
    let _third = Running::start(cluster.serve(2));
    cluster.prints(0, ["put", "key", "value"]);
}

/// Nodes that are started by hand, by a file that names no disks.
#[test]
fn new_nodes_run_once_all_are_up_and_no_disk_is_replaced_afterwards() {
    let cluster = Cluster::new();
    cluster.describe("quorate", &cluster.addresses(), "room-bytes = 0");
    let new = |node| {
        let mut command = cluster.serve(node);
        command.arg("--new");
        Running::start(command)
    };
    let (mut first, mut second) = (new(0), new(1));
    first.says("new node: waiting until all peers are up");
    cluster.prints(4, ["put", "key", "value", "--timeout", "1"]);
    let mut third = new(2);
    for node in [&mut first, &mut second, &mut third] {
        node.says("serving");
    }
    cluster.prints(0, ["put", "key", "value"]);
    // One of three goes, with its disk. One of the others has the write, and refuses the new disk.
    drop((first, second));
    fs::remove_dir_all(cluster.data().join("node-0")).unwrap();
    let mut first = new(0);
    first.says("node 0 previously had a different store");
    cluster.prints(4, ["get", "key", "--timeout", "1"]);
    // The others are enough, and need not wait for it.
    let _second = Running::start(cluster.serve(1));
    assert_eq!(cluster.prints(0, ["get", "key"]), "value\n");
    let status = cluster.prints(0, ["status"]);
    // Errors are wrapped to the width of the table.
    let status = status.replace('\n', " ");
    status.assert_contains("node 0 previously had a different store");
}

#[test]
fn a_cluster_does_not_start_a_node_whose_data_is_gone_as_a_new_one() {
    let cluster = Cluster::new();
    cluster.run_with(&["--room-bytes", "0"]).stop();
    let gone = cluster.data().join("node-1");
    let bytes = fs::metadata(gone.join("quorate.wal")).unwrap().len();
    assert!(bytes < 1 << 20, "{bytes} without room");
    fs::remove_dir_all(&gone).unwrap();
    let mut running = Running::start_until(cluster.command(), "the directory has no store");
    cluster.prints(0, ["put", "key", "value"]);
    running.stop();
    assert!(!gone.exists());
}

#[test]
fn a_cluster_that_was_not_finished_being_made_is_made_anew() {
    let cluster = Cluster::new();
    let name = "unfinished-0123456789abcdef";
    let half = cluster.data().join(name).join("node-4");
    fs::create_dir_all(&half).unwrap();
    fs::write(half.join("quorate.redb.unfinished"), "half").unwrap();
    let mark = cluster.data().join("cluster.toml.unfinished");
    fs::write(&mark, name).unwrap();
    cluster.run().stop();
    assert!(!half.exists() && !mark.exists());
    // Without the mark its nodes may have run.
    fs::remove_file(cluster.file()).unwrap();
    fails(cluster.command(), "is not empty, and has no cluster.toml");
    assert!(cluster.data().join("node-0").exists());
}

#[test]
fn a_cluster_is_not_made_of_nothing_and_not_where_something_else_is() {
    let directory = tempfile::tempdir().unwrap();
    let cluster = |arguments: &[&str]| {
        let mut command = quorate(["cluster", "--directory"]);
        command.arg(directory.path()).args(arguments);
        command
    };
    fails(cluster(&["--nodes", "0"]), "at least one node");
    fails(cluster(&["--nodes", "1000"]), "too many");
    fails(cluster(&["--port", "65535"]), "use a lower --port");
    fs::write(directory.path().join("thesis.tex"), "").unwrap();
    fails(cluster(&[]), "is not empty");
}

#[test]
fn what_is_in_memory_is_not_measured() {
    let directory = PathBuf::from(format!("/dev/shm/quorate-{}", std::process::id()));
    let mut bench = quorate(["bench", "--directory"]);
    bench.arg(&directory);
    fails(bench, "where nothing is synced");
    assert!(!directory.exists());
}

/// The objects of a history in a file that are not linearizable registers.
pub fn objects_violated(file: &str) -> Vec<String> {
    let judgement = crate::recorded::judged(file);
    assert!(judgement.keys > 1);
    judgement.violated.into_keys().collect()
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn what_a_benchmark_records_is_a_linearizable_history_of_registers() {
    for (protocol, objects) in [("raft", "keys"), ("paxos", "registers")] {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let path = directory.path().join("history.ndjson");
        let mut bench = quorate(["bench", "--protocol", protocol, "--clients", "1,3"]);
        bench.args(["--keys", "100", "--seconds", "0.3", "--directory"]);
        bench.arg(directory.path().join("data"));
        let output = bench.arg("--history").arg(&path).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let file = fs::read_to_string(&path).unwrap();
        let violated = objects_violated(&file);
        assert!(violated.is_empty(), "of {objects}: {violated:?}");
        // A read of what nobody has written is found.
        let is_read = |line: &&str| line.contains(r#""ok","f":"read""#);
        let read = file.lines().rfind(is_read).unwrap();
        let mut wrong: Value = serde_json::from_str(read).unwrap();
        wrong["value"] = "nobody's".into();
        let wrong = file.replace(read, &wrong.to_string());
        assert_eq!(objects_violated(&wrong).len(), 1);
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn each_service_can_be_measured_and_sends_and_forces_what_theory_says() {
    // Of work, of two shards: 2 each. Of a decree: Prepare, Promise, Accept, and Accepted from each of three nodes to
    // both others.
    let (work, two_phases, three_phases) = (4.0, 8.0, 10.0);
    let decree = 2.0 + 2.0 + 2.0 + 6.0;
    // Forced writes: of a participant its vote and the outcome, in three phases that it may commit, of the coordinator the decision;
    // of a node in a decree its promise and its acceptance. Lazy records are written with them, unless the next transaction is late.
    for (protocol, operation, messages, forced) in [
        ("two-phase-commit", "transfer", work + two_phases, 5.0),
        ("three-phase-commit", "transfer", work + three_phases, 6.0),
        ("paxos", "write", decree, 6.0),
    ] {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let mut bench = quorate(["bench", "--protocol", protocol, "--metrics", "--json"]);
        bench.args(["--clients", "1", "--seconds", "0.5", "--directory"]);
        let output = bench.arg(directory.path().join("data")).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let told = String::from_utf8(output.stdout).unwrap();
        let measured = told.lines().map(|line| serde_json::from_str(line).unwrap());
        let mut measured = measured.filter(|line: &Value| line["work"] == operation);
        let measured = measured.next().unwrap();
        let sent = measured["messages_per_operation"].as_f64().unwrap();
        // Something may be said again, and one may be under way at the end.
        assert!(messages * 0.8 < sent && sent < messages * 1.5, "{measured}");
        let syncs = measured["syncs_per_operation"].as_f64().unwrap();
        assert!(forced * 0.8 < syncs && syncs < forced * 1.7, "{measured}");
    }
}
