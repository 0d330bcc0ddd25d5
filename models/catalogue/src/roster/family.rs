//! Declares how the roster model is built, checked and presented.

use quorate::raft::{self, Published};
use quorate::roster::{Rules, Standard};
use quorate_actors::mutants::summaries;
use quorate_checker::check::{AnyModel, shown_model};
use quorate_checker::entry::{Family, Label, MutantSummary, Purpose, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;

use super::parameters::Parameters;
use super::properties::{self, claimed};
use super::view::InWords;
use super::world::Cluster;
use super::{instances, mutants};
use crate::presentation::{self, Group, Titles};

/// Declares the `roster` model, in which operators change the membership of a running cluster.
#[derive(Clone, Copy, Debug)]
pub struct RosterFamily;

impl Family for RosterFamily {
    type Parameters = Parameters;
    const NAME: &'static str = "roster";
    const SUMMARY: &'static str = "Raft's members as nodes keep them: operators, addresses, disks";

    fn instances() -> Vec<Instance<Parameters>> {
        instances::all()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.scenario().map(drop)
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        build(parameters.clone(), None)
    }

    fn mutants() -> Vec<MutantSummary> {
        let mut all = summaries(Self::NAME, &mutants::of_roster());
        all.extend(summaries(Self::NAME, &mutants::of_raft()));
        all
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(build(parameters.clone(), Some(name)))
    }

    fn describe(parameters: &Parameters, _: Purpose, label: &mut Label) {
        label.bounds = parameters.bounds();
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[properties::TITLES]);
        let flags = [
            (Group::Main, "nodes operators commands crashes drops"),
            (Group::Processes, "before down joins"),
            (Group::Clients, "client-roster"),
            (Group::Protocol, "snapshots slow roster-file"),
            (
                Group::Faults,
                "recovery returns wipes isolated forced relocates",
            ),
        ];
        presentation::new(&TITLES, &flags, "add replace remove-leader wiped-member")
    }
}

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Box<dyn AnyModel> {
    let is_chosen = |name| Some(name) == mutant;
    let of_raft = mutants::of_raft().into_iter().find(|it| is_chosen(it.name));
    let raft_rules: &dyn raft::Rules = of_raft.map_or(&Published, |it| it.code.rules);
    let of_roster = mutants::of_roster()
        .into_iter()
        .find(|it| is_chosen(it.name));
    let rules: &dyn Rules = of_roster.map_or(&Standard, |it| it.code.rules);
    let build = move || claimed(Cluster::new(&parameters, raft_rules, rules));
    shown_model(build, InWords)
}
