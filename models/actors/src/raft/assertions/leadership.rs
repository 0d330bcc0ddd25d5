//! The extensions that keep a leader in office or replace it: Pre-Vote (thesis §9.6), tie-breaking,
//! CheckQuorum (thesis §6.2) and leadership transfer (thesis §3.10).

use std::cmp::Reverse;
use std::num::NonZeroU16;

use quorate::protocol::{Input, ProcessId, ProcessSet};
use quorate::raft::{Extensions, Leader, Message, Role, State, StateMachine, Timer};
use quorate_actors::assertions::leaders::{CheckQuorum, Count};

use super::replication::reported;
use super::{
    Step, campaigns, current, current_from, is_quorum, is_quorum_of, leader, leader_in_term,
    sets_election_timer,
};

/// Whether the input is a candidate's request that the server must reject because it has a leader
/// (thesis §4.2.3).
pub fn must_ignore<M: StateMachine>(
    step: &Step<'_, M>,
    first_voters: ProcessSet,
    extensions: Extensions,
) -> bool {
    let is_voter = |server| {
        let membership = step.before.members(first_voters).latest;
        membership.voting().contains(server)
    };
    step.before.leader(step.process).is_some()
        && match step.received() {
            Some((_, Message::RequestPreVote { .. })) => true,
            Some((from, Message::RequestVote { .. })) => {
                extensions.ignores_candidates || !is_voter(from)
            }
            _ => false,
        }
}

pub fn keeps_its_leader<M: StateMachine>(
    step: &Step<'_, M>,
    first_voters: ProcessSet,
    extensions: Extensions,
) -> bool {
    let (me, before, after) = (step.process, step.before, step.after);
    let Some(known) = before.leader(me) else {
        return true;
    };
    let stays = after.term == before.term && after.leader(me) == Some(known);
    if must_ignore(step, first_voters, extensions) {
        let refuses = step.sent().all(|(_, message)| {
            matches!(
                message,
                Message::Vote { granted: false, .. } | Message::PreVote { granted: false, .. }
            )
        });
        return stays && refuses;
    }
    let has_reason = match step.input {
        Input::Timeout(Timer::Heartbeat) => extensions.check_quorum.is_some(),
        Input::Timeout(_) => true,
        Input::Receive { message, .. } => {
            message.term() > before.term
                || message.term() == before.term && matches!(message, Message::TimeoutNow { .. })
        }
        _ => false,
    };
    let is_removed = || known == me && !after.members(first_voters).replicas().contains(me);
    stays || has_reason || after.alarm.is_some() || is_removed()
}

pub fn campaigns_with_pre_votes<M: StateMachine>(
    step: &Step<'_, M>,
    first_voters: ProcessSet,
) -> bool {
    let earlier = match step.before.role {
        Role::PreCandidate { votes, .. } => votes,
        _ => ProcessSet::default(),
    };
    let granter = match step.received() {
        Some((_, Message::TimeoutNow { .. })) => return true,
        Some((from, Message::PreVote { term, granted })) if *granted => {
            (*term == step.before.term).then_some(from)
        }
        _ => None,
    };
    let has_granted =
        |server| server == step.process || earlier.contains(server) || granter == Some(server);
    match step.after.role {
        // A timeout begins a new attempt, in which earlier pre-votes do not count.
        Role::PreCandidate { votes, .. } if matches!(step.input, Input::Timeout(_)) => {
            votes.iter().all(|it| it == step.process)
        }
        Role::PreCandidate { votes, .. } => votes.iter().all(has_granted),
        _ => !campaigns(step) || is_quorum(step, first_voters, has_granted),
    }
}

/// Whether a pre-candidate defers, or `None` in any other role.
fn defers<M: StateMachine>(state: &State<M>) -> Option<bool> {
    match state.role {
        Role::PreCandidate { defers, .. } => Some(defers),
        _ => None,
    }
}

