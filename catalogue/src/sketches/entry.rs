//! Declares how the *sketches* are built, checked and presented. A sketch is the simplified version
//! of a protocol that a textbook gives.

use quorate_checker::check::AnyModel;
use quorate_checker::entry::Family;
use quorate_checker::explorer::About;
use quorate_checker::instances::Instance;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use quorate_system::entry::in_system;
use serde_json::Value;

use super::instances::{REASONS, instances};
use super::parameters::{Parameters, Which};
use super::{paxos, raft, two_phase_commit};
use crate::atomic_commit::AGREEMENT;
use crate::presentation::{
    self, Bounds, Described, Group, OPERATIONS, Play, REQUESTS, Sizes, Titles,
};

/// The catalogue entry for the simplified versions of protocols that textbooks give.
#[derive(Clone, Copy, Debug)]
pub struct SketchesEntry;

impl Family for SketchesEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "sketches";
    const SUMMARY: &'static str = "flawed textbook versions of 2PC, Raft and Paxos";

    fn instances() -> Vec<Instance<Parameters>> {
        instances()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.validate()
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        let parameters = parameters.clone();
        match parameters.sketch {
            Which::TwoPhaseCommit(reading) => {
                in_system(move || two_phase_commit::model(&parameters, reading))
            }
            Which::Raft(reading) => in_system(move || raft::model(&parameters, reading)),
            Which::Paxos(reading) => in_system(move || paxos::model(&parameters, reading)),
        }
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::with_reasons(
            &[
                two_phase_commit::TITLES,
                raft::TITLES,
                crate::atomic_commit::TITLES,
                crate::two_phase_commit::properties::TITLES,
                crate::two_phase_commit::liveness::TITLES,
                crate::raft::properties::TITLES,
                crate::paxos::properties::TITLES,
                crate::paxos::bounded_liveness::TITLES,
            ],
            REASONS,
        );
        let flags = [
            (Group::Main, "members rounds values crashes drops"),
            (Group::Protocol, "gives-up"),
        ];
        let first = "2pc-empty 2pc-crash raft-all-3 paxos-accepted";
        let mut shown = presentation::new::<Self>(&TITLES, &flags, first);
        let text = "textbook 2PC is unsafe in a crash";
        shown.headlines = vec![Headline::violated_in(AGREEMENT, "2pc-crash", text)];
        shown.free_play_instance = Some("2pc-crash");
        shown
    }
}

impl Described for SketchesEntry {
    fn bounds(parameters: &Value) -> Bounds {
        let [member, round, value] = match &parameters["sketch"] {
            sketch if sketch.get("raft").is_some() => ["server", "term", "command"],
            sketch if sketch.get("paxos").is_some() => ["acceptor", "round", "proposer"],
            _ => ["participant", "attempt", "value"],
        };
        Sizes::of(parameters)
            .main("members", member)
            .other("rounds", round)
            .other("values", value)
            .bounds()
    }

    fn free_play(_: &About, parameters: &Value) -> FreePlay {
        // Keep `--rounds` and `--values` small. Every extra round or value adds an enabled action,
        // which the Explorer must offer to the user.
        let (fixed, limits) = match &parameters["sketch"] {
            sketch if sketch.get("raft").is_some() => (
                format!("--rounds {REQUESTS} --values {OPERATIONS}"),
                format!("The sketch has {REQUESTS} terms and {OPERATIONS} commands."),
            ),
            sketch if sketch.get("paxos").is_some() => (
                format!("--rounds {OPERATIONS}"),
                format!("The sketch chooses one value, in {OPERATIONS} rounds."),
            ),
            _ => (
                format!("--rounds {OPERATIONS}"),
                format!("The sketch has one transaction, and {OPERATIONS} attempts to commit it."),
            ),
        };
        let play = Play {
            processes: Play::sum(parameters, &["members"]),
            fixed,
            defaults: String::new(),
            limits,
        };
        play.in_environment(parameters)
    }
}
