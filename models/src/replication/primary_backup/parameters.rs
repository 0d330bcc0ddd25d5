//! The parameters of a model of primary–backup replication, and its named instances.

use std::sync::LazyLock;

use clap::{Args, ValueEnum};
use quorate::replication::primary_backup::{
    Configuration, PrimaryBackup, Reads, Replication, Rules,
};
use quorate_checker::instances::{Instance, read_instances};
use serde::Serialize;

use super::super::interface::ModelParameters;
use super::super::object;
use super::super::scenario::Scenario;
use super::Registers;

/// The time at which the primary responds to a write.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Acknowledgement {
    /// Once all backups have it.
    Synchronous,
    /// Once the primary has it.
    Asynchronous,
}

/// The processes that answer reads.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum ReadAt {
    /// The primary.
    Primary,
    /// Any process that has a copy.
    Any,
}

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Processes: the first is the primary
    #[arg(long, value_name = "COUNT")]
    pub processes: u16,
    /// Backups: the processes behind the primary. The others have no copy
    #[arg(long, value_name = "COUNT")]
    pub backups: u16,
    /// When the primary responds to a write: once all backups have it, or at once
    #[arg(long, value_enum)]
    pub replication: Acknowledgement,
    /// The processes that answer reads
    #[arg(long, value_enum)]
    pub reads: ReadAt,
    #[serde(flatten)]
    /// The clients and the environment.
    #[command(flatten)]
    pub scenario: Scenario,
}

impl Default for Parameters {
    /// A primary with a backup, synchronous, reads at the primary, and a process without a copy.
    fn default() -> Self {
        Self {
            processes: 3,
            backups: 1,
            replication: Acknowledgement::Synchronous,
            reads: ReadAt::Primary,
            scenario: Scenario::default(),
        }
    }
}

impl Parameters {
    fn configuration(&self) -> Configuration {
        Configuration {
            processes: self.processes,
            backups: self.backups,
            replication: match self.replication {
                Acknowledgement::Synchronous => Replication::Synchronous,
                Acknowledgement::Asynchronous => Replication::Asynchronous,
            },
            reads: match self.reads {
                ReadAt::Primary => Reads::Primary,
                ReadAt::Any => Reads::Any,
            },
        }
    }

    /// The protocol that these parameters, which are valid, describe, by these rules.
    pub fn protocol(&self, rules: &'static dyn Rules) -> Registers {
        PrimaryBackup::with_rules(self.configuration(), rules).expect("valid parameters")
    }
}

impl ModelParameters for Parameters {
    fn instances() -> Vec<Instance<Self>> {
        static INSTANCES: LazyLock<Vec<Instance<Parameters>>> =
            LazyLock::new(|| read_instances(include_str!("instances.txt")));
        INSTANCES.clone()
    }

    fn validate(&self) -> Result<(), String> {
        let registers = PrimaryBackup::<char, u8>::new(self.configuration());
        let registers = registers.map_err(|error| error.to_string())?;
        self.scenario.validate(object::Registers, &registers)
    }

    fn scenario(&self) -> &Scenario {
        &self.scenario
    }
}
