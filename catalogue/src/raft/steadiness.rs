//! Properties of Raft's [extensions](quorate::raft::Extensions) that keep leadership stable. A
//! leader should stay in office if and only if a quorum keeps acknowledging its heartbeats.
//!
//! The properties allow network partitions. They assume `Timers::Accurate`, under which a server
//! suspects only peers that have crashed or are partitioned from it.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{Message, Role};
use quorate_checker::{Condition, Property};
use quorate_system::{Action, Timers};

use super::Model;
use super::bounded_liveness::is_out_of_terms;
use super::parameters::Parameters;
use super::properties::{AnyRaft, ModelState, leaders};
use crate::presentation::properties;

properties! {
    /// Despite a partition, a majority eventually follows one leader, and can both send to it and
    /// receive from it.
    pub LED_DESPITE_CUT =
        "once the network is cut for good, a majority comes to follow a leader that hears it",
        title "A majority eventually has a leader (permanent partition)",
        reason "Without CheckQuorum, a leader that receives nothing keeps sending heartbeats, so \
                Pre-Vote prevents another election.";
    /// A server that was partitioned away or receives no messages does not depose the leader.
    pub STAYS = "a leader stays whom a majority follows, but for a cut: whoever campaigns",
        title "No candidate deposes a leader that a majority follows";
}

/// Returns the property that a connected majority eventually keeps a leader during a permanent
/// partition. Without `CheckQuorum`, a one-way partition is expected to violate the property.
pub fn liveness<P: AnyRaft>(parameters: &Parameters) -> Option<Property<Model<P>>> {
    let environment = &parameters.environment;
    let stays = environment.partitions > 0 && !environment.heals;
    let is_claimed = stays
        && environment.timers == Timers::Accurate
        && parameters.heartbeats
        && parameters.pre_vote;
    let claim = Condition::eventually_always(|model: &Model<P>, state: &ModelState<P>| {
        !has_connected_majority(state)
            || leaders(state).any(|(leader, _)| is_followed(model, state, leader))
    });
    is_claimed.then(|| Property {
        expected: !environment.one_way || parameters.check_quorum > 0,
        ..Property::holds(LED_DESPITE_CUT, claim).bounded(is_out_of_terms)
    })
}

/// Returns the property that a leader is not deposed while a majority follows it. Returns `None` if
/// the parameters do not guarantee this.
pub fn safety<P: AnyRaft>(parameters: &Parameters) -> Option<Property<Model<P>>> {
    let environment = &parameters.environment;
    let is_accurate = environment.timers == Timers::Accurate && environment.crashes == 0;
    // The property is guaranteed only for up to three servers. With three, the leader and its
    // follower both refuse pre-votes, so the remaining server cannot start an election.
    let is_claimed = parameters.pre_vote
        && parameters.heartbeats
        && parameters.transfers == 0
        && is_accurate
        && parameters.servers <= 3;
    is_claimed.then(|| Property::holds(STAYS, Condition::every_step(the_leader_stays)))
}

/// True if the network is partitioned and the running servers on one side form a majority.
fn has_connected_majority<P: AnyRaft>(state: &ModelState<P>) -> bool {
    let beyond = state
        .live()
        .filter(|(id, _)| state.cut.contains(*id))
        .count();
    let here = state.live().count() - beyond;
    !state.cut.is_empty() && 2 * beyond.max(here) > state.processes.len()
}

/// Returns `leader` itself and each of its followers that has a two-way connection to it.
fn followers<P: AnyRaft>(model: &Model<P>, state: &ModelState<P>, leader: ProcessId) -> ProcessSet {
    let term = state.processes[leader.index()]
        .state()
        .map(|knows| knows.term);
    let followers = state.live().filter(|(server, knows)| {
        let is_connected =
            !model.is_cut(state, leader, *server) && !model.is_cut(state, *server, leader);
        is_connected && Some(knows.term) == term && knows.leader(*server) == Some(leader)
    });
    followers.map(|(server, _)| server).collect()
}

fn is_followed<P: AnyRaft>(model: &Model<P>, state: &ModelState<P>, leader: ProcessId) -> bool {
    2 * followers(model, state, leader).len() > state.processes.len()
}

/// Returns the leader that a majority follows. Returns `None` if there is no such leader, or if
/// another server could still depose it, because that server:
///
/// * has a later term,
/// * is campaigning, and already has a vote or pre-vote from a peer, or
/// * may get a vote or pre-vote through a message that is in flight.
fn settled_leader<P: AnyRaft>(model: &Model<P>, state: &ModelState<P>) -> Option<ProcessId> {
    let (leader, leads) = leaders(state).find(|(leader, _)| is_followed(model, state, *leader))?;
    let followers = followers(model, state, leader);
    let mut others = state.live().filter(|(server, _)| *server != leader);
    let are_behind = others.all(|(server, knows)| {
        let votes = match knows.role {
            Role::PreCandidate { votes } | Role::Candidate { votes } => votes,
            Role::Follower(_) | Role::Leader(_) => ProcessSet::default(),
        };
        knows.term <= leads.term && votes.iter().all(|voter| voter == server)
    });
    let mut in_flight = state.network.in_flight();
    let is_promised = in_flight.any(|envelope| match envelope.message {
        Message::PreVote { granted, .. } | Message::Vote { granted, .. } => {
            granted && envelope.to != leader
        }
        Message::RequestPreVote { .. }
        | Message::RequestVote { .. }
        | Message::RequestVoteInTransfer { .. } => {
            envelope.from != leader && !followers.contains(envelope.to)
        }
        _ => false,
    });
    (are_behind && !is_promised).then_some(leader)
}

fn the_leader_stays<P: AnyRaft>(
    model: &Model<P>,
    state: &ModelState<P>,
    action: &Action<P>,
    next: &ModelState<P>,
) -> bool {
    let leader = settled_leader(model, state);
    // After lost messages, CheckQuorum may rightly make the leader step down by itself.
    let may_step_down =
        state.drops > 0 && matches!(action, Action::Timeout(id, _) if Some(*id) == leader);
    matches!(action, Action::Partition(_))
        || may_step_down
        || leader.is_none()
        || settled_leader(model, next) == leader
}
