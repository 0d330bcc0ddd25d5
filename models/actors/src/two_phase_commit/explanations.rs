//! Says in sentences how a history violates the safety properties.

use quorate::two_phase_commit::Decision;
use stateright::actor::Id;

use super::{History, Size, all_voted_yes};

/// The coordinator has the id 0, and the participants follow.
fn name(id: Id) -> String {
    match usize::from(id) {
        0 => "the coordinator".to_owned(),
        number => format!("participant {number}"),
    }
}

pub(super) fn conflicts(size: Size, history: &History) -> Vec<String> {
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
    lines
}
