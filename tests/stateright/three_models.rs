//! The models of `cargo actors` at small sizes, compared with Stateright's own checker.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use quorate_actors::mutants::{self, Code};
use quorate_actors::{paxos, raft, two_phase_commit};
use stateright::{Checker, Expectation, Model, Path};

use crate::property;

/// Both searches must reach the same number of tuples, and give the same verdicts on states.
/// Returns the properties that are violated.
macro_rules! compared {
    ($check:expr) => {{
        let (check, tuples) = ($check, Arc::new(Mutex::new(BTreeSet::new())));
        let noted = Arc::clone(&tuples);
        let theirs = check.for_stateright().checker().visitor(
            move |path: Path<
                quorate_checker::Phased<stateright::actor::ActorModelState<_, _>, _>,
                _,
            >| {
                let it = &path.last_state().actors;
                if !it.crashed.contains(&true) {
                    let tuple =
                        format!("{:?}", (&it.actor_states, &it.actor_storages, &it.history));
                    noted.lock().unwrap().insert(tuple);
                }
            },
        );
        let (theirs, ours) = (theirs.spawn_bfs().join(), check.stop_early(false).check());
        assert_eq!(ours.tuples(), Some(tuples.lock().unwrap().len()));
        let mut violated = Vec::new();
        // The last one only keeps Stateright's search going.
        for it in theirs.model().properties().iter().rev().skip(1) {
            let holds =
                theirs.discovery(it.name).is_some() == (it.expectation == Expectation::Sometimes);
            assert_eq!(property(&ours, it.name).holds, Some(holds), "{}", it.name);
            violated.extend((!holds).then_some(it.name));
        }
        violated
    }};
}

#[test]
fn two_phase_commit_has_the_tuples_and_the_verdicts_of_staterights_search() {
    let mut size = two_phase_commit::Size::default();
    size.participants = 2;
    assert!(compared!(two_phase_commit::check(size, Code::default())).is_empty());
    size.participants = 1;
    let mutant = mutants::two_phase_commit().remove(0);
    assert!(compared!(two_phase_commit::check(size, mutant.code)).contains(&mutant.breaks));
}

#[test]
fn paxos_has_the_tuples_and_the_verdicts_of_staterights_search() {
    let mut size = paxos::Size::default();
    size.acceptors = 1;
    assert!(compared!(paxos::check(size, Code::default())).is_empty());
    let mutant = mutants::paxos().remove(0);
    assert!(compared!(paxos::check(size, mutant.code)).contains(&mutant.breaks));
}

#[test]
fn raft_has_the_tuples_and_the_verdicts_of_staterights_search() {
    let mut size = raft::Size::default();
    (size.servers, size.terms) = (2, 1);
    assert!(compared!(raft::check(size, Code::default())).is_empty());
    size.commands = 0;
    let mutant = mutants::raft().remove(0);
    assert!(compared!(raft::check(size, mutant.code)).contains(&mutant.breaks));
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn larger_sizes_have_the_tuples_and_the_verdicts_of_staterights_search() {
    let (mut commit, mut paxos, mut raft) = (
        two_phase_commit::Size::default(),
        paxos::Size::default(),
        raft::Size::default(),
    );
    (commit.participants, paxos.acceptors, raft.servers) = (3, 2, 2);
    assert!(compared!(two_phase_commit::check(commit, Code::default())).is_empty());
    assert!(compared!(paxos::check(paxos, Code::default())).is_empty());
    assert!(compared!(raft::check(raft, Code::default())).is_empty());
}
