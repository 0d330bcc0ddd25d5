//! Liveness of Paxos: a decision is guaranteed only if proposers campaign one at a time.
//!
//! Otherwise, two proposers can pre-empt each other forever (*Paxos Made Simple*, §2.4). This is
//! unavoidable: if one process may fail, no safe asynchronous protocol decides in every fair run
//! (Fischer, Lynch, Paterson: *Impossibility of distributed consensus with one faulty process*,
//! JACM 32(2), 1985).
//!
//! Ballots grow without bound in such a run. To keep the state space finite, the model treats
//! states as equal up to a renumbering of ballots ([`super::ballots`]).

use quorate::paxos::{Learner, Progress, State};
use quorate::protocol::ProcessId;
use quorate_checker::quotient::Quotient;
use quorate_checker::{Condition, Fairness, Property};
use quorate_system::scoped::{self, on_classes, without_network};
use quorate_system::{Campaigns, SystemState, Timers};

use super::Model;
use super::application::{Clients, Value};
use super::parameters::Parameters;
use super::properties::{
    AGREEMENT, AnyPaxos, LEARNED, ModelState, PROMISES_GROW, RECOVERY_READS_BACK, VALIDITY, agree,
    is_valid, promises_grow,
};
use crate::presentation::properties;
use crate::property;

/// Paxos with any number of ballots.
pub type Unbounded<P> = Quotient<Model<P>>;

properties! {
    /// Liveness under asynchrony. Proposers can pre-empt each other forever.
    pub LIVELOCK = "a proposal leads to a decision, whatever delays are (FLP: it need not)",
        title "A value is eventually learned (asynchrony)",
        reason "Without an assumption on timing, each proposer can pre-empt the other's ballot \
                forever (FLP).";
    /// Liveness if proposers campaign one at a time.
    pub PROGRESS = "once campaigns come one at a time, whoever is up and asks learns",
        title "A value is eventually learned (partial synchrony)";
    /// Liveness if one proposer leads permanently.
    pub PROGRESS_OF_LEADER = "once one proposer leads, it and all learners that are up learn",
        title "A value is eventually learned (stable leader)";
}

/// The properties that apply under these parameters.
pub(crate) fn properties<P: AnyPaxos>(parameters: &Parameters) -> Vec<Property<Unbounded<P>>> {
    let properties = [
        property::every_view(AGREEMENT, agree),
        property::every_view(VALIDITY, is_valid),
        Property::holds(RECOVERY_READS_BACK, scoped::recovery_reads_back()),
        property::every_process_step(PROMISES_GROW, promises_grow),
        property::some_view(LEARNED, |_: &Model<P>, view| !view.chosen.is_empty()),
        progress(parameters),
    ];
    properties.map(on_classes).into()
}

/// The property that every waiting proposer and learner eventually learns the chosen value. With
/// several proposers, it is expected to fail if timers never become accurate.
pub(super) fn progress<P: AnyPaxos>(parameters: &Parameters) -> Property<Model<P>> {
    let environment = &parameters.environment;
    let cases = usize::from(parameters.proposers + parameters.learners);
    let goal =
        |model: &Model<P>, state: &ModelState<P>, case| !waits(state, waiting_process(model, case));
    if !environment.stabilises && environment.timers != Timers::Accurate {
        let decides = Condition::leads_to(
            cases,
            |model: &Model<P>, state: &ModelState<P>, case| {
                is_proposed(model, state) && waits(state, waiting_process(model, case))
            },
            goal,
        );
        let livelock = Property {
            // A single proposer has no rival to pre-empt it.
            expected: parameters.proposers == 1,
            ..Property::holds(LIVELOCK, decides)
        };
        without_network(livelock).bounded(Model::is_held_up)
    } else if environment.campaigns == Campaigns::InTurn {
        without_network(property::leads_to(
            PROGRESS,
            cases,
            |model: &Model<P>, state: &ModelState<P>, case| {
                model.has_accurate_timers(state)
                    && somebody_can_learn(model, state)
                    && is_proposed(model, state)
                    && waits(state, waiting_process(model, case))
            },
            goal,
        ))
    } else {
        without_network(property::leads_to(
            PROGRESS_OF_LEADER,
            cases,
            |model: &Model<P>, state: &ModelState<P>, case| {
                let process = waiting_process(model, case);
                model.has_accurate_timers(state)
                    && somebody_can_learn(model, state)
                    && leads(state)
                    && follows(model, state, process)
                    && waits(state, process)
            },
            // The goal is that the process stops waiting. A change of leader can also end the
            // obligation: the new leader may have no proposal (`!leads`), or this process may
            // be a proposer that is no longer the leader (`!follows`).
            |model: &Model<P>, state: &ModelState<P>, case| {
                let process = waiting_process(model, case);
                !leads(state) || !follows(model, state, process) || !waits(state, process)
            },
        ))
    }
}

