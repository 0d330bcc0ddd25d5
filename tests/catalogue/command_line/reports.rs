//! Tests the human-readable reports, and the flags that select what is checked.

use std::process::Command;

use quorate_test_support::{Text, words};
use serde_json::Value;

use crate::{PROGRAM, assert_refused, code, json_lines, models};

/// The standard output of `command` on a terminal that is `columns` wide.
fn printed_in(columns: usize, command: &str) -> String {
    let mut program = Command::new(PROGRAM);
    program.args(words(command));
    let output = program.env("COLUMNS", columns.to_string()).output();
    String::from_utf8(output.unwrap().stdout).unwrap()
}

fn printed(command: &str) -> String {
    printed_in(80, command)
}

fn report(command: &str) -> Value {
    json_lines(&models(&words(&format!("{command} --format json")))).remove(0)
}

fn names(report: &Value) -> Vec<&str> {
    let properties = report["properties"].as_array().unwrap().iter();
    properties.map(|p| p["name"].as_str().unwrap()).collect()
}

#[test]
fn the_report_of_an_instance_begins_with_its_bounds_and_gives_each_verdict() {
    let text = printed_in(200, "check raft --instance split-votes");
    assert_eq!(
        text.lines().next().unwrap(),
        "Raft, instance split-votes: 3 servers, any number of terms, one term at a time"
    );
    text.assert_contains("✗ liveness  A leader is eventually elected (asynchrony) (expected)\n");
    let json = report("check raft --instance split-votes");
    let reduction = &json["properties"][1];
    (reduction["name"].as_str().unwrap()).assert_contains("have the same steps");
    assert_eq!(reduction["holds"], true);
}

#[test]
fn bounds_use_the_words_of_each_protocol() {
    for (model, bounds) in [
        ("sketches", "2 servers, 2 terms, 2 commands\n"),
        ("ledger", "1 transfer, 2 shards on two-phase-commit,"),
        ("write-once", "3 nodes, 1 round,"),
    ] {
        let text = printed_in(200, &format!("list {model} --verbose"));
        assert!(text.contains(bounds), "{text}");
    }
}

