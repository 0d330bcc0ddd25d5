//! The parameters of a model of registers that are replicated through a Raft log.

use clap::{Args, ValueEnum};
use quorate::protocol::Protocol;
use quorate::replication::log_based::{Configuration, LogBased, Reads, Rules};
use serde::Serialize;

use super::super::family::ModelParameters;
use super::super::objects::Objects;
use super::super::scenario::{Scenario, Timers};
use super::Registers;
use crate::presentation::Bounds;

/// The value that a read returns.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum ReadOf {
    /// The latest committed value.
    Newest,
    /// The local replica's value, which may be stale.
    Local,
}

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Number of processes; each holds a replica
    #[arg(long, value_name = "COUNT")]
    pub processes: u16,
    /// Which value a read returns
    #[arg(long, value_enum)]
    pub reads: ReadOf,
    #[serde(flatten)]
    /// The clients and the faults.
    #[command(flatten)]
    pub scenario: Scenario,
}

impl Default for Parameters {
    /// The default scenario is small (one term), because Raft has a large state space.
    fn default() -> Self {
        Self {
            processes: 3,
            reads: ReadOf::Newest,
            scenario: Scenario::of_consensus(1),
        }
    }
}

impl Parameters {
    fn configuration(&self) -> Configuration {
        Configuration {
            processes: self.processes,
            reads: match self.reads {
                ReadOf::Newest => Reads::Newest,
                ReadOf::Local => Reads::Local,
            },
            entries_max: u64::MAX,
        }
    }

    /// Builds the protocol with the given rules. The parameters must be valid.
    pub fn protocol(&self, rules: &'static dyn Rules) -> Registers {
        LogBased::with_rules(self.configuration(), rules).expect("valid parameters")
    }
}

impl ModelParameters for Parameters {
    const HAS_ELECTIONS: bool = true;

    fn validate(&self) -> Result<(), String> {
        let registers = LogBased::<char, u8>::new(self.configuration());
        let registers = registers.map_err(|error| error.to_string())?;
        if !self.scenario.partition.is_empty() && self.scenario.timers != Timers::Accurate {
            return Err(
                "--partition needs --timers accurate, because the minority's terms grow forever"
                    .into(),
            );
        }
        self.scenario
            .validate(Objects::Registers, registers.processes())
    }

    fn bounds(&self) -> String {
        let protocol = Bounds::default()
            .count(self.processes, "process")
            .count(self.scenario.terms, "term");
        self.scenario.bounds_after(protocol)
    }

    fn scenario(&self) -> &Scenario {
        &self.scenario
    }
}
