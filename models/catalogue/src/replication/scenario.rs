//! The parameters that all replication models share: clients, faults and expected guarantees.

use clap::{ArgAction, Args, ValueEnum};
use quorate_actors::faults::{Disks, LostWrites, parse_disks};
use serde::Serialize;

use super::objects::Objects;
use super::promise::Promise;
use super::workload::{Action, Workload};
use crate::presentation::Bounds;
use crate::refusal::refuse;

/// The default workloads:
/// 1. Two clients write while a third reads twice.
/// 2. Two clients each write one register and read the other (Dekker).
/// 3. One client writes two registers, and another reads them in reverse order.
/// 4. One client writes, a second reads that register and writes, and a third reads both.
/// 5. Two clients each write and then read twice.
const WORKLOADS: [&str; 5] = [
    "0:wx/1:wx/2:rx,rx",
    "0:wx,ry/1:wy,rx",
    "0:wx,wy/1:ry,rx",
    "0:wx/1:rx,wy/2:ry,rx",
    "0:wx,rx,rx/1:wx,rx,rx",
];

/// The default workloads of Raft and Paxos, whose state spaces are large. Two clients write, or one
/// writes while another reads.
const WORKLOADS_OF_CONSENSUS: [&str; 2] = ["0:wx/1:wx", "0:wx/1:rx"];

/// When timers fire.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Timers {
    /// At any moment until the system stabilises, and messages are lost or duplicated until then.
    Asynchronous,
    /// Only while no message can arrive, and each message arrives once.
    Accurate,
}

/// The clients, the faults, and the guarantees that are expected to hold.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Scenario {
    /// Clients and their operations, such as 0:wx,ry/1:wy,rx
    ///
    /// In this example, a client at process 0 writes x and reads y, and a client at process 1
    /// writes y and reads x. For counters, write 0:+x,-x,rx. For sets, write 0:+xa,-xb,rx. Repeat
    /// the flag to check several workloads. Each run uses one of them.
    #[arg(long, value_name = "WORKLOAD")]
    pub clients: Vec<Workload>,
    /// Strongest guarantees that are expected to hold
    ///
    /// Name a consistency model, or one of: available, at-once, convergent, same-at-every-moment.
    /// Every guarantee that the listed ones do not imply is expected to be violated.
    #[arg(long, value_name = "GUARANTEES", value_delimiter = ',')]
    pub keeps: Vec<Promise>,
    /// Number of Raft terms or Paxos rounds before stabilisation (0 for other protocols)
    #[arg(long, value_name = "COUNT")]
    pub terms: u64,
    /// When timers fire
    #[arg(long, value_enum)]
    pub timers: Timers,
    /// Let processes crash and restart: any number of times, or once with accurate timers
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub restarts: bool,
    /// Let a crash lose the writes that are not synced yet
    #[arg(long, value_name = "WHICH", value_parser = parse_disks())]
    #[serde(serialize_with = "crate::disks::serialize_disks")]
    pub lost_writes: Disks,
    /// Let one crashed process stay down
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub gone_for_good: bool,
    /// Cut these processes off from the others permanently, such as 0 or 1,2
    ///
    /// With accurate timers, the partition exists from the start. Otherwise the network may lose any
    /// message anyway, and the partition remains when the system stabilises.
    #[arg(long, value_name = "PROCESSES", value_delimiter = ',')]
    pub partition: Vec<usize>,
}

impl Default for Scenario {
    /// Has all faults that end, and workloads that tell the consistency models apart.
    fn default() -> Self {
        Self {
            clients: workloads(&WORKLOADS),
            keeps: Vec::new(),
            terms: 0,
            timers: Timers::Asynchronous,
            restarts: true,
            lost_writes: Some(LostWrites::Lazy),
            gone_for_good: false,
            partition: Vec::new(),
        }
    }
}

/// Parses workloads in the syntax of [`Workload`]. Panics if one is malformed.
pub(super) fn workloads(texts: &[&str]) -> Vec<Workload> {
    let workloads = texts.iter();
    workloads
        .map(|text| text.parse().expect("a workload"))
        .collect()
}

