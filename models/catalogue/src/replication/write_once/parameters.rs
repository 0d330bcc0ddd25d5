//! The parameters of a model of registers that are written once.

use clap::Args;
use quorate::paxos::Rules;
use quorate::protocol::Protocol;
use serde::Serialize;

use super::super::family::ModelParameters;
use super::super::objects::Objects;
use super::super::scenario::Scenario;
use super::super::{Key, Value};
use super::Registers;
use crate::presentation::Bounds;

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Number of nodes; each is a proposer, acceptor and learner
    #[arg(long, value_name = "COUNT")]
    pub nodes: u16,
    #[serde(flatten)]
    /// The clients and the faults.
    #[command(flatten)]
    pub scenario: Scenario,
}

impl Default for Parameters {
    /// 3 nodes, one ballot per proposer and few clients to limit the state space.
    fn default() -> Self {
        Self {
            nodes: 3,
            scenario: Scenario::of_consensus(1),
        }
    }
}

impl Parameters {
    /// Builds the protocol. `rules` selects correct Paxos or a mutant. The parameters must be
    /// valid.
    pub fn protocol(&self, rules: &'static dyn Rules) -> Registers {
        Registers::with_rules(self.nodes.into(), rules).expect("valid parameters")
    }
}

impl ModelParameters for Parameters {
    const HAS_ELECTIONS: bool = true;

    fn validate(&self) -> Result<(), String> {
        let registers = quorate::registers::Registers::<Key, Value>::new(self.nodes.into());
        let registers = registers.map_err(|error| error.to_string())?;
        self.scenario
            .validate(Objects::WriteOnceRegisters, registers.processes())
    }

    fn bounds(&self) -> String {
        let protocol = Bounds::default()
            .count(self.nodes, "node")
            .count(self.scenario.terms, "round");
        self.scenario.bounds_after(protocol)
    }

    fn scenario(&self) -> &Scenario {
        &self.scenario
    }
}
