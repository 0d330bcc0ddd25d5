//! The wording of counterexamples.

use quorate_test_support::Text;

use crate::exits_with;

/// The output of a failing check, without its line breaks.
fn failure(arguments: &str) -> String {
    let text = exits_with(1, &format!("check {arguments}"));
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[test]
fn a_counterexample_ends_with_the_conflict_in_words() {
    for (mutant, conflict) in [
        (
            "2pc --participants 2 --mutant aborts-in-doubt",
            "was committed by the coordinator, and aborted by participant",
        ),
        (
            "paxos --mutant keeps-own-value",
            "The values 'A' and 'B' were chosen.",
        ),
        (
            "raft --mutant votes-twice",
            "Servers 1 and 3 were both elected in term 1.",
        ),
        (
            "raft --mutant votes-for-stale-logs",
            "A leader lacks an entry that was committed in an earlier term. The property is false for server",
        ),
        (
            "raft --mutant ignores-voted-for",
            "were both elected in term 2.",
        ),
        (
            "raft --mutant ignores-commit-index",
            "has not committed the leader's whole log",
        ),
        (
            "multi-paxos --mutant skips-phase-1",
            "In slot 1, the values",
        ),
    ] {
        let text = failure(mutant);
        text.assert_contains_all(&[conflict, " notation "]);
        for awkward in ["becomes has", "Its condition", "state gains"] {
            text.assert_lacks(awkward);
        }
    }
}

#[test]
fn a_run_of_multi_paxos_speaks_of_ballots_and_syncs() {
    let text = failure("multi-paxos --mutant transfer-is-a-promise --verbose");
    text.assert_contains("leads in ballot");
    text.assert_lacks("term ");
    let text = failure("multi-paxos --mutant compaction-counts-as-a-sync");
    text.assert_contains("server 2's sync completes");
    text.assert_lacks("term ");
}

#[test]
fn a_run_of_raft_names_each_leader_and_each_committed_entry_with_its_term() {
    failure("raft --mutant votes-for-stale-logs --verbose").assert_contains_all(&[
        "sends Committed(entry 1.1 in term 1)",
        "leaders gains server 2 in term 1",
        "committed gains entry 1.1 in term 1",
    ]);
}

#[test]
fn a_panic_has_its_message_and_its_place() {
    failure("raft --mutant omits-a-chunk")
        .assert_contains("must accept the stored snapshot (at src/raft/election.rs:");
}

#[test]
fn a_counterexample_has_its_steps_and_final_states_and_verbose_adds_the_rest() {
    let line = "check raft --mutant votes-twice";
    let (brief, verbose) = (
        exits_with(1, line),
        failure("raft --mutant votes-twice --verbose"),
    );
    brief.assert_contains_all(&["6. server 3 receives Vote", "Final state:", "both elected"]);
    assert!(brief.lines().count() <= 27, "{brief}");
    for detail in ["server 1 sends RequestVote", "in flight", "assumption"] {
        brief.assert_lacks(detail);
        verbose.assert_contains(detail);
    }
}

#[test]
fn a_run_that_violates_an_invariant_and_a_goal_reports_the_invariant_first() {
    // Any part of a property's name selects it, so this checks safety and liveness together.
    let text = failure("paxos --mutant adopts-the-lowest-vote --proposers 2 --property a");
    let (before, after) = text.split_once("✗ liveness").unwrap();
    before.assert_contains_all(&["✗ safety agreement (violated)", "'A' and 'B' were chosen"]);
    after.assert_contains("? undecided validity");
    after.assert_lacks(" 1. ");
}

#[test]
fn a_violation_of_liveness_alone_leaves_the_invariants_undecided() {
    let text = failure("paxos --mutant promises-once --property a");
    text.assert_contains_all(&["✗ liveness", "? undecided agreement; validity"]);
    text.assert_lacks("✗ safety");
}

#[test]
fn a_report_needs_no_second_reading() {
    let unwrapped = |arguments| {
        let text = exits_with(0, arguments);
        Vec::from_iter(text.split_whitespace()).join(" ")
    };
    let commit = unwrapped("check 2pc --participants 1");
    let raft = unwrapped("check raft --servers 2 --terms 1 --entries 1");
    commit.assert_lacks("votes do not split");
    raft.assert_contains_all(&["votes do not split", "are left out: delivering Propose, "]);
    for awkward in [
        "lazy writes",
        "synced at once",
        "messages are ignored",
        "named above",
        "is not delivered",
        "stabilisation: Heartbeat",
    ] {
        commit.assert_lacks(awkward);
        raft.assert_lacks(awkward);
    }
}

#[test]
fn leader_completeness_has_a_tick_only_where_a_bug_can_violate_it() {
    let size = "raft --servers 2 --commands 1 --lost-writes none";
    for (flags, is_ticked) in [
        ("--terms 1 --early-safety", false),
        ("--terms 1 --engine stateright", false),
        ("--terms 1", true),
        ("--terms 2 --early-safety", true),
    ] {
        let text = exits_with(0, &format!("check {size} {flags}"));
        assert_eq!(text.contains("Leader Completeness"), is_ticked, "{text}");
        let (_, json) = crate::report(&format!("{size} {flags}"));
        let mut properties = json["properties"].as_array().unwrap().iter();
        let own = properties.find(|it| it["name"] == "Leader Completeness");
        assert_eq!(own.unwrap()["holds"], true, "{flags}");
    }
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn the_manual_has_the_worst_cases_that_the_checker_prints() {
    let page = include_str!("../../docs/checking/actor-model.md");
    let (_, table) = page.split_once("| `cargo actors check … ").unwrap();
    let (common, table) = table.split_once('`').unwrap();
    let rows = Vec::from_iter(table.lines().skip(2).take_while(|it| it.starts_with('|')));
    assert!(rows.len() >= 6);
    for row in rows {
        let cells = Vec::from_iter(row.split('|').map(str::trim));
        let size = cells[1].trim_matches('`');
        let text = exits_with(0, &format!("check {size} {common} --lost-writes none"));
        let times = text.split("within ").skip(1);
        let times = times.filter_map(|it| Some(it.split_once(" of stabilisation")?.0));
        assert_eq!(Vec::from_iter(times), cells[2..4], "{size}");
    }
}

#[test]
fn a_violated_assertion_marks_the_faulty_message_and_gives_all_its_fields() {
    failure("multi-paxos --mutant acknowledges-gaps").assert_contains_all(&[
        "server 2 violates this assertion: begins as voter",
        "✗ sends Accepted(ballot 3, up to slot 1) to server 1",
        r#"{"Accepted":{"ballot":3,"through":1,"round":0}}"#,
    ]);
}

#[test]
fn a_violated_assertion_describes_the_last_step_of_its_run_also_with_symmetry() {
    for arguments in [
        "multi-paxos --mutant acknowledges-gaps",
        "multi-paxos --mutant acknowledges-gaps --servers 3 --lost-writes none",
    ] {
        let (_, report) = crate::report(arguments);
        let mut properties = report["properties"].as_array().unwrap().iter();
        let violated = properties.find(|it| it["holds"] == false).unwrap();
        let steps = violated["counterexample"]["steps"].as_array().unwrap();
        let last = steps.last().unwrap()["action"].as_str().unwrap();
        let (receiver, message) = last.split_once(" receives ").unwrap();
        violated["reason"].to_string().assert_contains_all(&[
            &format!("In step {}, {receiver} violates", steps.len()),
            &format!("receives {message}"),
        ]);
    }
}

#[test]
fn a_run_that_misses_a_goal_says_who_waits_for_what() {
    for (mutant, wait) in [
        (
            "2pc --mutant no-inquiry",
            "participant 1 has voted Yes on t1.1, and knows no outcome",
        ),
        (
            "paxos --mutant promises-once",
            "proposer 0 knows no chosen value, and waits for more promises",
        ),
        (
            "raft --mutant needs-all-servers",
            "waits as the leader to commit index 1. Its own disk has synced",
        ),
    ] {
        failure(mutant).assert_contains(wait);
    }
}

#[test]
fn a_timer_that_is_held_back_does_not_fire_and_repeated_rounds_are_folded() {
    failure("multi-paxos --mutant campaigns-once").assert_contains_all(&[
        "client 1's timer LastRetry is held back",
        "waits for more promises in ballot 2",
        "steps that repeat earlier ones",
    ]);
}
