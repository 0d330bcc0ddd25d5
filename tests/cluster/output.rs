//! The output of `quorate`, as a terminal and Prometheus's `promtool` receive it.

use std::path::PathBuf;
use std::process::Command;

use quorate_test_support::{
    Cluster, Running, current_program, http, output_with_input, quorate, succeeds, words,
};

fn run(flags: &str) -> (Cluster, Running) {
    Cluster::running(&words(&format!("--nodes 2 {flags}")))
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
        let (cluster, mut running) = run(&format!("--protocol {protocol}"));
        let metrics = http::get(cluster.address(2), "/metrics");
        assert!(metrics.contains("quorate_turns_total"), "{metrics}");
        let mut check = Command::new(promtool().expect("tools/install installs promtool"));
        let output = output_with_input(check.args(["check", "metrics"]), metrics);
        assert!(output.status.success(), "{protocol}: {output:?}");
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
        let (cluster, mut running) = run(flags);
        let printed = |mut command: Command| succeeds(command.arg("--config").arg(cluster.file()));
        printed(quorate(write));
        let (piped, shown) = match read.contains(&"--format=json") {
            true => (JSON.replace(r"\u009b", "\u{9b}"), JSON),
            false => (RAW.to_owned(), ESCAPED),
        };
        assert_eq!(printed(quorate(read)).trim_end_matches('\n'), piped);
        let mut terminal = Command::new("python3");
        terminal
            .args(["-c", "import pty, sys; pty.spawn(sys.argv[1:])"])
            .arg(current_program())
            .args(read);
        assert_eq!(printed(terminal).trim_end(), shown);
        running.stop();
    }
}
