//! The sketches on the command line.

use quorate_checker::check::AnyModel;
use quorate_checker::entry::Family;
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;

use super::instances::instances;
use super::parameters::{Parameters, Which};
use super::{paxos, raft, two_phase_commit};
use crate::entry::in_system;

/// The models of the sketches.
#[derive(Clone, Copy, Debug)]
pub struct SketchesEntry;

impl Family for SketchesEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "sketches";
    const SUMMARY: &'static str = "flawed textbook versions of 2PC, Raft and Paxos";

    fn presentation() -> Presentation {
        crate::presentation::sketches()
    }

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
}
