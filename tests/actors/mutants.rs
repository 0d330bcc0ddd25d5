//! The list of mutants.

use std::collections::BTreeSet;

use itertools::Itertools;
use quorate_actors::selection::Model;

use crate::sizes::searched_mutants;

/// The names of the methods of the trait `Rules` in this source file.
fn rules(source: &str) -> BTreeSet<&str> {
    let (_, rest) = source.split_once("pub trait Rules").unwrap();
    let (body, _) = rest.split_once("\n}\n").unwrap();
    let methods = body.lines().filter_map(|it| it.strip_prefix("    fn "));
    methods.map(|it| it.split_once('(').unwrap().0).collect()
}

#[test]
fn each_method_of_rules_has_a_mutant() {
    let sources = [
        include_str!("../../src/two_phase_commit/rules.rs"),
        include_str!("../../src/paxos/rules.rs"),
        include_str!("../../src/raft/rules.rs"),
        include_str!("../../src/multi_paxos/rules.rs"),
    ];
    for (model, source) in Model::all().iter().zip(sources) {
        let name = model.names().command;
        let overridden = model.planted().into_iter().flat_map(|it| it.overridden);
        let overridden = BTreeSet::from_iter(overridden.copied());
        assert_eq!(overridden, rules(source), "{name}");
    }
}

#[test]
fn each_assertion_has_a_mutant() {
    for model in Model::all() {
        let mut open = BTreeSet::from_iter(model.assertions());
        for mutant in searched_mutants(&model) {
            open.remove(mutant.breaks);
        }
        assert!(open.is_empty(), "{open:?}");
    }
}

#[test]
fn no_two_mutants_of_a_protocol_have_the_same_summary() {
    for model in Model::all() {
        let all = model.planted().into_iter().unique_by(|it| it.name);
        let repeated = Vec::from_iter(all.map(|it| it.summary).duplicates());
        assert!(repeated.is_empty(), "{repeated:?}");
    }
}
