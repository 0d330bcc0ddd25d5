//! Tests the command `export`.

use quorate_test_support::{Text, words};
use serde_json::{Value, json};

use super::serving::Explorer;
use super::{assert_refused, models};

#[test]
fn export_finds_a_mutants_counterexample_and_gives_every_state_every_variable() {
    let output = models(&words("export raft --mutant votes-twice"));
    let trace: Value = serde_json::from_slice(&output.stdout).unwrap();
    let states = trace["states"].as_array().unwrap();
    assert_eq!(states.len(), 1 + 6);
    for (index, state) in states.iter().enumerate() {
        assert_eq!(state["#meta"]["index"], index);
        let mut names = trace["vars"].as_array().unwrap().iter();
        assert!(names.all(|name| state.get(name.as_str().unwrap()).is_some()));
    }
    let server = &states[0]["server_1"];
    assert_eq!(server["currentTerm"], json!({ "#bigint": "0" }));
    assert_eq!(server["log"]["entries"], json!([]));
    assert_eq!(trace.get("loop"), None);
}

#[test]
fn export_says_why_there_is_no_trace() {
    for (arguments, why) in [
        (
            "2pc --instance small --property agreement",
            "no run of instance small",
        ),
        ("2pc --run 0/99", "step 1 has no action 99"),
        ("2pc --property blue", "no property 'blue'"),
    ] {
        assert_refused(&words(&format!("export {arguments}")), &[why]);
    }
}

/// The exported trace, and what the command wrote to standard error.
fn export(arguments: &str) -> (Value, String) {
    let output = models(&words(&format!("export {arguments}")));
    let trace = serde_json::from_slice(&output.stdout).unwrap();
    (trace, String::from_utf8(output.stderr).unwrap())
}

#[test]
fn a_cycle_that_renumbers_terms_or_ballots_is_described_and_is_no_loop() {
    for (arguments, start) in [
        ("raft --instance split-votes", "3"),
        ("paxos --instance duel", "4"),
    ] {
        let (trace, said) = export(arguments);
        assert_eq!(trace.get("loop"), None, "{arguments}");
        assert_eq!(trace["#meta"]["cycle"], "renamed");
        assert_eq!(trace["#meta"]["cycle-start"], start);
        said.assert_contains("The run is infinite, but the trace has no loop");
        assert!(
            trace["#meta"]
                .as_object()
                .unwrap()
                .values()
                .all(Value::is_string)
        );
    }
}

#[test]
fn a_cycle_whose_states_repeat_exactly_is_a_loop() {
    let (trace, _) = export("3pc --instance total-failure");
    let start = trace["#meta"]["cycle-start"].as_str().unwrap();
    assert_eq!(trace["loop"], start.parse::<usize>().unwrap() + 1);
    assert_eq!(trace["#meta"]["cycle"], "exact");
}

#[test]
fn a_run_that_stutters_loops_in_its_last_state() {
    let (trace, said) = export("sketches --instance 2pc-lossy");
    assert_eq!(trace["loop"], trace["states"].as_array().unwrap().len() - 1);
    assert_eq!(trace["#meta"]["cycle"], "stuttering");
    assert!(!said.contains("note"), "{said}");
}

#[test]
fn the_explorer_exports_a_renumbered_cycle_as_the_command_does() {
    let (trace, _) = export("paxos --instance duel");
    let description = trace["#meta"]["description"].as_str().unwrap();
    let (_, run) = description.split_once(", run ").unwrap();
    let explorer = Explorer::start("paxos --instance duel");
    assert_eq!(explorer.json(&format!("GET /api/itf/{run}")), trace);
    assert_eq!(
        export(&format!("paxos --instance duel --run {run}")).0,
        trace
    );
}
