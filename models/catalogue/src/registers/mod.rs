//! Write-once registers on Paxos, with one operation for each client.
//!
//! This is the actor model of `replication::write_once`
//! at larger sizes. It checks only safety: the registers are linearizable, and no two nodes learn
//! different values.

use quorate::paxos::{self, Published};
use quorate::registers::Message;
use quorate_actors::mutants::Code;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::{Headline, Presentation};
use serde_json::Value;

use crate::entry::{code, summaries};
use crate::presentation::{self, Bounds, Group, HasBounds, Sizes, Titles};
use crate::replication::model::safety_only;
use crate::replication::presented::TITLES;
use crate::replication::write_once::Registers;

pub(crate) mod mutants;
pub mod parameters;
pub(crate) mod shown;

use parameters::{INSTANCES, Parameters};

pub(crate) const LINEARIZABLE: &str = "linearizable";

/// Declares the model of write-once registers.
#[derive(Clone, Copy, Debug)]
pub struct RegistersEntry;

impl Family for RegistersEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "registers";
    const SUMMARY: &'static str = "write-once registers on Paxos";

    fn instances() -> Vec<Instance<Parameters>> {
        INSTANCES.all()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.validate()
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        build(parameters, &Code::default())
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, &mutants::all())
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(build(parameters, &code(mutants::all(), Some(name))?))
    }

    fn presentation() -> Presentation {
        static SHOWN: Titles = Titles::of(TITLES);
        let flags = [
            (Group::Main, "nodes writers readers rounds restarts"),
            (Group::Clients, "asks-again"),
            (Group::Protocol, "decisions"),
            (Group::Faults, "lost-writes"),
        ];
        let mut shown = presentation::new::<Self>(&SHOWN, &flags, "default read-crash read");
        let headline = Headline::holds(LINEARIZABLE, "linearizable on Paxos");
        shown.headlines = vec![headline.with_bounds_of("read-crash")];
        shown
    }
}

impl HasBounds for RegistersEntry {
    fn bounds(parameters: &Value) -> Bounds {
        Sizes::of(parameters)
            .main("nodes", "node")
            .other("writers", "writer")
            .other("readers", "reader")
            .other("rounds", "round")
            .main_when("restarts", true, "any restarts")
            .main_when("restarts", false, "no crash")
            .when("decisions", false, "every Decision message is lost")
            .only()
    }
}

/// Builds the model from valid parameters.
fn build(parameters: &Parameters, code: &Code<Registers, ()>) -> Box<dyn AnyModel> {
    let nodes = parameters.nodes.into();
    let registers = Registers::with_rules(nodes, &Published).expect("valid parameters");
    let is_lost = match parameters.decisions {
        true => |_: &_| false,
        false => is_about_decision,
    };
    safety_only(&code.injected(registers), &parameters.scenario(), is_lost)
}

fn is_about_decision(message: &Message<char, u8>) -> bool {
    use paxos::Message::{Decision, Inquire};
    matches!(
        message,
        Message::Decree {
            message: Decision { .. } | Inquire,
            ..
        }
    )
}
