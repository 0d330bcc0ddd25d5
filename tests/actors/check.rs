//! Verdicts and planted bugs.

use quorate_test_support::{Running, Text};
use serde_json::Value;

use crate::{exits_with, misses, report, run};

fn properties(report: &Value) -> impl Iterator<Item = &Value> {
    report["properties"].as_array().unwrap().iter()
}

#[test]
fn a_check_prints_its_bounds_its_times_and_the_expected_blocking() {
    let text = exits_with(0, "check 2pc --lost-writes none");
    text.assert_contains_all(&[
        "5 participants, 1 restart of the coordinator",
        "✓ safety    agreement, stability, validity",
        "before and after stabilisation",
        "assumption  steps that would exceed the model's size are left out:",
        "restarting an actor",
        "symmetry    120 permutations",
        "within 4,000 ms of stabilisation; deadline 4,200 ms",
        "✗ liveness  nobody blocks if the coordinator stays down (expected)",
        "coordinator crashes",
        "Passed",
    ]);
}

#[test]
fn a_verdict_names_the_timers_that_start_at_stabilisation() {
    let assumption = "heartbeats start at stabilisation";
    assert!(run("check raft --terms 1").1.contains(assumption));
    assert!(
        !run("check raft --servers 2 --terms 1 --early-timers")
            .1
            .contains(assumption)
    );
}

#[test]
fn every_property_holds_when_all_timers_fire_early_and_they_add_states() {
    for size in ["paxos --acceptors 2", "raft --servers 2", "raft --terms 1"] {
        let [late, early] =
            ["", "--early-timers"].map(|flag| report(&format!("{size} --early-safety {flag}")));
        assert_eq!((late.0, early.0), (0, 0), "{size}");
        assert_ne!(
            late.1["states"]["generated"], early.1["states"]["generated"],
            "{size}"
        );
    }
}

/// The worst case of each liveness property, in milliseconds.
fn times(arguments: &str) -> Vec<f64> {
    let (status, report) = report(&format!("{arguments} --early-safety"));
    assert_eq!(status, 0, "{arguments}: {report}");
    let all = report["worst_cases"].as_array().unwrap().iter();
    all.map(|it| it["milliseconds"].as_f64().unwrap()).collect()
}

#[test]
fn the_times_follow_the_settings() {
    assert_eq!(times("raft --servers 2 --commands 0"), [900.0, 1100.0]);
    assert_eq!(
        times("raft --servers 1 --election-milliseconds 101")[0],
        151.5
    );
    assert_eq!(times("multi-paxos --commands 0"), [450.0, 700.0]);
    assert_eq!(
        times("paxos --acceptors 1 --campaign-milliseconds 5"),
        [210.0; 2]
    );
    assert_eq!(
        times("2pc --participants 2 --deadline-milliseconds 300"),
        [600.0; 2]
    );
}

#[test]
fn deployed_logs_meet_their_deadlines_when_early_heartbeats_add_slower_runs() {
    let raft = "raft --deployed --servers 2 --terms 1 --commands 0";
    assert_eq!(
        [times(raft)[0], times(&format!("{raft} --early-timers"))[0]],
        [450.0, 750.0]
    );
    // The timeouts have doubled twice.
    assert_eq!(
        times("raft --deployed --servers 2 --terms 3 --commands 0")[0],
        1800.0
    );
    let multi_paxos = "multi-paxos --deployed --servers 2 --commands 0 --early-timers";
    assert_eq!(
        times(&format!("{multi_paxos} --ballots 2")),
        [900.0, 1100.0]
    );
    // The timeouts have doubled four times.
    assert_eq!(times(&format!("{multi_paxos} --ballots 6"))[0], 14_400.0);
}

#[test]
fn settings_that_a_node_refuses_are_checked() {
    for log in ["raft", "multi-paxos"] {
        let text = exits_with(1, &format!("check {log} --heartbeat-milliseconds 350"));
        text.assert_contains("The goal is false");
    }
    let text = exits_with(3, "check raft --servers 1 --heartbeat-milliseconds 0");
    text.assert_contains("The timer Heartbeat has no positive");
}

#[test]
fn a_verdict_names_who_may_stay_down_and_can_show_its_worst_run() {
    let text = run("check paxos --proposers 2 --acceptors 1 --worst-run").1;
    text.assert_contains_all(&[
        "also with a proposer down",
        "The worst run of",
        " ms, proposer ",
    ]);
    run("check paxos --proposers 1")
        .1
        .assert_contains("also with an acceptor down");
}

