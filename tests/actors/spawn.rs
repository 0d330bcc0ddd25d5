//! The actors over UDP.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::fs::File;
use std::io::read_to_string;
use std::net::UdpSocket;
use std::time::{Duration, Instant};

use quorate::protocol::{DiskState, Protocol};
use quorate::replicated_log::{Proposal, Register, Request, Timer};
use quorate_actors::adapter::{Message, MessageOf, Node};
use quorate_actors::mutants::Code;
use quorate_actors::{multi_paxos, raft};
use quorate_test_support::{PATIENCE, Text, free_udp_ports};
use stateright::actor::{Actor, Command, Id, Out};

use crate::{SCRATCH, exits_with, run, start};

/// Starts a model, and repeats the requests that it prints until a response has `wanted` in it.
fn respond(model: &str, (processes, requests): (usize, usize), wanted: &[&str]) {
    let port = free_udp_ports(processes as u16);
    let mut cluster = start(&format!("spawn {model} --port {port} --no-client"));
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
    let mut cluster = start(&format!("spawn paxos --port {}", free_udp_ports(6)));
    let mut lines = std::iter::repeat_with(|| cluster.line()).take(100);
    assert!(lines.any(|line| line.contains("→ client: {\"Chosen\"")));
}

/// Starts Paxos with its records in `directory`, and repeats a proposal until it has a response.
/// Then kills the processes.
fn propose_and_kill(directory: &str, port: u16, proposer: u16, value: char) -> String {
    let mut cluster = start(&format!(
        "spawn paxos --port {port} --directory {directory} --no-client"
    ));
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    socket
        .set_read_timeout(Some(Duration::from_millis(100)))
        .unwrap();
    let request = format!(r#"{{"Propose":"{value}"}}"#);
    let (start, mut response) = (Instant::now(), [0; 64]);
    while start.elapsed() < PATIENCE {
        cluster.assert_is_running();
        let address = ("127.0.0.1", port + proposer);
        socket.send_to(request.as_bytes(), address).unwrap();
        if let Ok(length) = socket.recv(&mut response) {
            cluster.kill();
            return String::from_utf8_lossy(&response[..length]).into_owned();
        }
    }
    panic!("proposer {proposer} does not respond");
}

#[test]
fn paxos_keeps_its_value_across_a_kill_and_never_rewrites_a_file_in_place() {
    let port = free_udp_ports(6);
    let directory = format!("spawn-killed-{port}");
    let path = format!("{SCRATCH}/{directory}");
    // An earlier run of this test may have failed.
    let _ = std::fs::remove_dir_all(&path);
    let response = propose_and_kill(&directory, port, 0, 'X');
    assert_eq!(response, r#"{"Chosen":"X"}"#);

    let mut files = Vec::new();
    for port in port..port + 6 {
        let name = format!("{path}/127.0.0.1:{port}.storage");
        if let Ok(file) = File::open(&name) {
            files.push((file, std::fs::read_to_string(&name).unwrap()));
        }
    }
    assert!(files.len() >= 3, "a proposer and a quorum have records");
    let response = propose_and_kill(&directory, port, 1, 'Y');
    assert_eq!(response, r#"{"Chosen":"X"}"#);
    for (file, before) in files {
        let after = read_to_string(file).unwrap();
        assert_eq!(after, before, "a kill could have truncated this file");
    }
    std::fs::remove_dir_all(path).unwrap();
}

#[test]
fn a_directory_with_the_records_of_other_ports_is_refused() {
    let directory = format!("{SCRATCH}/spawn-elsewhere");
    std::fs::create_dir_all(&directory).unwrap();
    std::fs::write(format!("{directory}/127.0.0.1:1.storage"), "[]").unwrap();
    let taken = UdpSocket::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port();
    let (status, text) = run(&format!(
        "spawn raft --servers 1 --port {port} --directory spawn-elsewhere"
    ));
    assert_eq!(status, 2, "{text}");
    text.assert_contains("the records of 127.0.0.1:1,");
}

#[test]
fn a_port_in_use_and_a_damaged_file_are_named() {
    let taken = UdpSocket::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap();
    let arguments = format!(
        "spawn raft --servers 1 --port {0} --directory spawn-{0}",
        address.port()
    );
    let text = exits_with(2, &arguments);
    text.assert_contains(&format!("{address}: "));

    let directory = format!("{SCRATCH}/spawn-{}", address.port());
    std::fs::write(format!("{directory}/{address}.storage"), "[{").unwrap();
    let (status, text) = run(&arguments);
    std::fs::remove_dir_all(directory).unwrap();
    assert_eq!(status, 2, "{text}");
    text.assert_contains(".storage is damaged");
}

/// The longest payload of UDP over IPv4, in bytes.
const DATAGRAM_MAX: usize = 65_507;

/// Servers on a network that loses the messages that do not fit into a datagram.
struct Servers<'a, P: Protocol + Clone> {
    nodes: &'a [Node<P>],
    states: Vec<Cow<'a, P::State>>,
    disks: Vec<Option<P::Durable>>,
}

impl<'a, P: Protocol + Clone> Servers<'a, P> {
    fn start(nodes: &'a [Node<P>], disks: Vec<Option<P::Durable>>) -> Self {
        let start = |at: usize| nodes[at].on_start(at.into(), &disks[at], &mut Out::new());
        let states = (0..nodes.len()).map(start).map(Cow::Owned).collect();
        Self {
            nodes,
            states,
            disks,
        }
    }

    fn fire(&mut self, at: usize, timer: &P::Timer) {
        let mut out = Out::new();
        self.nodes[at].on_timeout(at.into(), &mut self.states[at], timer, &mut out);
        self.settle(at, out);
    }

    fn receive(&mut self, from: usize, to: usize, message: MessageOf<P>) -> Out<Node<P>> {
        let mut out = Out::new();
        self.nodes[to].on_msg(
            to.into(),
            &mut self.states[to],
            Id::from(from),
            message,
            &mut out,
        );
        out
    }

    /// Performs a server's commands, and all that follow from them.
    fn settle(&mut self, at: usize, out: Out<Node<P>>) {
        let mut pending = VecDeque::from([(at, out)]);
        while let Some((from, out)) = pending.pop_front() {
            for command in out {
                match command {
                    Command::Save(disk) => self.disks[from] = Some(disk),
                    Command::Send(to, message @ Message::Peer(_))
                        if serde_json::to_vec(&message).unwrap().len() <= DATAGRAM_MAX =>
                    {
                        pending.push_back((to.into(), self.receive(from, to.into(), message)));
                    }
                    _ => {}
                }
            }
        }
    }
}

/// Fills a log, and restarts the servers, the last one without its records. `candidate` campaigns.
fn assert_catches_up<P>(nodes: &[Node<P>], candidate: usize)
where
    P: Protocol<Timer = Timer, Request = Request<Register>> + Clone,
{
    let mut servers = Servers::start(nodes, vec![None; 3]);
    servers.fire(0, &Timer::Election);
    let (origin, command) = (None, 7);
    for _ in 0..3 {
        let request = Request::Propose(vec![Proposal::Command { origin, command }; 1000]);
        let out = servers.receive(3, 0, Message::Request(request));
        servers.settle(0, out);
    }
    servers.disks[2] = None;
    let mut servers = Servers::start(nodes, servers.disks);
    servers.fire(candidate, &Timer::Election);
    servers.fire(candidate, &Timer::Heartbeat);
    let records = serde_json::to_string(&servers.disks[2].clone().unwrap().records()).unwrap();
    assert_eq!(records.matches(r#""command":7"#).count(), 3000);
}

#[test]
fn multi_paxos_restarts_with_a_log_that_is_longer_than_a_datagram() {
    let model = multi_paxos::model(multi_paxos::Size::default(), Code::default());
    assert_catches_up(&model.actors, 2);
}

#[test]
fn a_raft_follower_catches_up_with_a_log_that_is_longer_than_a_datagram() {
    let model = raft::model(raft::Size::default(), Code::default());
    assert_catches_up(&model.actors, 0);
}
