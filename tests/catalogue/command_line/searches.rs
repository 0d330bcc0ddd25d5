//! Tests the kinds of search, and the order in which results are reported.

use quorate_models::catalogue::MODELS;
use quorate_test_support::{Running, Text, command_of};

use crate::PROGRAM;

/// Runs the program. Returns its exit code, and its stdout and stderr merged in the order written.
pub fn interleaved(arguments: &str) -> (Option<i32>, String) {
    let mut command = command_of(PROGRAM, arguments.split_whitespace());
    command.env("COLUMNS", "200");
    let (status, text) = Running::watch_both(command).ends();
    (status.code(), text + "\n")
}

#[test]
fn a_model_is_summarised_before_the_next_one_is_reported() {
    let names = MODELS.iter().map(|model| model.name());
    assert!(
        names
            .clone()
            .take(3)
            .eq(["two-phase-commit", "paxos", "raft"])
    );
    let others = names.filter(|name| !["three-phase-commit", "ledger"].contains(name));
    let except: String = others.map(|name| format!(" --except {name}")).collect();
    // Use one thread. A second thread could start on the ledger before three-phase commit is done.
    let (_, text) = interleaved(&format!("--stop-at-states 100 --threads 1 check{except}"));
    let heading = "Three-phase commit: non-blocking";
    let (before, after) = text.split_once(heading).expect(&text);
    assert!(
        !before.contains(" ledger ") && after.contains(" ledger --instance default"),
        "{text}"
    );
    assert!(!after.contains(heading), "{text}");
}

#[test]
fn a_report_names_subsumption_and_a_flag_turns_it_off() {
    let check = "check 3pc --instance asynchronous --participants 1 --verbose";
    let subsumed = " distinct apart from their messages in flight)";
    let (status, text) = interleaved(check);
    assert_eq!(status, Some(0), "{text}");
    text.assert_contains(subsumed);
    let (status, text) = interleaved(&format!("--search full {check}"));
    assert_eq!(status, Some(0), "{text}");
    text.assert_lacks(subsumed);
    let (_, text) = interleaved("--search subsumption check 3pc --instance failure-free");
    text.assert_contains("instead of subsumption: ");
}
