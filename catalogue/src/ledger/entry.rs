//! Declares how the ledger model is built, checked and presented.

use quorate::ledger::Ledger;
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_checker::Claimed;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::explorer::About;
use quorate_checker::features::Features;
use quorate_checker::instances::Instance;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use quorate_system::entry::in_system;
use quorate_system::mutant::Mutated;
use quorate_system::refinement::refine;
use serde_json::Value;

use super::abstraction::LedgerMapping;
use super::mutants::MUTANTS;
use super::parameters::{Commitment, INSTANCES, Parameters, SHARDS};
use super::{ATOMIC, Checked, Model, clients, goals, model};
use crate::entry::{features, right_or_wrong, summaries};
use crate::presentation::{self, Bounds, Described, Group, Play, Sizes, Titles};
use crate::refinable::settles::SETTLES;

/// Declares the ledger model for the command line and the Explorer.
#[derive(Clone, Copy, Debug)]
pub struct LedgerEntry;

impl Family for LedgerEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "ledger";
    const SUMMARY: &'static str = "sharded accounts on two-phase or three-phase commit";
    const FEATURES: Option<&'static dyn Features> = features!();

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
        summaries(Self::NAME, MUTANTS)
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        build(parameters.clone(), Some(name))
    }

    fn liveness_assumptions(_: &Parameters) -> Vec<String> {
        vec![SETTLES.to_owned()]
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[super::TITLES]);
        let flags = [
            (Group::Main, "commitment transfers reads crashes timers"),
            (Group::Clients, "subsets"),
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

impl Described for LedgerEntry {
    fn bounds(parameters: &Value) -> Bounds {
        let protocol = parameters["commitment"].as_str();
        Sizes::of(parameters)
            .briefly(Some(format!("{SHARDS} shards")))
            .other("transfers", "transfer")
            .note(protocol.map(|it| format!("{SHARDS} shards on {it}")))
            .bounds()
    }

    fn free_play(_: &About, parameters: &Value) -> FreePlay {
        let play = Play {
            fixed: "--transfers 2".into(),
            limits: "The clients make 2 transfers.".into(),
            ..Play::default()
        };
        play.in_environment(parameters)
    }
}

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Result<Box<dyn AnyModel>, UsageError> {
    if parameters.commitment == Commitment::ThreePhaseCommit {
        if mutant.is_some() {
            let why = "the ledger's mutants require --commitment two-phase-commit";
            return Err(UsageError(why.into()));
        }
        let ledger = || Ledger::new(ThreePhaseCommit::new(SHARDS).expect("there are shards"));
        return Ok(in_system(move || {
            claimed(&parameters, Mutated::of(ledger()))
        }));
    }
    let ledger = right_or_wrong(mutant, MUTANTS, |_| {
        Ledger::new(TwoPhaseCommit::new(SHARDS).expect("there are shards"))
    });
    Ok(in_system(move || {
        let mut checked = claimed(&parameters, ledger());
        if parameters.refinement.refinement {
            refine(&mut checked, Box::new(LedgerMapping::new(&parameters)));
        }
        checked
    }))
}

/// Builds the model and its properties.
///
/// Even the correct ledger is wrapped in `Mutated`. It then has the same type as its mutants, so
/// the generic code is not compiled a second time for them.
fn claimed<P: Checked>(
    parameters: &Parameters,
    ledger: Mutated<Ledger<P>>,
) -> Claimed<Model<Mutated<Ledger<P>>>> {
    let mut clients = clients(parameters, &ledger.protocol);
    if parameters.subsets {
        clients.transfers[1].retain(|change| change.account == "b");
    }
    let mut checked = model(parameters, clients, ledger);
    parameters.settles.apply(&mut checked, goals);
    checked
}
