//! Declares how the roster model is built, checked and presented.

use quorate::raft::{self, Published};
use quorate::roster::{Rules, Standard};
use quorate_checker::check::{AnyModel, shown_model};
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::explorer::About;
use quorate_checker::instances::Instance;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use serde_json::{Value, json};

use super::mutants::{self, Bug};
use super::parameters::{Parameters, bounds};
use super::properties::{self, NO_WRITE_LOST, claimed};
use super::shown::InWords;
use super::world::Cluster;
use crate::instances::Instances;
use crate::presentation::{self, Bounds, Described, Group, Sizes, Titles, count};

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
        mutants::summaries(Self::NAME)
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
            (Group::Faults, "returns wipes isolated forced relocates"),
        ];
        let mut shown =
            presentation::new::<Self>(&TITLES, &flags, "add replace remove-leader wiped-member");
        let headline = Headline::holds(NO_WRITE_LOST, "operators lose no write");
        shown.headlines = vec![headline.with_bounds_of("wiped-member-forced")];
        shown
    }
}

impl Described for RosterEntry {
    fn bounds(parameters: &Value) -> Bounds {
        let before = parameters["before"].as_str().unwrap_or_default();
        let added = before.split(',').filter(|it| *it == "add").count() as u64;
        let nodes = json!({ "nodes": parameters["nodes"].as_u64().map(|it| it + added) });
        let sizes = Sizes::of(parameters)
            .briefly(count(&nodes, "nodes", "node"))
            .briefly((parameters["wipes"] != "none").then(|| "a wiped disk".to_owned()));
        Bounds {
            full: bounds(parameters),
            ..sizes.bounds()
        }
    }

    fn free_play(_: &About, _: &Value) -> FreePlay {
        let mut play = FreePlay::default();
        // This model adds up crashes and drops in a `u8`, so their limits must total less than 256.
        play.fixed = "--commands 6 --crashes 120 --drops 120 --recovery true".into();
        play.limits = "The client makes 6 writes, and the operators make the changes in \
                       --operators. Nodes crash up to 120 times, connections break up to 120 \
                       times, and the network does not partition."
            .into();
        play
    }
}

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Box<dyn AnyModel> {
    let (raft_rules, rules): (&dyn raft::Rules, &dyn Rules) = match mutant.map(mutants::bug) {
        None => (&Published, &Standard),
        Some(Bug::Rule(_, rules)) => (&Published, rules),
        Some(Bug::RaftRule(_, rules)) => (rules, &Standard),
    };
    let build = move || claimed(Cluster::new(&parameters, raft_rules, rules));
    shown_model(build, InWords)
}
