//! Liveness of Raft when only the first server campaigns. Its election timer may fire at any time.
//!
//! Terms are bounded, so the candidate cannot retry forever and must win its last election. These
//! properties therefore apply only if a majority of votes can arrive despite the allowed faults.

use quorate::protocol::ProcessId;
use quorate::raft::Role;
use quorate_checker::{Condition, Property};
use quorate_system::{NetworkKind, Timers};

use super::Model;
use super::bounded_liveness::has_uncommitted;
use super::parameters::Parameters;
use super::properties::{AnyRaft, ModelState};
use crate::presentation::properties;

const CANDIDATE: ProcessId = ProcessId(0);

properties! {
    pub(crate) ELECTED = "the only candidate is elected unless it crashes",
        title "The only candidate is eventually elected, unless it crashes";
    pub(super) COMMITTED = "all servers commit the only leader's log unless it crashes",
        title "Every server eventually commits the log of a leader that stays up";
}

pub(super) fn liveness<P: AnyRaft>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let environment = &parameters.environment;
    let crashes_lose_messages = environment.network != NetworkKind::Set || !environment.recovery;
    let crashes = if crashes_lose_messages {
        environment.crashes
    } else {
        0
    };
    let losses = u16::from(environment.drops) + u16::from(crashes);
    // The properties below assume that only `CANDIDATE` has an election timer, which rules out
    // three options. With Pre-Vote or leader stickiness, a follower needs its own timer to abandon
    // an old leader. A leadership transfer makes a second server campaign.
    let needs_other_timers =
        parameters.pre_vote || parameters.ignores_candidates || parameters.transfers > 0;
    if !parameters.has_one_campaigner()
        || needs_other_timers
        || environment.partitions > 0
        || 2 * losses >= parameters.servers
    {
        return Vec::new();
    }
    let elected = Condition::leads_to(
        1,
        |model, state, _| may_win(model, state),
        |_, state: &ModelState<P>, _| {
            role(state).is_none_or(|role| matches!(role, Role::Leader(_)))
        },
    );
    let mut properties = vec![Property::holds(ELECTED, elected)];
    let is_lossy = losses > 0 || environment.link_max > 0;
    // With asynchronous timers, heartbeats can flood a bounded link and evict all other messages.
    // The log may then never be committed.
    let is_flooded = environment.link_max > 0 && environment.timers == Timers::Asynchronous;
    if parameters.replicates && !is_flooded && (parameters.heartbeats || !is_lossy) {
        let committed = Condition::leads_to(
            1,
            |_, state, _| has_uncommitted(state, CANDIDATE),
            |_, state, _| !has_uncommitted(state, CANDIDATE),
        );
        properties.push(Property::holds(COMMITTED, committed));
    }
    properties
}

/// The candidate's role; `None` while it is down.
fn role<P: AnyRaft>(state: &ModelState<P>) -> Option<&Role<quorate::raft::Register>> {
    Some(&state.processes[CANDIDATE.index()].state()?.role)
}

fn may_win<P: AnyRaft>(model: &Model<P>, state: &ModelState<P>) -> bool {
    let term = state.processes[CANDIDATE.index()].durable.term;
    term < model.application().terms || matches!(role(state), Some(Role::Candidate { .. }))
}
