//! Each ✓ of the summary can fail: a mutant violates its property in its instance.
//!
//! `tests/actors/check.rs` shows that for the lines about `ActorModel`, and `refinement.rs` for
//! the line about refinement.

use quorate_checker::Settings;
use quorate_checker::presentation::Headline;
use quorate_models::catalogue::MODELS;

use crate::named;

/// For each model, a mutant for each of its lines, in their order.
const MUTANTS: &[(&str, &str)] = &[
    ("two-phase-commit", ""),
    ("paxos", ""),
    ("raft", ""),
    ("multi-paxos", ""),
    (
        "three-phase-commit",
        "commits-over-uncertain never-suspects",
    ),
    ("roster", "admits-any-disk"),
    ("registers", "chosen-forgotten"),
    ("primary-backup", "repeated-write-applied"),
    ("t-connected", "writes-ignored"),
    ("quorum-registers", "number-reused"),
    ("log-based", "replica-lags-behind-read"),
    ("write-once", "each-node-alone"),
    ("operation-based", "delivered-twice"),
    ("state-based", "removal-forgotten"),
    ("ledger", "told-before-decided"),
    ("sketches", ""),
];

/// The property of a line that holds, and the instance whose bounds the line shows. The fields of
/// `Headline` are private, so this function reads them from its `Debug` output.
fn example(headline: &Headline) -> Option<(&'static str, Option<&'static str>)> {
    let text: &'static str = format!("{headline:?}").leak();
    let after = |start: &str| text.split_once(start)?.1.split('"').next();
    let instance = after("bounds_of: Some(\"").or_else(|| after("instance: Some(\""));
    let property = after("property: \"").unwrap();
    text.contains("expected: true")
        .then_some((property, instance))
}

#[test]
fn a_mutant_violates_each_property_of_the_summary_in_the_instance_whose_bounds_it_shows() {
    let mut survivors = Vec::new();
    for entry in MODELS {
        let presentation = entry.presentation();
        let lines = presentation.headlines.iter().filter_map(example);
        let lines: Vec<_> = lines.filter(|it| it.0 != "refinement").collect();
        let (_, names) = MUTANTS.iter().find(|it| it.0 == entry.name()).unwrap();
        assert_eq!(names.split_whitespace().count(), lines.len(), "{lines:?}");
        for ((breaks, instance), name) in lines.into_iter().zip(names.split_whitespace()) {
            let instance = instance.expect("each line names its instance");
            let mut instances = entry.instances().into_iter();
            assert!(instances.any(|it| it.instance == instance && it.by_default));
            let mut moved = named::mutant(*entry, name);
            (moved.instance, moved.breaks) = (instance, breaks);
            let report = entry.check_mutant_in(&moved, "", &Settings::default());
            if report.unwrap().counterexample.is_none() {
                survivors.push((name, instance, breaks));
            }
        }
    }
    assert_eq!(survivors, []);
}
