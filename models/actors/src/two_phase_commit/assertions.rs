//! What each step of two-phase commit implies.
//!
//! The assertions restate the protocol independently of [`quorate::two_phase_commit::Rules`].

use quorate::two_phase_commit::{Progress, State, Status, TransactionId};
use quorate_actors::assertions::Assertions;

use super::TwoPhaseCommit;

mod messages;
mod transactions;

pub use messages::message_assertions;

/// The assertions on each step.
pub fn assertions() -> Assertions<TwoPhaseCommit> {
    transactions::add_to(message_assertions())
}

/// The transactions that the coordinator remembers. A participant has none.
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
