//! Declares how the *sketches* are built, checked and presented. A sketch is the simplified version
//! of a protocol that a textbook gives.

use quorate_checker::check::AnyModel;
use quorate_checker::entry::Family;
use quorate_checker::instances::Instance;
use quorate_checker::presentation::{Headline, Presentation};
use serde_json::Value;

use super::instances::{REASONS, instances};
use super::parameters::{Parameters, Which};
use super::{paxos, raft, two_phase_commit};
use crate::atomic_commit::AGREEMENT;
use crate::presentation::{self, Bounds, Group, HasBounds, Sizes, Titles};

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
        match parameters.sketch {
            Which::TwoPhaseCommit(reading) => two_phase_commit::check(parameters, reading),
            Which::Raft(reading) => raft::check(parameters, reading),
            Which::Paxos(reading) => paxos::check(parameters, reading),
        }
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::with_reasons(
            &[
                two_phase_commit::TITLES,
                raft::TITLES,
                crate::atomic_commit::TITLES,
                super::names::two_phase_commit::TITLES,
                super::names::raft::TITLES,
                super::names::paxos::TITLES,
            ],
            REASONS,
        );
        let flags = [
            (Group::Main, "members rounds values crashes losses"),
            (Group::Protocol, "gives-up"),
        ];
        let first = "2pc-empty 2pc-crash raft-all-3 paxos-accepted";
        let mut shown = presentation::new::<Self>(&TITLES, &flags, first);
        let text = "textbook 2PC is unsafe in a crash";
        shown.headlines = vec![Headline::violated_in(AGREEMENT, "2pc-crash", text)];
        shown
    }
}

impl HasBounds for SketchesEntry {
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
            .main("crashes", "crash")
            .main("losses", "loss")
            .only()
    }
}
