//! Declares how the ledger model is built, checked and presented.

use quorate::ledger::Ledger;
use quorate::mutant::Mutated;
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_actors::mutants::{code, summaries};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, Label, MutantSummary, Purpose, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;

use super::parameters::{Commitment, Parameters, SHARDS};
use super::{check, check_refinement, instances, mutants};
use crate::presentation::{self, Group, Titles};
use crate::refinement;

/// Declares the ledger model for the command line and the Explorer.
#[derive(Clone, Copy, Debug)]
pub struct LedgerFamily;

impl Family for LedgerFamily {
    type Parameters = Parameters;
    const NAME: &'static str = "ledger";
    const SUMMARY: &'static str = "sharded accounts on two-phase or three-phase commit";

    fn instances() -> Vec<Instance<Parameters>> {
        instances::all()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.validate()
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        build(parameters.clone(), None).expect("only a mutant can be refused")
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, &mutants::all())
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        build(parameters.clone(), Some(name))
    }

    fn describe(parameters: &Parameters, _: Purpose, label: &mut Label) {
        label.bounds = parameters.bounds();
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[super::TITLES, refinement::TITLES]);
        let flags = [
            (Group::Main, "commitment transfers reads restarts timers"),
            (Group::Clients, "subsets successive"),
            (Group::Faults, "lost-writes"),
            (Group::Checking, "refinement"),
        ];
        presentation::new(&TITLES, &flags, "default two-transfers asynchronous")
    }
}

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Result<Box<dyn AnyModel>, UsageError> {
    if parameters.commitment == Commitment::ThreePhaseCommit {
        if mutant.is_some() {
            let why = "the ledger's mutants require --commitment two-phase-commit";
            return Err(UsageError(why.into()));
        }
        let ledger = Ledger::new(ThreePhaseCommit::new(SHARDS).expect("there are shards"));
        return Ok(check(&parameters, &Mutated::of(ledger)));
    }
    let ledger = Ledger::new(TwoPhaseCommit::new(SHARDS).expect("there are shards"));
    let ledger = code(mutants::all(), mutant)?.injected(ledger);
    Ok(match parameters.refinement {
        true => check_refinement(&parameters, ledger),
        false => check(&parameters, &ledger),
    })
}
