//! How a transaction moves from its beginning to its outcome, and what the application is told.
//!
//! The atomic commitment condition AC4 says that a transaction commits if nothing fails. Timers in
//! this model may fire prematurely, so AC4 is two assertions: each abort has a cause, and no process
//! delays its step towards the commit.

use quorate::protocol::{Input, ProcessId};
use quorate::two_phase_commit::{
    COORDINATOR, Decision, Message, Output, Phase, Progress, Request, State, Status, Timer,
    TransactionId, Vote,
};
use quorate_actors::assertions::{Assertions, Step};

use super::{TwoPhaseCommit, is_prepared, is_retired, open, progress, status};

pub(super) fn add_to(assertions: Assertions<TwoPhaseCommit>) -> Assertions<TwoPhaseCommit> {
    assertions
        .assert("a new transaction has a new id", assigns_new_ids)
        .assert(
            "a participant prepares only work that it has",
            prepares_its_work,
        )
        .assert("a decision is never undone", keeps_decisions)
        .assert("each change of a transaction is reported", reports_changes)
        .assert("no abort without cause (AC4)", aborts_with_cause)
        .assert(
            "no step towards a commit is delayed (AC4)",
            advances_at_once,
        )
}

fn statuses(state: &State) -> impl Iterator<Item = (TransactionId, &Status)> {
    let statuses = match state {
        State::Coordinator(_) => None,
        State::Participant(participant) => Some(&participant.statuses),
    };
    (statuses.into_iter().flatten()).map(|(id, status)| (*id, status))
}

fn phase(state: &State, transaction: TransactionId) -> Option<Phase> {
    progress(state, transaction).map(Progress::phase)
}

fn is_start(step: &Step<'_, TwoPhaseCommit>) -> bool {
    matches!(step.input, Input::Start(_))
}

fn emits(step: &Step<'_, TwoPhaseCommit>, output: Output) -> bool {
    step.outputs().any(|it| *it == output)
}

fn sends(step: &Step<'_, TwoPhaseCommit>, to: ProcessId, message: &Message) -> bool {
    step.sent().any(|it| it == (to, message))
}

/// Each start has a higher epoch, and the ids of an epoch ascend. A transaction that the
/// coordinator has forgotten thus never returns.
fn assigns_new_ids(step: &Step<'_, TwoPhaseCommit>) -> bool {
    let (State::Coordinator(before), State::Coordinator(after)) = (step.before, step.after) else {
        return true;
    };
    if let Input::Start(disk) = step.input {
        return after.epoch > disk.epoch;
    }
    let added = open(step.after).map(|(id, _)| id);
    let added = added.filter(|id| !before.transactions.contains_key(id));
    let reported = step.outputs().filter_map(|output| match *output {
        Output::Begun(id) => Some(id),
        _ => None,
    });
    let is_new = |id: TransactionId| {
        id.epoch == before.epoch && before.begun < id.number && id.number <= after.begun
    };
    after.epoch == before.epoch && after.begun >= before.begun && added.chain(reported).all(is_new)
}

fn prepares_its_work(step: &Step<'_, TwoPhaseCommit>) -> bool {
    // A start only restores earlier votes.
    if is_start(step) {
        return true;
    }
    let mut prepared = statuses(step.after).filter(|(id, _)| is_prepared(step.after, *id));
    prepared.all(|(id, now)| {
        status(step.before, id).is_some_and(|before| before == now || *before == Status::Working)
    })
}

/// An outcome stays until it is forgotten, and a forgotten transaction is not resumed.
fn keeps_decisions(step: &Step<'_, TwoPhaseCommit>) -> bool {
    let (before, after) = (step.before, step.after);
    let mut committed = open(before).filter(|(_, it)| it.phase() == Phase::Committed);
    let mut finished = statuses(before).filter(|(_, status)| status.is_finished());
    committed.all(|(id, _)| matches!(phase(after, id), None | Some(Phase::Committed)))
        && finished.all(|(id, outcome)| status(after, id) == Some(outcome) || is_retired(after, id))
        && statuses(after).all(|(id, _)| !is_retired(before, id))
}

