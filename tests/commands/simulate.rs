//! `quorate simulate`. tests/cluster/simulated plants further bugs.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use itertools::Itertools;
use quorate_node::environment::sleep;
use quorate_simulation::harness::{self, Absence, Defects};
use quorate_simulation::{Outcome, Plan, Protocol, Violation, shrink};
use quorate_test_support::{Running, Text, quorate};
use serde_json::Value;

/// Checks the exit status, and returns standard output and standard error.
fn simulate(status: i32, flags: &str) -> [String; 2] {
    let mut command = quorate(["simulate"]);
    command
        .args(flags.split_whitespace())
        .current_dir(env!("CARGO_TARGET_TMPDIR"));
    let output = command.output().unwrap();
    let [out, errors] = [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap());
    assert_eq!(output.status.code(), Some(status), "{flags}\n{out}{errors}");
    [out, errors]
}

fn runs(flags: &str) -> BTreeMap<u64, Value> {
    let [lines, _] = simulate(0, &format!("{flags} --format json"));
    let rows = lines
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap());
    rows.filter_map(|row| Some((row["seed"].as_u64()?, row)))
        .collect()
}

#[test]
fn fixed_seeds_pass_and_have_the_same_traces_in_separate_processes() {
    let whole = runs("--seeds 24");
    let distinct = |key| BTreeSet::from_iter(whole.values().map(|it| it[key].to_string())).len();
    assert_eq!((distinct("trace"), distinct("protocol")), (24, 4));
    let shards = (1..=3).flat_map(|shard| runs(&format!("--seeds 24 --shard {shard}/3")));
    let mut shards = Vec::from_iter(shards);
    shards.sort_by_key(|(seed, _)| *seed);
    assert_eq!(shards, Vec::from_iter(whole.clone()));
    assert_eq!(runs("--seed 7 --log")[&7], whole[&7]);
    assert_ne!(runs("--seed 7 --faults")[&7]["trace"], whole[&7]["trace"]);
}

#[test]
fn a_seed_that_would_damage_both_the_mark_and_the_last_commit_passes() {
    let [_, log] = simulate(0, "--protocol multi-paxos --seed 75 --log");
    assert!(log.contains("spared the mark"), "choose another seed");
}

#[test]
fn an_idle_cluster_passes_although_some_link_always_carries_a_probe() {
    simulate(0, "--protocol 2pc --seed 1");
}

#[test]
fn a_peer_learns_of_a_reset_although_the_listener_keeps_its_socket_open() {
    let flags = "--protocol 2pc --seed 67 --log";
    let [_, log] = simulate(0, flags);
    let noticed = "retrying peer=2 address=127.0.0.1:4102 error=connection reset";
    assert!(log.contains(noticed), "choose another seed");
}

#[test]
fn a_replaced_log_is_recycled_once_a_full_disk_has_space_again() {
    let [_, log] = simulate(0, "--protocol multi-paxos --seed 1319 --log");
    let postponed = "recycling the replaced log waits for free space";
    assert!(log.contains(postponed), "choose another seed");
}

#[test]
fn nodes_that_never_sync_fail_with_a_history_that_is_not_linearizable() {
    for (protocol, further) in [
        (Protocol::Raft, Violation::Divergence),
        (Protocol::Paxos, Violation::LostWrite),
        (Protocol::TwoPhaseCommit, Violation::WrongBalance),
    ] {
        let mut outcomes = (0..200).map(|seed| {
            let mut plan = Plan::new(seed, protocol);
            plan.ignores_syncs = true;
            quorate_simulation::run(&plan)
        });
        let expected = [
            Violation::InconsistentHistory,
            Violation::LostWrite,
            Violation::LostRecord,
            further,
        ];
        let fails = outcomes.any(|run| expected.iter().all(|it| run.violations.contains_key(it)));
        assert!(fails, "no seed of {protocol:?} fails");
    }
}