/// The server with the less up-to-date log defers. If the logs are equally up to date, the server
/// with the higher id defers.
pub fn defers_once<M: StateMachine>(step: &Step<'_, M>, breaks_ties: bool) -> bool {
    let Some((rival, Message::RequestPreVote { term, last })) = step.received() else {
        return true;
    };
    let Some(has_deferred) = defers(step.before) else {
        return true;
    };
    let (me, own) = (step.process, step.before.log.last());
    let is_better = *term == step.before.term && (*last, Reverse(rival)) > (own, Reverse(me));
    let must_defer = breaks_ties && is_better && !has_deferred;
    let begins = !has_deferred && defers(step.after) == Some(true);
    begins == must_defer && sets_election_timer(step) == must_defer
}

pub fn resumes<M: StateMachine>(step: &Step<'_, M>, first_voters: ProcessSet) -> bool {
    let Role::PreCandidate {
        votes,
        defers: true,
    } = step.before.role
    else {
        return true;
    };
    let asks = (step.sent()).any(|(_, it)| matches!(it, Message::RequestVote { .. }));
    let expires = matches!(step.input, Input::Timeout(Timer::Election));
    asks == (expires && is_quorum(step, first_voters, |it| votes.contains(it)))
}

pub fn checks_quorum<M: StateMachine>(
    step: &Step<'_, M>,
    first_voters: ProcessSet,
    period: NonZeroU16,
) -> bool {
    use Message::{Appended, NotAppended, Received};
    let Some(before) = leader_in_term(step) else {
        return true;
    };
    let members = step.before.members(first_voters);
    let responder = match current(step) {
        Some((from, Appended { .. } | NotAppended { .. } | Received { .. })) => Some(from),
        _ => None,
    };
    let count = |leader: &Leader<M>| Count {
        heard: leader.heard,
        unanswered: leader.unanswered,
    };
    let check = CheckQuorum {
        before: count(before),
        after: leader(step.after).map(count),
        is_heartbeat: matches!(step.input, Input::Timeout(Timer::Heartbeat)),
        responder: responder.filter(|it| members.replicas().contains(*it)),
    };
    check.keeps_leader(period, |heard| {
        is_quorum_of(members.latest, |it| {
            it == step.process || heard.contains(it)
        })
    })
}

/// During a transfer, the leader's log does not grow, and each acknowledgement of the whole log by
/// the target gets a `TimeoutNow`. The leader aborts the transfer only after `period` heartbeats.
pub fn hands_over<M: StateMachine>(
    step: &Step<'_, M>,
    first_voters: ProcessSet,
    period: NonZeroU16,
) -> bool {
    let (Some(before), Some(after)) = (leader_in_term(step), leader(step.after)) else {
        return true;
    };
    let Some(transfer) = before.transfer else {
        return after.transfer.is_none_or(|it| it.heartbeats == 0);
    };
    let is_heartbeat = matches!(step.input, Input::Timeout(Timer::Heartbeat));
    let heartbeats = transfer.heartbeats + u16::from(is_heartbeat);
    let Some(continued) = after.transfer else {
        return is_heartbeat && heartbeats >= period.get();
    };

    let last = step.before.log.last();
    let is_ready = |server: ProcessId| {
        let voters = step.before.members(first_voters).latest.voting();
        transfer.to.is_none_or(|to| to == server)
            && voters.contains(server)
            && matches!(current_from(step, server), Some(Message::Appended { .. }))
            && reported(step, server).matched >= last.index
    };
    let ready = step.received().map(|(from, _)| from);
    let told = step
        .sent()
        .find(|(_, it)| matches!(it, Message::TimeoutNow { .. }));
    continued.heartbeats <= heartbeats
        && step.after.log.last() == last
        && told.map(|(to, _)| to) == ready.filter(|it| is_ready(*it))
}

/// Servers that still hear the old leader would ignore an ordinary request for their votes.
pub fn takes_over<M: StateMachine>(step: &Step<'_, M>, first_voters: ProcessSet) -> bool {
    let Some((_, Message::TimeoutNow { term })) = step.received() else {
        return true;
    };
    let members = step.before.members(first_voters);
    if *term < step.before.term
        || step.after.alarm.is_some()
        || !members.replicas().contains(step.process)
    {
        return !campaigns(step);
    }
    let is_asked = |voter| {
        step.sent()
            .any(|(to, it)| to == voter && matches!(it, Message::RequestVoteInTransfer { .. }))
    };
    let mut voters = members.latest.voting().iter();
    campaigns(step) && voters.all(|it| it == step.process || is_asked(it))
}