#[test]
fn a_line_does_not_break_within_a_number() {
    let text = run("check paxos --acceptors 2 --property leads").1;
    assert!(text.contains("deadline 1,100 ms"), "{text}");
}

#[test]
fn the_smallest_sizes_pass() {
    for size in [
        "2pc --participants 1 --restarts 0",
        "paxos --proposers 1 --acceptors 1",
        "raft --servers 1 --terms 1 --commands 0",
        "raft --servers 1 --commands 2",
        "multi-paxos --servers 1 --ballots 1 --commands 0",
        "paxos --proposers 3 --acceptors 1",
    ] {
        exits_with(0, &format!("check {size}"));
    }
}

#[test]
fn a_bug_that_needs_a_permanent_crash_has_one_in_its_run() {
    for arguments in [
        "paxos --mutant needs-all-acceptors",
        "raft --mutant needs-all-servers",
    ] {
        let text = report(arguments).1.to_string();
        assert!(text.contains("stays down"), "{text}");
    }
}

#[test]
fn both_liveness_properties_can_fail_with_five_servers() {
    let size = "raft --servers 5 --terms 1 --commands 0 --mutant needs-all-servers";
    for property in ["commit", "apply"] {
        let (status, text) = run(&format!("check {size} --property {property}"));
        let verdict = format!("✗ liveness  all running servers {property}");
        assert!(status == 1 && text.contains(&verdict), "{text}");
    }
}

#[test]
fn the_full_search_gives_the_same_verdicts() {
    let verdicts = |arguments: &str| {
        let report = report(arguments).1;
        let own = properties(&report).filter(|it| it["kind"] != "reduction");
        own.map(|it| (it["name"].clone(), it["holds"].clone()))
            .collect::<Vec<_>>()
    };
    for arguments in [
        "2pc --participants 1 --restarts 0",
        "2pc --participants 1 --restarts 0 --mutant presumes-nothing",
        "2pc --participants 1 --restarts 0 --mutant never-resends",
        "paxos --proposers 1 --acceptors 1",
        "paxos --proposers 1 --acceptors 1 --mutant promises-once",
        "raft --servers 2 --terms 1 --commands 0",
        "raft --servers 2 --terms 1 --commands 0 --mutant ignores-commit-index",
    ] {
        let reduced = verdicts(arguments);
        assert!(
            reduced.iter().all(|(_, holds)| holds.is_boolean()),
            "{arguments}"
        );
        assert_eq!(
            reduced,
            verdicts(&format!("{arguments} --search full")),
            "{arguments}"
        );
    }
}

/// The names of the verdicts, apart from those on reductions.
fn checked(arguments: &str) -> (i32, Vec<String>) {
    let (status, report) = report(arguments);
    let own = properties(&report).filter(|it| it["kind"] != "reduction");
    let names = own.map(|it| it["name"].as_str().unwrap().to_owned());
    (status, names.collect())
}

#[test]
fn safety_alone_ignores_a_violation_of_liveness() {
    let raft = "check raft --servers 2 --terms 1 --commands 0 --heartbeat-milliseconds 350";
    assert_eq!(run(raft).0, 1);
    let text = exits_with(0, &format!("{raft} --safety --early-safety --threads 1"));
    text.assert_contains("✓ safety");
    text.assert_contains("Liveness was not checked");
    text.assert_lacks(" liveness ");
}

#[test]
fn safety_after_stabilisation_is_undecided_if_terms_grow_forever() {
    let raft = "check raft --servers 2 --terms 1 --commands 0 --heartbeat-milliseconds 350";
    let text = exits_with(3, &format!("{raft} --property election"));
    text.assert_contains("keeps reaching new states");
}

#[test]
fn a_verdict_on_safety_names_its_runs() {
    let scope = |flags: &str| {
        let report = report(&format!("raft --terms 1 --commands 0 --safety {flags}")).1;
        properties(&report).next().unwrap()["reason"][0].clone()
    };
    assert_eq!(scope("--servers 2"), "before and after stabilisation");
    assert_eq!(scope("--servers 2 --early-safety"), "before stabilisation");
}

#[test]
fn an_expected_violation_passes_on_its_own() {
    exits_with(0, "check 2pc --participants 2 --property blocks").assert_contains("(expected)");
}

#[test]
fn a_part_of_a_name_selects_a_property_and_overrides_that_of_a_mutant() {
    let model = "2pc --participants 1";
    let (status, names) = checked(&format!("{model} --property AGREE --property validity"));
    assert_eq!((status, names.join(" ")), (0, "agreement validity".into()));
    let (status, names) = checked(&format!(
        "{model} --mutant never-resends --property agreement"
    ));
    assert_eq!((status, names.join(" ")), (3, "agreement".into()));
}