/// The fairness assumptions that this module's liveness properties need.
pub(crate) fn fairness<P: AnyPaxos>(parameters: &Parameters) -> Vec<Fairness<Unbounded<P>>> {
    let environment = &parameters.environment;
    Model::<P>::fairness_of_classes(environment, environment.crashes > 0 && environment.recovery)
}

/// A liveness property is checked separately for each proposer, and then for each learner. `case`
/// numbers those checks from 0. Returns the process that check number `case` is about. Process ids
/// are assigned to proposers first, then acceptors, then learners.
pub(super) fn waiting_process<P: AnyPaxos>(model: &Model<P>, case: usize) -> ProcessId {
    let proposers = usize::from(model.application().proposers);
    let acceptors = model.protocol().quorums().acceptors();
    let index = match case < proposers {
        true => case,
        false => case + acceptors,
    };
    ProcessId(u16::try_from(index).expect("few processes"))
}

/// Whether a running process is still waiting to learn the chosen value.
pub(super) fn waits<P: AnyPaxos>(state: &SystemState<P, Clients>, process: ProcessId) -> bool {
    match state.processes[process.index()].state() {
        Some(State::Proposer(proposer)) => match proposer.progress {
            Progress::Idle | Progress::Decided { .. } => false,
            Progress::Preparing { .. } | Progress::Accepting { .. } | Progress::Waiting { .. } => {
                true
            }
        },
        Some(State::Learner(Learner::Counting(_))) => true,
        Some(State::Learner(Learner::Learned(_)) | State::Acceptor(_)) | None => false,
    }
}

fn is_proposed<P: AnyPaxos>(model: &Model<P>, state: &SystemState<P, Clients>) -> bool {
    let mut proposers = (0..model.application().proposers).map(ProcessId);
    proposers.any(|proposer| has_proposal(state, proposer))
}

fn has_proposal<P: AnyPaxos>(state: &SystemState<P, Clients>, process: ProcessId) -> bool {
    match state.processes[process.index()].state() {
        Some(State::Proposer(proposer)) => !matches!(proposer.progress, Progress::Idle),
        _ => false,
    }
}

/// Whether at least one learner is up or will recover. Progress requires this, because proposers
/// learn the decision only through a learner.
fn somebody_can_learn<P: AnyPaxos>(model: &Model<P>, state: &SystemState<P, Clients>) -> bool {
    let is_learner = |knows: &State<Value>| matches!(knows, State::Learner(_));
    model.environment().recovery || state.live().any(|(_, knows)| is_learner(knows))
}

/// True if the leader (the first running process) has a proposal.
fn leads<P: AnyPaxos>(state: &SystemState<P, Clients>) -> bool {
    state
        .leader()
        .is_some_and(|leader| has_proposal(state, leader))
}

/// Whether `process` must learn the decision when only the leader starts ballots. The leader and
/// the learners must learn it, but the other proposers need not.
fn follows<P: AnyPaxos>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
    process: ProcessId,
) -> bool {
    process.0 >= model.application().proposers || state.leader() == Some(process)
}
