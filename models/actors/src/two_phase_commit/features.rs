//! The features of two-phase commit.

use quorate::two_phase_commit::{COORDINATOR, Message, State};
use quorate_actors::assertions::Step;
use quorate_actors::family::features::{self, raise};
use quorate_actors::family::pairs::Least;
use quorate_actors::faults::LostWrites;

use super::{Size, TwoPhaseCommit};

type Feature = features::Feature<TwoPhaseCommit, Needs>;

pub fn all() -> Vec<Feature> {
    vec![
        Feature::new("transactions", |it| raise(&mut it.transactions, 2))
            .shown_by("two transactions overlap", has_two_transactions),
        Feature::new("cooperative", |it| {
            raise(&mut it.participants, 2);
            it.is_cooperative = true;
        })
        .shown_by("a participant tells a peer the decision", answers_a_peer),
        Feature::new("new-epoch", |it| {
            raise(&mut it.restarts, 1);
            it.has_later_transaction = true;
        })
        .shown_by(
            "a restarted coordinator gets a vote of its earlier run during a new transaction",
            gets_an_old_vote,
        ),
        Feature::new("second-restart", |it| raise(&mut it.restarts, 2)).shown_by(
            "the coordinator restarts twice",
            |step| matches!(step.after, State::Coordinator(it) if it.epoch > 2),
        ),
        Feature::lost_writes(|it| it.loses_writes = true),
    ]
}

pub struct Needs {
    participants: u8,
    transactions: u8,
    restarts: u8,
    is_cooperative: bool,
    has_later_transaction: bool,
    loses_writes: bool,
}

impl Default for Needs {
    fn default() -> Self {
        Self {
            participants: 1,
            transactions: 1,
            restarts: 0,
            is_cooperative: false,
            has_later_transaction: false,
            loses_writes: false,
        }
    }
}

/// The least size that meets `needs`.
pub fn least(needs: &Needs) -> Option<Least<Size>> {
    let has_several = needs.transactions > 1 || needs.has_later_transaction;
    let lost_writes = match (needs.loses_writes, has_several) {
        (false, _) => None,
        (true, false) => Some(LostWrites::All),
        // The messages that wait for a forced record would have too many orders.
        (true, true) => Some(LostWrites::Lazy),
    };
    let size = Size {
        participants: needs.participants,
        transactions: needs.transactions,
        restarts: needs.restarts,
        cooperative: needs.is_cooperative,
        later_transaction: needs.has_later_transaction,
        lost_writes,
        ..Size::default()
    };
    Some(Least {
        size,
        seconds: 0.1 * f32::from(needs.participants * needs.transactions),
        has_late_safety: false,
    })
}

fn has_two_transactions(step: &Step<'_, TwoPhaseCommit>) -> bool {
    let is_open =
        |state: &State| matches!(state, State::Coordinator(it) if it.transactions.len() > 1);
    is_open(step.after) && !is_open(step.before)
}

fn answers_a_peer(step: &Step<'_, TwoPhaseCommit>) -> bool {
    let mut sent = step.sent();
    step.process != COORDINATOR && sent.any(|(_, it)| matches!(it, Message::Decision { .. }))
}

fn gets_an_old_vote(step: &Step<'_, TwoPhaseCommit>) -> bool {
    let (State::Coordinator(own), Some((_, Message::Vote { transaction, .. }))) =
        (step.before, step.received())
    else {
        return false;
    };
    let mut open = own.transactions.keys();
    transaction.epoch < own.epoch && open.any(|it| it.epoch == own.epoch)
}
