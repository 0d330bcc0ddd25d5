//! The liveness goal of Paxos on an unreliable network, once faults end.

use quorate::paxos::{Learner, Progress, State};
use quorate::protocol::ProcessId;
use quorate_checker::Property;
use quorate_system::scoped::running_eventually_always;
use quorate_system::{Process, Settling};

use super::Model;
use super::parameters::Parameters;
use super::properties::AnyPaxos;
use crate::presentation::properties;

properties! {
    pub(super) LEARNS = "if a running proposer has a value, every running learner and such proposer learns",
        title "Running learners and proposers learn, if such a proposer has a value";
}

/// Returns the liveness property and the sets of processes that may crash permanently. One proposer
/// and one learner must stay up. So must a phase 1 quorum and a phase 2 quorum of acceptors.
pub(super) fn goals<P: AnyPaxos>(
    parameters: &Parameters,
) -> (Vec<Property<Model<P>>>, Settling<P>) {
    let quorum = |size: u16| match size {
        0 => parameters.acceptors / 2 + 1,
        size => size,
    };
    let needed = quorum(parameters.phase_1).max(quorum(parameters.phase_2));
    let (mut settling, mut first) = (Settling::default(), 0);
    for (count, needed) in [
        (parameters.proposers, 1),
        (parameters.acceptors, needed),
        (parameters.learners, 1),
    ] {
        let role = (first..first + count).map(ProcessId);
        settling = settling.tolerating((count - needed).into(), role);
        first += count;
    }
    let goal = Property::holds(LEARNS, running_eventually_always(all_learn));
    (vec![goal], settling)
}

/// Whether the decision is known to every running learner, and to every running proposer that has a
/// value to propose. If no running proposer has a value, no decision is required.
fn all_learn<P: AnyPaxos>(running: &[&Process<P>]) -> bool {
    let states = || running.iter().filter_map(|process| process.state());
    let has_value =
        |it: &State<_>| matches!(it, State::Proposer(it) if it.progress != Progress::Idle);
    !states().any(has_value)
        || states().all(|state| match state {
            State::Proposer(it) => matches!(it.progress, Progress::Idle | Progress::Decided { .. }),
            State::Learner(it) => matches!(it, Learner::Learned(_)),
            State::Acceptor(_) => true,
        })
}
