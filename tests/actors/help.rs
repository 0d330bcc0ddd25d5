//! The flags and the examples of each command's help.

use std::collections::BTreeMap;

use quorate_test_support::Text;
use quorate_test_support::documentation::Example;

use crate::{assert_works, exits_with, run};

const VERBS: [&str; 4] = ["check", "simulate", "sample", "explore"];
const MODELS: [&str; 4] = ["2pc", "paxos", "raft", "multi-paxos"];

fn flags(arguments: &str) -> Vec<String> {
    let help = exits_with(0, arguments);
    let lines = help.lines().filter_map(|it| it.strip_prefix("      --"));
    lines
        .map(|it| it.split(' ').next().unwrap().to_owned())
        .collect()
}

#[test]
fn each_help_ends_with_two_or_three_examples_that_work() {
    let mut commands = vec![String::new()];
    for verb in VERBS {
        commands.push(verb.to_owned());
        commands.extend(MODELS.map(|model| format!("{verb} {model}")));
    }
    let mut examples = BTreeMap::new();
    for command in commands {
        for flag in ["-h", "--help"] {
            let help = exits_with(0, &format!("{command} {flag}"));
            let (_, section) = help.split_once("\nExamples:\n").unwrap();
            assert!((2..=3).contains(&section.lines().count()), "{help}");
            for line in section.lines() {
                let (_, rest) = line.split_once("actors").unwrap();
                let (arguments, comment) = rest.split_once("  # ").unwrap_or((rest, ""));
                examples.insert(arguments.to_owned(), comment.to_owned());
            }
        }
    }
    for (command, comment) in examples {
        let example = Example { command, comment };
        assert_works(&example, &example.command);
    }
}

#[test]
fn the_short_help_has_only_the_common_flags() {
    let (short, long) = (flags("check raft -h"), flags("check raft --help"));
    assert!(short.len() <= 15 && long.len() > 35, "{short:?} {long:?}");
    assert!(short.iter().all(|it| long.contains(it)));
    assert!(short.iter().any(|it| it == "mutant"));
}

#[test]
fn a_help_omits_the_flags_that_do_not_apply() {
    for (command, omitted) in [
        ("check paxos", "except"),
        ("check multi-paxos", "next-voters"),
        (
            "spawn raft",
            "rounds terms lost-writes broken-links scenario clients",
        ),
        ("spawn 2pc", "restarts"),
        ("sample raft", "rounds any-terms entries"),
        ("explore paxos", "walk"),
    ] {
        let listed = flags(&format!("{command} --help"));
        assert!(listed.iter().any(|it| it == "mutant"), "{listed:?}");
        for flag in omitted.split(' ') {
            assert!(!listed.iter().any(|it| it == flag), "{command}: {flag}");
        }
    }
    assert!(flags("check --help").iter().any(|it| it == "except"));
}

#[test]
fn an_omitted_flag_is_still_accepted_and_a_shared_one_may_precede_the_model() {
    let text = run("spawn raft --rounds --port 65535").1;
    text.assert_contains("--rounds has no effect");
    text.assert_contains("no room for 3 processes");
    for arguments in [
        "check --safety paxos --acceptors 1",
        "check paxos --acceptors 1 --safety",
    ] {
        exits_with(0, arguments).assert_contains("Liveness was not checked");
    }
}

#[test]
fn the_mutants_of_one_model_are_listed_alone() {
    let listed = exits_with(0, "mutants paxos --list");
    listed.assert_contains("keeps-own-value");
    listed.assert_lacks("votes-twice");
    let json = exits_with(0, "list 2pc --format json");
    assert!(json.lines().all(|it| it.contains("\"two-phase-commit\"")));
    exits_with(0, "mutants --list").assert_contains("votes-twice");
    exits_with(2, "mutants zab").assert_contains("multi-paxos");
}
