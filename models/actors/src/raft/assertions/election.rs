//! Terms, votes and the election timer (Figure 2, §5.2, §5.4.1).

use quorate::protocol::{Input, ProcessId, ProcessSet};
use quorate::raft::{Extensions, Message, Output, Position, Role, StateMachine, Timer};

use super::leadership::must_ignore;
use super::lease::is_forbidden;
use super::{
    Step, campaigns, current, current_from, is_quorum, leader, leader_in_term, sets_election_timer,
};

pub fn carries_the_term<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let term = step.after.term;
    let rejects = |to| (step.received()).is_some_and(|(from, it)| from == to && it.term() < term);
    step.sent().all(|(to, message)| {
        message.term() == term && (!matches!(message, Message::StaleTerm { .. }) || rejects(to))
    })
}

pub fn keeps_term_and_vote<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let (before, after) = (step.before, step.after);
    if let Input::Start(disk) = step.input {
        return (after.term, after.voted_for) == (disk.term, disk.voted_for);
    }
    let keeps_vote = before.voted_for.is_none() || after.voted_for == before.voted_for;
    after.term > before.term || after.term == before.term && keeps_vote
}

pub fn campaigns_truthfully<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let (before, after) = (step.before, step.after);
    let begins_term = campaigns(step) && after.voted_for == Some(step.process);
    let is_told = matches!(
        step.received(),
        Some((_, Message::TimeoutNow { term })) if *term >= before.term
    );
    step.sent().all(|(_, message)| match message {
        Message::RequestVote { last, .. } => begins_term && *last == before.log.last(),
        Message::RequestVoteInTransfer { last, .. } => {
            is_told && begins_term && *last == before.log.last()
        }
        Message::RequestPreVote { last, .. } => {
            after.term == before.term && *last == before.log.last()
        }
        _ => true,
    })
}

/// Whether the paper's rules grant a request of the voter's term. `None` if `request` asks for
/// neither a vote nor a pre-vote.
fn deserves_vote<M: StateMachine>(
    step: &Step<'_, M>,
    candidate: ProcessId,
    request: &Message<M>,
) -> Option<bool> {
    let (before, own) = (step.before, step.before.log.last());
    let is_up_to_date = |last: &Position| (last.term, last.index) >= (own.term, own.index);
    let is_free =
        step.after.term > before.term || before.voted_for.is_none_or(|it| it == candidate);
    match request {
        Message::RequestVote { last, .. } | Message::RequestVoteInTransfer { last, .. } => {
            Some(is_free && is_up_to_date(last))
        }
        Message::RequestPreVote { last, .. } => Some(is_up_to_date(last)),
        _ => None,
    }
}

fn is_granted<M: StateMachine>(message: &Message<M>) -> bool {
    matches!(
        message,
        Message::Vote { granted: true, .. } | Message::PreVote { granted: true, .. }
    )
}

pub fn votes_correctly<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let mut granted = step.sent().filter(|(_, it)| is_granted(it));
    granted.all(|(to, vote)| {
        let Some(request) = current_from(step, to) else {
            return false;
        };
        let is_of_its_kind = match request {
            Message::RequestPreVote { .. } => matches!(vote, Message::PreVote { .. }),
            _ => matches!(vote, Message::Vote { .. }) && step.after.voted_for == Some(to),
        };
        is_of_its_kind && deserves_vote(step, to, request) == Some(true)
    })
}

pub fn refuses_for_a_reason<M: StateMachine>(
    step: &Step<'_, M>,
    first_voters: ProcessSet,
    extensions: Extensions,
) -> bool {
    let Some((candidate, request)) = step.received() else {
        return true;
    };
    let must_grant = deserves_vote(step, candidate, request) == Some(true)
        && request.term() >= step.before.term
        && step.after.alarm.is_none()
        && !is_forbidden(step)
        && !must_ignore(step, first_voters, extensions);
    !must_grant || (step.sent()).any(|(to, it)| to == candidate && is_granted(it))
}

pub fn is_elected<M: StateMachine>(step: &Step<'_, M>, first_voters: ProcessSet) -> bool {
    let earlier = match step.before.role {
        Role::Candidate { votes } if step.before.term == step.after.term => votes,
        _ => ProcessSet::default(),
    };
    let has_voted = |server: ProcessId| {
        let vote = current_from(step, server);
        server == step.process
            || earlier.contains(server)
            || matches!(vote, Some(Message::Vote { granted: true, .. }))
    };
    let is_new_leader = leader(step.after).is_some() && leader_in_term(step).is_none();
    let announces = step.outputs().any(|it| matches!(it, Output::Leads { .. }));
    match step.after.role {
        Role::Candidate { votes } => !announces && votes.iter().all(has_voted),
        _ => announces == is_new_leader && (!announces || is_quorum(step, first_voters, has_voted)),
    }
}

/// The election timer restarts exactly when Figure 2 says so.
pub fn restarts_timer<M: StateMachine>(step: &Step<'_, M>) -> bool {
    // A leader has no election timer.
    if leader(step.before).is_some() || leader(step.after).is_some() || step.after.alarm.is_some() {
        return true;
    }
    let must_restart = match (step.input, current(step)) {
        (Input::Start(_) | Input::Timeout(Timer::Election), _) => true,
        // `leadership::defers_once` covers two servers that both ask for pre-votes.
        (_, Some((_, Message::RequestPreVote { .. })))
            if matches!(step.before.role, Role::PreCandidate { .. }) =>
        {
            return true;
        }
        (_, Some((_, Message::AppendEntries { .. })))
        | (_, Some((_, Message::Commit { .. })))
        | (_, Some((_, Message::InstallSnapshot { .. }))) => true,
        _ => {
            let mut sent = step.sent();
            campaigns(step) || sent.any(|(_, it)| matches!(it, Message::Vote { granted: true, .. }))
        }
    };
    sets_election_timer(step) == must_restart
}