#[test]
fn a_failure_shrinks_to_the_faults_that_it_needs_and_names_the_command_that_repeats_it() {
    let mut plans = (0..).map(|seed| Plan::new(seed, Protocol::Paxos));
    let plan = plans.find(|plan| plan.faults.len() > 10).unwrap();
    let run = |plan: &Plan| {
        let violation = match plan.faults.contains_key(&3) && plan.faults.contains_key(&8) {
            true => Violation::LostWrite,
            false => Violation::Unavailable,
        };
        let mut outcome = Outcome::default();
        outcome.violations.insert(violation, String::new());
        outcome
    };
    let plan = shrink(plan, Violation::LostWrite, run);
    assert_eq!(Vec::from_iter(plan.faults.keys()), [&3, &8]);
    let report = plan.report(&run(&plan));
    let (_, flags) = report.split_once("Repeat: quorate simulate").unwrap();
    let digest = quorate_simulation::run(&plan).digest;
    assert_eq!(runs(flags)[&plan.seed]["trace"], format!("{digest:016x}"));
}

#[test]
fn the_command_reports_a_failure_with_its_history_and_a_command_that_fails_in_the_same_way() {
    let flags = "--ignore-syncs --protocol paxos --threads 1 --failures ignored-syncs";
    let [report, notes] = simulate(6, flags);
    let (before_shrinking, _) = notes.split_once("shrinking").expect(&notes);
    assert!(
        before_shrinking.contains("\nRepeat: quorate simulate"),
        "{notes}"
    );
    let after = |text| report.split_once(text).unwrap().1.lines().next().unwrap();
    let file = after("`cargo catalogue history` is ");
    let file = std::fs::read_to_string(format!("{}/{file}", env!("CARGO_TARGET_TMPDIR")));
    assert!(!crate::recorded::judged(&file.unwrap()).violated.is_empty());
    let flags = format!(
        "{} --failures ignored-syncs",
        after("Repeat: quorate simulate")
    );
    let [repeated, log] = simulate(6, &flags);
    assert!(log.contains("ERROR lost write"), "{log}");
    let without_totals = |it: &str| it.split_once("FAILED").unwrap().0.to_owned();
    assert_eq!(without_totals(&repeated), without_totals(&report));
}

#[test]
fn an_interrupted_search_reports_its_seeds_and_does_not_pass() {
    let command = quorate(["simulate", "--seconds", "1000", "--threads", "1"]);
    let mut search = Running::start_piped(command);
    search.says("0 failed");
    assert_eq!(search.interrupt().0.code(), Some(1));
    let report = std::io::read_to_string(search.child.stdout.take().unwrap()).unwrap();
    assert!(report.contains("Interrupted: "), "{report}");
}

#[test]
fn a_node_that_panics_spins_or_fails_is_reported() {
    for expected in [
        Violation::Panic,
        Violation::Livelock,
        Violation::NodeFailure,
    ] {
        let scenario = harness::raft(Plan::new(0, Protocol::Raft), move |_| {
            Box::pin(async move {
                sleep(Duration::from_millis(1)).await;
                match expected {
                    Violation::Panic => std::panic::resume_unwind(Box::new("planted")),
                    Violation::Livelock => loop {
                        tokio::task::yield_now().await;
                    },
                    _ => Err(harness::Exit::DataLoss("planted".to_owned())),
                }
            })
        });
        let outcome = harness::simulate(0, Defects::default(), scenario);
        assert_eq!(outcome.violations.keys().next(), Some(&expected));
    }
}

#[test]
fn a_node_that_exits_as_removed_without_a_request_is_reported() {
    let mut plan = Plan::new(0, Protocol::Raft);
    plan.faults.clear();
    let scenario = harness::raft(plan, |_| Box::pin(async { Err(harness::Exit::Removed) }));
    let violations = harness::simulate(0, Defects::default(), scenario).violations;
    assert!(violations[&Violation::NodeFailure].contains("Removed"));
}

