//! The verdicts of `examples/chain/`.

use quorate_test_support::Text;
use serde_json::Value;

use crate::program::run;

const CHAIN: &str = env!("CARGO_BIN_EXE_chain");

#[test]
fn reads_at_the_tail_are_linearizable_and_every_operation_gets_its_response() {
    let (status, text) = run(CHAIN, &["tail", "check"]);
    assert_eq!(status, 0, "{text}");
    text.assert_contains_all(&[
        "✓ safety    linearizable",
        "✓ witness   all operations complete",
        "✓ liveness  every operation gets its response",
        "a crash loses the writes that are not synced yet",
    ]);
}

#[test]
fn a_read_at_the_head_lets_the_next_read_miss_a_write_in_a_short_run() {
    let (status, text) = run(CHAIN, &["head", "check", "--format", "json"]);
    assert_eq!(status, 1, "{text}");
    let report: Value = serde_json::from_str(text.lines().next().unwrap()).unwrap();
    let property = &report["properties"][0];
    assert_eq!(property["name"], "linearizable");
    assert!(
        property["counterexample"]["steps"]
            .as_array()
            .unwrap()
            .len()
            < 15
    );
    let reason = property["reason"].to_string();
    reason.assert_contains("(Read(4)) has missed request 1 of client ");
}
