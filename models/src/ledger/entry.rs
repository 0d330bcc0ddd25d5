//! A ledger on the command line.

use std::sync::LazyLock;

use quorate::ledger::Ledger;
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_checker::Claimed;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::instances::{Instance, read_instances};
use quorate_checker::presentation::Presentation;

use super::abstraction::LedgerMapping;
use super::mutants::MUTANTS;
use super::parameters::{Added, Commitment, Parameters, SHARDS, instances};
use super::{Checked, Model, clients, model};
use crate::entry::{in_system, mutant, summaries};
use crate::framework::Framework;
use crate::mutant::Mutated;
use crate::refinable::{HasAbstraction, Refinable};
use crate::system::refinement::refine;

/// The models of a ledger.
#[derive(Clone, Copy, Debug)]
pub struct LedgerEntry;

fn two_phase_commit() -> Ledger<TwoPhaseCommit> {
    Ledger::new(TwoPhaseCommit::new(SHARDS).expect("there are shards"))
}

fn three_phase_commit() -> Ledger<ThreePhaseCommit> {
    Ledger::new(ThreePhaseCommit::new(SHARDS).expect("there are shards"))
}

/// The published ledger has the type of its mutants, so generic code is compiled once for both.
fn claimed<P: Checked>(
    parameters: &Refinable<LedgerEntry>,
    ledger: Mutated<Ledger<P>>,
) -> Claimed<Model<Mutated<Ledger<P>>>> {
    let mut clients = clients(parameters, &ledger.protocol);
    if parameters.added.subsets {
        clients.transfers[1].retain(|change| change.account == "b");
    }
    model(parameters, clients, ledger)
}

fn on_two_phase_commit(
    parameters: Refinable<LedgerEntry>,
    ledger: impl Fn() -> Mutated<Ledger<TwoPhaseCommit>> + 'static,
) -> Box<dyn AnyModel> {
    in_system(move || {
        let mut checked = claimed(&parameters, ledger());
        if parameters.added.refinement.refinement {
            refine(&mut checked, Box::new(LedgerMapping::new(&parameters)));
        }
        checked
    })
}

impl Family for LedgerEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "ledger";
    const SUMMARY: &'static str = "sharded accounts on two-phase or three-phase commit";
    const FEATURES: &'static str = concat!(
        include_str!("../environment.txt"),
        include_str!("features.txt")
    );
    const COMBINATIONS: &'static str = include_str!("combinations.txt");

    fn presentation() -> Presentation {
        crate::presentation::ledger()
    }

    fn instances() -> Vec<Instance<Parameters>> {
        instances()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.validate()
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        Self::refined_model(parameters.clone().into())
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, MUTANTS)
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Self::refined_mutant(parameters.clone().into(), name)
    }
}

impl HasAbstraction for LedgerEntry {
    type Added = Added;
    const REFINED_FEATURES: &'static str = concat!(
        include_str!("../environment.txt"),
        include_str!("features.txt"),
        include_str!("added.txt")
    );

    fn refined_instances() -> Vec<Instance<Refinable<Self>>> {
        static INSTANCES: LazyLock<Vec<Instance<Refinable<LedgerEntry>>>> =
            LazyLock::new(|| read_instances(include_str!("refinement.txt")));
        INSTANCES.clone()
    }

    fn validate_added(parameters: &Refinable<Self>) -> Result<(), String> {
        if parameters.added.subsets && parameters.transfers < 2 {
            return Err("--subsets needs --transfers 2".into());
        }
        let is_refined = parameters.added.refinement.refinement;
        if is_refined && parameters.commitment != Commitment::TwoPhaseCommit {
            let reason = "three-phase commit has no abstract protocol";
            return Err(format!(
                "--refinement needs --commitment two-phase-commit: {reason}"
            ));
        }
        Ok(())
    }

    fn refined_model(parameters: Refinable<Self>) -> Box<dyn AnyModel> {
        match parameters.commitment {
            Commitment::TwoPhaseCommit => {
                on_two_phase_commit(parameters, || Mutated::of(two_phase_commit()))
            }
            Commitment::ThreePhaseCommit => {
                in_system(move || claimed(&parameters, Mutated::of(three_phase_commit())))
            }
        }
    }

    fn refined_mutant(
        parameters: Refinable<Self>,
        name: &str,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        if parameters.commitment != Commitment::TwoPhaseCommit {
            return Err(UsageError(
                "the ledger's mutants require --commitment two-phase-commit".into(),
            ));
        }
        let mutant = mutant(name, MUTANTS, Framework::System)?;
        let ledger = || mutant.bug.put_into(|_| two_phase_commit());
        Ok(on_two_phase_commit(parameters, ledger))
    }
}
