//! The models of `cargo actors` at small sizes, compared with Stateright's own checker.

use std::collections::HashSet;
use std::fmt::Debug;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::sync::Mutex;

use quorate::protocol::Protocol;
use quorate_actors::adapter::Node;
use quorate_actors::mutants::Code;
use quorate_actors::{Check, multi_paxos, paxos, raft, two_phase_commit};
use quorate_checker::{AsStateright, CheckableActor, PartialSynchrony};
use stateright::{Checker, Expectation, Model};

use super::reports::property;

/// Notes the tuple of each state that Stateright's checker generates.
struct Noting<A: CheckableActor, H: History>(Phases<A, H>, Mutex<HashSet<u64>>);

type Phases<A, H> = AsStateright<PartialSynchrony<A, (), H>>;

trait History: Clone + Debug + Hash + PartialEq + Send + Sync + 'static {}

impl<H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static> History for H {}

impl<A: CheckableActor, H: History> Model for Noting<A, H> {
    type State = <Phases<A, H> as Model>::State;
    type Action = <Phases<A, H> as Model>::Action;

    fn init_states(&self) -> Vec<Self::State> {
        self.0.init_states()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        let it = &state.actors;
        if !it.crashed.contains(&true) {
            // `Debug` omits some fields of Multi-Paxos.
            let tuple = (&it.actor_states, &it.actor_storages, &it.history);
            let hasher = BuildHasherDefault::<DefaultHasher>::new();
            self.1.lock().unwrap().insert(hasher.hash_one(tuple));
        }
        self.0.actions(state, actions);
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        self.0.next_state(state, action)
    }

    fn properties(&self) -> Vec<stateright::Property<Self>> {
        vec![stateright::Property::always("go on", |_, _| true)]
    }
}

/// Both searches must reach the same number of tuples, and give the same verdicts on states.
/// Returns the properties that are violated.
fn compared<P: Protocol + Clone, H: History>(check: Check<P, H>) -> Vec<&'static str>
where
    Node<P>: CheckableActor,
{
    let noting = Noting(check.for_stateright(), Mutex::default())
        .checker()
        .spawn_dfs()
        .join();
    let theirs = check.for_stateright().checker().spawn_dfs().join();
    let ours = check.without_symmetry().stop_early(false).check();
    assert_eq!(ours.tuples, Some(noting.model().1.lock().unwrap().len()));
    let mut violated = Vec::new();
    // The last one only keeps Stateright's search going.
    for it in theirs.model().properties().iter().rev().skip(1) {
        let holds =
            theirs.discovery(it.name).is_some() == (it.expectation == Expectation::Sometimes);
        assert_eq!(property(&ours, it.name).holds, Some(holds), "{}", it.name);
        violated.extend((!holds).then_some(it.name));
    }
    violated
}

#[test]
fn two_phase_commit_has_the_tuples_and_the_verdicts_of_staterights_search() {
    let mut size = two_phase_commit::Size::default();
    size.participants = 2;
    assert!(compared(two_phase_commit::check(size, Code::default())).is_empty());
    size.participants = 1;
    let mutant = super::mutant_named(two_phase_commit::mutants::all(), "aborts-in-doubt");
    assert!(compared(two_phase_commit::check(size, mutant.code)).contains(&mutant.breaks));
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn paxos_has_the_tuples_and_the_verdicts_of_staterights_search() {
    let mut size = paxos::Size::default();
    size.acceptors = 1;
    assert!(compared(paxos::check(size, Code::default())).is_empty());
    let mutant = super::mutant_named(paxos::mutants::all(), "keeps-own-value");
    assert!(compared(paxos::check(size, mutant.code)).contains(&mutant.breaks));
}

#[test]
fn raft_has_the_tuples_and_the_verdicts_of_staterights_search() {
    let mut size = raft::Size::default();
    (size.servers, size.terms) = (2, 1);
    assert!(compared(raft::check(size, Code::default())).is_empty());
    size.commands = 0;
    let mutant = super::mutant_named(raft::mutants::without_clients(), "votes-twice");
    assert!(compared(raft::check(size, mutant.code)).contains(&mutant.breaks));
}

#[test]
fn multi_paxos_has_the_tuples_and_the_verdicts_of_staterights_search() {
    let mut size = multi_paxos::Size::default();
    (size.servers, size.ballots, size.commands) = (2, 2, 1);
    // Stateright's search ends at stabilisation, and the mutant violates more with a later ballot.
    size.early_safety = true;
    assert!(compared(multi_paxos::check(size, Code::default())).is_empty());
    let mutant = super::mutant_named(multi_paxos::mutants::without_clients(), "adopts-no-ops");
    assert!(compared(multi_paxos::check(size, mutant.code)).contains(&mutant.breaks));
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
    assert!(compared(two_phase_commit::check(commit, Code::default())).is_empty());
    assert!(compared(paxos::check(paxos, Code::default())).is_empty());
    assert!(compared(raft::check(raft, Code::default())).is_empty());
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn multi_paxos_with_two_commands_has_the_tuples_and_the_verdicts_of_staterights_search() {
    let mut size = multi_paxos::Size::default();
    (size.servers, size.ballots, size.commands) = (2, 2, 2);
    assert!(compared(multi_paxos::check(size, Code::default())).is_empty());
}
