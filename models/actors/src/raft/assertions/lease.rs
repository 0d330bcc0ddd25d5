//! Leases and promises (thesis §6.4.1).

use quorate::protocol::{Effect, Input, ProcessSet};
use quorate::raft::{Lease, Message, Output, Request, Role, StateMachine, Timer};

use super::{Step, campaigns, current, is_quorum_of, leader, leader_in_term};

fn sets<M: StateMachine>(step: &Step<'_, M>, timer: Timer) -> bool {
    let mut effects = step.effects.iter();
    effects.any(|it| matches!(it, Effect::SetTimer(own) if *own == timer))
}

fn cancels<M: StateMachine>(step: &Step<'_, M>, timer: Timer) -> bool {
    let mut effects = step.effects.iter();
    effects.any(|it| matches!(it, Effect::CancelTimer(own) if *own == timer))
}

fn takes_over<M: StateMachine>(step: &Step<'_, M>) -> bool {
    campaigns(step) && matches!(step.received(), Some((_, Message::TimeoutNow { .. })))
}

pub fn renews_promise<M: StateMachine>(step: &Step<'_, M>) -> bool {
    use Message::{AppendEntries, Commit, InstallSnapshot};
    if step.after.alarm.is_some() {
        return true;
    }
    let hears_leader = matches!(
        current(step),
        Some((
            _,
            AppendEntries { .. } | Commit { .. } | InstallSnapshot { .. }
        ))
    );
    let begins = hears_leader || matches!(step.input, Input::Start(_));
    let ends = matches!(step.input, Input::Timeout(Timer::Promise)) || takes_over(step);
    let lasts = begins || step.before.has_promised && !ends;
    step.after.has_promised == lasts
        && sets(step, Timer::Promise) == begins
        && !(lasts && cancels(step, Timer::Promise))
}

/// Whether the input is a candidate's request that the server must reject because of its promise.
pub fn is_forbidden<M: StateMachine>(step: &Step<'_, M>) -> bool {
    use Message::{RequestPreVote, RequestVote};
    step.before.has_promised
        && matches!(
            step.received(),
            Some((_, RequestVote { .. } | RequestPreVote { .. }))
        )
}

pub fn keeps_promise<M: StateMachine>(step: &Step<'_, M>) -> bool {
    if !step.before.has_promised || takes_over(step) {
        return true;
    }
    let votes = step.sent().any(|(_, message)| {
        matches!(
            message,
            Message::Vote { granted: true, .. } | Message::PreVote { granted: true, .. }
        )
    });
    matches!(step.after.role, Role::Follower(_)) && !(votes && is_forbidden(step))
}

pub fn times_lease<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let Some(after) = leader(step.after) else {
        return true;
    };
    let Some(before) = leader_in_term(step) else {
        return after.lease == Lease::Absent;
    };
    let hands_over = step
        .sent()
        .any(|(_, it)| matches!(it, Message::TimeoutNow { .. }));
    let begins = before.lease == Lease::Absent && after.round > before.round;
    let expected = if hands_over {
        Lease::Renounced
    } else if begins {
        Lease::Running { round: after.round }
    } else if matches!(step.input, Input::Timeout(Timer::Lease)) {
        Lease::Absent
    } else {
        before.lease
    };
    let is_running = matches!(expected, Lease::Running { .. });
    after.lease == expected
        && sets(step, Timer::Lease) == begins
        && !(is_running && cancels(step, Timer::Lease))
}

/// Whether the step is a read that finds a valid lease.
pub fn reads_by_lease<M: StateMachine>(step: &Step<'_, M>, first_voters: ProcessSet) -> bool {
    let (Input::Submit(Request::Read(_)), Some(leader)) = (step.input, leader(step.before)) else {
        return false;
    };
    let Lease::Running { round } = leader.lease else {
        return false;
    };
    let has_echoed = |server| server == step.process || leader.progress[server].round >= round;
    step.before.commit >= leader.first
        && is_quorum_of(step.before.members(first_voters).latest, has_echoed)
}

pub fn uses_lease<M: StateMachine>(step: &Step<'_, M>, first_voters: ProcessSet) -> bool {
    let answers = step
        .outputs()
        .any(|it| matches!(it, Output::Answered { .. }));
    !reads_by_lease(step, first_voters) || answers && step.sent().next().is_none()
}
