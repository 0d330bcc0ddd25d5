//! Each ✓ of the summary can fail: a mutant violates its property in its instance.
//!
//! `tests/actors/check.rs` shows that for the sentences about the main protocols, and
//! `refinement.rs` for those about refinement.

use quorate_checker::Settings;
use quorate_checker::entry::Entry;
use quorate_checker::instances::Tier;
use quorate_models::atomic_commit::AGREEMENT;
use quorate_models::catalogue::MODELS;
use quorate_models::three_phase_commit::NON_BLOCKING;

use crate::named;

const MAIN_PROTOCOLS: [&str; 4] = ["two-phase-commit", "paxos", "raft", "multi-paxos"];

const LINEARIZABLE: &str = "linearizable";
const CONVERGENT: &str = "convergent";
const NO_WRITE_LOST: &str = "no acknowledged write is lost";
const ATOMIC: &str = "when all is at rest each transfer is done on all accounts or on none";

/// For each ✓, in the order of the summary: its model, a mutant, and the property that it states.
const MUTANTS: &[(&str, &str, &str)] = &[
    ("three-phase-commit", "commits-over-uncertain", AGREEMENT),
    ("three-phase-commit", "never-suspects", NON_BLOCKING),
    ("roster", "admits-any-disk", NO_WRITE_LOST),
    ("registers", "chosen-forgotten", LINEARIZABLE),
    ("primary-backup", "repeated-write-applied", LINEARIZABLE),
    ("t-connected", "writes-ignored", LINEARIZABLE),
    ("quorum-registers", "number-reused", LINEARIZABLE),
    ("log-based", "replica-lags-behind-read", LINEARIZABLE),
    ("write-once", "each-node-alone", LINEARIZABLE),
    ("operation-based", "delivered-twice", CONVERGENT),
    ("state-based", "removal-forgotten", CONVERGENT),
    ("ledger", "told-before-decided", ATOMIC),
];

/// For each ✓ of the model, the instance that shows it.
fn instances_of_ticks(model: &dyn Entry) -> Vec<&'static str> {
    let mut instances = Vec::new();
    for listed in model.instances() {
        for sentence in &listed.declared.sentences {
            if sentence.mark() == '✓' {
                assert_eq!(listed.declared.tier, Tier::Default, "{}", listed.instance);
                instances.push(listed.instance);
            }
        }
    }
    instances
}

#[test]
fn a_mutant_violates_each_property_of_the_summary_in_the_instance_that_shows_it() {
    let mut survivors = Vec::new();
    for &model in MODELS {
        if MAIN_PROTOCOLS.contains(&model.name()) {
            continue;
        }
        let instances = instances_of_ticks(model);
        let mutants = Vec::from_iter(MUTANTS.iter().filter(|(name, ..)| *name == model.name()));
        assert_eq!(mutants.len(), instances.len(), "{}", model.name());
        for (instance, &(_, mutant, property)) in instances.into_iter().zip(mutants) {
            let mut moved = named::mutant(model, mutant);
            moved.instance = instance;
            moved.breaks = property;
            let report = model.check_mutant_in(&moved, "", &Settings::default());
            if report.unwrap().counterexample.is_none() {
                survivors.push((mutant, instance, property));
            }
        }
    }
    assert_eq!(survivors, []);
}
