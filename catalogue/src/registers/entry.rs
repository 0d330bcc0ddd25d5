//! Declares how the model of write-once registers is built, checked and presented.

use quorate_checker::entry::MutantSummary;
use quorate_checker::explorer::About;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use serde_json::Value;

use super::mutants::MUTANTS;
use super::parameters::{INSTANCES, Parameters};
use super::{LINEARIZABLE, model, protocol};
use crate::declaration::{All, Built, Declaration, features};
use crate::entry::{find, in_system, summaries};
use crate::instances::{Instances, NothingAdded};
use crate::mutant::Mutated;
use crate::presentation::{self, Bounds, Group, Play, Sizes, TERMS, Titles};

/// Declares the model of write-once registers.
#[derive(Clone, Copy, Debug)]
pub struct RegistersEntry;

impl Declaration for RegistersEntry {
    type Parameters = Parameters;
    type Added = NothingAdded;
    const NAME: &'static str = "registers";
    const SUMMARY: &'static str = "write-once registers on Paxos";
    const INSTANCES: &'static Instances<Parameters> = &INSTANCES;
    const FEATURES: &'static str = features!();
    const COMBINATIONS: &'static str = include_str!("combinations.txt");

    fn validate(parameters: &All<Self>) -> Result<(), String> {
        parameters.released.validate()
    }

    fn model(parameters: All<Self>, mutant: Option<&str>) -> Built {
        let mutant = mutant.map(|name| find(name, MUTANTS));
        Ok(in_system(move || match mutant {
            Some(mutant) => model(&parameters, mutant.protocol(&parameters)),
            None => model(&parameters, Mutated::of(protocol(&parameters))),
        }))
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, MUTANTS)
    }

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[super::TITLES]);
        let flags = [
            (Group::Main, "nodes writers readers rounds crashes"),
            (Group::Clients, "asks-again"),
            (Group::Protocol, "decisions reads-again"),
        ];
        let mut shown = presentation::new(&TITLES, &flags, "default read read-crash");
        let headline = Headline::holds(LINEARIZABLE, "linearizable on Paxos");
        shown.headlines = vec![headline.with_bounds_of("read-crash")];
        shown
    }

    fn bounds(parameters: &Value) -> Bounds {
        Sizes::of(parameters)
            .main("nodes", "node")
            .other("writers", "writer")
            .other("readers", "reader")
            .other("rounds", "round")
            .bounds()
    }

    fn free_play(_: &About, parameters: &Value) -> FreePlay {
        let play = Play {
            processes: Play::sum(parameters, &["nodes"]),
            fixed: format!("--rounds {TERMS}"),
            defaults: String::new(),
            limits: "The register is written once, and each client makes one request.".into(),
        };
        play.in_environment(parameters)
    }
}
