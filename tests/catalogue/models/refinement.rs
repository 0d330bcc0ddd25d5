//! The code refines the abstract protocols, and its mutants do not. `tools/check-catalogue` runs the rest.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::Configuration;
use quorate_actors::FAMILIES;
use quorate_checker::entry::{MutantSummary, Purpose};
use quorate_checker::report::{Outcome, PropertyReport, Report};
use quorate_checker::{Search, Settings, Walks};
use quorate_models::catalogue::model;
use quorate_models::refinement_controls::{Control, controls};
use quorate_test_support::Text;

use crate::named;

const REFINES: &str = "refinement";

/// The invariants of the actor models that `quorate-proofs` proves.
const PROVED: &[&str] = &[
    "agreement",
    "stability",
    "validity",
    "Election Safety",
    "Log Matching",
    "Leader Completeness",
    "State Machine Safety",
    "one value in each slot",
    "only proposed values",
];

fn control(model: &str, mutant: &str) -> Option<Control> {
    let mut all = controls().into_iter();
    all.find(|it| (it.model, it.mutant) == (model, mutant))
}

fn verdict<'a>(report: &'a Report, name: &str) -> &'a PropertyReport {
    let found = report.properties.iter().find(|it| it.name == name);
    found.unwrap_or_else(|| panic!("{} lacks {name}", report.model))
}

#[test]
fn each_negative_control_violates_the_guard_or_the_rule_that_it_expects() {
    let mut missed = Vec::new();
    for control in controls() {
        let report = control.by_refinement(&Settings::default()).unwrap();
        if !report.found {
            missed.push((control.model, control.mutant, report.reason));
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
}

#[test]
fn a_control_that_fails_in_another_way_counts_as_missed() {
    let control = Control {
        failure: "A leader needs the votes of a quorum in its term.",
        ..control("raft", "votes-twice").unwrap()
    };
    let report = control.by_refinement(&Settings::default()).unwrap();
    assert!(report.counterexample.is_some() && !report.found);
}

#[test]
fn every_mutant_that_violates_a_proved_property_is_a_negative_control_or_violates_the_refinement() {
    let mut missing = Vec::new();
    for family in FAMILIES {
        let instances = family.instances();
        for mutant in family.mutants() {
            let listed = instances.iter().find(|it| it.instance == mutant.instance);
            let has_clients = listed.unwrap().flags.has("--scenario");
            let is_searched = family.purpose_of_mutant(&mutant) == Purpose::Check;
            let needs_control = is_searched && !has_clients && PROVED.contains(&mutant.breaks);
            if needs_control && control(mutant.model, mutant.mutant).is_none() {
                let refined = MutantSummary {
                    breaks: REFINES,
                    ..mutant
                };
                let entry = model(mutant.model).unwrap();
                let report = entry.check_mutant_in(&refined, "--refinement", &Settings::default());
                if !report.unwrap().found {
                    missing.push((mutant.model, mutant.mutant));
                }
            }
        }
    }
    assert_eq!(missing, [], "give them a size in `refinement_controls.txt`");
}

#[test]
fn a_wrong_vote_violates_its_guard_in_the_step_that_casts_it() {
    let settings = Settings {
        search: Search::Full,
        ..Settings::default()
    };
    let control = control("raft", "votes-twice").unwrap();
    let report = control.by_refinement(&settings).unwrap();
    assert_eq!(report.steps, Some(3));
    let reason = report.reason.last().unwrap();
    reason.assert_starts_with("The abstract action grant_vote(server ");
    reason.assert_ends_with("A server votes for only one candidate in a term.");
}

#[test]
fn the_ledgers_refinement_commits_on_one_shard_and_drops_abandoned_work() {
    let report = named::check("ledger", "refinement-subsets", "", &Settings::default()).unwrap();
    for name in [
        REFINES,
        "a transfer commits on only some of the shards",
        "a shard drops abandoned work",
    ] {
        assert_eq!(verdict(&report, name).holds, Some(true), "{name}");
    }
}

#[test]
fn long_random_walks_refine_the_abstract_protocols_and_reach_every_witness() {
    for (name, count) in [
        ("2pc", 200),
        ("paxos", 10),
        ("raft", 10),
        ("multi-paxos", 10),
        ("ledger", 100),
    ] {
        let settings = Settings {
            walks: Some(Walks { count, steps: 2000 }),
            ..Settings::default()
        };
        let report = named::check(name, "refinement-walks", "", &settings).unwrap();
        assert_eq!(report.outcome(), Outcome::NotExhausted, "{report:#?}");
        for property in &report.properties {
            // A walk can reach a witness, but cannot prove an invariant.
            let expected = (property.name != REFINES).then_some(true);
            assert_eq!(property.holds, expected, "{name}: {}", property.name);
        }
    }
}

#[test]
fn the_flag_checks_the_actor_model_at_the_size_of_the_instance() {
    let flags = "--refinement --servers 2 --commands 0";
    let raft = model("raft").unwrap();
    let built = raft
        .build(&raft.selection().with(flags), Purpose::Check)
        .unwrap();
    let report = built.report(&Settings::default());
    assert_eq!(verdict(&report, REFINES).holds, Some(true));
    let bounds = built.label.bounds;
    bounds.assert_starts_with("2 servers, 2 terms, 0 commands, crashes lose unsynced writes");
}

#[test]
fn the_flag_is_refused_with_a_feature_that_the_abstract_protocol_lacks() {
    for (name, flags, reason) in [
        (
            "raft",
            "--scenario membership",
            "--scenario does not go with --refinement",
        ),
        (
            "raft",
            "--any-terms --entries 2",
            "--any-terms does not go with --refinement",
        ),
        ("raft", "--rounds", "--rounds does not go with --refinement"),
        ("ledger", "true --timers accurate", "--timers asynchronous"),
    ] {
        let entry = model(name).expect("a model");
        let selection = entry.selection().with(&format!("--refinement {flags}"));
        let refused = entry.open(&selection).err();
        refused.expect(flags).0.assert_contains(reason);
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
