//! Declares how the ledger model is built, checked and presented.

use quorate::ledger::Ledger;
use quorate::mutant::Mutated;
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::{Headline, Presentation};
use serde_json::Value;

use super::mutants;
use super::names::{self, ATOMIC};
use super::parameters::{Commitment, INSTANCES, Parameters, SHARDS};
use super::{check, check_refinement};
use crate::entry::{code, summaries};
use crate::presentation::{self, Bounds, Group, HasBounds, Sizes, Titles};
use crate::refinement;

/// Declares the ledger model for the command line and the Explorer.
#[derive(Clone, Copy, Debug)]
pub struct LedgerEntry;

impl Family for LedgerEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "ledger";
    const SUMMARY: &'static str = "sharded accounts on two-phase or three-phase commit";

    fn instances() -> Vec<Instance<Parameters>> {
        INSTANCES.all()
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

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[names::TITLES, refinement::TITLES]);
        let flags = [
            (Group::Main, "commitment transfers reads restarts timers"),
            (Group::Clients, "subsets successive"),
            (Group::Faults, "lost-writes"),
            (Group::Checking, "refinement"),
        ];
        let mut shown =
            presentation::new::<Self>(&TITLES, &flags, "default two-transfers asynchronous");
        shown.headlines = vec![Headline::holds_in(
            ATOMIC,
            "default",
            "transfers are atomic",
        )];
        shown
    }
}

impl HasBounds for LedgerEntry {
    fn bounds(parameters: &Value) -> Bounds {
        let protocol = parameters["commitment"].as_str();
        Sizes::of(parameters)
            .briefly(Some(format!("{SHARDS} shards")))
            .other("transfers", "transfer")
            .note(protocol.map(|it| format!("{SHARDS} shards on {it}")))
            .main_when("restarts", true, "restarts")
            .main_when("restarts", false, "no crash")
            .main_when("timers", "accurate", "synchrony")
            .only()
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
