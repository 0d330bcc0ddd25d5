//! Tests the `lock-server` example, which runs a user-defined model on Quorate's command line.

use std::path::PathBuf;
use std::process::{Command, Output};

use quorate_test_support::{Text, profile_directory};

/// The path of the example's executable, which Cargo builds together with the tests.
fn program() -> PathBuf {
    let name = format!("lock-server{}", std::env::consts::EXE_SUFFIX);
    profile_directory().join("examples").join(name)
}

fn lock_server(arguments: &[&str]) -> Output {
    let program = program();
    let output = Command::new(&program).args(arguments).output();
    output.unwrap_or_else(|error| {
        panic!(
            "{}: {error}; `cargo test` without --test builds it",
            program.display()
        )
    })
}

fn code(output: &Output) -> Option<i32> {
    output.status.code()
}

#[test]
fn a_model_of_somebody_elses_is_checked_with_its_claims_and_its_fairness() {
    let output = lock_server(&["--format", "json"]);
    assert_eq!(code(&output), Some(0));
    let report: serde_json::Value = serde_json::from_slice(&output.stdout).expect("one object");
    assert_eq!(report["model"], "lock-server");
    assert_eq!(report["states"]["unique"], 31);
    assert_eq!(report["exhausted"], true);
    assert_eq!(report["properties"].as_array().map(Vec::len), Some(3));
}

#[test]
fn a_claim_that_fails_is_exit_code_1_and_its_run_is_told_with_the_programs_own_name() {
    let output = lock_server(&["check", "lock-server", "--server", "serves-the-last"]);
    assert_eq!(code(&output), Some(1));
    let told = String::from_utf8(output.stdout).expect("text");
    told.assert_contains_all(&[
        "no starvation: each client that waits gets the lock (violated)",
        "Explore: lock-server explore --server serves-the-last",
    ]);
}

#[test]
fn a_mutants_counterexample_is_told_with_the_programs_own_name() {
    let output = lock_server(&["mutants", "--mutant", "serves-the-last"]);
    assert_eq!(code(&output), Some(0));
    let told = String::from_utf8(output.stdout).expect("text");
    told.assert_contains_all(&[
        "The following steps repeat forever:",
        "Explore: lock-server explore --mutant serves-the-last",
    ]);
}

#[test]
fn random_walks_find_a_mutant_and_say_that_they_prove_nothing_of_the_model() {
    let output = lock_server(&["simulate", "lock-server", "--mutant", "lends-twice"]);
    assert_eq!(code(&output), Some(1));
    let told = String::from_utf8(output.stdout).expect("text");
    assert!(told.contains("violated"), "{told}");
    let output = lock_server(&["simulate", "lock-server", "--seeds", "100"]);
    assert_eq!(code(&output), Some(0));
    let told = String::from_utf8(output.stdout).expect("text");
    assert!(told.contains("evidence and no proof"), "{told}");
}

#[test]
fn json_has_actions_and_states_of_a_mutants_counterexample() {
    let output = lock_server(&["mutants", "--mutant", "lends-twice", "--format", "json"]);
    let report: serde_json::Value = serde_json::from_slice(&output.stdout).expect("one object");
    let run = &report["counterexample"];
    assert_eq!(run["initial"][0], "State(holders [], waiting [])");
    let steps = run["steps"].as_array().expect("steps");
    assert_eq!(steps.len(), 4);
    let text = |value: &serde_json::Value| value.as_str().expect("text").to_owned();
    assert!(text(&steps[0]["action"]).starts_with("Ask("), "{run}");
    let last = text(&steps[3]["state"][0]);
    assert!(last.ends_with("], waiting [])"), "{run}");
}

#[test]
fn flags_of_a_search_are_refused_where_nothing_is_searched() {
    let output = lock_server(&["list", "--time", "5"]);
    assert_eq!(code(&output), Some(2));
    let told = String::from_utf8(output.stderr).expect("text");
    assert!(told.contains("--time"), "{told}");
}

#[test]
fn its_mutants_are_found_and_another_is_wrong_usage_that_names_it() {
    assert_eq!(code(&lock_server(&["mutants"])), Some(0));
    let output = lock_server(&["mutants", "lock-server", "--mutant", "blue"]);
    assert_eq!(code(&output), Some(2));
    let told = String::from_utf8(output.stderr).expect("text");
    told.assert_contains("the known ones are: lends-twice, serves-the-last");
}

#[test]
fn the_summary_has_the_headline_properties_of_the_model() {
    let told = String::from_utf8(lock_server(&[]).stdout).expect("text");
    let lines = "  ✓ Safety: mutual exclusion.\n  ✓ Liveness: no client starves.\n";
    assert!(told.contains(lines), "{told}");
}

/// Returns bash's completions for the last word of `line`, using the program's completion script.
fn completed(line: &str) -> String {
    let script = r#"
        eval "$("$0" completions bash)"
        [[ $(complete -p "$1") =~ -F\ ([^ ]+) ]] || exit
        COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
        "${BASH_REMATCH[1]}" "$1" "${COMP_WORDS[COMP_CWORD]}" "${COMP_WORDS[COMP_CWORD - 1]}"
        printf %s "${COMPREPLY[*]}"
    "#;
    let mut bash = Command::new("bash");
    bash.args(["-c", script]).arg(program());
    let output = bash.args(line.split(' ')).output().expect("bash starts");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("text")
}

#[test]
fn bash_completes_commands_models_flags_instances_and_mutants() {
    for (typed, offered) in [
        ("sim", "simulate"),
        ("check lo", "lock-server"),
        ("list lo", "lock-server"),
        ("check lock-server --ser", "--server"),
        ("check lock-server --instance d", "default"),
        ("explore lock-server --mutant l", "lends-twice"),
        ("export lock-server --mutant l", "lends-twice"),
    ] {
        let line = format!("lock-server {typed}");
        assert_eq!(completed(&line), offered, "{line}");
    }
}

#[test]
fn completions_into_a_closed_pipe_succeed() {
    let (reader, writer) = std::io::pipe().expect("a pipe");
    drop(reader);
    let mut command = Command::new(program());
    command.args(["completions", "bash"]).stdout(writer);
    let output = command.output().expect("it starts");
    assert_eq!(code(&output), Some(0), "{output:?}");
}
