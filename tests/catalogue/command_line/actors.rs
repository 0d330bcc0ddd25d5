//! Tests the commands that use Stateright's `ActorModel` and Stateright's Explorer.

use quorate_test_support::{Running, Text, command_of, http, words};
use serde_json::Value;

use super::{PROGRAM, assert_refused, code, models};

/// Starts the Explorer with `arguments`, and returns the response body for each of `paths`.
fn explored<const N: usize>(arguments: &str, paths: [&str; N]) -> [String; N] {
    let mut command = command_of(PROGRAM, words(arguments));
    command
        .args(["--address", "127.0.0.1:0"])
        // Set an unreachable proxy, to check that requests to Stateright's server bypass it.
        .env("HTTPS_PROXY", "http://127.0.0.1:0")
        .env_remove("NO_PROXY")
        .env_remove("no_proxy");
    let mut explorer = Running::watch_stdout(command);
    let host = explorer.announced_host();
    paths.map(|path| http::get(&host, path))
}

#[test]
fn staterights_explorer_opens_a_main_protocol_with_the_given_parameters() {
    let [page, script, status, run, plain, svg] = explored(
        "explore paxos --acceptors 2",
        [
            "/",
            "/app.js",
            "/.status",
            "/api/run/0/0",
            "/api/plain/0/0",
            "/api/diagram/0/0",
        ],
    );
    assert!(
        page.contains("Stateright Explorer") && script.contains("/.states"),
        "{page}"
    );
    let status: Value = serde_json::from_str(&status).expect("JSON");
    status["model"]
        .as_str()
        .unwrap()
        .assert_starts_with("paxos (");
    let first = status["properties"][0][1].as_str().expect("a name");
    assert!(first.starts_with("agreement"), "{first}");
    run.assert_contains("acceptor 2 receives Prepare");
    plain.assert_contains("ActorModelState {");
    svg.assert_contains(">acceptor 3</text>");
    svg.assert_lacks(">acceptor 4</text>");
    svg.assert_lacks("Timeout(");
}

#[test]
fn staterights_explorer_opens_the_model_of_cargo_actors_with_its_search_started() {
    let [status] = explored("explore 2pc", ["/.status"]);
    status.assert_contains_all(&["two-phase-commit (", "nobody stays in doubt"]);
    assert!(!status.contains("Not checked yet"), "{status}");
}

#[test]
fn the_default_size_of_cargo_actors_is_an_instance() {
    let output = models(&words("check 2pc --instance actors"));
    let text = String::from_utf8_lossy(&output.stdout);
    assert_eq!(code(&output), 0, "{text}");
    assert!(text.contains("within 4,000 ms"), "{text}");
    assert_refused(
        &words("explore paxos --instance actors --mutant no-such"),
        &["'no-such'"],
    );
}

#[test]
fn staterights_explorer_opens_a_named_instance_or_a_mutant_too() {
    let [status] = explored(
        "explore --stateright 2pc --instance small --mutant never-resends",
        ["/.status"],
    );
    status.assert_contains("two-phase-commit (small, mutant never-resends)");
}
