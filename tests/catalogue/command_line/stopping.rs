//! Tests for searches that end early because of Ctrl-C or an operating system limit.
#![cfg(unix)]

use std::process::Command;

use quorate_test_support::{Running, Text, command_of};

use super::PROGRAM;
use super::searches::interleaved;

/// Sends Ctrl-C after the first line of output, and returns the status and the remaining output.
fn interrupted(arguments: &[&str]) -> (Option<i32>, String) {
    let mut check = Running::watch_both(command_of(PROGRAM, arguments));
    check.line();
    let (status, text) = check.interrupt();
    (status.code(), text)
}

#[test]
fn ctrl_c_stops_a_search_which_still_reports() {
    let check = "check 3pc --participants 8 --crashes 3 --liveness --format json";
    let (status, text) = interrupted(&check.split(' ').collect::<Vec<_>>());
    assert_eq!(status, Some(3));
    let report: serde_json::Value = serde_json::from_str(text.lines().next().unwrap()).unwrap();
    assert_eq!(report["exhausted"], false);
    assert_eq!(report["stopped"], "when it was interrupted");
}

#[test]
fn ctrl_c_skips_the_remaining_checks_and_mutants() {
    for (arguments, noun) in [
        (&[][..], "checks"),
        (&["mutants", "--format", "json"], "mutants"),
    ] {
        let (status, text) = interrupted(arguments);
        let last = text.lines().last().unwrap();
        assert!(last.starts_with("Interrupted: "), "{text}");
        assert!(
            last.ends_with(&format!(" {noun} decided, none failed.")),
            "{text}"
        );
        assert!(status == Some(3) && text.lines().count() < 20, "{text}");
    }
}

#[test]
fn the_time_limit_stops_a_search_of_stateright() {
    let (status, text) = interleaved("check 2pc --participants 8 --engine stateright-bfs --time 1");
    assert_eq!(status, Some(3), "{text}");
    text.assert_contains("stopped at the time limit");
}

#[cfg(target_os = "linux")]
#[test]
fn a_search_under_a_limit_on_address_space_stops_and_names_the_limit() {
    let script = r#"ulimit -v 100000 && exec "$0" --threads 4 check 2pc --participants 12"#;
    let mut shell = Command::new("sh");
    shell.args(["-c", script, PROGRAM]);
    let output = shell.output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    assert!(text.contains("stopped at the memory limit"), "{text}");
    assert!(text.contains("may use only 97 MiB (ulimit -v)"), "{text}");
}
