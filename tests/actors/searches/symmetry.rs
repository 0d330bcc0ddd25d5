//! The symmetry of the models' servers.

use quorate_actors::mutants::Code;
use quorate_actors::{paxos, raft, two_phase_commit};
use quorate_checker::ModelCheck;
use quorate_checker::check::AnyModel;

use super::reports::compared_with_symmetry;

#[test]
fn small_sizes_of_three_models_have_the_same_results_with_and_without_symmetry() {
    let (mut commit, mut paxos, mut raft) = (
        two_phase_commit::Size::default(),
        paxos::Size::default(),
        raft::Size::default(),
    );
    (commit.participants, paxos.proposers) = (2, 1);
    (raft.terms, raft.commands) = (1, 0);
    fn assert_fewer<M: AnyModel>(make: impl Fn() -> M, plain: fn(M) -> M, name: &str) {
        let (with, without) = compared_with_symmetry(&make(), &plain(make()), name);
        assert!(with.tuples.unwrap() < without.tuples.unwrap(), "{name}");
    }
    let commit = || two_phase_commit::check(commit, Code::default());
    assert_fewer(commit, ModelCheck::without_symmetry, "two-phase commit");
    let paxos = || paxos::check(paxos, Code::default());
    assert_fewer(paxos, ModelCheck::without_symmetry, "Paxos");
    let raft = || raft::check(raft, Code::default());
    assert_fewer(raft, ModelCheck::without_symmetry, "Raft");
}
