//! Checks that a process sends a message or emits an output only when two-phase commit allows it.
//! For example, the coordinator may commit only after every participant has voted Yes.
//!
//! These properties restate the protocol independently of [`quorate::two_phase_commit::Rules`].

use quorate::protocol::{Effect, Input, ProcessId};
use quorate::two_phase_commit::{
    COORDINATOR, Decision, Message, Output, Progress, State, Status, TransactionId, Vote,
};
use quorate_checker::Claimed;
use quorate_system::promises::{ProtocolStep, promise};

use super::properties::{AnyTwoPhaseCommit, Model};
use crate::presentation::properties;

properties! {
    PREPARES = "a Prepare retires only finished transactions",
        title "A Prepare goes to a participant, and retires only finished transactions";
    COMMITS = "a coordinator commits only when all have voted yes",
        title "The coordinator commits only after every participant has voted yes";
    FORGETS = "a coordinator forgets a commit only when all have acknowledged it",
        title "The coordinator forgets a commit only after every acknowledgement";
    STATES = "a vote, decision, acknowledgement or inquiry states its sender's status",
        title "Each vote, decision, acknowledgement and inquiry is true of its sender";
    OBEYS = "a prepared participant finishes only as it is told",
        title "A prepared participant finishes only on receiving that decision";
    FORCES = "a new promise or commit is forced before it is sent",
        title "A new promise or commit is forced to disk before it is sent";
}

pub(super) fn add<P: AnyTwoPhaseCommit>(checked: &mut Claimed<Model<P>>) {
    promise(checked, PREPARES, prepares_correctly);
    promise(checked, COMMITS, commits_unanimously);
    promise(checked, FORGETS, forgets_acknowledged_commits);
    promise(checked, STATES, states_its_status);
    promise(checked, OBEYS, finishes_as_told);
    promise(checked, FORCES, forces_first);
}

fn open(state: &State) -> impl Iterator<Item = (TransactionId, &Progress)> {
    let transactions = match state {
        State::Coordinator(coordinator) => Some(&coordinator.transactions),
        State::Participant(_) => None,
    };
    (transactions.into_iter().flatten()).map(|(id, progress)| (*id, progress))
}

fn progress(state: &State, transaction: TransactionId) -> Option<&Progress> {
    open(state).find_map(|(id, progress)| (id == transaction).then_some(progress))
}

fn status(state: &State, transaction: TransactionId) -> Option<&Status> {
    match state {
        State::Coordinator(_) => None,
        State::Participant(participant) => participant.statuses.get(&transaction),
    }
}

fn is_retired(state: &State, transaction: TransactionId) -> bool {
    matches!(state, State::Participant(it) if transaction < it.watermark)
        && status(state, transaction).is_none()
}

fn is_prepared(state: &State, transaction: TransactionId) -> bool {
    matches!(status(state, transaction), Some(Status::Prepared { .. }))
}

fn is_committed(state: &State, transaction: TransactionId) -> bool {
    status(state, transaction) == Some(&Status::Committed)
        || matches!(
            progress(state, transaction),
            Some(Progress::Committed { .. })
        )
}

fn prepares_correctly<P: AnyTwoPhaseCommit>(step: &ProtocolStep<'_, P>) -> bool {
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
        participants.contains(&to)
            && (peers.iter()).all(|peer| *peer != to && participants.contains(peer))
            && open(step.after).all(|(id, it)| id >= *retired_below || peers.is_empty() && is_finished_there(it))
    })
}

fn commits_unanimously<P: AnyTwoPhaseCommit>(step: &ProtocolStep<'_, P>) -> bool {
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

fn forgets_acknowledged_commits<P: AnyTwoPhaseCommit>(step: &ProtocolStep<'_, P>) -> bool {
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

fn states_its_status<P: AnyTwoPhaseCommit>(step: &ProtocolStep<'_, P>) -> bool {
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

fn finishes_as_told<P: AnyTwoPhaseCommit>(step: &ProtocolStep<'_, P>) -> bool {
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

fn forces_first<P: AnyTwoPhaseCommit>(step: &ProtocolStep<'_, P>) -> bool {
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
