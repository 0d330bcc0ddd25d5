//! Ordinary operations: containers, probes, signals, restarts, and errors that name their cause.

use std::collections::HashMap;
use std::fs;
use std::io::Read;
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::process::Command;

use quorate_node::key_value::PROTOCOL;
use quorate_node::storage::Disks;
use quorate_node::transport::{Connection, Hello, Speaker, TransportSettings};
use quorate_test_support::{
    Cluster, Running, command_of, current_program, eventually, fails, http, quorate,
};
use rustix::process::{Pid, Signal, kill_process};

use crate::load::Writers;
use crate::transfer::{NEVER, led_by_the_first};

/// The status code of a GET request.
fn http_status(address: SocketAddr, path: &str) -> u16 {
    let answer = http::send(address, &format!("GET {path} HTTP/1.1\r\nHost: localhost"));
    answer.split(' ').nth(1).unwrap().parse().unwrap()
}

#[test]
fn a_fresh_mount_point_counts_as_empty() {
    let cluster = Cluster::new();
    fs::create_dir_all(cluster.data().join("lost+found")).unwrap();
    cluster.run_with(&["--room-bytes", "0"]).stop();
    assert!(cluster.data().join("lost+found").exists());

    let single = Cluster::new();
    fs::create_dir_all(single.node(0).join("lost+found")).unwrap();
    let text = format!(
        "name = 'one'\nnodes = ['{}']\nroom-bytes = 0",
        single.addresses()[0]
    );
    fs::write(single.file(), text).unwrap();
    let mut command = single.serve(0);
    command.arg("--new");
    Running::start(command).says("serving");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_behind_nat_listens_at_another_address_than_clients_dial() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let [inside, probes, _] = Cluster::new().addresses()[..] else {
        unreachable!()
    };
    let nat = quorate_node::links::Link::to(inside).await.unwrap();
    cluster.edit(
        &cluster.addresses()[0].to_string(),
        &nat.address.to_string(),
    );
    let mut command = cluster.serve(0);
    command.args(["--listen", &inside.to_string()]);
    command.args(["--listen-metrics", &probes.to_string()]);
    let mut node = Running::start(command);
    node.says("serving");
    cluster.prints(0, ["put", "key", "value"]);
    assert_eq!(http_status(probes, "/ready"), 200);
}

#[test]
fn listening_on_all_interfaces_needs_allow_remote() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    for flag in ["--listen", "--listen-metrics"] {
        let mut command = cluster.serve(0);
        command.args([flag, "0.0.0.0:0", "--stop-at-end-of-input"]);
        fails(command, "allow-remote = true");
    }
}

#[test]
fn a_node_is_healthy_while_it_runs_and_ready_while_it_knows_a_leader() {
    let cluster = Cluster::made(&[]);
    let status = |path| cluster.prometheus(0, path)[9..12].to_owned();
    let _first = cluster.start(0);
    assert_eq!([status("/health"), status("/ready")], ["200", "503"]);
    let second = cluster.start(1);
    eventually(|| status("/ready") == "200");
    drop(second);
    eventually(|| status("/ready") == "503");
    assert_eq!([status("/health"), status("/other")], ["200", "404"]);
}

#[test]
fn a_tcp_probe_logs_nothing_and_sighup_does_not_stop_the_node() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let mut node = cluster.start(0);
    let mut probe = TcpStream::connect(cluster.addresses()[0]).unwrap();
    probe.shutdown(Shutdown::Write).unwrap();
    assert_eq!(probe.read(&mut [0]).unwrap(), 0);
    node.child.signal(Signal::HUP);
    cluster.prints(0, ["put", "key", "value"]);
    let log = node.stop();
    assert!(!log.contains("WARN"), "{log}");
}

