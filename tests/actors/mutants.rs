//! The list of mutants.

use std::collections::BTreeSet;

use itertools::Itertools;
use quorate::protocol::Protocol;
use quorate_actors::mutants::Mutant;
use quorate_actors::{multi_paxos, paxos, raft, two_phase_commit};

use crate::sizes::{models, searched_mutants};

/// The names of the methods of the trait `Rules` in this source file.
fn rules(source: &str) -> BTreeSet<&str> {
    let (_, rest) = source.split_once("pub trait Rules").unwrap();
    let (body, _) = rest.split_once("\n}\n").unwrap();
    let methods = body.lines().filter_map(|it| it.strip_prefix("    fn "));
    methods.map(|it| it.split_once('(').unwrap().0).collect()
}

fn overridden<P: Protocol, R: ?Sized>(mutants: Vec<Mutant<P, R>>) -> BTreeSet<&'static str> {
    let methods = mutants.iter().flat_map(|it| it.code.overridden());
    methods.copied().collect()
}

#[test]
fn each_method_of_rules_has_a_mutant() {
    assert_eq!(
        overridden(two_phase_commit::mutants::all()),
        rules(include_str!("../../src/two_phase_commit/rules.rs"))
    );
    assert_eq!(
        overridden(paxos::mutants::all()),
        rules(include_str!("../../src/paxos/rules.rs"))
    );
    assert_eq!(
        &overridden(raft::mutants::for_walks()) | &overridden(raft::mutants::with_clients()),
        rules(include_str!("../../src/raft/rules.rs"))
    );
    assert_eq!(
        overridden(multi_paxos::mutants::for_walks()),
        rules(include_str!("../../src/multi_paxos/rules.rs"))
    );
}

#[test]
fn each_assertion_has_a_mutant() {
    for model in models() {
        let mut open = BTreeSet::from_iter(model.assertions());
        for mutant in searched_mutants(&model) {
            open.remove(mutant.breaks);
        }
        assert!(open.is_empty(), "{open:?}");
    }
}

#[test]
fn no_two_mutants_of_a_protocol_have_the_same_summary() {
    for model in models() {
        let all = model.entry.mutants().into_iter().unique_by(|it| it.mutant);
        let repeated = Vec::from_iter(all.map(|it| it.summary).duplicates());
        assert!(repeated.is_empty(), "{repeated:?}");
    }
}
