//! Tests the `lock-server` example, which runs a user-defined model on Quorate's command line.

use std::fs;
use std::io::{Write, read_to_string};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use quorate_test_support::{Running, Text, command_of, http, profile_directory};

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

/// Starts the Explorer in `directory`. Returns its process and its address.
fn explore_in(directory: &Path, flags: &[&str]) -> (Running, String) {
    let mut command = command_of(program(), ["explore", "--address", "127.0.0.1:0"]);
    command.args(flags).current_dir(directory);
    let mut explorer = Running::watch_stdout(command);
    let address = explorer.announced_host();
    (explorer, address)
}

#[test]
fn the_explorer_serves_no_file_of_the_project_in_which_it_starts() {
    let project = Path::new(env!("CARGO_TARGET_TMPDIR")).join("project-with-ui");
    fs::create_dir_all(project.join("ui")).unwrap();
    for file in ["index.htm", "app.css", "app.js", "knockout-3.5.0.js"] {
        fs::write(project.join("ui").join(file), "a private file").unwrap();
    }
    let (_explorer, address) = explore_in(&project, &[]);
    for (path, text) in [
        ("", "Stateright Explorer"),
        ("app.css", ".svg-actor-label"),
        ("app.js", "ko.applyBindings"),
        ("knockout-3.5.0.js", "Knockout"),
    ] {
        let file = http::get(&address, &format!("/stateright/{path}"));
        file.assert_lacks("a private file");
        file.assert_contains(text);
    }
}

#[cfg(target_os = "linux")]
#[test]
fn the_explorer_listens_on_one_port_after_it_has_served_staterights_page() {
    let (explorer, address) = explore_in(Path::new("."), &[]);
    http::get(&address, "/stateright/");
    let process = format!("/proc/{}", explorer.child.id());
    let descriptors = fs::read_dir(format!("{process}/fd")).unwrap();
    let files = descriptors.filter_map(|entry| fs::read_link(entry.ok()?.path()).ok());
    let files: Vec<PathBuf> = files.collect();
    let sockets = fs::read_to_string(format!("{process}/net/tcp")).unwrap();
    let listening = sockets.lines().filter(|line| {
        let columns: Vec<&str> = line.split_whitespace().collect();
        let (state, inode) = (columns[3], columns[9]);
        state == "0A" && files.contains(&format!("socket:[{inode}]").into())
    });
    assert_eq!(listening.count(), 1);
}

#[test]
fn every_route_of_the_explorer_refuses_a_run_that_is_too_long_for_its_limits() {
    let get = |address: &str, route: &str, steps: usize| {
        let run = "/0".repeat(steps);
        http::send(address, &format!("GET /api/{route}/0{run} HTTP/1.0"))
    };
    let (_explorer, address) = explore_in(Path::new("."), &[]);
    for route in "run scenes plain bounds diagram itf graph play".split(' ') {
        let response = get(&address, route, 12_000);
        response.assert_starts_with("HTTP/1.1 414 ");
        response.assert_contains("at most 5000");
    }
    get(&address, "play", 2_000).assert_starts_with("HTTP/1.1 200 ");
    let (_explorer, address) = explore_in(Path::new("."), &["--memory", "64"]);
    get(&address, "play", 1_024).assert_starts_with("HTTP/1.1 200 ");
    get(&address, "play", 2_000).assert_contains("at most 1024: raise --memory");
}

#[test]
fn the_explorer_serves_a_page_without_waiting_for_idle_connections_to_expire() {
    let (_explorer, address) = explore_in(Path::new("."), &[]);
    let connect = || TcpStream::connect(&address).unwrap();
    let idle: Vec<TcpStream> = std::iter::repeat_with(connect).take(150).collect();
    http::get(&address, "/");

    // The oldest connections have made way, and the others have not expired.
    assert_eq!(read_to_string(&idle[0]).unwrap(), "");
    let mut recent = &idle[50];
    recent.write_all(b"GET / HTTP/1.0\r\n\r\n").unwrap();
    let response = read_to_string(recent).unwrap();
    response.assert_starts_with("HTTP/1.1 200 ");
}
