//! The actors over UDP.

use std::net::UdpSocket;
use std::time::{Duration, Instant};

use crate::{Running, SCRATCH, run};

/// Only a test that fails waits this long.
const PATIENCE: Duration = Duration::from_secs(60);

/// Starts a model, and repeats the requests that it prints until a response has `wanted` in it.
fn respond(model: &str, (processes, requests): (usize, usize), wanted: &[&str]) {
    let mut cluster = Running::start(&format!("spawn {model} --port 0 --no-client"));
    let lines: Vec<String> = (0..processes + requests).map(|_| cluster.line()).collect();
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    socket
        .set_read_timeout(Some(Duration::from_millis(100)))
        .unwrap();
    let (start, mut response) = (Instant::now(), [0; 512]);
    while start.elapsed() < PATIENCE {
        for line in &lines[processes..] {
            let (request, port) = (
                line.split('\'').nth(1).unwrap(),
                line.rsplit(' ').next().unwrap(),
            );
            // Datagrams that are no messages must not disturb a process.
            for datagram in ["{", "{\"Peer\":\"Inquire\"}", request] {
                socket
                    .send_to(datagram.as_bytes(), format!("127.0.0.1:{port}"))
                    .unwrap();
            }
        }
        while let Ok(length) = socket.recv(&mut response) {
            let text = String::from_utf8_lossy(&response[..length]);
            if wanted.iter().all(|part| text.contains(part)) {
                return;
            }
        }
    }
    panic!("{model} never responds with {wanted:?}");
}

#[test]
fn two_phase_commit_decides() {
    respond("2pc --participants 2", (3, 4), &["Decided"]);
}

#[test]
fn paxos_chooses_a_value() {
    respond("paxos", (6, 2), &["Chosen"]);
}

#[test]
fn raft_commits_the_command_after_its_no_op() {
    respond("raft", (3, 3), &["Committed", "\"last\":2"]);
}

#[test]
fn multi_paxos_chooses_a_command_whichever_server_leads() {
    respond("multi-paxos", (3, 6), &["Chosen"]);
}

#[test]
fn the_command_is_also_a_client() {
    let mut cluster = Running::start("spawn paxos --port 0");
    let mut lines = std::iter::repeat_with(|| cluster.line()).take(100);
    assert!(lines.any(|line| line.contains("→ client: {\"Chosen\"")));
}

#[test]
fn a_port_in_use_and_a_damaged_file_are_named() {
    let taken = UdpSocket::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap();
    let arguments = format!(
        "spawn raft --servers 1 --port {0} --directory spawn-{0}",
        address.port()
    );
    let (status, text) = run(&arguments);
    assert!(
        status == 2 && text.contains(&format!("{address}: ")),
        "{text}"
    );

    let directory = format!("{SCRATCH}/spawn-{}", address.port());
    std::fs::write(format!("{directory}/{address}.storage"), "[{").unwrap();
    let (status, text) = run(&arguments);
    std::fs::remove_dir_all(directory).unwrap();
    assert!(
        status == 2 && text.contains(".storage is damaged"),
        "{text}"
    );
}
