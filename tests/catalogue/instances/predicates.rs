//! The predicates that recognise features and faults.

use quorate_checker::features::Sign;
use quorate_models::catalogue::{self, MODELS};
use quorate_models::features::{FeatureFiles, TOGETHER};

/// Whether one run of the model satisfies all the predicates.
fn occur(model: &str, flags: &str, predicates: &[&'static str]) -> bool {
    let model = catalogue::model(model).unwrap().model_with(flags).unwrap();
    let signs: Vec<_> = predicates.iter().copied().map(Sign::Predicate).collect();
    model.occur_together(&signs, 500_000).expect("a verdict")
}

#[test]
fn no_model_recognises_a_feature_by_the_description_of_a_step() {
    for model in MODELS {
        for line in FeatureFiles::of(*model).declaration.lines() {
            assert!(!line.contains('|'), "{}: {line}", model.name());
        }
    }
}

#[test]
fn each_fault_is_recognised_only_where_the_environment_allows_it() {
    for (predicate, with, without) in [
        ("crash", "--crashes 1", "--crashes 0"),
        ("recovery", "--crashes 1", "--crashes 1 --recovery false"),
        ("lost-write", "--crashes 1 --disk buffered", "--crashes 1"),
        ("loss", "--drops 1", "--drops 0"),
        ("partition", "--partitions 1", "--partitions 0"),
        ("healing", "--partitions 1", "--partitions 1 --heals false"),
    ] {
        let found = [with, without].map(|flags| {
            let flags = format!("--participants 1 --network fifo {flags}");
            occur("2pc", &flags, &[predicate])
        });
        assert_eq!(found, [true, false], "{predicate}");
    }
}

/// The same request is granted in one state and denied in another, and neither state changes.
#[test]
fn a_denied_pre_vote_is_recognised_although_the_same_request_was_granted_before() {
    let report = crate::check("raft", "mix-69");
    let last = report.properties.last().unwrap();
    assert_eq!((last.name, last.holds), (TOGETHER, Some(true)));
}