#[test]
#[cfg(target_os = "linux")]
fn a_cluster_restarts_a_node_after_its_program_was_replaced() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let program = directory.path().join("quorate");
    // Another process copies it: a child that this one forks could keep the file open for writing.
    let install = || {
        assert!(
            Command::new("cp")
                .arg(current_program())
                .arg(&program)
                .status()
                .unwrap()
                .success()
        )
    };
    install();
    let mut command = command_of(&program, ["cluster", "--directory"]);
    command.arg(cluster.data());
    let mut running = Running::start(command);
    running.says("nodes serve clients");
    cluster.prints(0, ["put", "key", "value"]);
    fs::remove_file(&program).unwrap();
    install();
    let parent = running.child.id();
    let node = fs::read_to_string(format!("/proc/{parent}/task/{parent}/children")).unwrap();
    let node = Pid::from_raw(node.trim().parse().unwrap()).unwrap();
    kill_process(node, Signal::KILL).unwrap();
    running.says("restarting in");
    assert_eq!(cluster.prints(0, ["get", "key"]), "value\n");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_client_of_a_leader_without_a_free_connection_slot_is_told_so() {
    let (cluster, mut nodes) = led_by_the_first(NEVER);
    drop(nodes.remove(0));
    cluster.edit("connections = 1024", "connections = 1");
    let _leader = cluster.start(0);
    // The followers ignore candidates while they believe in their leader, which is this node.
    let hello = Hello {
        cluster: cluster.name(),
        protocol: PROTOCOL.to_owned(),
        speaker: Speaker::Client,
        disks: Disks::new(),
    };
    let (address, settings) = (cluster.addresses()[0].into(), TransportSettings::default());
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let _slot = runtime
        .block_on(Connection::dial(&address, &hello, &settings, None))
        .unwrap();
    for _ in 0..8 {
        let output = cluster.ask(["get", "key", "--timeout", "1"]);
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(
            error.contains("node 0: ") && error.contains("connection slot"),
            "{error}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_is_down_does_not_hide_why_the_others_refuse_a_client() {
    for (protocol, handshake) in [("paxos", "paxos registers"), ("abd", "quorum registers")] {
        let cluster = Cluster::made(&["--protocol", protocol]);
        cluster.edit("connections = 1024", "connections = 1");
        let mut nodes = cluster.serve_all();
        let _crowd = crate::surroundings::crowd(&cluster, handshake).await;
        nodes.truncate(1);
        for _ in 0..3 {
            let output = cluster.ask(["read", "key", "--timeout", "1"]);
            let error = String::from_utf8(output.stderr).unwrap();
            assert!(error.contains("connection slot"), "{error}");
        }
    }
}

/// glibc reads the file that `RESOLV_HOST_CONF` names before it resolves any name, and opening a
/// FIFO without a writer blocks.
#[test]
#[cfg(all(target_os = "linux", target_env = "gnu"))]
fn a_name_look_up_that_never_ends_does_not_defeat_the_timeout() {
    use rustix::fs::{CWD, Mode, mkfifoat};

    let cluster = Cluster::made(&["--nodes", "1"]);
    cluster.edit("127.0.0.1", "localhost");
    let fifo = cluster.data().join("fifo");
    mkfifoat(CWD, &fifo, Mode::RWXU).unwrap();
    let mut get = quorate(["get", "key", "--timeout", "0.2", "--config"]);
    get.arg(cluster.file()).env("RESOLV_HOST_CONF", fifo);
    let (status, error) = Running::start(get).ends();
    assert_eq!(status.code(), Some(4), "{error}");
    assert!(
        error.contains("timed out waiting for the remote side"),
        "{error}"
    );
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn every_scrape_has_the_hash_of_the_map_at_its_commit_index() {
    let cluster = Cluster::made(&[]);
    let _running = cluster.run();
    let writers = Writers::start(&cluster);
    let mut hashes = HashMap::new();
    for scrape in 0..900 {
        let answer = cluster.prometheus(scrape % 3, "/metrics");
        let value = |name| {
            let mut lines = answer.lines();
            lines
                .find_map(|line| line.strip_prefix(name))
                .unwrap()
                .to_owned()
        };
        let (index, hash) = (
            value("quorate_raft_commit_index "),
            value("quorate_map_hash "),
        );
        assert_eq!(*hashes.entry(index).or_insert_with(|| hash.clone()), hash);
    }
    assert!(!writers.finish().is_empty());
}

#[test]
fn every_metric_has_help_and_only_counters_end_in_total() {
    for protocol in ["raft", "two-phase-commit", "paxos", "crdt"] {
        let cluster = Cluster::new();
        let _running = cluster.run_with(&["--protocol", protocol, "--room-bytes", "0"]);
        let answer = cluster.prometheus(0, "/metrics");
        for line in answer
            .lines()
            .filter_map(|line| line.strip_prefix("# TYPE "))
        {
            let (name, kind) = line.split_once(' ').unwrap();
            assert!(answer.contains(&format!("# HELP {name} ")), "{name}");
            assert_eq!(kind == "counter", name.ends_with("_total"), "{name}");
        }
        for name in ["messages_sent", "messages_dropped"] {
            assert!(answer.contains(&format!("# TYPE quorate_{name}_total counter")));
        }
    }
}
