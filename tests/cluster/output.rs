//! The output of `quorate`, as a terminal and Prometheus's `promtool` receive it.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use quorate_command::load::free_ports;

use crate::programs::{CURRENT, Running, quorate};

/// Runs a cluster of two nodes in `directory/quorate-data`. Returns node 0's port for metrics.
fn run(directory: &Path, flags: &str) -> (Running, u16) {
    let port = free_ports(4);
    let flags = format!("cluster --nodes 2 --room-bytes 0 --metrics --port {port} {flags}");
    let mut command = quorate(flags.split(' '));
    command.current_dir(directory);
    let mut running = Running::start(command);
    running.says("nodes serve clients");
    (running, port + 2)
}

/// The `promtool` that `tools/install` has unpacked, or the one on the `PATH`.
pub fn promtool() -> Option<PathBuf> {
    let unpacked = concat!(env!("CARGO_MANIFEST_DIR"), "/../../target/promtool");
    let runs = |program: &&str| Command::new(program).arg("--version").output().is_ok();
    [unpacked, "promtool"]
        .into_iter()
        .find(runs)
        .map(PathBuf::from)
}

pub fn promtool_accepts_the_metrics() {
    for protocol in ["raft", "two-phase-commit", "paxos", "crdt"] {
        let directory = tempfile::tempdir().unwrap();
        let (mut running, port) = run(directory.path(), &format!("--protocol {protocol}"));
        let mut stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
        stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        let (_, metrics) = answer.split_once("\r\n\r\n").unwrap();
        assert!(metrics.contains("quorate_turns_total"), "{answer}");
        let mut check = Command::new(promtool().expect("tools/install installs promtool"));
        check.args(["check", "metrics"]).stdin(Stdio::piped());
        let mut check = check.spawn().unwrap();
        check
            .stdin
            .take()
            .unwrap()
            .write_all(metrics.as_bytes())
            .unwrap();
        assert!(check.wait().unwrap().success(), "{protocol}");
        running.stop();
    }
}

pub fn control_characters_are_escaped_on_a_terminal_and_not_in_a_pipe() {
    const RAW: &str = "é\u{1b}[2J\u{9b}\r";
    const ESCAPED: &str = r"é\x1b[2J\xc2\x9b\x0d";
    const JSON: &str = r#"{"value":"é\u001b[2J\u009b\r"}"#;
    let services: [(&str, &[&str], &[&str]); 5] = [
        (
            "--protocol raft",
            &["put", "key", RAW],
            &["get", "key", "--format=json"],
        ),
        ("--protocol raft", &["put", "key", RAW], &["get", "key"]),
        (
            "--protocol raft",
            &["put", "key", RAW],
            &["get", "key", "--to", "-"],
        ),
        ("--protocol paxos", &["write", "key", RAW], &["read", "key"]),
        (
            "--protocol crdt --objects sets",
            &["add", "key", RAW, "--node", "0"],
            &["read", "key", "--node", "0"],
        ),
    ];
    for (flags, write, read) in services {
        let directory = tempfile::tempdir().unwrap();
        let (mut running, _) = run(directory.path(), flags);
        let printed = |mut command: Command| {
            let output = command.current_dir(&directory).output().unwrap();
            assert!(output.status.success(), "{output:?}");
            String::from_utf8(output.stdout).unwrap()
        };
        printed(quorate(write));
        let (piped, shown) = match read.contains(&"--format=json") {
            true => (JSON.replace(r"\u009b", "\u{9b}"), JSON),
            false => (RAW.to_owned(), ESCAPED),
        };
        assert_eq!(printed(quorate(read)).trim_end_matches('\n'), piped);
        let mut terminal = Command::new("python3");
        terminal
            .args(["-c", "import pty, sys; pty.spawn(sys.argv[1:])", CURRENT])
            .args(read);
        assert_eq!(printed(terminal).trim_end(), shown);
        running.stop();
    }
}
