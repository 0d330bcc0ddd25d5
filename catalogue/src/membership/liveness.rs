//! Liveness: once faults end, the members follow one leader, and every membership change ends.
//!
//! A crashed server need not recover. The properties demand progress whenever the running servers
//! form a quorum. If those servers disagree on the membership, they must form a quorum of each
//! server's newest membership.

use quorate::protocol::ProcessId;
use quorate::raft::{Membership, Role, Stage, State};
use quorate_checker::{Condition, Fairness, Property, Strength};
use quorate_system::scoped::without_network;
use quorate_system::{Disk, NetworkKind, Settling, Timers};

use super::application::{Operator, has_quorums, running};
use super::parameters::Parameters;
use super::{Machine, Model, ModelState, MutatedRaft};
use crate::presentation::properties;
use crate::property;
use crate::raft::predicates::leading;

properties! {
    pub(super) FOLLOW_ONE = "once faults end, the running members follow one of them";
    pub(super) ENDS = "once faults end, a change completes or is rolled back";
    ANSWERS = "once faults end, the leader of the members answers every read";
}

/// Whether these parameters guarantee liveness.
///
/// Timers must eventually be accurate. In addition, the model bounds the term number, and failed
/// elections must not use up all terms. Pre-Vote avoids such elections. Alternatively,
/// `--stabilises` allows additional terms once faults have ended.
fn is_guaranteed(parameters: &Parameters) -> bool {
    let environment = &parameters.environment;
    let is_synchronous = environment.timers == Timers::Accurate && environment.heals;
    // `NetworkKind::Set` can redeliver heartbeats forever, even after the leader is removed. With
    // `pre_vote` or `ignores_candidates`, a follower refuses to vote while it hears from a leader.
    // The followers would then never elect a successor.
    let is_replayed = environment.network == NetworkKind::Set
        && (parameters.pre_vote || parameters.ignores_candidates);
    parameters.heartbeats
        && !is_replayed
        && (environment.stabilises || is_synchronous && parameters.pre_vote)
}

type Goal = fn(&ModelState, &State<Machine>, Membership) -> bool;

pub(super) fn properties(parameters: &Parameters) -> Vec<Property<Model>> {
    match is_guaranteed(parameters) {
        true => claims(parameters),
        false => Vec::new(),
    }
}

/// The liveness properties that must hold once faults end. Any one server may stay down.
pub(super) fn goals(parameters: &Parameters) -> (Vec<Property<Model>>, Settling<MutatedRaft>) {
    let servers = (0..).map(ProcessId).take(parameters.servers());
    (
        claims(parameters),
        Settling::default().tolerating(1, servers),
    )
}

fn claims(parameters: &Parameters) -> Vec<Property<Model>> {
    let mut goals: Vec<(_, Goal)> = vec![(FOLLOW_ONE, |_, _, _| true), (ENDS, has_ended)];
    if parameters.reads > 0 {
        goals.push((
            ANSWERS,
            |_, server, _| matches!(&server.role, Role::Leader(leader) if leader.reads.is_empty()),
        ));
    }
    let property = |(name, goal): (_, Goal)| {
        let condition = Condition::eventually_always(move |model: &Model, state: &ModelState| {
            let operator = model.application();
            let is_calm = model.has_accurate_timers(state) && state.cut.is_empty();
            !(is_calm && has_quorums(operator, state))
                || followed_leader(operator, state)
                    .is_some_and(|(leader, latest)| goal(state, leader, latest))
        });
        without_network(Property::holds(name, condition).bounded(is_out_of_terms))
    };
    goals.into_iter().map(property).collect()
}

pub(super) fn fairness(parameters: &Parameters) -> Vec<Fairness<Model>> {
    if !is_guaranteed(parameters) {
        return Vec::new();
    }
    let timers = property::timers(Strength::Strong);
    let flushes = (parameters.environment.disk == Disk::Buffered).then(Model::flushes);
    [Model::deliveries(), timers]
        .into_iter()
        .chain(flushes)
        .collect()
}

/// Finds a leader that is itself a member, and that all running members follow. The newest
/// membership in the leader's log defines the members, and is returned too.
fn followed_leader<'a>(
    operator: &Operator,
    state: &'a ModelState,
) -> Option<(&'a State<Machine>, Membership)> {
    state.processes().find_map(|(id, process)| {
        let (leader, _) = leading(process)?;
        let latest = operator.members(leader).latest;
        let follows = |(member, server): (ProcessId, &State<Machine>)| {
            !latest.servers().contains(member)
                || server.term == leader.term && server.leader(member) == Some(id)
        };
        (latest.servers().contains(id) && state.live().all(follows)).then_some((leader, latest))
    })
}

/// True if the membership change has ended and each running member has committed the leader's log.
/// A change that is stuck on a crashed learner counts as ended: the operator must cancel it.
fn has_ended(state: &ModelState, leader: &State<Machine>, latest: Membership) -> bool {
    let mut members = state
        .live()
        .filter(|(id, _)| latest.servers().contains(*id));
    let is_waiting = !latest.learners().without(running(state)).is_empty();
    (latest.stage == Stage::Stable || is_waiting)
        && members.all(|(_, member)| member.commit == leader.log.last().index)
}

/// True if the bound on terms blocks an election that may be needed for progress.
///
/// No election is needed once the members follow a leader and the membership change has ended. A
/// removed server may still campaign forever, but the members ignore it.
fn is_out_of_terms(model: &Model, state: &ModelState) -> bool {
    let operator = model.application();
    let settled = followed_leader(operator, state);
    let is_settled = settled.is_some_and(|(leader, latest)| has_ended(state, leader, latest));
    !is_settled
        && state.live().any(|(id, server)| {
            server.term >= operator.last_term()
                && operator.may_campaign(id, server)
                && !matches!(server.role, Role::Leader(_))
        })
}
