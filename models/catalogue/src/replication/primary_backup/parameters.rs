//! The parameters of a model of primary–backup replication.

use clap::{Args, ValueEnum};
use quorate::protocol::Protocol;
use quorate::replication::primary_backup::{
    Configuration, PrimaryBackup, Reads, Replication, Rules,
};
use serde::Serialize;

use super::super::family::ModelParameters;
use super::super::objects::Objects;
use super::super::scenario::Scenario;
use super::Registers;
use crate::presentation::Bounds;

/// The time at which the primary responds to a write.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Acknowledgement {
    /// After all backups have stored the write.
    Synchronous,
    /// After the primary has stored the write.
    Asynchronous,
}

/// The processes that answer reads.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum ReadAt {
    /// Only the primary.
    Primary,
    /// The primary or any backup.
    Any,
}

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Number of processes; process 0 is the primary
    #[arg(long, value_name = "COUNT")]
    pub processes: u16,
    /// Number of backups; the remaining processes hold no replica
    #[arg(long, value_name = "COUNT")]
    pub backups: u16,
    /// When the primary acknowledges a write
    #[arg(long, value_enum)]
    pub replication: Acknowledgement,
    /// Which replicas serve reads
    #[arg(long, value_enum)]
    pub reads: ReadAt,
    #[serde(flatten)]
    /// The clients and the faults.
    #[command(flatten)]
    pub scenario: Scenario,
}

impl Default for Parameters {
    /// A primary that serves reads, one synchronous backup, and a process that is not a replica.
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

    /// Builds the protocol. `rules` supplies its decision logic, which a mutant can replace. The
    /// parameters must be valid.
    pub(crate) fn protocol(&self, rules: &'static dyn Rules) -> Registers {
        PrimaryBackup::with_rules(self.configuration(), rules).expect("valid parameters")
    }
}

impl ModelParameters for Parameters {
    fn validate(&self) -> Result<(), String> {
        let registers = PrimaryBackup::<char, u8>::new(self.configuration());
        let registers = registers.map_err(|error| error.to_string())?;
        self.scenario
            .validate(Objects::Registers, registers.processes())
    }

    fn bounds(&self) -> String {
        let protocol = Bounds::default().count(self.processes, "process");
        self.scenario.bounds_after(protocol)
    }

    fn scenario(&self) -> &Scenario {
        &self.scenario
    }
}
