//! Declares how the model of write-once registers is built, checked and presented.

use quorate_checker::check::AnyModel;
use quorate_checker::entry::Family;
use quorate_checker::explorer::About;
use quorate_checker::features::Features;
use quorate_checker::presentation::{FreePlay, Headline, Presentation};
use quorate_system::entry::in_system;
use serde_json::Value;

use super::mutants::MUTANTS;
use super::parameters::{INSTANCES, Parameters};
use super::{LINEARIZABLE, model, protocol};
use crate::entry::{features, instances_and_mutants, right_or_wrong};
use crate::presentation::{self, Bounds, Described, Group, Play, Sizes, TERMS, Titles};

/// Declares the model of write-once registers.
#[derive(Clone, Copy, Debug)]
pub struct RegistersEntry;

impl Family for RegistersEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "registers";
    const SUMMARY: &'static str = "write-once registers on Paxos";
    const FEATURES: Option<&'static dyn Features> = features!();

    instances_and_mutants!();

    fn presentation() -> Presentation {
        static TITLES: Titles = Titles::of(&[super::TITLES]);
        let flags = [
            (Group::Main, "nodes writers readers rounds crashes"),
            (Group::Clients, "asks-again"),
            (Group::Protocol, "decisions reads-again"),
        ];
        let mut shown = presentation::new::<Self>(&TITLES, &flags, "default read read-crash");
        let headline = Headline::holds(LINEARIZABLE, "linearizable on Paxos");
        shown.headlines = vec![headline.with_bounds_of("read-crash")];
        shown
    }
}

impl Described for RegistersEntry {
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

/// Builds the model from valid parameters, with the bug `mutant` if one is given.
fn build(parameters: Parameters, mutant: Option<&str>) -> Box<dyn AnyModel> {
    let own = parameters.clone();
    let registers = right_or_wrong(mutant, MUTANTS, move |_| protocol(&own));
    in_system(move || model(&parameters, registers()))
}
