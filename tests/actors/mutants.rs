//! The list of mutants.

use std::collections::BTreeSet;

use itertools::Itertools;
use quorate::protocol::ProcessSet;
use quorate::raft::{Limits, Register};
use quorate_actors::raft;
use quorate_actors::selection::Model;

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
        assert_eq!(model.overridden_rules(), rules(source), "{name}");
    }
}

/// The assertions that a log's own model shares with its scenarios. A mutant of either suffices to
/// show that one can fail.
pub fn shared_assertions(model: &str) -> BTreeSet<&'static str> {
    if model != "raft" {
        return BTreeSet::new();
    }
    let mut settings = raft::Size::default().settings;
    settings.deployed = true;
    let extensions = settings.raft_extensions();
    let all = raft::assertions::<Register>(ProcessSet::default(), extensions, Limits::default());
    all.iter().map(|(name, _)| name).collect()
}

#[test]
fn each_assertion_of_a_log_has_a_mutant() {
    for model in Model::all() {
        let mut open = shared_assertions(model.names().command);
        for mutant in model.mutants() {
            open.remove(mutant.breaks);
        }
        assert!(open.is_empty(), "{open:?}");
    }
}

#[test]
fn no_two_mutants_of_a_protocol_have_the_same_summary() {
    for model in Model::all() {
        let all = model.mutants().into_iter().unique_by(|it| it.mutant);
        let repeated = Vec::from_iter(all.map(|it| it.summary).duplicates());
        assert!(repeated.is_empty(), "{repeated:?}");
    }
}
