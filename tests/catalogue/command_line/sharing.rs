//! Tests the commands `report` and `export`. The report's web pages have their own browser tests.

use std::fs;
use std::path::{Path, PathBuf};

use quorate_test_support::{Text, words};
use serde_json::{Value, json};

use super::serving::Explorer;
use super::{assert_refused, code, models};

fn new_directory(name: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    if directory.exists() {
        fs::remove_dir_all(&directory).unwrap();
    }
    directory
}

#[test]
fn a_report_has_a_page_for_each_counterexample_and_replaces_only_a_report() {
    let directory = new_directory("report");
    let path = directory.to_str().unwrap();
    let report = ["report", path, "state-based", "--instance", "cut"];
    let with_mutants = [&report[..], &["--mutants"]].concat();
    assert_eq!(code(&models(&report)), 0);
    assert_eq!(code(&models(&with_mutants)), 0);
    let listed = models(&words("list state-based --format json")).stdout;
    let mutants = String::from_utf8(listed)
        .unwrap()
        .matches("\"mutant\":")
        .count();
    let index = fs::read_to_string(directory.join("state-based/index.html")).unwrap();
    assert!(mutants > 0 && index.matches("step through").count() == mutants);
    for link in index.split("href=\"").skip(2) {
        let file = link.split('"').next().unwrap();
        assert!(directory.join("state-based").join(file).is_file(), "{file}");
    }

    fs::remove_file(directory.join(".quorate-report")).unwrap();
    fs::write(directory.join("index.html"), "mine").unwrap();
    assert_refused(&report, &["is not empty and holds no report"]);
    let kept = fs::read_to_string(directory.join("index.html"));
    assert_eq!(kept.unwrap(), "mine");
}

#[test]
fn a_report_of_an_unfinished_search_says_so() {
    let directory = new_directory("unfinished-report");
    let huge = words("raft --servers 5 --terms 9 --commands 3 --memory 4");
    let output = models(&[&["report", directory.to_str().unwrap()], &huge[..]].concat());
    assert_eq!(code(&output), 3);
    let index = fs::read_to_string(directory.join("index.html")).unwrap();
    assert!(index.contains("UNDECIDED") && !index.contains("Passed"));
}

#[test]
fn export_finds_a_mutants_counterexample_and_gives_every_state_every_variable() {
    let output = models(&words("export raft --mutant any-log-will-do"));
    let trace: Value = serde_json::from_slice(&output.stdout).unwrap();
    let states = trace["states"].as_array().unwrap();
    assert_eq!(states.len(), 1 + 8);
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
            "2pc --instance small --property AC1",
            "no run of instance small",
        ),
        ("raft --mutant never-adopts-term", "no run of instance"),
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
        (
            "raft --instance endless-elections --run 0/0/0/0/2/3/6/2/5/3/1/1/1/1?cycle=1",
            "1",
        ),
        (
            "paxos --instance two-duellists --run 0/0/0/0/0/0/0/0/1/0/1/2/0/0/1/2/0/2/2?cycle=4",
            "4",
        ),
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
    let run = "0/0/0/1/0/1/0/0/0/7/0/0/0/0/0/0?cycle=12";
    let (trace, _) = export(&format!("raft --instance deaf-leader --run {run}"));
    assert_eq!(trace["loop"], 12 + 1);
    assert_eq!(trace["#meta"]["cycle"], "exact");
}

#[test]
fn a_run_that_stutters_loops_in_its_last_state() {
    let (trace, said) = export("2pc --instance gone-for-good");
    assert_eq!(trace["loop"], trace["states"].as_array().unwrap().len() - 1);
    assert_eq!(trace["#meta"]["cycle"], "stuttering");
    assert!(!said.contains("note"), "{said}");
}

#[test]
fn a_report_and_the_explorer_export_a_renumbered_cycle_as_the_command_does() {
    let directory = new_directory("report-of-a-cycle");
    let duel = words("paxos --instance duel");
    let output = models(&[&["report", directory.to_str().unwrap()], &duel[..]].concat());
    assert_eq!(code(&output), 0);
    let files = fs::read_dir(directory.join("paxos")).unwrap();
    let mut files = files.map(|file| file.unwrap().path());
    let file = files.find(|file| file.extension() == Some("json".as_ref()));
    let trace: Value = serde_json::from_slice(&fs::read(file.unwrap()).unwrap()).unwrap();
    assert_eq!(
        (trace.get("loop"), &trace["#meta"]["cycle"]),
        (None, &json!("renamed"))
    );
    let description = trace["#meta"]["description"].as_str().unwrap();
    let (_, run) = description.split_once(", run ").unwrap();
    let explorer = Explorer::start("paxos --instance duel");
    assert_eq!(explorer.json(&format!("GET /api/itf/{run}")), trace);
    assert_eq!(
        export(&format!("paxos --instance duel --run {run}")).0,
        trace
    );
}
