//! Declares how the *sketches* are built, checked and presented. A sketch is the simplified version
//! of a protocol that a textbook gives.

use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, Label, Purpose};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;

use super::instances::{self, REASONS};
use super::parameters::{Parameters, Which};
use super::{paxos, raft, two_phase_commit};
use crate::presentation::{self, Group, Titles};

/// The models of the simplified versions of protocols that textbooks give.
#[derive(Clone, Copy, Debug)]
pub struct SketchesFamily;

impl Family for SketchesFamily {
    type Parameters = Parameters;
    const NAME: &'static str = "sketches";
    const SUMMARY: &'static str = "flawed textbook versions of 2PC, Raft and Paxos";

    fn instances() -> Vec<Instance<Parameters>> {
        instances::all()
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

    fn describe(parameters: &Parameters, _: Purpose, label: &mut Label) {
        label.bounds = parameters.bounds();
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
        presentation::new(&TITLES, &flags, first)
    }
}
