//! The command line that `quorate_checker::main` gives `examples/election.rs`.

use std::process::Command;

use serde_json::{Value, json};

use crate::assert_contains;
use crate::program::{Running, get, run};

const ELECTION: &str = env!("CARGO_BIN_EXE_election");

fn election(arguments: &str) -> (i32, String) {
    run(ELECTION, &arguments.split_whitespace().collect::<Vec<_>>())
}

fn explorer(arguments: &str) -> (Running, String) {
    let mut command = Command::new(ELECTION);
    command.args(arguments.split(' '));
    let mut server = Running::start(command.args(["--address", "127.0.0.1:0"]));
    let url = server.announced_url();
    (server, url)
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
            "holds     safety        at most one leader",
            "the election ends: violated",
            "The following steps repeat forever:",
            "node 1 sends Refuse to node 0",
            "delivery on each link (weak)",
        ];
        assert_contains(&text, &parts);
    }
}

#[test]
fn a_selected_property_decides_the_exit_status() {
    assert_eq!(election("check --property leader").0, 0);
    assert_eq!(election("check --property ends").0, 1);
    let (status, text) = election("check --property blue");
    assert_eq!(status, 2);
    assert_contains(&text, &["blue"]);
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
    assert_contains(&text, &["Seeds: 0 to 4.", "Liveness was not checked"]);
}

#[test]
fn the_hints_of_a_counterexample_open_and_draw_it() {
    let (_, text) = election("check");
    let (_server, url) = explorer(after(&text, &format!("Explore: {ELECTION} ")));
    let steps = after(&text, "/?model=election&instance=default#/steps/");
    let parts = ["node 0 receives Refuse from node 1", "in flight", "timers"];
    assert_contains(&get(&format!("{url}/api/run/{steps}")), &parts);

    let (status, svg) = election(&format!("draw --run {steps}"));
    assert_eq!(status, 0);
    roxmltree::Document::parse(&svg).expect("well-formed SVG");
    assert_contains(&svg, &["the steps below repeat forever"]);
    assert_eq!(svg.matches("<title>").count(), 4);
    assert_eq!(election("draw --run 0/99").0, 2);
}

#[test]
fn a_users_model_gets_a_report_a_picture_and_a_trace() {
    let directory = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("election-report");
    let (status, text) = run(ELECTION, &["report", directory.to_str().unwrap()]);
    assert_eq!(status, 1, "{text}");
    let read = |file: &str| std::fs::read_to_string(directory.join(file)).unwrap();
    assert_contains(&read("index.html"), &["FAILED", "instance-default.html"]);
    let verdicts = read("election/instance-default.html");
    assert_contains(&verdicts, &["at most one leader", "step through"]);
    let page = verdicts.split("\">step through").next().unwrap();
    let page = read(&format!("election/{}", page.rsplit('"').next().unwrap()));
    assert_contains(&page, &[r#"{"from":1,"to":0,"words":"Refuse"}"#]);

    let (status, trace) = election("export");
    assert_eq!(status, 0, "{trace}");
    let trace: Value = serde_json::from_str(&trace).unwrap();
    assert_eq!(trace["states"][0]["node_0"]["down"], false);
    assert!(trace["loop"].is_u64(), "{trace}");
}

#[test]
fn staterights_explorer_shows_the_models_name_and_its_diagram() {
    let (_server, url) = explorer("explore --stateright");
    assert_contains(&get(&url), &["Stateright Explorer"]);
    let status = get(&format!("{url}/.status"));
    assert_contains(&status, &["election (default)", "at most one leader"]);
    assert_contains(
        &get(&format!("{url}/.states/0")),
        &["node 0's timer Campaign fires", "<svg"],
    );
}
