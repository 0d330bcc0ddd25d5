//! Assertions about leadership that each step of a server must satisfy. They cover ballots, timers,
//! pre-votes and leadership transfers.

use std::num::NonZeroU16;

use quorate::multi_paxos::{Ballot, Leader, Message, Role};
use quorate::protocol::{Effect, Input, ProcessId};
use quorate::replicated_log::{StateMachine, Timer};
use quorate_actors::assertions::leaders::{CheckQuorum, Count};

use super::{Step, backed_from, candidate, current, in_ballot, is_quorum, leader};

pub(super) fn keeps_to_ballots<M: StateMachine>(step: &Step<'_, M>, servers: u16) -> bool {
    let (before, after) = (step.before, step.after);
    let owns = |server: ProcessId, ballot: Ballot| {
        ballot > 0 && (ballot - 1) % u64::from(servers) == u64::from(server.0)
    };
    let floor = match step.input {
        Input::Start(disk) => disk.promised,
        _ => before.promised,
    };
    // A server may campaign only once in each of its ballots. So if the server is now a candidate
    // or a new leader, either this step raised its ballot, or it was already a candidate in that
    // ballot.
    let is_own = owns(step.process, after.promised);
    let has_campaigned = after.promised > floor || in_ballot(step).and_then(candidate).is_some();
    let has_role = match after.role {
        Role::Candidate(_) => is_own && has_campaigned,
        Role::Leader(_) => is_own && (has_campaigned || leader(before).is_some()),
        Role::Follower(Some(leader)) => owns(leader, after.promised),
        _ => true,
    };
    let may_send = |(to, message): (ProcessId, &Message<_>)| {
        let asked = step.received().filter(|(from, _)| *from == to);
        let asked = asked.map(|(_, request)| request.ballot());
        let is_promised = message.ballot() == after.promised;
        match message {
            Message::PreVote { ballot } => asked == Some(*ballot) && *ballot >= after.promised,
            Message::Rejected { ballot } => is_promised && asked.is_some_and(|it| it < *ballot),
            Message::Prepare { .. } | Message::PrepareHolding { .. } => {
                is_promised && candidate(after).is_some()
            }
            Message::Accept { .. }
            | Message::Commit { .. }
            | Message::Learn { .. }
            | Message::Install { .. }
            | Message::Reminder { .. }
            | Message::TimeoutNow { .. } => is_promised && leader(after).is_some(),
            Message::RequestPreVote { .. } | Message::RequestPreVoteHolding { .. } => is_promised,
            Message::Fingerprint { .. } => false,
            _ => is_promised && asked == Some(after.promised),
        }
    };
    after.promised >= floor && has_role && step.sent().all(may_send)
}

pub(super) fn restarts_election_timer<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let restarts = (step.effects.iter()).any(|it| matches!(it, Effect::SetTimer(Timer::Election)));
    let rejects = (step.sent()).any(|(_, it)| matches!(it, Message::Rejected { .. }));
    match current(step).map(|(_, message)| message) {
        Some(message) if message.resent_value().is_some() => true,
        Some(Message::Accept { .. } | Message::Commit { .. } | Message::Install { .. }) => restarts,
        _ => !(rejects && restarts),
    }
}

pub(super) fn campaigns_before_it_supports<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let lacks_snapshot = matches!(
        step.received(),
        Some((_, Message::RequestPreVoteHolding { held, .. }))
            if backed_from(step.before, held) < step.before.log.before()
    );
    let supports = (step.sent()).any(|(_, it)| matches!(it, Message::PreVote { .. }));
    !(lacks_snapshot && supports) || step.before.has_failed
}

/// The other servers may be unable to reach a quorum. A candidate that must download their votes
/// is then the only possible leader.
pub(super) fn supports_after_failing<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let before = step.before;
    let is_campaigning = matches!(before.role, Role::PreCandidate(_) | Role::Candidate(_));
    let is_idle = matches!(before.role, Role::Follower(None) | Role::PreCandidate(_));
    match (step.input, step.received()) {
        (Input::Timeout(Timer::Election), _) if is_campaigning => {
            step.after.has_failed || !matches!(step.after.role, Role::PreCandidate(_))
        }
        (_, Some((_, Message::RequestPreVoteHolding { ballot, .. })))
            if is_idle && before.has_failed && *ballot >= before.promised =>
        {
            (step.sent()).any(|(_, it)| matches!(it, Message::PreVote { .. }))
        }
        _ => true,
    }
}

pub(super) fn hands_over_a_whole_log<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let mut targets = (step.sent()).filter(|(_, it)| matches!(it, Message::TimeoutNow { .. }));
    targets.all(|(to, _)| {
        matches!(&step.after.role, Role::Leader(it) if it.progress[to].matched == step.after.log.last())
    })
}

pub(super) fn ignores_late_transfers<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let promised = step.before.promised;
    !matches!(step.received(), Some((_, Message::TimeoutNow { ballot })) if *ballot < promised)
        || step.after == step.before
}

pub(super) fn forces_nothing<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let stays_leader = leader(step.before).and(leader(step.after)).is_some();
    !stays_leader
        || !step
            .effects
            .iter()
            .any(|it| matches!(it, Effect::Persist(_)))
}

pub(super) fn checks_quorum<M: StateMachine>(
    step: &Step<'_, M>,
    servers: u16,
    period: NonZeroU16,
) -> bool {
    use Message::{Accepted, Missing, Promising, Received};
    let Some(before) = in_ballot(step).and_then(leader) else {
        return true;
    };
    let responder = match current(step) {
        Some((from, Accepted { .. } | Missing { .. } | Received { .. } | Promising { .. })) => {
            Some(from)
        }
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
        responder,
    };
    check.keeps_leader(period, |heard| {
        is_quorum(servers, |it| it == step.process || heard.contains(it))
    })
}