#[test]
fn a_store_that_has_opened_survives_a_power_cut_wherever_its_creation_was_killed() {
    for (changes, seed) in (0..60).cartesian_product(0..4) {
        let incarnations = Rc::new(RefCell::new(Vec::new()));
        let opened = Rc::clone(&incarnations);
        let outcome = harness::simulate(seed, Defects::default(), async move {
            let _fuse = harness::crash_after(0, changes, harness::kill);
            harness::Cluster::start(Plan::new(seed, Protocol::Paxos), 1, move |boot| {
                let opened = Rc::clone(&opened);
                Box::pin(async move {
                    let store = boot.site("test").await?.store;
                    opened.borrow_mut().push(store.incarnation()?);
                    if opened.borrow().len() == 1 {
                        harness::cut_power(0);
                    }
                    std::future::pending().await
                })
            });
            sleep(Duration::from_secs(1)).await;
        });
        assert_eq!(outcome.violations, [].into());
        let incarnations = incarnations.borrow();
        assert_eq!(
            incarnations[0], incarnations[1],
            "killed after {changes} changes"
        );
    }
}

#[test]
fn the_summary_counts_the_pairs_of_rare_events() {
    let [lines, _] = simulate(0, "--seed 7 --format json");
    let summary: Value = serde_json::from_str(lines.lines().last().unwrap()).unwrap();
    // Every run ends with a power cut, from which the nodes restart at once.
    assert!(summary["pairs"]["crash-then-node-started"].as_u64() > Some(0));
}

#[test]
fn a_counter_at_zero_fails_a_run_that_requires_coverage() {
    let [report, _] = simulate(6, "--first 1 --seeds 1 --require-coverage");
    report.assert_contains_all(&["FAILED: 1 seed, 0 failed", "Counters at zero"]);
}

#[test]
fn flags_that_select_nothing_are_refused_with_the_cause() {
    for (status, flags, cause) in [
        (2, "--shard 0/4", "I from 1 to N"),
        (2, "--shard 5/4", "I from 1 to N"),
        (2, "--seeds 0", "--seeds"),
        (2, "--faults 1", "--seed"),
        (2, "--log --seeds 3", "--log"),
        (2, "--protocol 3pc", "raft, multi-paxos, paxos or 2pc"),
        (1, "--seeds 2 --shard 3/4", "has no seeds"),
        (1, "--first 18446744073709551615", "would exceed"),
        (1, "--seed 1 --faults 999", "there is no fault 999"),
    ] {
        let [_, error] = simulate(status, flags);
        assert!(error.contains(cause), "{flags}: {error}");
    }
}

#[test]
fn stale_votes_of_a_deposed_leader_do_not_count_as_excess_traffic() {
    let violations = |seed, keeps_stale_votes| {
        let mut defects = Defects::default();
        defects.keeps_stale_votes = keeps_stale_votes;
        harness::simulate(seed, defects, harness::restart_with_stale_votes()).violations
    };
    // The votes are transferred only if the deposed leader takes part in the next election.
    let seed = (0..20).find(|it| violations(*it, true).contains_key(&Violation::ExcessTraffic));
    assert_eq!(violations(seed.unwrap(), false), [].into());
}

#[test]
fn a_deposed_leader_reads_stale_data_from_its_lease_only_if_its_clock_is_too_slow() {
    let violations = |percent, absence| {
        let run = async move {
            let end = harness::read_at_deposed_leader(percent, absence).await;
            assert!(end.is_some(), "the run has ended before its last read");
        };
        Vec::from_iter(
            harness::simulate(0, Defects::default(), run)
                .violations
                .into_keys(),
        )
    };
    for absence in [Absence::Isolated, Absence::Paused] {
        assert_eq!(violations(95, absence), []);
        // The deposed leader also begins a backup, which lacks its successor's write.
        assert_eq!(
            violations(10, absence),
            [Violation::LostWrite, Violation::InconsistentHistory]
        );
    }
}
