//! Gives the model of two-phase commit to the command line and the Explorer.

use clap::Command;
use quorate::two_phase_commit::Rules;
use quorate_actors::family::sampling::with_delays;
use quorate_actors::family::{self, Examples};
use quorate_actors::mutants::{Code, code, summaries};
use quorate_actors::spawn::{Addresses, Cluster, Spawn};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{
    Example, Family, Label, MutantSummary, Purpose, Searches, Selection, UsageError,
};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;

use super::{BLOCKS_WITH_ALL, Size, TwoPhaseCommit, features, instances, mutants};

type Parameters = family::Parameters<Size>;

const NOTATION: &str = "t1.2 is the second transaction since the coordinator's first start";

const EXAMPLES: Examples = Examples {
    small: "--participants 2",
    mutant: "presumes-nothing",
    further: "--participants 2 --engine stateright",
    further_fails: false,
};

/// The models of two-phase commit.
#[derive(Clone, Copy, Debug)]
pub struct TwoPhaseCommitFamily;

impl Family for TwoPhaseCommitFamily {
    type Parameters = Parameters;
    const NAME: &'static str = "two-phase-commit";
    const SUMMARY: &'static str = "atomic commit with presumed abort";

    fn instances() -> Vec<Instance<Parameters>> {
        instances::ALL.clone()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.given.validate()?;
        parameters.validate(&features::all())
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        build(parameters, parameters.code())
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, &mutants::all())
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(build(parameters, code(mutants::all(), Some(name))?))
    }

    fn presentation() -> Presentation {
        let size = ", with 5 participants and 1 restart of the coordinator";
        let mut presentation = family::presentation("Two-phase commit", size);
        presentation.alias = Some("2pc");
        presentation
    }

    fn describe(parameters: &Parameters, _: Purpose, label: &mut Label) {
        parameters.describe(label, NOTATION, super::assertions());
    }

    fn offered_flags(purpose: Purpose, command: Command) -> Command {
        let common = ["participants", "transactions"];
        family::offered_flags::<Size>(purpose, command, &common)
    }

    fn select(
        instance: Parameters,
        selection: &Selection,
        purpose: Purpose,
    ) -> Result<Parameters, UsageError> {
        instance.select(selection, purpose)
    }

    fn searches(parameters: &Parameters, has_own_engine: bool) -> Searches<Parameters> {
        parameters.searches(has_own_engine)
    }

    fn examples(purpose: Purpose) -> Vec<Example> {
        EXAMPLES.of(purpose)
    }
}

fn build(parameters: &Parameters, code: Code<TwoPhaseCommit, dyn Rules>) -> Box<dyn AnyModel> {
    let size = parameters.size();
    let mut check = super::check(size, parameters.demanding(code, &features::all()));
    let Some(sync) = parameters.sampled_sync() else {
        return Box::new(check);
    };
    // This goal is false only after particular faults. A sample without those would be undecided.
    if size.cooperative {
        check = check.skip([BLOCKS_WITH_ALL]);
    }
    with_delays(check, sync)
}

impl Spawn for TwoPhaseCommitFamily {
    fn cluster(
        parameters: &Parameters,
        mutant: Option<&str>,
        addresses: Addresses<'_>,
    ) -> Result<Cluster, String> {
        parameters.refuse_features()?;
        let code = match mutant {
            Some(_) => code(mutants::all(), mutant).map_err(|error| error.0)?,
            None => parameters.code(),
        };
        let model = super::model(parameters.given, code);
        Cluster::new(&model, &addresses(model.actors.len())?)
    }
}
