//! The command line that `quorate_checker::main` gives `examples/election.rs`.

use quorate_test_support::{Running, Text, command_of, http, words};
use serde_json::{Value, json};

use crate::program::run;

const ELECTION: &str = env!("CARGO_BIN_EXE_election");

fn election(arguments: &str) -> (i32, String) {
    run(ELECTION, &arguments.split_whitespace().collect::<Vec<_>>())
}

fn explorer(arguments: &str) -> (Running, String) {
    let arguments = format!("{arguments} --address 127.0.0.1:0");
    let mut server = Running::watch_stdout(command_of(ELECTION, words(&arguments)));
    let host = server.announced_host();
    (server, host)
}

/// The rest of the line that contains `start`.
fn after<'a>(text: &'a str, start: &str) -> &'a str {
    let (_, rest) = text.split_once(start).unwrap_or_else(|| panic!("{text}"));
    rest.lines().next().unwrap()
}

#[test]
fn check_is_the_default_and_needs_no_model_name() {
    for arguments in ["", "check", "check election", "--threads 1 check"] {
        let (status, text) = election(arguments);
        assert_eq!(status, 1, "{text}");
        let parts = [
            "✓ safety    at most one leader",
            "the election ends (violated)",
            "The following steps repeat forever:",
            "node 0 receives Refuse from node 1",
            "delivery on each link (weak)",
        ];
        text.assert_contains_all(&parts);
    }
}

#[test]
fn a_selected_property_decides_the_exit_status() {
    assert_eq!(election("check --property leader").0, 0);
    assert_eq!(election("check --property ends").0, 1);
    let (status, text) = election("check --property blue");
    assert_eq!(status, 2);
    text.assert_contains("blue");
}

#[test]
fn every_engine_counts_the_same_states_but_only_ours_checks_liveness() {
    for (engine, status) in [("quorate", 1), ("stateright-bfs", 0), ("stateright-dfs", 0)] {
        let (found, text) = election(&format!("check --engine {engine} --format json"));
        let report: Value = serde_json::from_str(&text).unwrap();
        assert_eq!((found, &report["states"]["unique"]), (status, &json!(15)));
        let is_skipped = report["unchecked"] == json!(["the election ends"]);
        assert_eq!(is_skipped, engine != "quorate");
    }
}

#[test]
fn simulate_says_that_it_skips_liveness() {
    let (status, text) = election("simulate --seeds 5");
    assert_eq!(status, 0);
    text.assert_contains_all(&["seeds 0 to 4,", "not checked the election ends"]);
}

#[test]
fn the_hints_of_a_counterexample_open_and_draw_it() {
    let (_, text) = election("check");
    let (_server, host) = explorer(after(&text, &format!("Explore: {ELECTION} ")));
    let steps = after(&text, "/?model=election#/steps/");
    let parts = ["node 0 receives Refuse from node 1", "in flight", "timers"];
    http::get(&host, &format!("/api/run/{steps}")).assert_contains_all(&parts);

    let (status, svg) = election(&format!("draw --run {steps}"));
    assert_eq!(status, 0);
    roxmltree::Document::parse(&svg).expect("well-formed SVG");
    svg.assert_contains("the steps below repeat forever");
    assert_eq!(svg.matches("<title>").count(), 4);
    assert_eq!(election("draw --run 0/99").0, 2);
}

#[test]
fn a_users_model_gets_a_trace() {
    let (status, trace) = election("export");
    assert_eq!(status, 0, "{trace}");
    let trace: Value = serde_json::from_str(&trace).unwrap();
    assert_eq!(trace["states"][0]["node_0"]["down"], false);
    assert!(trace["loop"].is_u64(), "{trace}");
}

#[test]
fn staterights_explorer_shows_the_models_name_and_its_diagram() {
    let (_server, host) = explorer("explore --stateright");
    http::get(&host, "/").assert_contains("Stateright Explorer");
    let status = http::get(&host, "/.status");
    status.assert_contains_all(&["election (default)", "at most one leader"]);
    http::get(&host, "/api/run/0").assert_contains("node 0's timer Campaign fires");
    http::get(&host, "/api/plain/0").assert_contains("<svg");
}

#[test]
fn an_undecided_search_offers_only_the_commands_that_can_help() {
    let offers = |arguments: &str| {
        let (status, text) = election(&format!("check {arguments}"));
        assert_eq!(status, 3, "{text}");
        ["--depth", "simulate"].map(|command| text.contains(command))
    };
    assert_eq!(offers("--stop-at-states 3"), [true, true]);
    assert_eq!(offers("--stop-at-states 1"), [false, true]);
    assert_eq!(offers("--stop-at-states 3 --property ends"), [false, false]);
}

#[test]
fn the_tip_on_the_flag_stateright_names_the_explorer_and_the_engine() {
    let (status, text) = election("check --stateright");
    assert!(status == 2 && !text.contains("similar argument"), "{text}");
    text.assert_contains_all(&["is 'explore'", "--engine stateright"]);
}

#[test]
fn a_cycle_without_faults_gets_no_advice_on_crashes_and_losses() {
    let (_, text) = election("check");
    text.assert_contains("`ModelCheck::with_strong_fairness`");
    assert!(!text.contains("partial_synchrony"), "{text}");
}

#[test]
fn safety_alone_ignores_the_livelock() {
    assert_eq!([election("check").0, election("check --safety").0], [1, 0]);
}

#[test]
fn the_last_line_of_a_check_names_its_depth_bound() {
    let arguments = ["check", "--property", "leader", "--depth", "2"];
    let (status, text) = run(ELECTION, &arguments);
    assert_eq!(status, 0);
    text.assert_contains("Passed within a bound: the search stopped at the depth bound of 2");
    assert!(!text.contains("exhaustive"), "{text}");
}
