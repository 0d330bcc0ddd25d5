//! The finished model, through its command line.

use std::process::Command;

use quorate_test_support::{Text, status_and_text, words};

/// The exit status and everything that `check` prints with these flags.
fn check(flags: &str) -> (i32, String) {
    let mut model = Command::new(env!("CARGO_BIN_EXE_high-water"));
    status_and_text(model.arg("check").args(words(flags)))
}

#[test]
fn every_property_holds_with_lost_messages_crashes_and_buffered_disks() {
    for (flags, states) in [
        ("--drops 2", "125"),
        ("--crashes 1 --disk buffered", "242"),
        ("--drops 1 --crashes 1 --disk buffered", "1,617"),
    ] {
        let (status, printed) = check(flags);
        assert_eq!(status, 0, "{printed}");
        let totals = format!("4 verdicts, {states} states");
        assert!(printed.contains(&totals), "{printed}");
    }
}

#[test]
fn without_timeouts_a_lost_message_violates_liveness() {
    let (status, printed) = check("--drops 1 --timers never");
    assert_eq!(status, 1, "{printed}");
    printed.assert_contains_all(&[
        "set network, atomic disk, no",
        "All catch up: violated",
        "the network loses Raise(7)",
    ]);
}

#[test]
fn liveness_holds_only_if_partitions_heal_and_nodes_recover() {
    for (flags, expected) in [
        ("--partitions 1", 0),
        ("--partitions 1 --heals false", 1),
        ("--crashes 1 --recovery false", 1),
        ("--drops 1 --timers accurate", 0),
        ("--drops 1 --stabilises", 0),
    ] {
        let (status, printed) = check(flags);
        assert_eq!(status, expected, "{flags}: {printed}");
        // A panic or a safety violation has the same exit status.
        let is_violated = printed.contains("All catch up: violated");
        assert_eq!(is_violated, expected == 1, "{flags}: {printed}");
    }
}

#[test]
fn an_invalid_environment_is_a_usage_error() {
    let (status, printed) = check("--down-max 4");
    assert_eq!(status, 2, "{printed}");
    assert!(printed.contains("more than the 3 processes"), "{printed}");
}
