//! The features of two-phase commit.

use quorate::two_phase_commit::{COORDINATOR, Message, State};

use super::raise;
use crate::assertions::Step;
use crate::two_phase_commit::TwoPhaseCommit;

type Feature = super::Feature<TwoPhaseCommit, Needs>;

pub(crate) fn all() -> Vec<Feature> {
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

pub(crate) struct Needs {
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

impl super::Needs for Needs {
    fn flags(&self) -> Option<String> {
        let mut flags = vec![format!(
            "--participants={} --transactions={} --restarts={}",
            self.participants, self.transactions, self.restarts
        )];
        if self.is_cooperative {
            flags.push("--cooperative".to_owned());
        }
        if self.has_later_transaction {
            flags.push("--later-transaction".to_owned());
        }
        let has_several = self.transactions > 1 || self.has_later_transaction;
        let disks = match (self.loses_writes, has_several) {
            (false, _) => "none",
            (true, false) => "all",
            // The messages that wait for a forced record would have too many orders.
            (true, true) => "lazy",
        };
        flags.push(format!("--lost-writes={disks}"));
        Some(flags.join(" "))
    }

    fn seconds(&self) -> f32 {
        0.1 * f32::from(self.participants * self.transactions)
    }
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
