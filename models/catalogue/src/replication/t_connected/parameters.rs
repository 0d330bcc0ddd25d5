//! The parameters of a model of t-connected registers.

use std::num::NonZeroU16;

use clap::Args;
use quorate::protocol::Protocol;
use quorate::replication::t_connected::{Rules, TConnected};
use serde::Serialize;

use super::super::family::ModelParameters;
use super::super::objects::Objects;
use super::super::scenario::Scenario;
use super::Registers;
use crate::presentation::Bounds;

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Number of processes; process 0 is the central node
    #[arg(long, value_name = "COUNT")]
    pub processes: NonZeroU16,
    #[serde(flatten)]
    /// The clients and the faults.
    #[command(flatten)]
    pub scenario: Scenario,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            processes: const { NonZeroU16::new(3).expect("it is 3") },
            scenario: Scenario::default(),
        }
    }
}

impl Parameters {
    /// Builds the protocol with the given rules.
    pub(crate) fn protocol(&self, rules: &'static dyn Rules) -> Registers {
        TConnected::with_rules(self.processes, rules)
    }
}

impl ModelParameters for Parameters {
    fn validate(&self) -> Result<(), String> {
        let protocol = TConnected::<char, u8>::new(self.processes);
        self.scenario
            .validate(Objects::Registers, protocol.processes())
    }

    fn bounds(&self) -> String {
        let protocol = Bounds::default().count(self.processes.get(), "process");
        self.scenario.bounds_after(protocol)
    }

    fn scenario(&self) -> &Scenario {
        &self.scenario
    }
}
