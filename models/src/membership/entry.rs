//! Membership changes on the command line.

use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;

use super::model;
use super::mutants::{Bug, MUTANTS};
use super::parameters::{Parameters, instances};
use crate::entry::{in_system, liveness_choices, mutant, summaries};
use crate::framework::Framework;

/// The models of Raft's membership changes.
#[derive(Clone, Copy, Debug)]
pub struct MembershipEntry;

fn of(parameters: Parameters, bug: Option<Bug>) -> Box<dyn AnyModel> {
    in_system(move || model(&parameters, bug))
}

impl Family for MembershipEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "membership";
    const SUMMARY: &'static str = "Raft's membership changes: joint consensus with learners";
    const FEATURES: &'static str = concat!(
        include_str!("../environment.txt"),
        include_str!("features.txt")
    );
    const COMBINATIONS: &'static str = include_str!("combinations.txt");
    const TOURS: &'static str = include_str!("tours.txt");
    const SWARM: &'static str = include_str!("swarm.txt");

    fn presentation() -> Presentation {
        crate::presentation::membership()
    }

    fn instances() -> Vec<Instance<Parameters>> {
        instances()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.validate()
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        of(parameters.clone(), None)
    }

    fn liveness_assumptions(parameters: &Parameters) -> Vec<String> {
        liveness_choices(
            &parameters.environment,
            false,
            "--terms-left 5 --heartbeats true",
        )
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, MUTANTS)
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        let mutant = mutant(name, MUTANTS, Framework::System)?;
        Ok(of(parameters.clone(), Some(mutant.bug)))
    }
}
