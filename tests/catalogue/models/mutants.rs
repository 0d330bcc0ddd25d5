//! The checker finds bugs: each mutant of each model, where it is said to be found.

use std::collections::BTreeSet;

use quorate::protocol::Protocol;
use quorate_actors::FAMILIES;
use quorate_actors::mutants::Mutant;
use quorate_checker::Settings;
use quorate_checker::entry::{Entry, Purpose};
use quorate_checker::instances::Tier;
use quorate_checker::report::Outcome;
use quorate_models::catalogue::MODELS;
use quorate_models::{replication, roster, three_phase_commit};

use crate::named;

/// The names of the methods that a trait declares in a source file.
fn methods_of_trait<'a>(source: &'a str, name: &str) -> BTreeSet<&'a str> {
    let (_, body) = source.split_once(name).expect("the trait is there");
    let (body, _) = body.split_once("\n}").expect("the trait ends");
    let declarations = body.lines().filter_map(|line| line.strip_prefix("    fn "));
    declarations
        .map(|declaration| declaration.split('(').next().expect("a name"))
        .collect()
}

fn is_main_protocol(model: &dyn Entry) -> bool {
    FAMILIES.iter().any(|it| it.name() == model.name())
}

fn assert_finds_every_mutant(model: &dyn Entry) {
    // Sketches are wrong as they are.
    assert_eq!(model.mutants().is_empty(), model.name() == "sketches");
    for mutant in model.mutants() {
        let name = mutant.mutant;
        // The command `mutants` runs those that need random runs.
        if model.purpose_of_mutant(&mutant) != Purpose::Check {
            continue;
        }
        let report = model.check_mutant(name, &Settings::default()).unwrap();
        assert!(report.found, "{name} survives");
        // A missing witness has no run. The run to a failed assertion has no last state, and
        // therefore no address.
        let has_run = report.counterexample.is_some() && report.panic.is_none();
        assert_eq!(report.address.is_some(), has_run, "the address of {name}");
    }
}

#[test]
fn every_mutant_is_found_in_the_instance_that_it_names() {
    for model in MODELS.iter().filter(|it| !is_main_protocol(**it)) {
        assert_finds_every_mutant(*model);
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn every_mutant_of_a_main_protocol_is_found_at_its_size() {
    for model in MODELS.iter().filter(|it| is_main_protocol(**it)) {
        assert_finds_every_mutant(*model);
    }
}

/// The default run and `--deep` check their own instances, and the sizes of the main protocols.
#[test]
fn the_published_protocol_breaks_nothing_in_the_instances_of_the_mutants() {
    for model in MODELS.iter().filter(|it| !is_main_protocol(**it)) {
        let mutants = model.mutants();
        for listed in model.instances().iter().filter(|it| !it.by_default) {
            let name = listed.instance;
            if mutants.iter().any(|it| it.instance == name) && listed.declared.tier != Tier::Deep {
                let check = named::check(model.name(), name, "", &Settings::default());
                let report = check.expect("a listed instance");
                assert_eq!(report.outcome(), Outcome::AsExpected, "{report:#?}");
            }
        }
    }
}

/// The names of the rules that these mutants override.
fn overridden<P: Protocol, R: ?Sized>(mutants: &[Mutant<P, R>]) -> BTreeSet<&'static str> {
    mutants
        .iter()
        .flat_map(|it| it.code.overridden())
        .copied()
        .collect()
}

/// Asserts that each method of a protocol's `Rules` is overridden by a mutant.
fn assert_every_rule_is_overridden<P: Protocol, R: ?Sized>(source: &str, mutants: &[Mutant<P, R>]) {
    let rules = methods_of_trait(source, "pub trait Rules");
    assert_eq!(rules, overridden(mutants));
    assert!(!rules.is_empty());
}

#[test]
fn every_rule_of_three_phase_commit_has_a_mutant() {
    let source = include_str!("../../../src/three_phase_commit/rules.rs");
    assert_every_rule_is_overridden(source, &three_phase_commit::mutants::all());
}

#[test]
fn every_rule_of_replicated_objects_has_a_mutant() {
    let source = include_str!("../../../src/replication/quorum/rules.rs");
    assert_every_rule_is_overridden(source, &replication::quorum::mutants::all());
    let source = include_str!("../../../src/replication/primary_backup/rules.rs");
    assert_every_rule_is_overridden(source, &replication::primary_backup::mutants::all());
    let source = include_str!("../../../src/replication/log_based/rules.rs");
    assert_every_rule_is_overridden(source, &replication::log_based::mutants::all());
    let source = include_str!("../../../src/replication/operation_based/rules.rs");
    assert_every_rule_is_overridden(source, &replication::operation_based::mutants::all());
    let source = include_str!("../../../src/replication/state_based/rules.rs");
    assert_every_rule_is_overridden(source, &replication::state_based::mutants::all());
    let source = include_str!("../../../src/replication/t_connected/rules.rs");
    assert_every_rule_is_overridden(source, &replication::t_connected::mutants::all());
}

#[test]
fn every_rule_about_members_has_a_mutant() {
    let source = include_str!("../../../src/roster/rules.rs");
    assert_every_rule_is_overridden(source, &roster::mutants::of_roster());
}