/// The application holds its locks until it is told the outcome. After a crash, it is told what the
/// disk has.
fn reports_changes(step: &Step<'_, TwoPhaseCommit>) -> bool {
    let (before, after) = (step.before, step.after);
    let mut expected = Vec::new();
    for (id, now) in statuses(after) {
        if status(before, id) != Some(now) {
            expected.push(match now {
                Status::Working => Output::Working(id),
                Status::Prepared { .. } => Output::Prepared(id),
                Status::Committed => Output::Decided(id, Decision::Commit),
                Status::Aborted => Output::Decided(id, Decision::Abort),
            });
        }
    }
    for (id, earlier) in statuses(before) {
        if !earlier.is_finished() && status(after, id).is_none() {
            expected.push(Output::Decided(id, Decision::Abort));
        }
    }
    for (id, _) in open(before).chain(open(after)) {
        match (phase(before, id), phase(after, id)) {
            (Some(Phase::Committed), _) => {}
            (_, Some(Phase::Committed)) => expected.push(Output::Decided(id, Decision::Commit)),
            (_, None) => expected.push(Output::Decided(id, Decision::Abort)),
            (None, _) => expected.push(Output::Begun(id)),
            (Some(_), Some(_)) => {}
        }
    }
    expected.into_iter().all(|output| emits(step, output))
}

fn aborts_with_cause(step: &Step<'_, TwoPhaseCommit>) -> bool {
    let aborted = match *step.input {
        // A start only reports earlier aborts.
        Input::Start(_) => return true,
        Input::Submit(Request::Abort(transaction) | Request::Abandon(transaction))
        | Input::Timeout(Timer::Deadline(transaction)) => Some(transaction),
        Input::Receive { ref message, .. } => match *message {
            Message::Vote {
                transaction,
                vote: Vote::No,
            }
            | Message::Decision {
                transaction,
                decision: Decision::Abort,
            } => Some(transaction),
            // The work has not arrived, or was lost in a crash.
            Message::Prepare { transaction, .. } if status(step.before, transaction).is_none() => {
                Some(transaction)
            }
            // A peer in doubt has timed out.
            Message::Inquire { transaction } if step.process != COORDINATOR => Some(transaction),
            _ => None,
        },
        _ => None,
    };
    step.outputs().all(|output| match *output {
        Output::Decided(transaction, Decision::Abort) => aborted == Some(transaction),
        _ => true,
    })
}

fn advances_at_once(step: &Step<'_, TwoPhaseCommit>) -> bool {
    match step.process {
        COORDINATOR => coordinator_advances(step),
        _ => participant_advances(step),
    }
}

fn coordinator_advances(step: &Step<'_, TwoPhaseCommit>) -> bool {
    match *step.input {
        Input::Submit(Request::Begin) => step.outputs().any(|it| matches!(it, Output::Begun(_))),
        Input::Submit(Request::Commit {
            transaction,
            ref participants,
        }) if phase(step.before, transaction) == Some(Phase::Working)
            && !participants.contains(&COORDINATOR) =>
        {
            let prepares = step.sent().filter(|(_, message)| {
                matches!(message, Message::Prepare { transaction: id, .. } if *id == transaction)
            });
            *participants == prepares.map(|(to, _)| to).collect()
        }
        Input::Receive {
            from,
            message:
                Message::Vote {
                    transaction,
                    vote: Vote::Yes,
                },
        } => counts_yes(step, from, transaction),
        _ => true,
    }
}

/// The coordinator keeps a Yes vote, and sends Commit to all after the last one.
fn counts_yes(
    step: &Step<'_, TwoPhaseCommit>,
    from: ProcessId,
    transaction: TransactionId,
) -> bool {
    let Some(Progress::Voting { participants, yes }) = progress(step.before, transaction) else {
        return true;
    };
    if !participants.contains(&from) {
        return true;
    }
    let mut expected = yes.clone();
    expected.insert(from);
    if expected == *participants {
        let decision = Decision::Commit;
        let commit = Message::Decision {
            transaction,
            decision,
        };
        return participants.iter().all(|to| sends(step, *to, &commit));
    }
    let now = progress(step.after, transaction);
    matches!(now, Some(Progress::Voting { yes, .. }) if *yes == expected)
}

fn participant_advances(step: &Step<'_, TwoPhaseCommit>) -> bool {
    let before = step.before;
    match *step.input {
        Input::Submit(Request::Work(transaction))
            if status(before, transaction).is_none() && !is_retired(before, transaction) =>
        {
            status(step.after, transaction) == Some(&Status::Working)
        }
        Input::Receive {
            message: Message::Prepare { transaction, .. },
            ..
        } if status(before, transaction) == Some(&Status::Working) => {
            let vote = Vote::Yes;
            sends(step, COORDINATOR, &Message::Vote { transaction, vote })
        }
        Input::Receive {
            message:
                Message::Decision {
                    transaction,
                    decision: Decision::Commit,
                },
            ..
        } if is_prepared(before, transaction) => {
            sends(step, COORDINATOR, &Message::Acknowledge { transaction })
        }
        _ => true,
    }
}
