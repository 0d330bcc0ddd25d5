//! The model of two-phase commit.

use quorate::two_phase_commit::{Decision, Phase, Published, Rules, Standing, Vote};
use quorate_plain::two_phase_commit::{Bug, SIZES, model};
use quorate_test_support::Text;

use crate::{assert_each_property_fails, report_of, state_after};

struct CommitsAtTheDeadline;

impl Rules for CommitsAtTheDeadline {
    fn deadline(&self, _: usize, _: usize) -> Decision {
        Decision::Commit
    }
}

struct VotesNo;

impl Rules for VotesNo {
    fn vote(&self, _: Standing) -> Option<Vote> {
        Some(Vote::No)
    }
}

struct NeverForgets;

impl Rules for NeverForgets {
    fn forgets(&self, _: usize) -> bool {
        false
    }
}

/// The coordinator answers an inquiry about a transaction that it does not remember with Commit.
struct PresumesCommit;

impl Rules for PresumesCommit {
    fn answer(&self, phase: Option<Phase>) -> Option<Decision> {
        match phase {
            None | Some(Phase::Committed) => Some(Decision::Commit),
            Some(Phase::Working | Phase::Voting) => None,
        }
    }
}

#[test]
fn each_property_can_fail_without_restarts() {
    let size = SIZES[0];
    let broken = vec![
        (
            "no process commits while a participant aborts",
            model(size, &CommitsAtTheDeadline),
        ),
        ("a commit needs every Yes", model(size, &Bug)),
        ("all participants commit", model(size, &VotesNo)),
        (
            "the transaction ends with nobody in doubt",
            model(size, &NeverForgets),
        ),
    ];
    assert_each_property_fails(model(size, &Published), broken);
}

#[test]
fn each_property_can_fail_with_restarts() {
    let size = SIZES[1];
    let broken = vec![
        (
            "no process commits while a participant aborts",
            model(size, &PresumesCommit),
        ),
        ("a commit needs every Yes", model(size, &Bug)),
        ("all participants commit", model(size, &VotesNo)),
    ];
    assert_each_property_fails(model(size, &Published), broken);
}

#[test]
fn the_size_without_restarts_passes_after_all_its_states() {
    let output = report_of(&model(SIZES[0], &Published), true);
    output.assert_contains("4 participants: 10198 states\n");
}

#[test]
fn a_participant_that_lost_its_work_in_a_restart_votes_no() {
    let steps = [
        "Crash(Id(1))",
        "Recover(Id(1))",
        "Id(0) → Request(Commit(t1.1 at {1, 2, 3})) → Id(0)",
        "Id(0) → Peer(Prepare(t1.1)) → Id(1)",
    ];
    let state = state_after(&model(SIZES[1], &Published), &steps);
    format!("{:?}", state.network).assert_contains("Peer(No(t1.1))");
}

#[test]
fn a_participant_in_doubt_aborts_after_it_asks_a_restarted_coordinator() {
    let steps = [
        "Id(0) → Request(Commit(t1.1 at {1, 2, 3})) → Id(0)",
        "Id(0) → Peer(Prepare(t1.1)) → Id(1)",
        "Crash(Id(0))",
        "Recover(Id(0))",
        "Timeout(Id(1), Inquire(t1.1))",
        "Id(1) → Peer(Inquire(t1.1)) → Id(0)",
        "Id(0) → Peer(Abort(t1.1)) → Id(1)",
    ];
    let state = state_after(&model(SIZES[1], &Published), &steps);
    let participant = &state.actor_states[1].memory;
    assert_eq!(format!("{participant:?}"), "t1.1 aborted");
}
