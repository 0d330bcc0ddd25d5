//! The models' declarations of features, and their generated instances.

use std::collections::BTreeSet;

use clap::Command;
use quorate_checker::entry::Entry;
use quorate_models::catalogue::{self, MODELS};
use quorate_models::features::{FeatureFiles, uncovered, unexercised};

use crate::named;

/// Whether an instance or a mutant's instance is generated.
pub fn is_generated(instance: &str) -> bool {
    instance.starts_with("mix-")
}

/// The sketches are wrong on purpose, so they guarantee nothing. The flags of `roster` describe
/// scenarios, which cannot be combined mechanically.
fn models() -> impl Iterator<Item = &'static dyn Entry> {
    MODELS
        .iter()
        .copied()
        .filter(|model| !["sketches", "roster"].contains(&model.name()))
}

#[test]
fn every_flag_of_every_model_is_in_its_declaration_of_features() {
    for model in models() {
        let command = model.flags(Command::new("flags"));
        let flags = command.get_arguments().filter_map(|flag| flag.get_long());
        let lines = FeatureFiles::of(model)
            .declaration
            .lines()
            .filter(|line| !line.starts_with('#'));
        let words = lines.flat_map(|line| line.split([' ', ':']));
        let declared: BTreeSet<&str> = words.filter_map(|word| word.strip_prefix("--")).collect();
        assert_eq!(flags.collect::<BTreeSet<_>>(), declared, "{}", model.name());
    }
}

#[test]
fn the_default_run_covers_every_pair_of_features_and_every_feature_with_every_fault() {
    for model in models() {
        let name = model.name();
        assert_eq!(
            uncovered(model),
            [""; 0],
            "run `cargo catalogue coverage {name} --generate`"
        );
    }
}

#[test]
fn each_written_instance_exercises_the_features_that_it_switches_on() {
    let all = models().flat_map(|model| {
        let found = unexercised(model, 100_000).into_iter();
        found.map(move |(instance, feature)| format!("{} {instance}: {feature}", model.name()))
    });
    // This shows that stickiness denies no vote to the target of a transfer.
    let expected = ["raft transfer: stickiness"];
    assert_eq!(all.collect::<Vec<_>>(), expected);
}

/// `mutants.rs` finds each mutant in its instance.
#[test]
fn the_default_run_has_the_instances_of_the_bugs_that_need_a_combination() {
    for (model, name) in [
        ("raft", "pre-vote-term-not-forced"),
        ("raft", "transfer-skips-log-check"),
        ("raft", "transfer-compares-length"),
        ("raft", "marks-leaders-commit"),
        ("raft", "mixes-snapshot-chunks"),
        ("quorum-registers", "late-acknowledgement-clears-hint"),
        ("raft", "no-timer-reset"),
        ("raft", "repeats-first-reply"),
    ] {
        let model = catalogue::model(model).expect("a model");
        let mutant = named::mutant(model, name);
        let mut instances = model.instances().into_iter();
        assert!(
            instances.any(|it| it.instance == mutant.instance && it.by_default),
            "{name}"
        );
    }
}
