//! The parameters and named instances of the model of state-based CRDTs.

use std::num::NonZeroU16;

use clap::{Args, ValueEnum};
use quorate::replication::state_based::{Counter, DataType, Published, Rules, StateBased};
use serde::Serialize;

use super::super::interface::ModelParameters;
use super::super::object::{Counters, Registers, Sets};
use super::super::scenario::Scenario;
use super::Objects;

/// A data type.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// Counters with increment and decrement (PN-counters).
    Counter,
    /// Last-writer-wins registers.
    Register,
    /// Observed-remove sets: an add wins over a concurrent remove.
    Set,
}

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Number of processes; each replicates all objects
    #[arg(long, value_name = "COUNT")]
    pub processes: NonZeroU16,
    /// Data type of the objects
    #[arg(long, value_enum)]
    pub objects: Kind,
    #[serde(flatten)]
    /// The clients and the environment.
    #[command(flatten)]
    pub scenario: Scenario,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            processes: const { NonZeroU16::new(2).expect("it is 2") },
            objects: Kind::Set,
            scenario: Scenario::default(),
        }
    }
}

impl Parameters {
    /// Builds the protocol for the data type `T`. `rules` supplies the protocol's logic: pass
    /// `Published` for the unmodified algorithm.
    pub(crate) fn protocol<T: DataType>(&self, rules: &'static dyn Rules) -> Objects<T> {
        StateBased::with_rules(self.processes, rules)
    }
}

impl ModelParameters for Parameters {
    fn validate(&self) -> Result<(), String> {
        let protocol = self.protocol::<Counter>(&Published);
        match self.objects {
            Kind::Counter => self.scenario.validate(Counters, &protocol),
            Kind::Register => self.scenario.validate(Registers, &protocol),
            Kind::Set => self.scenario.validate(Sets, &protocol),
        }
    }

    fn scenario(&self) -> &Scenario {
        &self.scenario
    }
}
