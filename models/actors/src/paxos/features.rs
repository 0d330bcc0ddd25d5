//! The features of Paxos.

use quorate::paxos::{Durable, Message, Output};
use quorate::protocol::Input;
use quorate_actors::assertions::Step;
use quorate_actors::family::features::{self, raise};
use quorate_actors::family::pairs::Least;
use quorate_actors::faults::LostWrites;

use super::{Paxos, QuorumSizes, Size};

type Feature = features::Feature<Paxos, Needs>;

pub fn all() -> Vec<Feature> {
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

pub struct Needs {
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

/// The least size that meets `needs`.
pub fn least(needs: &Needs) -> Option<Least<Size>> {
    let quorums = match (needs.has_small_phase_1, needs.has_small_phase_2) {
        // Such quorums would not intersect.
        (true, true) => return None,
        (true, false) => Some(QuorumSizes::new(1, 2)),
        (false, true) => Some(QuorumSizes::new(2, 1)),
        (false, false) => None,
    };
    let size = Size {
        proposers: needs.proposers,
        acceptors: 2,
        quorums,
        ballots: needs.ballots,
        early_timers: needs.has_early_timers,
        lost_writes: needs.loses_all.then_some(LostWrites::All),
        ..Size::default()
    };
    Some(Least {
        size,
        seconds: 0.1 * f32::from(needs.proposers * needs.ballots),
        // With small quorums, a second value is often chosen only after stabilisation.
        has_late_safety: quorums.is_some(),
    })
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
