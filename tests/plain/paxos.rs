//! The model of Paxos.

use quorate::paxos::{Ballot, Phase, Published, Quorums, Request, Rules};
use quorate::protocol::ProcessSet;
use quorate_plain::paxos::{Bug, SIZES, model};
use quorate_test_support::Text;
use stateright::Expectation;

use crate::{assert_each_property_fails, report_of, state_after};

struct LearnsFromOneVote;

impl Rules for LearnsFromOneVote {
    fn is_quorum(&self, quorums: &Quorums, phase: Phase, acceptors: ProcessSet) -> bool {
        phase == Phase::Two || quorums.is_quorum(phase, acceptors)
    }
}

/// An acceptor rejects the very ballot that it has promised.
struct RejectsItsPromise;

impl Rules for RejectsItsPromise {
    fn accepts(&self, promised: Option<Ballot>, _: Option<Ballot>, ballot: Ballot) -> bool {
        promised < Some(ballot)
    }
}

struct NeverPromises;

impl Rules for NeverPromises {
    fn promises(&self, _: Option<Ballot>, _: Ballot) -> bool {
        false
    }
}

#[test]
fn each_property_can_fail_at_each_size() {
    for size in SIZES {
        // No rule can invent a value, so a proposer gets one that is not among the proposals.
        let mut invents_a_value = model(size, &Published);
        invents_a_value.actors[0].first_request = Some(Request::Propose('Z'));
        let broken = vec![
            ("at most one value is chosen", model(size, &Bug)),
            ("a chosen value was proposed", invents_a_value),
            ("a learned value is chosen", model(size, &LearnsFromOneVote)),
            ("a value is learned", model(size, &NeverPromises)),
        ];
        assert_each_property_fails(model(size, &Published), broken);
    }
}

#[test]
fn the_size_with_restarts_passes_after_all_its_states() {
    let output = report_of(&model(SIZES[1], &Published), true);
    output.assert_contains("with restarts: 39438 states\n");
}

#[test]
fn a_restarted_acceptor_recovers_its_promise_from_its_records() {
    let steps = [
        "Id(0) → Peer(Prepare(b1.0)) → Id(2)",
        "Crash(Id(2))",
        "Recover(Id(2))",
    ];
    let state = state_after(&model(SIZES[1], &Published), &steps);
    let acceptor = &state.actor_states[2].memory;
    assert_eq!(format!("{acceptor:?}"), "promised b1.0");
}

#[test]
fn a_goal_that_no_run_reaches_fails_the_check() {
    let output = report_of(&model(SIZES[1], &RejectsItsPromise), false);
    output.assert_contains("  ✗ sometimes: a value is learned (in no run)\n");
}

#[test]
fn a_run_that_ends_before_its_goal_is_printed() {
    let output = report_of(&model(SIZES[0], &NeverPromises), false);
    output.assert_contains_all(&[
        "  ✗ eventually: a value is learned\n",
        "learner 5: waiting for votes",
    ]);
    output.assert_lacks("✓");
}

#[test]
fn an_added_property_is_checked_and_its_counterexample_names_the_crash() {
    let model = model(SIZES[1], &Published).property(Expectation::Always, "all run", |_, state| {
        !state.crashed.contains(&true)
    });
    let output = report_of(&model, false);
    output.assert_contains_all(&["  ✗ always: all run\n", " crashes\n"]);
}
