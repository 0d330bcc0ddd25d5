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
fn staterights_explorer_opens_the_instance_actor_three_if_a_parameter_is_given() {
    let [page, script, status, run, plain, svg] = explored(
        "explore paxos --stateright --crashes 1",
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
    assert_eq!(status["model"], "paxos (actor-three)");
    let first = status["properties"][0][1].as_str().expect("a name");
    assert!(first.starts_with("Agreement"), "{first}");
    run.assert_contains("acceptor 2 receives Prepare");
    plain.assert_contains(r#""state":"ActorModelState {"#);
    svg.assert_contains(">acceptor 4</text>");
    svg.assert_lacks("Timeout(");
}

#[test]
fn staterights_explorer_opens_the_model_of_cargo_actors_with_its_search_started() {
    let [status] = explored("explore 2pc --stateright", ["/.status"]);
    status.assert_contains_all(&["two-phase-commit (actors)", "nobody stays in doubt"]);
    assert!(!status.contains("Not checked yet"), "{status}");
}

#[test]
fn the_explorer_offers_no_free_play_of_an_instance_without_parameters() {
    let paths = [
        "/api/parameters",
        "/api/parameters?model=paxos&instance=default",
    ];
    let offers = explored("explore paxos --instance actors", paths)
        .map(|it| it.contains("\"offers_free_play\":true"));
    assert_eq!(offers, [false, true]);
}

#[test]
fn the_models_of_cargo_actors_are_instances_without_parameters() {
    let output = models(&words("check 2pc --instance actors"));
    let text = String::from_utf8_lossy(&output.stdout);
    assert_eq!(code(&output), 0, "{text}");
    assert!(text.contains("within 4,000 ms"), "{text}");
    for line in [
        "check raft --instance actors --servers 2",
        "explore paxos --instance actors --mutant no-such",
    ] {
        assert_eq!(code(&models(&words(line))), 2);
    }
    assert_refused(
        &words("check raft --instance actors --terms 1"),
        &["cargo actors check raft"],
    );
}

#[test]
fn staterights_explorer_opens_a_named_instance_or_a_mutant_too() {
    let [status] = explored(
        "explore --stateright 2pc --instance actor-blocking --mutant no-inquiry",
        ["/.status"],
    );
    status.assert_contains("two-phase-commit (actor-blocking, mutant no-inquiry)");
}

#[test]
fn a_mutant_in_the_actor_model_has_a_link_to_that_framework() {
    let output = models(&words(
        "mutants 2pc --mutant any-yes-commits --framework actor-model",
    ));
    assert_eq!(code(&output), 0);
    let link = "--mutant any-yes-commits --instance no-crash --framework actor-model";
    assert!(String::from_utf8_lossy(&output.stdout).contains(link));
}

#[test]
fn the_actor_model_refuses_what_it_cannot_express() {
    for (line, why) in [
        (
            "mutants 2pc --mutant commit-not-forced",
            "needs a buffered disk",
        ),
        ("mutants ledger", "has only one framework"),
        ("check raft --instance elected", "--terms 0"),
        ("check paxos --instance two-duellists", "--ballots 0"),
    ] {
        assert_refused(&words(&format!("{line} --framework actor-model")), &[why]);
    }
}
