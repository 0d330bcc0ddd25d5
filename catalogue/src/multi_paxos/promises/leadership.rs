//! Assertions about leadership that each step of a server must satisfy. They cover ballots, timers,
//! pre-votes and leadership transfers.

use quorate::multi_paxos::{Ballot, Message, Role};
use quorate::protocol::{Effect, Input, ProcessId};
use quorate::replicated_log::Timer;

use super::{Step, backed_from, candidate, current, in_ballot, leader};

pub(super) fn keeps_to_ballots(step: &Step<'_>, servers: u16) -> bool {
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
            | Message::TimeoutNow { .. } => is_promised && leader(after).is_some(),
            Message::RequestPreVote { .. } | Message::RequestPreVoteHolding { .. } => is_promised,
            _ => is_promised && asked == Some(after.promised),
        }
    };
    after.promised >= floor && has_role && step.sent().all(may_send)
}

pub(super) fn restarts_election_timer(step: &Step<'_>) -> bool {
    let restarts = (step.effects.iter()).any(|it| matches!(it, Effect::SetTimer(Timer::Election)));
    let rejects = (step.sent()).any(|(_, it)| matches!(it, Message::Rejected { .. }));
    match current(step).map(|(_, message)| message) {
        Some(Message::Accept { .. } | Message::Commit { .. } | Message::Install { .. }) => restarts,
        _ => !(rejects && restarts),
    }
}

pub(super) fn campaigns_before_it_supports(step: &Step<'_>) -> bool {
    let lacks_snapshot = matches!(
        step.received(),
        Some((_, Message::RequestPreVoteHolding { held, .. }))
            if backed_from(step.before, held) < step.before.log.before()
    );
    let supports = (step.sent()).any(|(_, it)| matches!(it, Message::PreVote { .. }));
    !(lacks_snapshot && supports) || step.before.has_failed
}

pub(super) fn hands_over_a_whole_log(step: &Step<'_>) -> bool {
    let mut targets = (step.sent()).filter(|(_, it)| matches!(it, Message::TimeoutNow { .. }));
    targets.all(|(to, _)| {
        matches!(&step.after.role, Role::Leader(it) if it.progress[to].matched == step.after.log.last())
    })
}

pub(super) fn ignores_late_transfers(step: &Step<'_>) -> bool {
    let promised = step.before.promised;
    !matches!(step.received(), Some((_, Message::TimeoutNow { ballot })) if *ballot < promised)
        || step.after == step.before
}

pub(super) fn forces_nothing(step: &Step<'_>) -> bool {
    let stays_leader = leader(step.before).and(leader(step.after)).is_some();
    !stays_leader
        || !step
            .effects
            .iter()
            .any(|it| matches!(it, Effect::Persist(_)))
}

/// Returns the sender of the message that the server receives in `step`, if that message is a phase
/// 2 response in the server's current ballot.
pub(super) fn responder(step: &Step<'_>) -> Option<ProcessId> {
    use Message::{Accepted, Missing, Received};
    let (from, message) = current(step)?;
    matches!(message, Accepted { .. } | Missing { .. } | Received { .. }).then_some(from)
}
