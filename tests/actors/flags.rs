//! No flag, no output and no limit of the command line is lost.

use std::fs::File;
use std::process::Stdio;

use itertools::Itertools;
use quorate_test_support::{Text, status_and_text};
use serde_json::Value;

use crate::{command, exits_with, run};

/// The flags that `help` lists.
fn flags_in(help: &str) -> Vec<&str> {
    let words = help
        .lines()
        .filter_map(|line| line.split_whitespace().next());
    let flags = words.filter(|it| it.starts_with("--") && it.len() > 2);
    flags.map(|it| it.trim_end_matches('[')).collect()
}

/// The exit status and the output, without the figures that vary.
fn result(arguments: &str) -> (i32, Vec<Value>) {
    let (status, text) = run(arguments);
    let line = |line: &str| match serde_json::from_str(line) {
        Ok(Value::Object(mut fields)) => {
            fields.remove("seconds");
            Value::Object(fields)
        }
        _ => line
            .replace(|it: char| it.is_ascii_digit() || it == ',', "")
            .into(),
    };
    // A usage line repeats the flags in the order in which they were given.
    let lines = text.lines().filter(|it| !it.starts_with("Usage: "));
    (status, lines.map(line).collect())
}

#[test]
fn every_flag_means_the_same_before_and_after_the_model() {
    let values = [
        ("--engine", "stateright"),
        // After stabilisation, a full search takes many seconds.
        ("--search", "full --early-safety"),
        ("--property", "forgets"),
        ("--instance", "default"),
        ("--fingerprint", "128"),
        ("--stop-at-states", "9000"),
        ("--allow-host", "localhost"),
        ("--threads", "1"),
        ("--time", "600"),
        ("--memory", "4000"),
        ("--format", "json"),
        ("--seed", "7"),
        ("--seeds", "3"),
        ("--steps", "9"),
        ("--witnesses", "9"),
        ("--delay-ms", "5..6"),
        ("--runs", "3"),
        ("--from", "faults"),
        ("--down", "1"),
        ("--horizon-ms", "900"),
        ("--within-ms", "1"),
        ("--percent", "50"),
        ("--sync-ms", "3"),
        ("--plot", "order.svg"),
        ("--svg", "order-of-flags.svg"),
        ("--address", "no-address"),
        ("--walk", "1"),
    ];
    // Each usual flag is also given a second time, on the other side.
    for (verb, usual) in [
        ("check", "--property agreement --format json"),
        ("simulate", "--seeds 2 --format json"),
        ("explore", "--quorate --address no-address"),
        (
            "sample",
            "--property doubt --from start --runs 2 --format json",
        ),
    ] {
        let help = exits_with(0, &format!("{verb} --help"));
        let flags = flags_in(&help);
        assert!(flags.len() > 3, "{help}");
        // `sample --explore` serves until Ctrl-C, and `--except` takes the place of a model.
        let is_compared = |flag: &&str| !["--explore", "--except"].contains(flag);
        for flag in flags.into_iter().filter(is_compared) {
            let value = values.iter().find(|it| it.0 == flag).map_or("", |it| it.1);
            let model = "2pc --participants 1";
            let before = result(&format!("{verb} {flag} {value} {model} {usual}"));
            let after = result(&format!("{verb} {model} {flag} {value} {usual}"));
            assert_eq!(before, after, "{verb} {flag}");
        }
    }
}

#[test]
fn a_property_before_the_model_is_checked_together_with_one_after_it() {
    let line = "check --property Election raft --mutant votes-twice --property Matching";
    exits_with(1, line).assert_contains("Election Safety (violated)");
}

#[test]
#[cfg(target_os = "linux")]
fn a_report_that_cannot_be_written_is_an_error() {
    let mut check = command("check 2pc --participants 1");
    let output = check
        .stdout(File::create("/dev/full").unwrap())
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(2));
    String::from_utf8_lossy(&output.stderr).assert_contains("the output cannot be written");
}

#[test]
#[cfg(target_os = "linux")]
fn a_help_that_cannot_be_written_is_an_error() {
    let mut help = command("--help");
    let status = help.stdout(File::create("/dev/full").unwrap()).status();
    assert_eq!(status.unwrap().code(), Some(2));
}

#[test]
fn a_closed_standard_error_does_not_fail_a_check() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    // The flag has no effect, which causes a note.
    let mut simulate = command("simulate 2pc --participants 1 --seeds 1 --safety");
    let status = simulate.stdout(Stdio::null()).stderr(writer).status();
    assert_eq!(status.unwrap().code(), Some(0));
}

#[test]
fn the_memory_limit_applies_within_a_state_that_has_many_steps() {
    let line = "check raft --commands 255 --memory 20 --threads 1 --format json";
    let (status, text) = status_and_text(&mut command(line));
    let report: Value = serde_json::from_str(text.lines().next().unwrap()).unwrap();
    assert_eq!(
        (status, &report["stopped"]),
        (3, &"at the memory limit".into())
    );
    let generated = report["states"]["generated"].as_u64().unwrap();
    assert!(generated < 400, "{generated}");
}

#[test]
fn terms_that_grow_forever_are_named_long_before_the_memory_limit() {
    let line = "check raft --terms 1 --commands 0 --broken-links 1-3 --safety --memory 200";
    let text = exits_with(3, line).split_whitespace().join(" ");
    text.assert_contains_all(&["keeps reaching new states", "--early-safety"]);
    assert!(!text.contains("smaller size"), "{text}");
}

#[test]
fn a_simulation_that_a_limit_stops_before_its_seeds_is_undecided() {
    for model in ["2pc", "raft"] {
        let line = format!("simulate {model} --seeds 1000000000 --time 1 --threads 1");
        exits_with(3, &line).assert_contains("a limit has stopped the simulation");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_small_address_space_lowers_the_number_of_threads() {
    let check = command("check 2pc --participants 2 --threads 200");
    let mut limited = quorate_test_support::in_shell("ulimit -v 409600", &check);
    let (status, text) = status_and_text(&mut limited);
    assert_eq!(status, 0, "{text}");
}
