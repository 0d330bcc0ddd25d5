//! The scenarios with clients.

use std::collections::BTreeSet;

use quorate::raft::{Batch, Entry, Log, Position};
use quorate_actors::raft::log_matching;
use quorate_test_support::{Text, http};
use serde_json::json;

use crate::sizes::{Model, Row, deep_rows, default_run, logs, models, row, searched_mutants};
use crate::summary::{detects, violates};
use crate::{exits_with, misses, report, start};

fn claims(model: &Model, is_witness: bool) -> Vec<&'static str> {
    let all = model.built().check.exhibit(None).claims().into_iter();
    let wanted = all.filter(|it| (it.kind == "sometimes") == is_witness);
    wanted.map(|it| it.name).collect()
}

/// Properties that no mutant names, each with an instance and a mutant that violates it there.
const ALSO_VIOLATED: [(&str, &str, &str, &str); 2] = [
    ("raft", "retries", "any-log-will-do", "Leader Completeness"),
    (
        "multi-paxos",
        "stranger",
        "lets-strangers-in",
        "a stranger's command is not applied",
    ),
];

/// The mutants that a line detects although they have another size as their default.
fn also_detected(row: &Row) -> &'static [&'static str] {
    if row.is_pair {
        // Every pair has restarts.
        &["checkpoint-omits-a-record"]
    } else if row.instance.starts_with("lost-snapshot") {
        // These lines are for the forgotten syncs that `tools/mutants actors` plants.
        &["idles-after-compaction"]
    } else {
        &[]
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_default_scenarios_detect_their_mutants_and_each_line_and_property_can_fail() {
    let [mut expected, mut detected, mut claimed, mut broken] = [(); 4].map(|()| BTreeSet::new());
    for row in default_run().iter().filter(|row| row.has_clients) {
        let log = row.model.name();
        claimed.extend(claims(&row.model, false).into_iter().map(|it| (log, it)));
        let mut mutants = searched_mutants(&row.model);
        mutants.retain(|it| it.has_clients && !it.is_deep);
        expected.extend(mutants.iter().map(|it| (log, it.name)));
        mutants.retain(|it| it.flags == row.flags || also_detected(row).contains(&it.name));
        assert!(!mutants.is_empty(), "{log} {} has no mutant", row.instance);
        for mutant in mutants {
            let planted = row.with(&format!("--mutant={}", mutant.name));
            assert!(detects(&planted), "{log} {}", mutant.name);
            detected.insert((log, mutant.name));
            broken.insert((log, mutant.breaks));
        }
    }
    for (log, instance, mutant, property) in ALSO_VIOLATED {
        let planted = row(log, instance).with(&format!("--mutant={mutant}"));
        assert!(violates(&planted, property), "{log} {mutant}");
        broken.insert((log, property));
    }
    // A log shares its assertions with its scenarios. `mutants.rs` shows that each has a mutant.
    let shared = Vec::from_iter(models().iter().flat_map(Model::assertions));
    for names in [&mut broken, &mut claimed] {
        names.retain(|(_, name)| !shared.contains(name));
    }
    assert_eq!((detected, broken), (expected, claimed));
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn each_deep_scenario_can_fail() {
    for row in deep_rows().iter().filter(|row| row.has_clients) {
        let scenario = row.model.parameters();
        let changes_members = scenario["next_voters"] != json!([]);
        let mutant = match (changes_members, scenario["live"] == true) {
            (true, true) => "stays-joint",
            (true, false) => "old-majority-commits",
            (false, true) => "ignores-applied-retries",
            (false, false) => "restores-no-sessions",
        };
        let planted = row.with(&format!("--mutant={mutant}"));
        assert!(detects(&planted), "{}", row.command);
    }
}

#[test]
fn the_default_run_demands_the_situation_of_each_scenario() {
    let rows = default_run();
    for (name, witness) in [
        ("reads", "a deposed leader gets a read"),
        ("reads", "while it recovers several entries"),
        ("retries", "twice across a change of leader"),
        ("eviction", "after its session was evicted"),
        ("snapshots", "a follower installs a snapshot"),
        ("snapshots", "commits before it compacts"),
        ("snapshots", "changes its term before it compacts"),
        ("transfer", "races with an election"),
        ("membership", "replaced while the leader changes"),
    ] {
        let logs = Vec::from_iter(rows.iter().filter(|row| row.instance == name));
        assert_eq!(logs.len(), if name == "membership" { 1 } else { 2 });
        for row in logs {
            claims(&row.model, true).join("\n").assert_contains(witness);
        }
    }
}

#[test]
fn a_stale_read_ends_with_the_history_and_names_the_impossible_response() {
    for log in ["raft", "multi-paxos"] {
        let command = format!("check {log} --mutant reads-without-quorum --clients wr");
        exits_with(1, &command).assert_contains_all(&[
            "client 1, request 101: command 1 returned 1",
            "client 1, request 102 (after 101): query () returned the impossible 0",
            "The response to request 102 is impossible",
        ]);
    }
}

#[test]
fn a_read_must_see_the_write_of_another_client() {
    exits_with(
        1,
        "check multi-paxos --mutant reads-without-quorum --clients w,r",
    )
    .assert_contains("client 2, request 201 (after 101): query () returned the impossible 0");
}

#[test]
fn a_repeated_command_after_stabilisation_is_found_unless_safety_stops_there() {
    // Only a timed retry brings a second copy.
    let command = "check raft --mutant applies-again --copies 1 --terms 1 --absent 3 --live";
    exits_with(1, command).assert_contains("the system stabilises");
    misses(&format!("{command} --early-safety"));
}

#[test]
fn a_verdict_states_the_prefix_the_owners_and_the_quotas() {
    let text = exits_with(0, "check raft --scenario retries --absent 3 --terms 3");
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    text.assert_contains_all(&[
        "client 1 writes; only server 1, then server 2, then server 1 may lead",
        "a log may have a command 2 times; server 3 is down",
        "has elected server 1",
        "only server 2, then server 1 may time out",
        "at most 2 of each command",
        "not checked every operation gets its response",
        "merged if only their messages differ",
    ]);
}

#[test]
fn stateright_gives_the_same_verdicts_on_a_small_scenario() {
    let size = "raft --scenario retries --absent 3 --terms 1";
    for engine in ["quorate", "stateright-bfs"] {
        assert_eq!(report(&format!("{size} --engine {engine}")).0, 0);
        exits_with(
            1,
            &format!("check {size} --engine {engine} --mutant applies-again"),
        )
        .assert_contains("applied at most once (violated)");
    }
}

#[test]
fn a_scenario_with_one_or_two_servers_demands_only_the_situations_that_it_can_have() {
    for log in ["raft", "multi-paxos"] {
        for size in ["--servers 1", "--servers 2"] {
            for name in ["reads", "snapshots"] {
                exits_with(0, &format!("check {log} --scenario {name} {size}"));
            }
        }
    }
}

#[test]
fn the_defaults_of_a_scenario_follow_its_number_of_servers() {
    let [raft, _] = logs();
    let scenario = |flags: &str| raft.at(flags).parameters();
    assert_eq!(
        scenario("--scenario=reads --servers=1")["owners"],
        json!([1])
    );
    assert_eq!(
        scenario("--scenario=reads --servers=2")["owners"],
        json!([1, 2])
    );
    let transfer = scenario("--scenario=transfer --servers=2");
    assert_eq!(transfer["transfer_to"], 2);
    for (servers, next_voters, absent) in [
        (1, &[2][..], None),
        (2, &[2, 3], None),
        (3, &[2, 3, 4], Some(3)),
    ] {
        let flags = format!("--scenario=membership --servers={servers}");
        let membership = scenario(&flags);
        assert_eq!(membership["next_voters"], json!(next_voters));
        assert_eq!(membership["absent"], json!(absent));
    }
}

#[test]
fn only_late_messages_show_a_follower_that_restarts_its_log() {
    for model in logs() {
        let flags = "--scenario=snapshots --servers=2 --mutant=restarts-its-log";
        assert!(!detects(&model.at(flags)));
        assert!(detects(&model.at(&format!("{flags} --late-messages"))));
    }
}

#[test]
fn only_an_election_during_faults_shows_a_candidate_that_never_campaigns_again() {
    for log in ["raft", "multi-paxos"] {
        let command = format!("check {log} --mutant campaigns-once --early-safety");
        exits_with(1, &command).assert_contains("every operation gets its response (violated)");
        misses(&format!("{command} --owners 1"));
    }
}

#[test]
fn a_bad_scenario_is_refused_with_its_cause() {
    for (flags, cause) in [
        ("--servers 1 --owners 1,2", "names server 2"),
        ("--absent 4", "names server 4"),
        ("--next-voters 1,2,5 --absent 4", "server 4 is absent"),
        (
            "--servers 2 --owners 1 --absent 2",
            "first voters have no majority",
        ),
        ("--clients wx", "\"wx\""),
        ("--clients w,,r", "\"\""),
        ("--clients w,w,w,w,w,w,w", "at most 6 clients"),
        ("--owners 2", "first owner"),
        ("--owners 1,0", "names server 0"),
        ("--owners 1 --terms 2", "cannot be used with --owners"),
        ("--compacting 4", "names server 4"),
        ("--transfer-to 1", "cannot be the target"),
        ("--absent 2", "server 2 is absent"),
        ("--next-voters 3,2,1", "must differ"),
        ("--next-voters 1,200", "names server 200"),
        ("--next-voters 1,3 --absent 3", "no majority"),
        ("--copies 0", "at least 1"),
        ("--rounds", "would hide stale reads"),
        ("--commands 2", "use --clients"),
        ("--batches", "at least two clients"),
        ("--clients none --stranger", "stale entries need a client"),
        ("--mutant figure-8", "omit --scenario"),
    ] {
        exits_with(2, &format!("check raft --scenario reads {flags}")).assert_contains(cause);
    }
    for (arguments, cause) in [
        ("check raft --scenario nothing", "eviction"),
        (
            "check raft --scenario transfer --servers 1",
            "names server 2",
        ),
        (
            "check multi-paxos --scenario reads --one-batch",
            "use --batches",
        ),
        ("check raft --live", "--live needs --scenario"),
        ("check multi-paxos --scenario membership", "only Raft"),
        ("sample raft --scenario reads --sync-ms 1", "omit --sync-ms"),
        ("spawn raft --scenario reads --port 0", "only `check`"),
    ] {
        exits_with(2, arguments).assert_contains(cause);
    }
}

#[test]
fn a_sample_of_a_scenario_checks_its_goals_and_its_invariants() {
    let command = "sample raft --scenario retries --from faults --runs 20";
    exits_with(0, command).assert_contains("every operation gets its response");
    exits_with(1, &format!("{command} --mutant applies-again"))
        .assert_contains("applied at most once");
}

#[test]
fn each_client_has_a_lifeline() {
    for (model, names) in [
        ("raft", &[">client<"][..]),
        ("raft --scenario eviction", &[">client 1<", ">client 2<"]),
        ("raft --scenario transfer", &[">client 1<", ">operator<"]),
    ] {
        let mut server = start(&format!("explore {model} --address 127.0.0.1:0"));
        http::get(server.announced_host(), "/api/diagram/0").assert_contains_all(names);
    }
}

#[test]
fn log_matching_compares_equal_indexes_of_compacted_logs() {
    let log = |term, index, terms: &[u64]| {
        let mut log = Log::<u8>::after(Position { term, index });
        for term in terms {
            log.append(Batch::new(*term, vec![Entry::NoOp]));
        }
        log
    };
    let whole = log(0, 0, &[1, 3, 3]);
    assert!(log_matching(&whole, &log(1, 1, &[3, 3])));
    assert!(!log_matching(&whole, &log(1, 1, &[2, 3])));
    assert!(!log_matching(&whole, &log(2, 1, &[3, 3])));
}

#[test]
fn a_counterexample_says_which_quorum_is_missing_what_differs_and_which_part_of_a_goal_is_false() {
    for (mutant, words) in [
        (
            "skips-joint",
            "of the voters {1, 2, 3}, only server 1 has stored any entry of this change",
        ),
        (
            "keeps-old-membership",
            "server 4 has the membership voters{1, 2, 3}",
        ),
        (
            "never-aborts-transfers",
            "its transfer of leadership has not ended",
        ),
    ] {
        let text = exits_with(1, &format!("check raft --mutant {mutant}"));
        Vec::from_iter(text.split_whitespace())
            .join(" ")
            .assert_contains(words);
    }
}
