//! When a process may send each message. For example, the coordinator may send Commit only after
//! every participant has voted Yes.

use quorate::protocol::{Effect, Input, ProcessId};
use quorate::two_phase_commit::{
    COORDINATOR, Decision, Message, Output, Progress, State, Status, Vote,
};
use quorate_actors::assertions::{Assertions, Step};

use super::{TwoPhaseCommit, is_committed, is_prepared, is_retired, open, progress, status};

/// The assertions on what each message implies.
pub fn message_assertions() -> Assertions<TwoPhaseCommit> {
    Assertions::new()
        .assert(
            "a Prepare retires only finished transactions",
            prepares_correctly,
        )
        .assert(
            "a coordinator commits only when all have voted yes",
            commits_unanimously,
        )
        .assert(
            "a coordinator forgets a commit only when all have acknowledged it",
            forgets_acknowledged_commits,
        )
        .assert(
            "a vote, decision, acknowledgement or inquiry states its sender's status",
            states_its_status,
        )
        .assert(
            "a prepared participant finishes only as it is told",
            finishes_as_told,
        )
        .assert(
            "a new promise or commit is forced before it is sent",
            forces_first,
        )
}

fn prepares_correctly(step: &Step<'_, TwoPhaseCommit>) -> bool {
    step.sent().all(|(to, message)| {
        let Message::Prepare {
            transaction,
            peers,
            retired_below,
        } = message
        else {
            return true;
        };
        let Some(Progress::Voting { participants, .. }) = progress(step.after, *transaction) else {
            return false;
        };
        let is_finished_there = |progress: &Progress| {
            matches!(progress, Progress::Committed { unacknowledged, .. } if !unacknowledged.contains(&to))
        };
        let mut retired = open(step.after).filter(|(id, _)| id < retired_below);
        participants.contains(&to)
            && (peers.iter()).all(|peer| *peer != to && participants.contains(peer))
            && retired.all(|(_, progress)| peers.is_empty() && is_finished_there(progress))
    })
}

fn commits_unanimously(step: &Step<'_, TwoPhaseCommit>) -> bool {
    open(step.after).all(|(transaction, now)| {
        let (before, vote) = (progress(step.before, transaction), Vote::Yes);
        let has_voted = |participant: &ProcessId| {
            step.received() == Some((*participant, &Message::Vote { transaction, vote }))
                || matches!(before, Some(Progress::Voting { yes, .. }) if yes.contains(participant))
        };
        match (now, before) {
            (Progress::Voting { yes, .. }, _) => yes.iter().all(has_voted),
            (Progress::Working, _) | (_, Some(Progress::Committed { .. })) => true,
            (_, Some(Progress::Voting { participants, .. })) => participants.iter().all(has_voted),
            _ => matches!(step.input, Input::Start(disk) if disk.committed.contains_key(&transaction)),
        }
    })
}

fn forgets_acknowledged_commits(step: &Step<'_, TwoPhaseCommit>) -> bool {
    open(step.before).all(|(transaction, before)| {
        let Progress::Committed { unacknowledged, .. } = before else {
            return true;
        };
        unacknowledged.iter().all(|participant| {
            step.received() == Some((*participant, &Message::Acknowledge { transaction }))
                || matches!(
                    progress(step.after, transaction),
                    Some(Progress::Committed { unacknowledged, .. }) if unacknowledged.contains(participant)
                )
        })
    })
}

fn states_its_status(step: &Step<'_, TwoPhaseCommit>) -> bool {
    let (before, after) = (step.before, step.after);
    let is_decided = |transaction, decision| match decision {
        Decision::Commit => is_committed(after, transaction),
        Decision::Abort if is_committed(before, transaction) => false,
        // The coordinator presumes that an unknown transaction is aborted.
        Decision::Abort if step.process == COORDINATOR => progress(after, transaction).is_none(),
        Decision::Abort => {
            status(after, transaction) == Some(&Status::Aborted) || is_retired(after, transaction)
        }
    };
    let are_sent_truthfully = step.sent().all(|(_, message)| match *message {
        Message::Vote { transaction, vote } => match vote {
            Vote::Yes => is_prepared(after, transaction),
            Vote::No => is_decided(transaction, Decision::Abort),
        },
        Message::Decision {
            transaction,
            decision,
        } => is_decided(transaction, decision),
        Message::Acknowledge { transaction } => {
            is_committed(after, transaction) || is_retired(after, transaction)
        }
        Message::Inquire { transaction } => is_prepared(after, transaction),
        Message::Prepare { .. } => true,
    });
    are_sent_truthfully
        && step.outputs().all(|output| match *output {
            Output::Prepared(transaction) => is_prepared(after, transaction),
            Output::Decided(transaction, decision) => is_decided(transaction, decision),
            _ => true,
        })
}

fn finishes_as_told(step: &Step<'_, TwoPhaseCommit>) -> bool {
    let State::Participant(before) = step.before else {
        return true;
    };
    let mut prepared = (before.statuses.keys()).filter(|it| is_prepared(step.before, **it));
    prepared.all(|&transaction| {
        let decision = match status(step.after, transaction) {
            Some(Status::Prepared { .. }) => return true,
            Some(Status::Committed) => Decision::Commit,
            Some(Status::Aborted) => Decision::Abort,
            Some(Status::Working) | None => return false,
        };
        let told = Message::Decision {
            transaction,
            decision,
        };
        step.received().is_some_and(|(_, message)| *message == told)
    })
}

fn forces_first(step: &Step<'_, TwoPhaseCommit>) -> bool {
    let before = step.before;
    let mut unforced = (step.effects.iter()).take_while(|it| !matches!(it, Effect::Persist(_)));
    unforced.all(|effect| match *effect {
        Effect::Send { ref message, .. } => match *message {
            Message::Vote {
                transaction,
                vote: Vote::Yes,
            } => is_prepared(before, transaction),
            Message::Decision {
                transaction,
                decision: Decision::Commit,
            }
            | Message::Acknowledge { transaction } => {
                is_committed(before, transaction) || is_retired(before, transaction)
            }
            _ => true,
        },
        _ => true,
    })
}
