//! Gives the model of the driver to the command line and the Explorer.

use clap::Args;
use quorate_checker::ModelCheck;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, Label, MutantSummary, Purpose, UsageError};
use quorate_checker::instances::{DEFAULT, Instance, Sentence};
use quorate_checker::presentation::Presentation;
use serde::Serialize;

use super::DriverModel;
use super::contract::Clause;
use super::recorder::Bug;
use crate::family::words::counted;

/// The size of the model.
#[derive(Args, Clone, Debug, Serialize)]
pub struct Parameters {
    /// Records, messages, outputs, reports and timers that the process requests
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u8).range(1..=16))]
    effects: u8,
}

struct Mutant {
    name: &'static str,
    summary: &'static str,
    breaks: Clause,
    bug: Bug,
}

const MUTANTS: [Mutant; 4] = [
    Mutant {
        name: "looks-at-the-newest-record",
        summary: "a message does not wait if a lazy record follows the forced one",
        breaks: Clause::Waits,
        bug: Bug::LooksAtNewestRecord,
    },
    Mutant {
        name: "forces-lazy-records",
        summary: "a message waits for a lazy record",
        breaks: Clause::Prompt,
        bug: Bug::ForcesLazyRecords,
    },
    Mutant {
        name: "repeats-outputs",
        summary: "each output is emitted twice",
        breaks: Clause::Once,
        bug: Bug::RepeatsOutputs,
    },
    Mutant {
        name: "drops-lazy-records",
        summary: "a lazy record never reaches the disk",
        breaks: Clause::Syncs,
        bug: Bug::DropsLazyRecords,
    },
];

/// The model of the driver that all protocols share.
#[derive(Clone, Copy, Debug)]
pub struct DriverFamily;

impl Family for DriverFamily {
    type Parameters = Parameters;
    const NAME: &'static str = "driver";
    const SUMMARY: &'static str = "the queue in which messages wait for the disk";

    fn instances() -> Vec<Instance<Parameters>> {
        let purpose = "any five effects, with syncs and crashes at any moment";
        let sentence = "a message waits for each earlier forced record, and no longer.";
        vec![
            Instance::new(DEFAULT, purpose, Parameters { effects: 5 })
                .taking(0.3)
                .showing(Sentence::safety(sentence)),
        ]
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        build(parameters, None)
    }

    fn mutants() -> Vec<MutantSummary> {
        let summary = |mutant: &Mutant| MutantSummary {
            model: Self::NAME,
            mutant: mutant.name,
            summary: mutant.summary,
            breaks: mutant.breaks.name(),
            instance: DEFAULT,
        };
        MUTANTS.iter().map(summary).collect()
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        let mutant = MUTANTS.iter().find(|it| it.name == name);
        Ok(build(parameters, mutant.map(|it| it.bug)))
    }

    fn presentation() -> Presentation {
        crate::family::presentation("The driver", " that runs each protocol, with any 5 effects")
    }

    fn describe(parameters: &Parameters, _: Purpose, label: &mut Label) {
        label.bounds = counted(parameters.effects, "effect");
    }
}

fn build(parameters: &Parameters, bug: Option<Bug>) -> Box<dyn AnyModel> {
    let effects = parameters.effects;
    Box::new(ModelCheck::new(DriverModel { effects, bug }))
}