#[test]
fn an_unfinished_search_shows_holds_only_for_a_witness() {
    let command = "check 3pc --instance large --stop-at-states 2000";
    // The last assertion would be vacuous if no property held. So first confirm that the search
    // proves some property before it reaches the limit.
    let json = report(command);
    let mut properties = json["properties"].as_array().unwrap().iter();
    assert!(properties.any(|p| p["holds"] == true), "{json}");
    let text = printed(command);
    assert!(text.contains("undecided"), "{text}");
    let mut holding = text.lines().filter(|line| line.contains('✓'));
    assert!(holding.all(|line| line.contains("✓ witness")), "{text}");
    assert!(!text.contains("Passed"), "{text}");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn reports_fit_the_terminal_and_keep_numbers_whole() {
    for columns in [40, 60, 80] {
        for command in [
            "check raft --instance split-votes",
            "check ledger -v --memory 1",
        ] {
            let text = printed_in(columns, command);
            let is_copied = |line: &&str| line.contains("cargo catalogue") || line.contains("http");
            for line in text.lines().filter(|line| !is_copied(line)) {
                // An indented line without spaces cannot be wrapped, so it may exceed `columns`.
                let is_word = !line.trim().contains(' ') && line.starts_with(' ');
                assert!(
                    line.chars().count() <= columns || is_word,
                    "{columns}: {line}"
                );
            }
            assert_eq!(text.contains("1,150"), command.contains("raft"), "{text}");
        }
    }
}

#[test]
fn list_takes_one_line_for_each_instance_and_mutant() {
    let items = json_lines(&models(&["list", "raft", "--format", "json"])).len();
    let text = printed("list raft");
    let indented = text.lines().filter(|line| line.starts_with("  "));
    assert_eq!(indented.count(), items);
    assert!(text.lines().count() < items + 15);
    assert!(text.lines().all(|line| line.chars().count() <= 80));
    assert!(
        printed("list raft --verbose")
            .contains("flags: --commands 0 --lost-writes none --refinement")
    );
}

#[test]
fn a_property_is_selected_by_its_name_its_title_or_a_part_of_its_title() {
    let all = report("check 3pc --instance lossy");
    let first = &all["properties"][0];
    assert_eq!(first["name"], "agreement (AC1)");
    let title = "All processes that decide reach the same decision (AC1)";
    assert_eq!(first["title"], title);
    for text in ["agreement (AC1)", "agreement", title, "SAME DECISION"] {
        let mut arguments = words("check 3pc --instance lossy --format json --property");
        arguments.push(text);
        let one = json_lines(&models(&arguments)).remove(0);
        assert_eq!(names(&one), ["agreement (AC1)"]);
        assert_eq!(one["states"], all["states"]);
    }
    for instance in ["lossy --engine stateright-dfs", "lossy"] {
        let two = format!("check --property (AC1) 3pc --instance {instance} --property (AC3)");
        let two = report(&two);
        assert_eq!(names(&two), ["agreement (AC1)", "validity (AC3)"]);
    }
    let unknown = words("check 3pc --instance lossy --property happiness");
    assert_refused(&unknown, &["'happiness'", title]);
    let nothing = "check 3pc --instance lossy --engine stateright-bfs --property eventually";
    assert_refused(&words(nothing), &["'eventually'", "skips liveness"]);
}

#[test]
fn selecting_a_property_keeps_the_checks_of_reductions_and_skips_instances_without_it() {
    let all = report("check 2pc --instance small");
    let one = report("check 2pc --instance small --property stability");
    assert_eq!(names(&one), ["stability", *names(&all).last().unwrap()]);
    let reports = json_lines(&models(&words(
        "check 3pc --property partition --format json",
    )));
    let instances: Vec<_> = reports.iter().map(|report| &report["instance"]).collect();
    assert_eq!(instances, ["partition"]);
}

#[test]
fn a_boolean_flag_needs_no_value_and_a_run_without_liveness_says_so() {
    let (bare, full) = ("--aborts --duplicates", "--aborts true --duplicates true");
    let check = "check 3pc --instance failure-free --participants 1";
    let [bare, full] = [bare, full].map(|flags| format!("{check} {flags}"));
    assert_eq!(report(&bare)["parameters"], report(&full)["parameters"]);
    assert_eq!(report(&bare)["parameters"]["aborts"], true);
    for skipping in [
        "check raft --servers 2 --terms 1 --rounds",
        "check 3pc --instance lossy --engine stateright-bfs",
    ] {
        printed(skipping).assert_contains("\nLiveness was not checked");
    }
    printed("simulate 3pc --seeds 1").assert_contains("cannot decide this liveness property");
    printed("check 2pc --instance small").assert_lacks("Liveness was not checked");
}

#[test]
fn the_printed_seed_repeats_the_walk_that_found_a_violation() {
    let command = "simulate 3pc --mutant deadline-commits --steps 6";
    let found = report(&format!("{command} --seed 1000 --seeds 100000"));
    let seed = found["last_seed"].as_u64().unwrap();
    assert!(found["found"] == true && seed > 1000, "{found}");
    let again = format!("{command} --seed {seed} --seeds 1");
    let run = |report: &Value| {
        let mut properties = report["properties"].as_array().unwrap().iter();
        let violated = properties.find(|it| it["name"] == report["breaks"]);
        violated.unwrap()["counterexample"]["steps"]
            .as_array()
            .unwrap()
            .clone()
    };
    assert_eq!(run(&report(&again)), run(&found));
    assert!(printed(&again).contains(&format!("--seed {seed} --seeds 1")));
    let before = format!("{command} --seed 1000 --seeds {}", seed - 1000);
    assert_eq!(report(&before)["found"], false);
    let last = format!("simulate 2pc --seed {}", u64::MAX);
    assert_refused(&words(&format!("{last} --seeds 2")), &["largest seed"]);
    assert_eq!(code(&models(&words(&format!("{last} --seeds 1")))), 0);
}

#[test]
fn the_help_of_a_command_lists_the_search_flags_only_if_it_accepts_them() {
    for (command, accepts) in [
        ("check raft", true),
        ("mutants", true),
        ("simulate 2pc", true),
        ("list", false),
        ("explore", false),
        ("explore raft", false),
        ("draw raft", false),
        ("history", false),
        ("atlas", false),
    ] {
        let help = printed(&format!("{command} --help"));
        for flag in ["--threads", "--memory", "--fail-fast", "--fingerprint"] {
            let is_limit = flag == "--threads" || flag == "--memory";
            let is_its_own = (command, flag) == ("history", "--memory")
                || is_limit && command.starts_with("explore");
            assert_eq!(
                help.contains(flag),
                accepts || is_its_own,
                "{command} {flag}"
            );
        }
    }
    for refused in ["--threads 1 lattice", "draw raft --run 0 -v"] {
        assert_refused(&words(refused), &["unexpected argument"]);
    }
}

#[test]
fn help_and_hints_say_cargo_catalogue_only_if_cargo_runs_this_package() {
    for (package, name) in [
        (Some("quorate-models"), "cargo catalogue"),
        (Some("another-package"), "quorate-models"),
        (None, "quorate-models"),
    ] {
        for (command, before) in [("--help", "Usage:"), ("list 2pc", "flags:")] {
            let mut program = Command::new(PROGRAM);
            program.args(words(command)).env_remove("CARGO_PKG_NAME");
            program.envs(package.map(|package| ("CARGO_PKG_NAME", package)));
            let text = String::from_utf8(program.output().unwrap().stdout).unwrap();
            assert!(text.contains(&format!("{before} {name} ")), "{text}");
        }
    }
}
