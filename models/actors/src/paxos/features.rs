//! The features of Paxos.

use quorate::paxos::{Durable, Message, Output};
use quorate::protocol::Input;

use super::raise;
use crate::assertions::Step;
use crate::paxos::Paxos;

type Feature = super::Feature<Paxos, Needs>;

pub(crate) fn all() -> Vec<Feature> {
    vec![
        Feature::new("rivals", |it| raise(&mut it.proposers, 2)).shown_by(
            "an acceptor reports its vote to a rival",
            reports_to_a_rival,
        ),
        Feature::new("retries", |it| raise(&mut it.ballots, 2))
            .shown_by("a proposer tries a second ballot", tries_again),
        Feature::new("inquiries", |it| it.has_early_timers = true)
            .shown_by("an acceptor answers an inquiry", answers_an_inquiry),
        Feature::new("small-phase-1", |it| it.has_small_phase_1 = true)
            .shown_by("a value is chosen", chooses),
        Feature::new("small-phase-2", |it| it.has_small_phase_2 = true)
            .shown_by("a value is chosen", chooses),
        Feature::new("restarts", |_| ()).shown_by("a process restarts with its records", restarts),
        Feature::lost_writes(|it| it.loses_all = true),
    ]
}

pub(crate) struct Needs {
    proposers: u8,
    ballots: u8,
    has_early_timers: bool,
    has_small_phase_1: bool,
    has_small_phase_2: bool,
    loses_all: bool,
}

impl Default for Needs {
    fn default() -> Self {
        Self {
            proposers: 1,
            ballots: 1,
            has_early_timers: false,
            has_small_phase_1: false,
            has_small_phase_2: false,
            loses_all: false,
        }
    }
}

impl super::Needs for Needs {
    fn flags(&self) -> Option<String> {
        let acceptors = match (self.has_small_phase_1, self.has_small_phase_2) {
            // Such quorums would not intersect.
            (true, true) => return None,
            (true, false) => "--acceptors=2 --quorums=1,2",
            (false, true) => "--acceptors=2 --quorums=2,1",
            (false, false) => "--acceptors=2",
        };
        let mut flags = format!(
            "--proposers={} --ballots={} {acceptors}",
            self.proposers, self.ballots
        );
        if self.has_early_timers {
            flags += " --early-timers";
        }
        let disks = if self.loses_all { "all" } else { "none" };
        Some(format!("{flags} --lost-writes={disks}"))
    }

    fn seconds(&self) -> f32 {
        0.1 * f32::from(self.proposers * self.ballots)
    }
}

fn reports_to_a_rival(step: &Step<'_, Paxos>) -> bool {
    step.sent().any(|(to, message)| {
        matches!(message, Message::Promise { accepted: Some((voted, _)), .. } if voted.proposer != to)
    })
}

fn tries_again(step: &Step<'_, Paxos>) -> bool {
    let mut sent = step.sent();
    sent.any(|(_, it)| matches!(it, Message::Prepare { ballot } if ballot.round > 1))
}

fn answers_an_inquiry(step: &Step<'_, Paxos>) -> bool {
    matches!(step.received(), Some((_, Message::Inquire))) && step.sent().next().is_some()
}

fn restarts(step: &Step<'_, Paxos>) -> bool {
    matches!(step.input, Input::Start(disk) if *disk != Durable::default())
}

fn chooses(step: &Step<'_, Paxos>) -> bool {
    step.outputs().any(|it| matches!(it, Output::Chosen(_)))
}
