//! Random walks.

use quorate_actors::logs::instances::{SEEDS, WITNESSES};
use quorate_test_support::{Running, Text, http};
use serde_json::Value;

use crate::sizes::{logs, models};
use crate::{command, exits_with, start};

/// In some earlier seeds, the bug violates an assertion before it does harm.
const STALE_READ: &str =
    "simulate raft --servers 3 --mutant reads-without-quorum --steps 300 --seed 7 --seeds 2000";

/// Each line has a log and a mutant that the walks of the summary find.
const FOUND: &str = include_str!("found_by_walks.txt");

/// The JSON of a simulation that passes, without its time.
fn tally(arguments: &str) -> Value {
    let text = exits_with(0, &format!("simulate {arguments} --format json"));
    let mut tally: Value = serde_json::from_str(text.lines().next().unwrap()).unwrap();
    tally["seconds"].take();
    tally
}

/// The rest of the line that has `label`.
fn after<'a>(text: &'a str, label: &str) -> &'a str {
    text.split_once(label).unwrap().1.lines().next().unwrap()
}

/// The arguments of the command that follows `label`.
fn arguments<'a>(text: &'a str, label: &str) -> &'a str {
    after(after(text, label), "actors ")
}

#[test]
fn each_model_reaches_its_goals_with_the_same_walks_on_any_number_of_threads() {
    for model in models() {
        let walks = format!("{} --seed 7 --seeds 4 --steps 200", model.name());
        let alone = tally(&format!("{walks} --threads 1"));
        assert_eq!(alone, tally(&format!("{walks} --threads 3")));
        assert_eq!(alone["last_seed"], 10);
        let mut goals = alone["walks"]["goals"].as_object().unwrap().values();
        assert!(goals.any(|goal| goal["reached"] != 0), "{alone}");
    }
}

#[test]
fn walks_that_are_too_short_for_a_feature_fail_the_demand_of_the_summary() {
    let walks = "simulate raft --seeds 2 --steps 5";
    exits_with(0, walks);
    exits_with(1, &format!("{walks} --witnesses 1"))
        .assert_contains("✗ too rare  a server installs a snapshot (0 of 2)");
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn a_violation_prints_the_commands_that_repeat_it_and_open_it_in_both_explorers() {
    for (walks, evidence) in [
        (
            STALE_READ,
            "a newer version was returned before the read began",
        ),
        (
            "simulate paxos --acceptors 2 --mutant keeps-own-value --seeds 2000",
            "agreement (violated)",
        ),
    ] {
        let text = exits_with(1, walks);
        Vec::from_iter(text.split_whitespace())
            .join(" ")
            .assert_contains(evidence);
        let run = after(&text, "#/steps/");
        assert_eq!(
            after(&exits_with(1, arguments(&text, "Repeat:")), "#/steps/"),
            run
        );
        let quorate = arguments(&text, "Explore:");
        for explore in [quorate, quorate.strip_suffix(" --quorate").unwrap()] {
            let mut server = start(&format!("{explore} --address 127.0.0.1:0"));
            let page = http::get(server.announced_host(), &format!("/api/run/{run}"));
            assert!(
                serde_json::from_str::<Value>(&page).is_ok_and(|it| it["error"].is_null()),
                "{page}"
            );
        }
    }
}

#[test]
#[cfg(unix)]
fn a_simulation_without_a_last_seed_reports_at_its_time_limit_or_at_ctrl_c() {
    exits_with(0, "simulate raft --time 1 --threads 1").assert_contains("seeds 0 to");
    let mut running = start("simulate raft --time 600 --threads 1");
    running.says("random walks");
    let (status, text) = running.interrupt();
    assert_eq!(status.code(), Some(3));
    text.assert_contains("seeds 0 to");
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn the_walks_of_the_summary_notice_a_leader_that_counts_the_wrong_responses() {
    const CHECK_QUORUM: &str = "CheckQuorum counts every response";
    for (log, mutant, property) in [
        (
            "raft",
            "learners-confirm-reads",
            "only voters confirm a read",
        ),
        ("raft", "ignores-chunk-responses", CHECK_QUORUM),
        ("multi-paxos", "ignores-chunk-responses", CHECK_QUORUM),
    ] {
        let walks = format!("simulate {log} --seeds {SEEDS} --mutant {mutant}");
        exits_with(1, &walks).assert_contains(&format!("{property} (violated)"));
    }
}

#[test]
fn a_bad_simulation_is_refused_with_its_cause() {
    for (arguments, cause) in [
        ("simulate raft --servers 2", "--servers"),
        ("simulate raft --mutant nothing", "unknown mutant"),
        ("simulate raft --mutant fixed-timeouts", "use `sample`"),
        (
            "simulate 2pc --seed 18446744073709551615 --seeds 2",
            "largest seed",
        ),
        ("check raft --mutant backs-off-by-index", "needs `simulate`"),
        ("explore paxos --walk 1", "unexpected argument '--walk'"),
        ("explore raft --walk 1 --terms 2", "omit --terms"),
        ("explore raft --walk 1 --servers 2", "3 to 9 servers"),
    ] {
        exits_with(2, arguments).assert_contains(cause);
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn other_seeds_also_meet_the_demand_of_the_summary() {
    for model in logs() {
        let log = model.name();
        for first in (1..5).map(|it| it * SEEDS) {
            tally(&format!(
                "{log} --seed {first} --seeds {SEEDS} --witnesses {WITNESSES}"
            ));
        }
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_walks_of_the_summary_find_the_listed_mutants() {
    for line in FOUND.lines() {
        let (log, mutant) = line.split_once(' ').unwrap();
        let walks = format!("simulate {log} --seeds {SEEDS} --mutant {mutant}");
        // The program announces a violation before it shrinks the run.
        Running::watch_both(command(&walks)).says("has found a violation");
    }
}

#[test]
fn a_violation_is_announced_and_its_walk_is_shrunk_to_a_few_servers_and_terms() {
    let text = exits_with(
        1,
        "simulate raft --mutant votes-twice --seeds 40 --threads 1",
    );
    text.assert_contains("has found a violation of “");
    let steps = after(&text, "#/steps/").split('/').count();
    assert!(steps < 50, "{text}");
}
