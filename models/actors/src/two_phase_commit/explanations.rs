//! Says in sentences how a run violates a property.

use itertools::Itertools;
use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{Decision, Progress, State, Status};
use quorate_actors::adapter::{Node, names};
use quorate_checker::{ModelCheck, Running};
use stateright::actor::{ActorModel, Id};

use super::{BLOCKS_WITH_ALL, History, Size, TwoPhaseCommit, Unphased, all_voted_yes};

/// Begins a check of `model` whose reports name the actors and explain each violation.
pub(super) fn with_explanations(
    model: ActorModel<Node<TwoPhaseCommit>, (), History>,
    size: Size,
) -> Unphased {
    let names = names(&model.actors);
    let mut check = ModelCheck::erased(model)
        .actor_names(names)
        .show_actors(|_, state, _| state.map_or_else(Vec::new, super::view::facts))
        .show_history(in_words)
        .describe_history(move |history| conflicts(size, history))
        .describe_violation("nobody stays in doubt", in_doubt)
        .describe_violation("nobody blocks if the coordinator stays down", in_doubt)
        .describe_violation("the coordinator forgets", remembered);
    if size.cooperative {
        check = check.describe_violation(BLOCKS_WITH_ALL, in_doubt);
    }
    check
}

fn in_doubt(running: &Running<'_, Node<TwoPhaseCommit>>) -> Vec<String> {
    let mut lines = Vec::new();
    for (id, state) in running {
        let State::Participant(participant) = state else {
            continue;
        };
        for (transaction, status) in &participant.statuses {
            if matches!(status, Status::Prepared { .. }) {
                lines.push(format!(
                    "At the end, {} has voted Yes on {transaction}, and knows no outcome.",
                    name(*id)
                ));
            }
        }
    }
    lines
}

fn remembered(running: &Running<'_, Node<TwoPhaseCommit>>) -> Vec<String> {
    let mut lines = Vec::new();
    for (_, state) in running {
        if let State::Coordinator(coordinator) = state {
            for (transaction, progress) in &coordinator.transactions {
                lines.push(format!(
                    "The coordinator still remembers {transaction}, and waits for {}.",
                    awaited(progress)
                ));
            }
        }
    }
    lines
}

fn awaited(progress: &Progress) -> String {
    let name = |process: &ProcessId| name(process.index().into());
    match progress {
        Progress::Working => "the application to end it".to_owned(),
        Progress::Voting { participants, yes } => {
            format!(
                "the votes of {{{}}}",
                participants.difference(yes).map(name).join(", ")
            )
        }
        Progress::Committed { unacknowledged, .. } => {
            format!(
                "the acknowledgements of {{{}}}",
                unacknowledged.iter().map(name).join(", ")
            )
        }
    }
}

/// The coordinator has the id 0, and the participants follow.
fn name(id: Id) -> String {
    match usize::from(id) {
        0 => "the coordinator".to_owned(),
        number => format!("participant {number}"),
    }
}

fn in_words(history: &History) -> Vec<String> {
    let mut phrases = Vec::new();
    for &(transaction, id) in &history.voted_yes {
        phrases.push(format!("{} voted Yes on {transaction:?}", name(id)));
    }
    for &(transaction, id, decision) in &history.decided {
        let verb = match decision {
            Decision::Commit => "committed",
            Decision::Abort => "aborted",
        };
        phrases.push(format!("{} {verb} {transaction:?}", name(id)));
    }
    phrases
}

fn conflicts(size: Size, history: &History) -> Vec<String> {
    let mut lines = Vec::new();
    let commits = history.decided.iter().filter(|it| it.2 == Decision::Commit);
    for &(transaction, committer, _) in commits {
        let committed = format!("{transaction:?} was committed by {}", name(committer));
        for &(other, aborter, decision) in &history.decided {
            if other == transaction && decision == Decision::Abort {
                lines.push(format!("{committed}, and aborted by {}.", name(aborter)));
            }
        }
        if !all_voted_yes(size, history, transaction) {
            lines.push(format!(
                "{committed}, although not every participant has voted Yes."
            ));
        }
    }
    for &(transaction, id) in &history.voted_no_early {
        lines.push(format!(
            "{transaction:?} got a No from {}, which has not aborted it and may still vote Yes.",
            name(id)
        ));
    }
    for &(transaction, id) in &history.refused_early {
        lines.push(format!(
            "{transaction:?} was refused as finished by {}, although no process had decided it.",
            name(id)
        ));
    }
    lines
}
