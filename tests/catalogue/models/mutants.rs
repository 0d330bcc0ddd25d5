//! The checker finds bugs: each mutant of each model, where it is said to be found.

use std::collections::BTreeSet;

use quorate::protocol::Protocol;
use quorate_checker::Settings;
use quorate_checker::report::Outcome;
use quorate_models::catalogue::MODELS;
use quorate_models::entry::find;
use quorate_models::mutant::{Bug, Mutant};
use quorate_models::{membership, paxos, raft, replication, roster, three_phase_commit};
use quorate_system::explore;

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

/// Whether what a mutant breaks is that something happens at all.
fn model_says_that_nothing_happens(breaks: &str) -> bool {
    let happenings = [
        paxos::properties::CHOSEN,
        paxos::properties::ADOPTS,
        raft::properties::LEADS,
        "a candidate installs an acceptor's snapshot",
    ];
    happenings.contains(&breaks)
}

#[test]
fn every_mutant_is_found_in_the_instance_that_it_names() {
    for model in MODELS {
        // Sketches are wrong as they are.
        assert_eq!(model.mutants().is_empty(), model.name() == "sketches");
        for mutant in model.mutants() {
            let report = model
                .check_mutant(mutant.mutant, &Settings::default())
                .expect("a listed mutant");
            assert!(report.found, "{} survives", mutant.mutant);
            // That something never happens has no run to show it.
            // The run to a failed assertion has no last state, and so no address.
            let has_run = !model_says_that_nothing_happens(mutant.breaks) && report.panic.is_none();
            let name = mutant.mutant;
            assert_eq!(report.address.is_some(), has_run, "the address of {name}");
        }
    }
}

/// The default run and `--deep` check their own instances.
#[test]
fn the_published_protocol_breaks_nothing_in_the_instances_of_the_mutants() {
    for model in MODELS {
        let mutants = model.mutants();
        for listed in model.instances().iter().filter(|it| !it.by_default) {
            let name = listed.instance;
            if mutants.iter().any(|it| it.instance == name) && !listed.is_deep {
                let check = named::check(model.name(), name, "", &Settings::default());
                let report = check.expect("a listed instance");
                assert_eq!(report.outcome(), Outcome::AsExpected, "{report:#?}");
            }
        }
    }
}

/// What of its claims does not come out as expected.
macro_rules! broken_in {
    ($protocol:ident, $mutant:expr, $instance:expr) => {{
        let mutant = find($mutant, &$protocol::mutants::MUTANTS);
        let parameters = $protocol::parameters::INSTANCES.parameters($instance);
        let checked = $protocol::model(&parameters, mutant.protocol(&parameters));
        let (model, properties, fairness) = checked.parts();
        let found = explore(model, properties, fairness, &Settings::default());
        assert!(found.exhausted());
        let broken = found.verdicts.into_iter();
        let broken = broken.filter(|verdict| !verdict.as_expected());
        broken
            .map(|verdict| verdict.property.name)
            .collect::<Vec<_>>()
    }};
}

/// Instances that differ from a mutant's own in what it takes to find it.
#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn without_what_an_instance_was_made_for_its_mutant_survives() {
    for (mutant, instances) in [
        (
            "sends-no-sessions",
            &["snapshot", "snapshot-cut-short", "sessions"][..],
        ),
        ("counts-earlier-rounds", &["reads", "commands"]),
        ("commits-two-copies", &["replication", "figure-8"]),
    ] {
        for instance in instances {
            let broken = broken_in!(raft, mutant, instance);
            assert!(broken.is_empty(), "{mutant} in {instance}: {broken:?}");
        }
    }
}

/// The names of the rules that these mutants override.
fn overridden<R: Copy, P: Protocol>(mutants: &[Mutant<R, P>]) -> BTreeSet<&'static str> {
    let names = mutants.iter().filter_map(|mutant| match mutant.bug {
        Bug::Rule(name, _) => Some(name),
        Bug::Effects(_) | Bug::Recovered(_) | Bug::Forgotten(_) => None,
    });
    names.collect()
}

/// Asserts that each method of a protocol's `Rules` is overridden by a mutant.
fn assert_every_rule_is_overridden<R: Copy, P: Protocol>(source: &str, mutants: &[Mutant<R, P>]) {
    let rules = methods_of_trait(source, "pub trait Rules");
    assert_eq!(rules, overridden(mutants));
    assert!(!rules.is_empty());
}

#[test]
fn every_rule_of_three_phase_commit_has_a_mutant() {
    let source = include_str!("../../../src/three_phase_commit/rules.rs");
    assert_every_rule_is_overridden(source, three_phase_commit::mutants::MUTANTS);
}

#[test]
fn every_rule_of_replicated_objects_has_a_mutant() {
    let source = include_str!("../../../src/replication/quorum/rules.rs");
    assert_every_rule_is_overridden(source, replication::quorum::mutants::MUTANTS);
    let source = include_str!("../../../src/replication/primary_backup/rules.rs");
    assert_every_rule_is_overridden(source, replication::primary_backup::mutants::MUTANTS);
    let source = include_str!("../../../src/replication/log_based/rules.rs");
    assert_every_rule_is_overridden(source, replication::log_based::mutants::MUTANTS);
    let source = include_str!("../../../src/replication/operation_based/rules.rs");
    assert_every_rule_is_overridden(source, replication::operation_based::mutants::MUTANTS);
    let source = include_str!("../../../src/replication/state_based/rules.rs");
    assert_every_rule_is_overridden(source, replication::state_based::mutants::MUTANTS);
    let source = include_str!("../../../src/replication/t_connected/rules.rs");
    assert_every_rule_is_overridden(source, replication::t_connected::mutants::MUTANTS);
}

#[test]
fn every_rule_about_members_has_a_mutant() {
    let source = include_str!("../../../src/roster/rules.rs");
    let names: BTreeSet<_> = roster::mutants::overridden_rules().collect();
    assert_eq!(methods_of_trait(source, "pub trait Rules"), names);
}

/// The rules of rollbacks, which only the mutants of `cargo actors` override.
fn overridden_in_actors(rules: &str) -> Vec<&'static str> {
    let sources = [
        include_str!("../../../models/actors/src/mutants/rollbacks.rs"),
        include_str!("../../../models/actors/src/mutants/scenarios.rs"),
    ];
    let start = format!("with_constant!({rules}, fn ");
    let overrides = sources.iter().flat_map(|it| it.split(&start).skip(1));
    overrides.filter_map(|it| it.split('(').next()).collect()
}

#[test]
fn every_rule_of_raft_has_a_mutant() {
    let source = include_str!("../../../src/raft/rules.rs");
    let mut names = overridden(&raft::mutants::MUTANTS);
    names.extend(overridden(&membership::mutants::MUTANTS));
    names.extend(roster::mutants::overridden_raft_rules());
    names.extend(overridden_in_actors("raft::Rules"));
    assert_eq!(methods_of_trait(source, "pub trait Rules"), names);
}