impl Scenario {
    /// A smaller scenario for a protocol with elections, which may begin this many terms.
    pub(crate) fn of_consensus(terms: u64) -> Self {
        Self {
            clients: workloads(&WORKLOADS_OF_CONSENSUS),
            terms,
            ..Self::default()
        }
    }

    /// Checks that a protocol with these objects and this many processes can run the scenario.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    pub(crate) fn validate(&self, objects: Objects, processes: usize) -> Result<(), String> {
        let numbered = format!("the {processes} processes are numbered from 0");
        for workload in &self.clients {
            for client in &workload.0 {
                let process = client.process.index();
                if process >= processes {
                    refuse!("--clients {workload}: process {process} does not exist; {numbered}");
                }
                if !client
                    .operations
                    .iter()
                    .all(|(_, it)| objects.supports(*it))
                {
                    let objects = objects.name();
                    refuse!("--clients {workload} has an operation that {objects} do not support");
                }
            }
        }
        if let Some(promise) = self.keeps.iter().find(|it| !it.is_about(objects)) {
            let objects = objects.name();
            refuse!("--keeps {promise} applies only to read/write registers, not to {objects}");
        }
        if let Some(process) = self.partition.iter().find(|it| **it >= processes) {
            refuse!("--partition: process {process} does not exist; {numbered}");
        }
        if (0..processes).all(|process| self.partition.contains(&process)) {
            refuse!("--partition names every process: leave at least one on the other side");
        }
        if self.gone_for_good && !self.restarts {
            refuse!("--gone-for-good needs a crash: add --restarts true");
        }
        Ok(())
    }

    /// Validates the flags whose meaning depends on whether the protocol holds elections.
    ///
    /// # Errors
    ///
    /// See [`Scenario::validate`].
    pub(crate) fn validate_terms(&self, has_elections: bool) -> Result<(), String> {
        if !has_elections && self.terms > 0 {
            refuse!("--terms applies only to Raft and Paxos: leave it at 0");
        }
        if has_elections && self.terms == 0 {
            refuse!("--terms must be at least 1 for Raft and Paxos");
        }
        if has_elections && self.timers == Timers::Accurate && self.restarts {
            refuse!("Raft and Paxos with --timers accurate need --restarts false");
        }
        Ok(())
    }

    /// Continues the bounds of a protocol with those of its clients and faults.
    pub(super) fn bounds_after(&self, protocol: Bounds) -> String {
        let restarts = match (self.restarts, self.timers) {
            (false, _) => "no crash",
            (true, Timers::Accurate) => "1 crash",
            (true, Timers::Asynchronous) => "any restarts",
        };
        let network = match self.timers {
            Timers::Accurate => "synchrony",
            Timers::Asynchronous => "lost and duplicated messages until the system stabilises",
        };
        protocol
            .count(self.clients.len() as u64, "client workload")
            .note(restarts)
            .when(self.gone_for_good, "one process may stay down")
            .when(!self.partition.is_empty(), "a permanent partition")
            .note(network)
            .text()
    }

    /// The greatest number of operations in one workload that are not reads.
    pub(crate) fn updates_max(&self) -> u64 {
        let updates = self.clients.iter().map(|workload| {
            let operations = workload.0.iter().flat_map(|client| &client.operations);
            operations.filter(|(_, it)| *it != Action::Read).count()
        });
        updates.max().unwrap_or(0) as u64
    }

    /// Whether a guarantee is expected to hold.
    pub(crate) fn expects(&self, promise: Promise) -> bool {
        self.keeps.iter().any(|kept| kept.implies(promise))
    }

    /// The guarantees that are liveness properties. Each would be vacuous if its goal always held.
    pub(crate) fn goals(&self) -> Vec<Promise> {
        let mut goals = Vec::new();
        if !self.expects(Promise::AtOnce) {
            goals.push(Promise::Available);
        }
        if !self.expects(Promise::SameAtEveryMoment) {
            goals.push(Promise::Convergent);
        }
        goals
    }
}
