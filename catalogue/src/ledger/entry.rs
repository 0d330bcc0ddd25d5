//! Declares how the ledger model is built, checked and presented.

use quorate::ledger::Ledger;
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_checker::Claimed;
use quorate_checker::entry::{MutantSummary, UsageError};
use quorate_checker::explorer::About;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use serde_json::Value;

use super::abstraction::LedgerMapping;
use super::mutants::MUTANTS;
use super::parameters::{Added, Commitment, INSTANCES, Parameters, SHARDS};
use super::{ATOMIC, Checked, Model, clients, goals, model};
use crate::declaration::{All, Built, Declaration, features};
use crate::entry::{in_system, right_or_wrong, summaries};
use crate::framework::Framework;
use crate::instances::Instances;
use crate::mutant::Mutated;
use crate::presentation::{self, Bounds, Group, Play, Sizes, Titles};
use crate::refinable::settles::SETTLES;
use crate::refusal::refuse;
use crate::system::refinement::refine;

/// Declares the ledger model for the command line and the Explorer.
#[derive(Clone, Copy, Debug)]
pub struct LedgerEntry;

impl Declaration for LedgerEntry {
    type Parameters = Parameters;
    type Added = Added;
    const NAME: &'static str = "ledger";
    const SUMMARY: &'static str = "sharded accounts on two-phase or three-phase commit";
    const INSTANCES: &'static Instances<Parameters, Added> = &INSTANCES;
    const FEATURES: &'static str = features!();
    const COMBINATIONS: &'static str = include_str!("combinations.txt");

    fn validate(parameters: &All<Self>) -> Result<(), String> {
        parameters.released.validate()?;
        if parameters.added.subsets && parameters.transfers < 2 {
            refuse!("--subsets needs --transfers 2");
        }
        let is_refined = parameters.added.refinement.refinement;
        if is_refined && parameters.commitment != Commitment::TwoPhaseCommit {
            let reason = "three-phase commit has no abstract protocol";
            refuse!("--refinement needs --commitment two-phase-commit: {reason}");
        }
        let Added {
            refinement,
            settles,
            ..
        } = &parameters.added;
        settles.validate(
            (Framework::System, &parameters.environment),
            refinement,
            &[],
        )
    }

    fn model(parameters: All<Self>, mutant: Option<&str>) -> Built {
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
            if parameters.added.refinement.refinement {
                refine(&mut checked, Box::new(LedgerMapping::new(&parameters)));
            }
            checked
        }))
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, MUTANTS)
    }

    fn liveness_assumptions(_: &All<Self>) -> Vec<String> {
        vec![SETTLES.to_owned()]
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[super::TITLES]);
        let flags = [
            (Group::Main, "commitment transfers reads crashes timers"),
            (Group::Clients, "subsets"),
        ];
        let mut shown = presentation::new(&TITLES, &flags, "default two-transfers asynchronous");
        shown.headlines = vec![Headline::holds_in(
            ATOMIC,
            "default",
            "transfers are atomic",
        )];
        shown
    }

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

/// Builds the model and its properties.
///
/// Even the correct ledger is wrapped in `Mutated`. It then has the same type as its mutants, so
/// the generic code is not compiled a second time for them.
fn claimed<P: Checked>(
    parameters: &All<LedgerEntry>,
    ledger: Mutated<Ledger<P>>,
) -> Claimed<Model<Mutated<Ledger<P>>>> {
    let mut clients = clients(parameters, &ledger.protocol);
    if parameters.added.subsets {
        clients.transfers[1].retain(|change| change.account == "b");
    }
    let mut checked = model(parameters, clients, ledger);
    parameters.added.settles.apply(&mut checked, goals);
    checked
}
