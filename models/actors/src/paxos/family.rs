//! Gives the model of Paxos to the command line and the Explorer.

use clap::Command;
use quorate::paxos::Rules;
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

use super::{LEARNED, Paxos, Size, features, instances, mutants};

type Parameters = family::Parameters<Size>;

const NOTATION: &str = "b2.0 is the ballot of proposer 0 in round 2";

const EXAMPLES: Examples = Examples {
    small: "--acceptors 2",
    mutant: "keeps-own-value",
    further: "--quorums 2,1",
    further_fails: true,
};

/// The models of single-decree Paxos.
#[derive(Clone, Copy, Debug)]
pub struct PaxosFamily;

impl Family for PaxosFamily {
    type Parameters = Parameters;
    const NAME: &'static str = "paxos";
    const SUMMARY: &'static str = "single-decree consensus";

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
        family::presentation("Paxos", ", with 3 acceptors and 2 proposers")
    }

    fn describe(parameters: &Parameters, _: Purpose, label: &mut Label) {
        parameters.describe(label, NOTATION, super::assertions(parameters.size()));
    }

    fn offered_flags(purpose: Purpose, command: Command) -> Command {
        let common = ["proposers", "acceptors", "quorums", "ballots"];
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

fn build(parameters: &Parameters, code: Code<Paxos, dyn Rules>) -> Box<dyn AnyModel> {
    let size = parameters.size();
    let mut check = super::check(size, parameters.demanding(code, &features::all()));
    let Some(sync) = parameters.sampled_sync() else {
        return Box::new(check);
    };
    // This goal is false only after particular faults. A sample without those would be undecided.
    if super::can_lose_all_proposers(size) {
        check = check.skip([LEARNED]);
    }
    with_delays(check, sync)
}

impl Spawn for PaxosFamily {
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
