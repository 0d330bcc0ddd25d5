//! The conditions under which Stateright's verdict on an `eventually` property can be trusted.
//!
//! Stateright misses a run that cycles, and a goal that does not stay true. It also delivers an
//! ignored message again, which a real network does not. The search here makes none of these
//! assumptions.

use std::collections::HashSet;
use std::fmt::Debug;
use std::hash::{DefaultHasher, Hash, Hasher};

use quorate_plain::check::check;
use quorate_plain::{paxos, raft, two_phase_commit};
use stateright::actor::{Actor, ActorModel, ActorModelAction, ActorModelState, Envelope};
use stateright::{Expectation, Model};

#[derive(Debug, PartialEq)]
enum Flaw {
    Cycle,
    EndsWithoutGoal,
}

/// A depth-first search, in which an ignored message may never arrive again.
#[derive(Default)]
struct Search {
    /// The hashes of the states on the current run.
    on_run: HashSet<u64>,
    /// The hashes of the states from which every run ends in the goal.
    finished: HashSet<u64>,
}

impl Search {
    fn visit<A, C, H>(
        &mut self,
        model: &ActorModel<A, C, H>,
        state: &ActorModelState<A, H>,
    ) -> Result<(), Flaw>
    where
        A: Actor<Msg: Ord, Timer: Ord>,
        H: Clone + Debug + Hash,
    {
        let mut hasher = DefaultHasher::new();
        state.hash(&mut hasher);
        let hash = hasher.finish();
        if self.finished.contains(&hash) {
            return Ok(());
        }
        if !self.on_run.insert(hash) {
            return Err(Flaw::Cycle);
        }
        let successors = successors(model, state);
        if successors.is_empty() {
            let mut properties = model.properties.iter();
            let goal = properties.find(|it| it.expectation == Expectation::Eventually);
            if !(goal.expect("the model has a goal").condition)(model, state) {
                return Err(Flaw::EndsWithoutGoal);
            }
        }
        for successor in &successors {
            self.visit(model, successor)?;
        }
        self.on_run.remove(&hash);
        self.finished.insert(hash);
        Ok(())
    }
}

/// Stateright's successors, and those in which an ignored message is gone. Consuming such a message
/// makes no difference while it would be ignored again, so this waits for the last opportunity.
fn successors<A, C, H>(
    model: &ActorModel<A, C, H>,
    state: &ActorModelState<A, H>,
) -> Vec<ActorModelState<A, H>>
where
    A: Actor<Msg: Ord, Timer: Ord>,
    H: Clone + Debug + Hash,
{
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    let mut successors = Vec::new();
    let mut ignored = Vec::new();
    for action in actions {
        match model.next_state(state, action.clone()) {
            Some(next) => successors.push(next),
            None => ignored.push(action),
        }
    }
    let mut after_consuming = Vec::new();
    for action in ignored {
        let ActorModelAction::Deliver { src, dst, msg } = action.clone() else {
            continue;
        };
        let has_effect_in = |next| model.next_state(next, action.clone()).is_some();
        if successors.iter().any(has_effect_in) {
            let consume = ActorModelAction::Drop(Envelope { src, dst, msg });
            after_consuming.push(model.next_state(state, consume).unwrap());
        }
    }
    successors.append(&mut after_consuming);
    successors
}

fn search<A, C, H>(model: &ActorModel<A, C, H>) -> Result<(), Flaw>
where
    A: Actor<Msg: Ord, Timer: Ord>,
    H: Clone + Debug + Hash,
{
    Search::default().visit(model, &model.init_states()[0])
}

#[test]
fn every_run_of_two_phase_commit_ends_in_its_goal_without_redelivery() {
    let size = two_phase_commit::SIZES[0];
    let model = two_phase_commit::model(size, &quorate::two_phase_commit::Published);
    assert_eq!(search(&model), Ok(()));
}

#[test]
fn every_run_of_raft_ends_in_its_goal_without_redelivery() {
    let model = raft::model(raft::SIZES[1], &quorate::raft::Published);
    assert_eq!(search(&model), Ok(()));
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn every_run_of_paxos_ends_in_its_goal_without_redelivery() {
    let model = paxos::model(paxos::SIZES[0], &quorate::paxos::Published);
    assert_eq!(search(&model), Ok(()));
}

#[test]
fn a_goal_that_needs_a_refused_command_to_arrive_again_is_reported() {
    let mut model = raft::model(raft::SIZES[1], &quorate::raft::Published);
    model.properties.clear();
    let model = model.property(Expectation::Eventually, "a command commits", |_, state| {
        let mut servers = state.actor_states.iter();
        servers.any(|server| server.memory.commit == 2)
    });
    assert_eq!(search(&model), Err(Flaw::EndsWithoutGoal));
    let stateright_passes = check(model, &mut std::io::sink()).unwrap();
    assert!(stateright_passes);
}

#[test]
fn endless_restarts_are_reported_as_a_cycle() {
    let size = paxos::Size {
        acceptors: 1,
        restarts: true,
    };
    let model = paxos::model(size, &quorate::paxos::Published);
    assert_eq!(search(&model), Err(Flaw::Cycle));
}
