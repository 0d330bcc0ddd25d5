//! The verdicts of `examples/check_noraft.rs`, which `docs/your-own/noraft.md` states.

use quorate_test_support::Text;

use crate::program::run;

const PROGRAM: &str = env!("CARGO_BIN_EXE_check-noraft");

/// The report on one line, so that neither wrapping nor alignment matters.
#[track_caller]
fn report(arguments: &[&str], expected_status: i32) -> String {
    let (status, text) = run(PROGRAM, arguments);
    assert_eq!(status, expected_status, "{text}");
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[track_caller]
fn assert_passes_within(arguments: &[&str], time: &str) {
    let worst_case = format!("within {time} of stabilisation");
    report(arguments, 0).assert_contains_all(&["Passed", &worst_case]);
}

#[test]
fn a_search_by_rounds_says_why_it_skips_liveness() {
    let text = report(&["fixed", "2", "1", "check", "--rounds"], 0);
    text.assert_contains("not checked, because --rounds checks only safety");
}

#[test]
fn noraft_is_safe_and_live_with_fixed_members() {
    assert_passes_within(&["fixed", "3", "1"], "400 ms");
    assert_passes_within(&["fixed", "2", "2"], "650 ms");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn noraft_is_safe_and_live_with_three_servers_and_two_terms() {
    assert_passes_within(&["fixed", "3", "2"], "650 ms");
}

#[test]
fn noraft_stalls_if_the_leader_of_two_removes_itself() {
    let text = report(&["removal", "2", "1"], 1);
    text.assert_contains_all(&[
        "all running voters commit one leader's log (violated)",
        "the deadline is 1,000 ms",
    ]);
    assert!(!text.contains("✗ safety"), "{text}");

    // Only the removed server has the final configuration, and the other still needs its vote.
    let (_, end) = text.split_once("Final state:").expect("the run ends");
    let (removed, remaining) = end.split_once("server 1 Replica").expect("it has a state");
    removed.assert_contains_all(&["role Follower", "Joint(0 1 to 1), Voters(1)]"]);
    remaining.assert_contains_all(&["role Candidate", "Joint(0 1 to 1)]"]);
}

#[test]
fn noraft_recovers_if_the_leader_of_three_removes_itself() {
    assert_passes_within(&["removal", "3", "1"], "650 ms");
}

#[test]
fn invalid_arguments_are_a_usage_error() {
    for arguments in [
        &[][..],
        &["other", "3", "1"],
        &["removal", "1", "1"],
        &["fixed", "3", "0"],
    ] {
        report(arguments, 2).assert_contains("Usage: check-noraft");
    }
}

#[test]
fn noraft_is_safe_by_rounds() {
    report(&["fixed", "3", "2", "check", "--rounds"], 0)
        .assert_contains_all(&["finished up to round 2", "not checked"]);
}
