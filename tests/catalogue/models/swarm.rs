//! The declarations of swarms.

use std::collections::BTreeSet;

use clap::Command;
use quorate_checker::entry::Entry;
use quorate_models::catalogue::MODELS;
use quorate_models::features::FeatureFiles;

fn with_swarms() -> Vec<&'static dyn Entry> {
    let models: Vec<_> = MODELS
        .iter()
        .copied()
        .filter(|model| !FeatureFiles::of(*model).swarm.is_empty())
        .collect();
    assert!(models.iter().any(|model| model.name() == "raft"));
    models
}

#[test]
fn a_swarm_uses_each_flag_of_its_model_or_says_that_it_does_not() {
    for model in with_swarms() {
        let command = model.flags(Command::new("flags"));
        let flags: BTreeSet<&str> = command
            .get_arguments()
            .filter_map(|flag| flag.get_long())
            .collect();
        let lines = FeatureFiles::of(model)
            .swarm
            .lines()
            .filter(|line| !line.is_empty() && !line.starts_with('#'));
        let mut declared = BTreeSet::new();
        for line in lines {
            let (kind, words) = line.split_once(": ").expect("a kind and flags");
            assert!(
                ["reaches", "always", "sometimes", "never"].contains(&kind),
                "{line}"
            );
            declared.extend(words.split(' ').filter_map(|word| word.strip_prefix("--")));
        }
        assert_eq!(flags, declared, "{}", model.name());
    }
}