#[test]
fn a_word_selects_an_assertion_only_if_it_selects_no_other_property() {
    let selected = |word| checked(&format!("raft --servers 1 --terms 1 --property {word}")).1;
    assert_eq!(
        selected("commit"),
        ["all running servers commit one leader's log"]
    );
    assert_eq!(selected("carries"), ["a message carries its sender's term"]);
}

#[cfg(unix)]
#[test]
fn an_interrupted_check_reports_and_is_undecided() {
    let mut check = Running::watch_both(crate::command("check raft --terms 9 --lost-writes none"));
    // The heading is printed after the handler is installed.
    check.line();
    let (status, text) = check.interrupt();
    assert_eq!(status.code(), Some(3), "{text}");
    assert!(
        text.contains("Interrupted: 0 of 1 search decided"),
        "{text}"
    );
}

#[test]
fn a_history_names_its_servers() {
    let text = run("check raft --mutant votes-twice").1;
    text.assert_contains("leaders {server 1 in term 1, server ");
    text.assert_lacks("Id(");
}

#[test]
fn a_flag_overrides_the_size_of_a_mutant_and_figure_8_needs_four_terms() {
    let text = misses("check raft --mutant figure-8 --terms 3 --commands 0");
    text.assert_contains("3 terms, logs of length 2, 0 commands");
    assert!(text.contains("finished up to round 3"), "{text}");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_smaller_size_misses_the_bug_of_a_larger_one() {
    for smaller in [
        "paxos --mutant adopts-the-lowest-vote --proposers 2",
        "raft --mutant elects-the-longest-log --terms 2",
        "raft --mutant counts-a-vote-twice --servers 3",
        "raft --mutant commits-two-copies --servers 3",
        "raft --mutant commits-two-copies --terms 1",
        "multi-paxos --mutant keeps-the-old-ballot --ballots 4",
        "multi-paxos --mutant tolerates-one-failure --servers 3",
    ] {
        misses(&format!("check {smaller} --early-safety"));
    }
}

#[test]
fn rounds_refuse_a_liveness_bug() {
    let text = exits_with(2, "check raft --rounds --mutant needs-all-servers");
    text.assert_contains("omit --rounds");
}

#[test]
fn a_counterexample_does_not_stabilise_if_it_need_not() {
    let (_, report) = report("raft --mutant votes-twice");
    let steps = &properties(&report).next().unwrap()["counterexample"]["steps"];
    assert_eq!(steps.as_array().unwrap().len(), 6, "{steps}");
}

#[test]
fn a_bound_on_the_logs_leaves_liveness_unchecked_and_says_so() {
    for size in [
        "raft --terms 1 --entries 1",
        "multi-paxos --ballots 1 --slots 1",
    ] {
        let text = exits_with(0, &format!("check {size}"));
        text.assert_contains_all(&[
            "all servers apply a full log",
            "not checked all running",
            "delivering ",
        ]);
    }
}

#[test]
fn a_deaf_server_disrupts_plain_raft_in_every_search() {
    let size = "raft --terms 1 --commands 0 --deaf 3 --property commit";
    for command in [
        "check",
        "check --search full",
        "sample --runs 5 --within-ms 2000",
    ] {
        exits_with(1, &format!("{command} {size}"));
    }
    exits_with(0, &format!("check {size} --deployed")).assert_contains("server 3 receives nothing");
}

#[test]
fn a_crash_loses_a_write_only_if_the_flag_says_so() {
    let size = "raft --servers 3 --commands 0 --entries 1 --early-safety";
    let bug = "--mutant counts-unsynced-entries";
    exits_with(1, &format!("check {size} {bug}")).assert_contains("unsynced: [");
    let atomic = crate::sizes::logs()[0].at(&format!("--commands 0 --early-safety {bug}"));
    assert!(!crate::summary::detects(&atomic));
}

#[test]
fn losing_forced_writes_adds_states_and_the_full_search_passes_too() {
    let size = "raft --servers 2 --terms 1 --commands 0 --early-safety --lost-writes";
    let tuples = |flags: &str| {
        let (status, report) = report(&format!("{size} {flags}"));
        assert_eq!(status, 0, "{report}");
        report["states"]["unique"].as_u64().unwrap()
    };
    assert!(tuples("lazy") < tuples("all"));
    assert!(tuples("all --safety") < tuples("all --safety --search full"));
}
