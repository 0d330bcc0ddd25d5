//! The parameters of a model of quorum registers.

use clap::{ArgAction, Args, ValueEnum};
use quorate::protocol::Protocol;
use quorate::replication::quorum::{Configuration, QuorumRegisters, Repair, Rules, Tags};
use serde::Serialize;

use super::super::family::ModelParameters;
use super::super::objects::Objects;
use super::super::scenario::Scenario;
use crate::presentation::Bounds;

/// How a write chooses its tag, the timestamp that orders it among other writes.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum TagsFrom {
    /// Query a read quorum for the highest tag.
    Query,
    /// Use the coordinator's logical clock (last writer wins).
    Clock,
}

/// The time at which a read returns.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum ReadRepair {
    /// Return after a write quorum has stored the value.
    Awaited,
    /// Return immediately, and write back in the background.
    Background,
}

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Number of replicas
    #[arg(long, value_name = "COUNT")]
    pub replicas: u16,
    /// Number of additional coordinators that hold no replica
    #[arg(long, value_name = "COUNT")]
    pub coordinators: u16,
    /// Number of replicas that a query phase waits for
    #[arg(long, value_name = "COUNT")]
    pub read_quorum: u16,
    /// Number of replicas that a propagation phase waits for
    #[arg(long, value_name = "COUNT")]
    pub write_quorum: u16,
    /// How a write chooses its tag (its logical timestamp)
    #[arg(long, value_enum)]
    pub tags: TagsFrom,
    /// Whether a read waits for its write-back
    #[arg(long, value_enum)]
    pub read_repair: ReadRepair,
    /// Keep resending a written value until all replicas have it
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub hinted_handoff: bool,
    #[serde(flatten)]
    /// The clients and the faults.
    #[command(flatten)]
    pub scenario: Scenario,
}

impl Default for Parameters {
    /// The default is linearizable, with 3 replicas and majority quorums.
    fn default() -> Self {
        Self {
            replicas: 3,
            coordinators: 0,
            read_quorum: 2,
            write_quorum: 2,
            tags: TagsFrom::Query,
            read_repair: ReadRepair::Awaited,
            hinted_handoff: false,
            scenario: Scenario::default(),
        }
    }
}

impl Parameters {
    fn configuration(&self) -> Configuration {
        Configuration {
            replicas: self.replicas,
            coordinators: self.coordinators,
            read_quorum: self.read_quorum,
            write_quorum: self.write_quorum,
            tags: match self.tags {
                TagsFrom::Query => Tags::Queried,
                TagsFrom::Clock => Tags::Clock,
            },
            repair: match self.read_repair {
                ReadRepair::Awaited => Repair::Awaited,
                ReadRepair::Background => Repair::Background,
            },
            hands_off: self.hinted_handoff,
        }
    }

    /// Builds the protocol with the given rules. The parameters must be valid.
    pub fn protocol(&self, rules: &'static dyn Rules) -> super::Registers {
        QuorumRegisters::with_rules(self.configuration(), rules).expect("valid parameters")
    }
}

impl ModelParameters for Parameters {
    fn validate(&self) -> Result<(), String> {
        let registers = QuorumRegisters::<char, u8>::new(self.configuration());
        let registers = registers.map_err(|error| error.to_string())?;
        self.scenario
            .validate(Objects::Registers, registers.processes())
    }

    fn bounds(&self) -> String {
        let protocol = Bounds::default().count(self.replicas, "replica");
        self.scenario.bounds_after(protocol)
    }

    fn scenario(&self) -> &Scenario {
        &self.scenario
    }
}
