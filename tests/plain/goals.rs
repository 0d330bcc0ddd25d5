//! An `eventually` property is refused wherever Stateright's verdict cannot be trusted.

use quorate::paxos::Published;
use quorate_plain::paxos::{self, Size};
use quorate_plain::raft;
use quorate_test_support::Text;
use stateright::Expectation::Eventually;
use stateright::actor::Network;

use crate::report_of;

const SMALL: Size = Size {
    acceptors: 1,
    restarts: false,
};

#[test]
fn a_goal_that_is_always_false_is_refused_with_restarts() {
    let size = Size {
        restarts: true,
        ..SMALL
    };
    let model = paxos::model(size, &Published).property(Eventually, "false", |_, _| false);
    report_of(&model, false).assert_contains(
        "  ? eventually: false\n    Stateright cannot judge it: a run can cycle before the goal.\n",
    );
}

#[test]
fn a_goal_that_is_always_false_is_refused_with_duplicated_messages() {
    let mut model = paxos::model(SMALL, &Published);
    model.properties.clear();
    let model = model
        .init_network(Network::new_unordered_duplicating([]))
        .property(Eventually, "false", |_, _| false);
    report_of(&model, false).assert_contains("a run can cycle");
}

#[test]
fn a_goal_is_refused_if_the_boundary_ends_a_run() {
    let model = paxos::model(SMALL, &Published);
    let model = model.within_boundary(|_, state| state.history.is_empty());
    let report = report_of(&model, false);
    report.assert_contains("a run leaves the boundary");
    report.assert_lacks("✗");
}

#[test]
fn a_goal_is_refused_if_the_boundary_removes_only_some_runs() {
    // Only the runs in which B gets the first vote remain.
    let model = paxos::model(SMALL, &Published).within_boundary(|_, state| {
        let votes = state.history.keys();
        !votes.map(|(_, value)| *value).eq(['A'])
    });
    report_of(&model, false).assert_contains("a run leaves the boundary");
}

#[test]
fn a_goal_that_needs_a_refused_command_to_arrive_again_is_refused() {
    let mut model = raft::model(raft::SIZES[1], &quorate::raft::Published);
    model.properties.clear();
    let model = model.property(Eventually, "a command commits", |_, state| {
        let mut servers = state.actor_states.iter();
        servers.any(|server| server.memory.commit == 2)
    });
    report_of(&model, false).assert_contains("needs an ignored message again");
}
