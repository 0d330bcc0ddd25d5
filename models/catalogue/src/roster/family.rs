//! Declares how the roster model is built, checked and presented.

use quorate::raft::{self, Published};
use quorate::roster::{Rules, Standard};
use quorate_checker::check::{AnyModel, shown_model};
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::{Headline, Presentation};
use serde_json::{Value, json};

use super::mutants;
use super::parameters::{Parameters, bounds};
use super::properties::{self, NO_WRITE_LOST, claimed};
use super::shown::InWords;
use super::world::Cluster;
use crate::entry::summaries;
use crate::instances::Instances;
use crate::presentation::{self, Bounds, Group, HasBounds, Sizes, Titles, count};

static INSTANCES: Instances<Parameters> = Instances::of(include_str!("instances.txt"));

/// Declares the `roster` model, in which operators change the membership of a running cluster.
#[derive(Clone, Copy, Debug)]
pub struct RosterEntry;

impl Family for RosterEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "roster";
    const SUMMARY: &'static str = "Raft's members as nodes keep them: operators, addresses, disks";

    fn instances() -> Vec<Instance<Parameters>> {
        INSTANCES.all()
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
        let mut shown =
            presentation::new::<Self>(&TITLES, &flags, "add replace remove-leader wiped-member");
        let headline = Headline::holds(NO_WRITE_LOST, "operators lose no write");
        shown.headlines = vec![headline.with_bounds_of("wiped-member-forced")];
        shown
    }
}

impl HasBounds for RosterEntry {
    fn bounds(parameters: &Value) -> Bounds {
        let before = parameters["before"].as_str().unwrap_or_default();
        let added = before.split(',').filter(|it| *it == "add").count() as u64;
        let nodes = json!({ "nodes": parameters["nodes"].as_u64().map(|it| it + added) });
        let sizes = Sizes::of(parameters)
            .briefly(count(&nodes, "nodes", "node"))
            .briefly((parameters["wipes"] != "none").then(|| "a wiped disk".to_owned()))
            .briefly(count(parameters, "crashes", "crash"))
            .briefly(count(parameters, "drops", "loss"));
        Bounds {
            full: bounds(parameters),
            ..sizes.only()
        }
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
