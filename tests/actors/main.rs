//! The commands of `cargo actors`.

use std::path::Path;

use quorate_test_support::{Running, Text, documentation, status_and_text};
use serde_json::Value;

mod check;
mod confirmation;
mod diagrams;
mod disks;
mod driver;
mod explore;
mod flags;
mod guide;
mod help;
mod instances;
mod mutants;
mod one_command_line;
mod one_model;
mod own_rules;
mod pairs;
mod reports;
mod sample;
mod scenarios;
mod searches;
mod simulate;
mod sizes;
mod spawn;
mod summary;
mod variants;

const PROGRAM: &str = env!("CARGO_BIN_EXE_quorate-actors");
const SCRATCH: &str = env!("CARGO_TARGET_TMPDIR");

fn command(arguments: &str) -> std::process::Command {
    let mut command = documentation::in_directory(PROGRAM, arguments, Path::new(SCRATCH));
    command.env("TMPDIR", SCRATCH).env("COLUMNS", "80");
    command
}

/// The exit status, and the standard output followed by the standard error. The lines of progress
/// are left out, because their number depends on the machine's speed.
fn run(arguments: &str) -> (i32, String) {
    let (status, text) = status_and_text(&mut command(arguments));
    let is_progress = |line: &str| {
        line.contains(" per second, frontier ") || line.ends_with(" states generated\n")
    };
    let lines = text.split_inclusive('\n').filter(|line| !is_progress(line));
    (status, lines.collect())
}

/// Asserts the exit status of a command, and returns its output.
#[track_caller]
fn exits_with(expected: i32, arguments: &str) -> String {
    let (status, text) = run(arguments);
    assert_eq!(status, expected, "{text}");
    text
}

/// Asserts that a whole search does not show its planted bug, and returns its output.
#[track_caller]
fn misses(arguments: &str) -> String {
    let text = exits_with(3, arguments);
    text.assert_contains_all(&["  ✓ ", "the planted bug has not shown"]);
    text.assert_lacks("(undecided)");
    text
}

/// The exit status and the report of a check.
fn report(arguments: &str) -> (i32, Value) {
    let (status, text) = run(&format!("check {arguments} --format json"));
    let report = serde_json::from_str(text.lines().next().unwrap_or_default());
    (status, report.unwrap_or_else(|_| panic!("{text}")))
}

fn start(arguments: &str) -> Running {
    Running::watch_stdout(command(arguments))
}

/// Runs a documented command, or starts it on a free port if it runs until Ctrl-C.
fn assert_works(example: &documentation::Example, arguments: &str) {
    if !example.is_server() {
        return example.assert_works(PROGRAM, arguments, Path::new(SCRATCH));
    }
    let anywhere = if arguments.contains("spawn") {
        "--port 0"
    } else {
        "--address 127.0.0.1:0"
    };
    let line = start(&format!("{arguments} {anywhere}")).line();
    assert!(line.contains("127.0.0.1:"), "{example:?}");
}

#[test]
fn the_documented_commands_work() {
    let mut count = 0;
    for example in documentation::pages()
        .iter()
        .flat_map(|(_, examples)| examples)
    {
        let Some(arguments) = example.arguments_of(&["cargo actors"]) else {
            continue;
        };
        count += 1;
        assert_works(example, arguments);
    }
    assert!(count > 5, "only {count} commands were found");
}

#[test]
fn bad_arguments_are_refused_with_their_cause() {
    for (arguments, cause) in [
        ("check zab", "'zab'"),
        ("check paxos --acceptors 0", "--acceptors"),
        ("check raft --participants 2", "--participants"),
        ("check raft --mutant no-storage", "`list MODEL`"),
        ("check 2pc --worst-run --format json", "--worst-run needs"),
        ("check 2pc --property blue", "\n  agreement"),
        (
            "check 2pc --safety --property blocks",
            "no property 'blocks'",
        ),
        ("check paxos --stateright", "--engine stateright"),
        (
            "check raft --list --terms 1",
            "--list applies to the default checks",
        ),
        ("check raft --list --svg run.svg", "omit --svg"),
        ("--verbose --format json", "omit --format"),
        ("check raft --deaf 4", "--deaf exceeds --servers"),
        ("check raft --deaf 1 --servers 2", "needs three servers"),
        ("check raft --any-terms", "--entries"),
        (
            "check raft --any-terms --entries 1 --terms 2",
            "cannot be used with",
        ),
        (
            "check raft --any-terms --entries 1 --lost-writes",
            "needs --lost-writes none",
        ),
        ("check raft --entries 0", "--entries"),
        ("check driver --effects 0", "--effects"),
        (
            "check multi-paxos --split-batch chosen --servers 2",
            "needs 3 servers",
        ),
        (
            "check raft --instance rollback --lost-writes lazy",
            "needs atomic disks",
        ),
        (
            "check raft --deep --terms 1",
            "--deep applies to the default checks",
        ),
        ("sample raft --lost-writes --sync-ms 1", "choose either"),
        ("check 2pc --threads 0", "--threads"),
        (
            "sample raft --delay-ms 40..30",
            "from the least to the longest",
        ),
        ("sample raft --delay-ms NaN", "number of milliseconds"),
        ("sample raft --within-ms 99000", "exceeds the horizon"),
        ("sample raft --down 2", "tolerates no set of 2"),
        ("sample raft --property blue", "a leader exists"),
        ("sample raft --election-max-milliseconds 1", "is below"),
        (
            "sample 2pc --runs 1 --plot no/where.svg",
            "cannot be written",
        ),
        ("explore raft --mutant nothing", "unknown mutant"),
        ("explore raft --address nowhere", "nowhere"),
        ("spawn raft --port 65535", "no room for 3 processes"),
        ("spawn raft --port 0 --directory here", "the same ports"),
        (
            "check paxos --mutant promises-once --engine stateright-bfs",
            "omit --engine",
        ),
    ] {
        let (status, text) = run(arguments);
        assert!(status == 2 && text.contains(cause), "{arguments}: {text}");
    }
}

#[test]
fn a_flag_without_an_effect_gets_a_note_and_is_not_in_the_help() {
    for (command, flag) in [
        ("explore raft --address nowhere", "--search full"),
        ("sample 2pc --runs 1", "--memory 1"),
        ("spawn raft --port 65535", "--terms 1"),
    ] {
        let name = flag.split(' ').next().unwrap();
        let text = run(&format!("{command} {flag}")).1;
        text.assert_contains(&format!("note: {name} has no effect"));
        assert!(!run(command).1.contains("note:"), "{command}");
    }
    let help = run("explore raft --help").1;
    help.assert_contains("--time");
    help.assert_lacks("--engine");
}
