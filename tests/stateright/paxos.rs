//! The subcommands of `examples/stateright_paxos.rs`.

use std::fs::File;
use std::io::Read;
use std::net::{TcpStream, UdpSocket};
use std::process::Command;
use std::time::{Duration, Instant};

use quorate_test_support::{
    PATIENCE, Running, Text, command_of, eventually, free_address, free_udp_ports, http,
};

use crate::program::run;

const PAXOS: &str = env!("CARGO_BIN_EXE_stateright-paxos");

fn udp_socket() -> UdpSocket {
    UdpSocket::bind("127.0.0.1:0").unwrap()
}

fn address_of(socket: &UdpSocket) -> String {
    socket.local_addr().unwrap().to_string()
}

/// Repeats a proposal until it has a response.
fn propose(cluster: &mut Running, socket: &UdpSocket, proposer: &str, value: char) -> String {
    let start = Instant::now();
    let request = format!("{{\"Propose\":\"{value}\"}}\n");
    let timeout = Duration::from_millis(100);
    socket.set_read_timeout(Some(timeout)).unwrap();
    let mut response = [0; 64];
    while start.elapsed() < PATIENCE {
        cluster.assert_is_running();
        socket.send_to(request.as_bytes(), proposer).unwrap();
        if let Ok(length) = socket.recv(&mut response) {
            return String::from_utf8_lossy(&response[..length]).into_owned();
        }
    }
    panic!("{proposer} does not respond");
}

#[test]
fn check_passes_and_finds_that_either_value_can_be_chosen() {
    let (status, text) = run(PAXOS, &["check", "1"]);
    assert_eq!(status, 0, "{text}");
    text.assert_contains_all(&["\"A is chosen\" example", "\"B is chosen\" example"]);
}

#[test]
fn check_fails_if_a_crash_loses_the_records() {
    let (status, text) = run(PAXOS, &["check", "1", "--no-storage"]);
    assert_eq!(status, 1);
    text.assert_contains("\"agreement\" counterexample");
}

#[test]
fn explore_serves_staterights_explorer() {
    let address = free_address();
    let mut server = Running::start(command_of(PAXOS, ["explore", &address]));
    eventually(|| {
        server.assert_is_running();
        TcpStream::connect(&address).is_ok()
    });
    http::get(&address, "/.status").assert_contains("agreement");
    let steps = http::get(&address, "/.states/0");
    steps.assert_contains_all(&["Propose('A')", "2 acceptor"]);
}

#[test]
fn a_spawned_cluster_keeps_its_value_across_a_kill_and_never_rewrites_a_file_in_place() {
    let directory = tempfile::tempdir().unwrap();
    let clients = [udp_socket(), udp_socket()];
    let first = free_udp_ports(6);
    let addresses = [0, 1, 2, 3, 4, 5].map(|at| format!("127.0.0.1:{}", first + at));
    let run_once = |proposer: usize, value| {
        let mut command = Command::new(PAXOS);
        command
            .current_dir(&directory)
            .arg("spawn")
            .args(&addresses);
        let mut cluster = Running::start(command);
        let (client, proposer) = (&clients[proposer], &addresses[proposer]);
        let response = propose(&mut cluster, client, proposer, value);
        assert_eq!(response, r#"{"Chosen":"X"}"#);
    };
    run_once(0, 'X');
    let paths = addresses
        .iter()
        .map(|address| directory.path().join(format!("{address}.storage")));
    let files: Vec<_> = paths
        .filter_map(|path| Some((File::open(&path).ok()?, std::fs::read(&path).ok()?, path)))
        .collect();
    assert!(files.len() >= 3, "a proposer and a quorum have records");
    run_once(1, 'Y');
    for (mut file, before, path) in files {
        let mut after = Vec::new();
        file.read_to_end(&mut after).unwrap();
        assert_eq!(after, before, "a kill could have truncated {path:?}");
    }
}

#[test]
fn bad_arguments_are_refused_with_their_cause() {
    let socket = udp_socket();
    let taken = &*address_of(&socket);
    for (arguments, cause) in [
        (&["verify"][..], "unknown command 'verify'"),
        (&["check", "many"], "unexpected argument 'many'"),
        (&["check", "0"], "acceptor"),
        (&["spawn", taken], "at least four addresses"),
        (&["spawn", "here", taken, taken, taken], "here: invalid"),
        (&["spawn", taken, taken, taken, taken], taken),
    ] {
        let (status, text) = run(PAXOS, arguments);
        assert_eq!(status, 2, "{text}");
        text.lines().next().unwrap().assert_contains(cause);
    }
}
