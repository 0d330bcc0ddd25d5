//! Parameters of all models: each is a flag, which changes nothing else.

use clap::{Args, Command};
use quorate_checker::instances::Instance;
use quorate_models::catalogue::MODELS;
use quorate_models::{ledger, registers, sketches, three_phase_commit};
use serde::Serialize;

/// The parameters as JSON, after `flags` have overridden them.
fn with_flags<P: Args + Serialize>(mut parameters: P, flags: &[&str]) -> serde_json::Value {
    let parser = P::augment_args_for_update(Command::new("model").no_binary_name(true));
    let parsed = parser.try_get_matches_from(flags);
    let updated = parsed.and_then(|it| parameters.update_from_arg_matches(&it));
    updated.unwrap_or_else(|error| panic!("{flags:?}: {error}"));
    serde_json::to_value(parameters).unwrap()
}

/// Gives no flag, and each flag alone, in place of the parameters of each instance.
fn assert_that_flags_change_nothing_else<P>(instances: Vec<Instance<P>>)
where
    P: Args + Clone + Serialize,
{
    let parser = P::augment_args_for_update(Command::new("model"));
    for Instance {
        name, parameters, ..
    } in instances
    {
        let before = serde_json::to_value(&parameters).unwrap();
        let unchanged = with_flags(parameters.clone(), &[]);
        assert_eq!(unchanged, before, "{name} without a flag");
        for flag in parser.get_arguments() {
            let id = flag.get_id().as_str();
            let named: Vec<String> = flag
                .get_possible_values()
                .iter()
                .map(|value| value.get_name().to_owned())
                .collect();
            let values = match &named[..] {
                [] => vec!["0".to_owned(), "7".to_owned()],
                _ => named,
            };
            for value in values {
                let long = format!("--{}", flag.get_long().expect("a flag has a long name"));
                let after = with_flags(parameters.clone(), &[&long, &value]);
                let mut expected = before.clone();
                expected[id] = value.parse().unwrap_or_else(|_| value.clone().into());
                assert_eq!(after, expected, "{name} with {long} {value}");
            }
        }
    }
}

#[test]
fn a_flag_changes_its_own_parameter_and_no_other() {
    assert_that_flags_change_nothing_else(three_phase_commit::instances::all());
    assert_that_flags_change_nothing_else(registers::instances::all());
    assert_that_flags_change_nothing_else(ledger::instances::all());
    assert_that_flags_change_nothing_else(sketches::instances::all());
}

#[test]
fn the_parameters_of_every_instance_make_sense() {
    for model in MODELS {
        for listed in model.instances() {
            let opened = model.open(&model.selection().in_instance(listed.instance));
            assert_eq!(
                opened.err().map(|it| it.0),
                None,
                "{} {}",
                listed.model,
                listed.instance
            );
        }
    }
}
