//! The roster model on the command line.

use quorate::raft::{self, Published};
use quorate::roster::{Rules, Standard};
use quorate_checker::check::{AnyModel, shown_model};
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::instances::{Instance, read_instances};
use quorate_checker::presentation::Presentation;

use super::mutants::{self, Bug};
use super::parameters::Parameters;
use super::properties::claimed;
use super::shown::InWords;
use super::world::Cluster;

/// The models of a cluster whose operators change its members.
#[derive(Clone, Copy, Debug)]
pub struct RosterEntry;

fn of(
    parameters: &Parameters,
    raft_rules: &'static dyn raft::Rules,
    rules: &'static dyn Rules,
) -> Box<dyn AnyModel> {
    let parameters = parameters.clone();
    shown_model(
        move || claimed(Cluster::new(&parameters, raft_rules, rules)),
        InWords,
    )
}

impl Family for RosterEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "roster";
    const SUMMARY: &'static str = "Raft's members as nodes keep them: operators, addresses, disks";

    fn presentation() -> Presentation {
        crate::presentation::roster()
    }

    fn instances() -> Vec<Instance<Parameters>> {
        read_instances(include_str!("instances.txt"))
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.scenario().map(drop)
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        of(parameters, &Published, &Standard)
    }

    fn mutants() -> Vec<MutantSummary> {
        mutants::summaries(Self::NAME)
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(match mutants::bug(name) {
            Bug::Rule(_, rules) => of(parameters, &Published, rules),
            Bug::RaftRule(_, rules) => of(parameters, rules, &Standard),
        })
    }
}
