//! Write-once registers on Paxos, with one operation for each client.
//!
//! This is the actor model of `replication::write_once`
//! at larger sizes. It checks only safety: the registers are linearizable, and no two nodes learn
//! different values.

use quorate::paxos::{self, Published};
use quorate::registers::Message;
use quorate_actors::mutants::Code;
use quorate_checker::check::AnyModel;

use crate::replication::model::safety_only;
use crate::replication::write_once::Registers;

mod family;
pub mod instances;
pub(crate) mod mutants;
pub mod parameters;
pub(crate) mod view;

pub(crate) use family::RegistersFamily;
use parameters::Parameters;

pub(crate) const LINEARIZABLE: &str = "linearizable";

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
