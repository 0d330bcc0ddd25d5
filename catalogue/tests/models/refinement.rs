//! The code refines the abstract protocols, and its mutants do not. `tools/checks` runs the rest.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::Configuration;
use quorate_checker::features::Sign;
use quorate_checker::report::{MutantReport, Outcome};
use quorate_checker::{Settings, Walks};
use quorate_models::catalogue::{MODELS, model};
use quorate_models::refinement::{Detection, cases};
use quorate_system::refinement::REFINES;
use quorate_test_support::Text;

use crate::named;
use crate::setters::MutantSummarySetters;

fn last_event(report: &MutantReport) -> &str {
    let run = report.counterexample.as_ref();
    let run = run.unwrap_or_else(|| panic!("{} refines the abstract protocol", report.mutant));
    let last = run.steps.last().and_then(|step| step.events.last());
    last.expect("the last step has events")
}

/// Searches for a violation of the refinement by a mutant.
fn detect(name: &str, mutant: &str, instance: &'static str, flags: &str) -> MutantReport {
    let entry = model(name).expect("a model");
    let moved = named::mutant(entry, mutant).with_instance(instance);
    let detection = Detection::of(entry, &(moved, flags), true);
    detection.expect("valid flags").report
}

/// `.ci/nightly` checks these too, with `cargo catalogue refinement`.
const SLOW: &[&str] = &[
    "checks-no-term",
    "heartbeat-commits-too-much",
    "length-before-term",
    "elects-the-longest-log",
    "marks-leaders-commit",
];

#[test]
fn every_mutant_that_violates_a_proved_property_violates_the_refinement_and_the_report_says_how() {
    let mut count = 0;
    for &entry in MODELS {
        for mut case in cases(entry) {
            if SLOW.contains(&case.0.mutant) {
                continue;
            }
            // Two terms suffice for the refinement, and take a fraction of the time.
            if case.0.mutant == "figure-8" {
                case.1 = "--terms 2";
            }
            let report = Detection::of(entry, &case, true).expect("a case").report;
            let reason = last_event(&report);
            let reasons = ["violates its guard: ", "differs from the abstract state: "];
            assert!(reasons.iter().any(|it| reason.contains(it)), "{reason}");
            count += 1;
        }
    }
    assert!(count >= 69, "only {count} mutants");
}

#[test]
fn a_wrong_vote_violates_its_guard_in_the_step_that_casts_it() {
    let report = detect("raft", "ignores-voted-for", "election", "");
    assert_eq!(report.steps, Some(3));
    let reason = last_event(&report);
    reason.assert_starts_with("abstract action grant_vote(server ");
    reason.assert_ends_with("A server votes for only one candidate in a term.");
}

/// A proved property would fail only in a much larger instance.
#[test]
fn counting_an_acknowledgement_of_an_earlier_term_violates_the_guard_of_commit() {
    let flags = "--forgets-spent false";
    let report = detect("raft", "counts-earlier-answers", "overlap-crash", flags);
    let reason = last_event(&report);
    reason.assert_ends_with("that a quorum acknowledged in its term.");
}

#[test]
fn the_ledgers_refinement_instance_commits_on_one_shard_and_drops_abandoned_work() {
    let entry = model("ledger").expect("a model");
    let mut instances = entry.instances().into_iter();
    let instance = instances.find(|it| it.instance == "refinement" && it.by_default);
    let ledger = entry.model_with(&instance.expect("a default instance").flags);
    let signs = [
        Sign::Text("has Commitment(Commit(t1.1 at {2})) on disk"),
        Sign::Text("abstract action abort_abandoned(t1.2, shard 1)"),
    ];
    let is_found = ledger.expect("valid flags").occur_together(&signs, 100_000);
    assert_eq!(is_found, Some(true));
}

#[test]
fn a_ledger_that_misuses_abandon_or_forgets_a_shard_violates_the_refinement() {
    for (mutant, expected) in [
        ("abandons-while-voting", "whose commit it requested."),
        ("commit-record-omits-shard", "every participant commits."),
    ] {
        let report = detect("ledger", mutant, "refinement", "");
        let reason = last_event(&report);
        assert!(reason.ends_with(expected), "{reason}");
    }
}

#[test]
fn random_walks_with_seven_nodes_refine_the_abstract_protocols() {
    let faults = "--refinement --crashes 4 --down-max 2 --disk buffered --drops 3";
    let raft = "--servers 7 --terms 6 --commands 3 --snapshots 4 --heartbeats --pre-vote \
                --transfers 2 --forgets-spent false --timers campaigns-asynchronous";
    for (name, flags, reached) in [
        (
            "2pc",
            "--participants 7 --transactions 3 --cooperative --aborts false --timers accurate",
            "a commit",
        ),
        (
            "paxos",
            "--acceptors 7 --proposers 3 --ballots 9 --forgets-spent false",
            "a value is learned",
        ),
        ("raft", raft, "a command is committed"),
    ] {
        let options = Settings {
            walks: Some(Walks {
                count: 10,
                steps: 2000,
            }),
            ..Settings::default()
        };
        let report = named::check(name, "default", &format!("{flags} {faults}"), &options);
        let report = report.expect("valid parameters");
        assert_eq!(report.outcome(), Outcome::NotExhausted, "{report:#?}");
        let verdict = |name| {
            report
                .properties
                .iter()
                .find(|it| it.name == name)
                .map(|it| it.holds)
        };
        assert_eq!(verdict(REFINES), Some(None), "{name}");
        assert_eq!(verdict(reached), Some(Some(true)), "{name}: {report:#?}");
    }
}

#[test]
fn the_refinement_is_refused_where_the_search_would_lose_the_abstract_state() {
    for (name, flags, reason) in [
        ("2pc", "--symmetry", "--symmetry false"),
        ("paxos", "--framework actor-model", "--framework system"),
        ("paxos", "--acceptors 12", "at most 11"),
        (
            "raft",
            "--terms 0 --ahead-max 1 --commands 0 --replicates false --network fifo --link-max 1",
            "a bound on terms",
        ),
    ] {
        let entry = model(name).expect("a model");
        let refused = entry.model_with(&format!("--refinement {flags}")).err();
        let message = refused.expect(flags).0;
        assert!(message.contains(reason), "{message}");
    }
}

#[test]
fn rafts_quorums_satisfy_the_axiom_of_intersection() {
    let set = |bits: u32| -> ProcessSet {
        (0..32)
            .filter(|id| bits >> id & 1 == 1)
            .map(ProcessId)
            .collect()
    };
    for servers in 1..=9 {
        let all = (1 << servers) - 1;
        let configuration = Configuration { voters: set(all) };
        let quorums: Vec<u32> = (0..=all)
            .filter(|it| configuration.is_quorum(set(*it)))
            .collect();
        assert!(quorums.contains(&all));
        assert!(
            quorums
                .iter()
                .all(|one| quorums.iter().all(|other| one & other != 0))
        );
    }
}

#[test]
fn the_refinement_of_multi_paxos_fails_for_bugs_of_snapshots_and_of_buffered_disks() {
    let entry = quorate_models::catalogue::model("multi-paxos").unwrap();
    for (mutant, instance) in [
        ("promise-omits-compacted", "refinement-snapshot"),
        ("votes-not-forced", "refinement-buffered"),
        ("promise-not-forced", "refinement-snapshot-buffered"),
    ] {
        let moved = named::mutant(entry, mutant)
            .with_instance(instance)
            .with_breaks(quorate_system::refinement::REFINES);
        let report = entry.check_mutant_in(&moved, "", &Default::default());
        assert!(report.unwrap().counterexample.is_some(), "{mutant}");
    }
}
