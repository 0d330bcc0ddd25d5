//! The parameters of the model of operation-based CRDTs.

use std::num::NonZeroU16;

use clap::{Args, ValueEnum};
use quorate::protocol::Protocol;
use quorate::replication::operation_based::{DataType, OperationBased, Published, Register, Rules};
use serde::Serialize;

use super::super::Value;
use super::super::family::ModelParameters;
use super::super::objects::Objects;
use super::super::scenario::Scenario;
use super::Crdts;
use crate::presentation::Bounds;

/// A data type.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// Causal memory: registers that hold the last write delivered.
    Memory,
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
    /// The clients and the faults.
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
    pub(crate) fn protocol<T: DataType>(&self, rules: &'static dyn Rules) -> Crdts<T> {
        OperationBased::with_rules(self.processes, rules)
    }
}

impl ModelParameters for Parameters {
    fn validate(&self) -> Result<(), String> {
        let protocol = self.protocol::<Register<Value>>(&Published);
        match self.objects {
            Kind::Memory | Kind::Register => self
                .scenario
                .validate(Objects::Registers, protocol.processes()),
            Kind::Set => self.scenario.validate(Objects::Sets, protocol.processes()),
        }
    }

    fn bounds(&self) -> String {
        let protocol = Bounds::default().count(self.processes.get(), "process");
        self.scenario.bounds_after(protocol)
    }

    fn scenario(&self) -> &Scenario {
        &self.scenario
    }
}
