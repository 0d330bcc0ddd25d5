//! Tests the four main protocols, which have the flags and mutants of `cargo actors check`.

use quorate_test_support::{Text, words};
use serde_json::Value;

use super::serving::Explorer;
use super::{assert_refused, exits_with, json_lines};

const PROTOCOLS: [&str; 4] = ["2pc", "paxos", "raft", "multi-paxos"];

fn printed(command: &str) -> String {
    String::from_utf8(exits_with(0, &words(command)).stdout).unwrap()
}

/// The parameters of a check, which stops at once.
fn parameters(subject: &str) -> Value {
    let command = format!("check {subject} --stop-at-states 1 --format json");
    json_lines(&exits_with(3, &words(&command)))[0]["parameters"].take()
}

#[test]
fn each_removed_flag_is_a_usage_error() {
    let removed = "--network --drops --crashes --timers --disk --campaigns --link-max --full-links \
                   --copies-max --pending-max --settles --stabilises --forgets-spent --live-ballots \
                   --ballots-left --terms-left --ahead-max --goals --framework --shard --swarm \
                   --no-property-cache";
    for flag in removed.split(' ') {
        let unexpected = format!("unexpected argument '{flag}'");
        for protocol in PROTOCOLS {
            assert_refused(&["check", protocol, flag, "1"], &[&unexpected]);
        }
    }
    for (command, cause) in [
        ("--no-property-cache", "'--no-property-cache'"),
        ("check --shard 1/2", "'--shard'"),
        ("simulate raft --swarm", "'--swarm'"),
        ("mutants 2pc --framework actor-model", "'--framework'"),
        ("check raft --search merging", "invalid value 'merging'"),
    ] {
        assert_refused(&words(command), &[cause]);
    }
}

#[test]
fn each_removed_command_model_and_instance_is_a_usage_error() {
    for (command, cause) in [
        ("merge", "unrecognized subcommand 'merge'"),
        ("coverage raft", "unrecognized subcommand 'coverage'"),
        ("report site", "unrecognized subcommand 'report'"),
        ("check membership", "'membership'"),
        ("check raft --instance mix-1", "'mix-1'"),
        (
            "check raft --instance pre-vote,marks,crash",
            "'pre-vote,marks,crash'",
        ),
    ] {
        assert_refused(&words(command), &[cause]);
    }
}

#[test]
fn a_flag_overrides_the_same_flag_of_the_instance_and_keeps_the_others() {
    let own = parameters("paxos --instance refinement-flexible");
    let changed = parameters("paxos --instance refinement-flexible --quorums 2,3");
    assert_ne!(own["quorums"], changed["quorums"]);
    assert_eq!(changed["acceptors"], 4);
    assert_eq!(changed["refinement"], true);
    assert_eq!(
        parameters("2pc --instance small --participants 3")["participants"],
        3
    );
}

#[test]
fn a_crash_loses_writes_unless_the_user_or_the_instance_chooses_atomic_disks() {
    let loses_writes = |subject: &str| parameters(subject)["lost_writes"] == "lazy";
    // At their default sizes, the logs are too large to lose writes.
    for size in [
        "2pc --instance default",
        "paxos --instance default",
        "raft --servers 2 --terms 1",
        "multi-paxos --servers 2 --ballots 1",
    ] {
        assert!(loses_writes(size), "{size}");
        assert!(
            !loses_writes(&format!("{size} --lost-writes none")),
            "{size}"
        );
    }
    assert!(loses_writes("2pc --participants 3"));
    assert!(!loses_writes("2pc --instance small --participants 3"));
    assert!(loses_writes("2pc --instance small --lost-writes lazy"));
}

#[test]
fn the_help_lists_the_flags_as_parameters() {
    for protocol in PROTOCOLS {
        let help = printed(&format!("check {protocol} --help"));
        let (_, parameters) = help.split_once("\nParameters:").unwrap();
        parameters.assert_contains("--lost-writes");
    }
}

#[test]
fn refinement_refuses_a_scenario_and_its_own_flags_need_it() {
    for (flags, why) in [
        (
            "raft --refinement --scenario membership",
            "--scenario does not go with --refinement",
        ),
        (
            "raft --instance three-to-one --refinement",
            "a scenario does not go with --refinement",
        ),
        ("raft --compactors 1", "--compactors needs --refinement"),
        ("multi-paxos --slot 2", "--slot needs --refinement"),
    ] {
        assert_refused(&words(&format!("check {flags}")), &[why]);
    }
}

#[test]
fn a_run_of_the_guide_takes_no_flag_and_no_mutant() {
    for command in [
        "check raft --instance split-votes --servers 2",
        "explore paxos --instance duel --mutant no-storage",
    ] {
        assert_refused(&words(command), &["is a model of its own"]);
    }
}

/// The arguments of the first `Explore:` command in a report, and the run of its link.
fn explored(report: &str) -> (&str, &str) {
    let (_, rest) = report
        .split_once("Explore: cargo catalogue explore ")
        .expect(report);
    let (_, run) = rest.split_once("#/steps/").expect(report);
    (rest.lines().next().unwrap(), run.lines().next().unwrap())
}

#[test]
fn draw_and_export_show_the_counterexample_of_a_mutant() {
    let report = printed("mutants raft --mutant votes-twice");
    let (subject, run) = explored(&report);
    let subject = subject.strip_suffix(" --quorate").unwrap();
    let diagram = printed(&format!("draw {subject} --run {run}"));
    roxmltree::Document::parse(&diagram).unwrap();
    diagram.assert_contains_all(&[">server 3<", "RequestVote"]);
    let trace = printed(&format!("export {subject} --run {run}"));
    let trace: Value = serde_json::from_str(&trace).unwrap();
    let states = trace["states"].as_array().unwrap();
    assert_eq!(states.len(), run.split('/').count());
    let servers = ["server_1", "server_2", "server_3"].map(|it| &states.last().unwrap()[it]);
    assert_eq!(
        servers.iter().filter(|it| it["role"] == "leader").count(),
        2
    );
}

#[test]
fn a_printed_explore_command_opens_the_model_in_which_its_run_violates_a_property() {
    for command in [
        "mutants raft --mutant votes-twice",
        "check 2pc --participants 2",
        "check 2pc --instance small --participants 3 --cooperative",
        "check 2pc --instance gone-for-good",
    ] {
        let report = printed(command);
        let (subject, run) = explored(&report);
        let shown = Explorer::start(subject).json(&format!("GET /api/run/{run}"));
        let last = shown["states"].as_array().expect(command).last().unwrap();
        assert!(
            last["claims"].to_string().contains("violated"),
            "{command}: {last}"
        );
    }
}
