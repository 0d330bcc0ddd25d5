//! The parameters that all replication models share: clients, environment and expected guarantees.

use clap::{ArgAction, Args};
use quorate::protocol::Protocol;
use quorate_system::{Environment, NetworkKind, Timers};
use serde::Serialize;

use super::object::Object;
use super::promise::Promise;
use super::workload::Workload;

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

/// Smaller workloads for Raft and Paxos, whose state spaces are large:
/// 1. Two clients write while a third reads.
/// 2. One client writes while another reads twice.
/// 3. Two clients each write one register and read the other.
/// 4. One client writes two registers, and another reads them in reverse order.
const WORKLOADS_OF_CONSENSUS: [&str; 4] = [
    "0:wx/1:wx/2:rx",
    "0:wx/1:rx,rx",
    "0:wx,ry/1:wy,rx",
    "0:wx,wy/1:ry,rx",
];

/// The clients, the environment, and the guarantees that are expected to hold.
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
    /// Discard obsolete messages, which cannot change any state
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub forgets_spent: bool,
    /// Number of Raft terms or Paxos rounds (0 for other protocols)
    #[arg(long, value_name = "COUNT")]
    pub terms: u64,
    /// Additional terms after the last partition heals
    #[arg(long, value_name = "COUNT")]
    pub terms_left: u64,
    #[serde(flatten)]
    /// The environment's assumptions.
    #[command(flatten)]
    pub environment: Environment,
}

impl Default for Scenario {
    /// Uses an asynchronous network without crashes, and workloads that tell the consistency models
    /// apart.
    fn default() -> Self {
        Self {
            clients: workloads(&WORKLOADS),
            keeps: Vec::new(),
            forgets_spent: true,
            terms: 0,
            terms_left: 0,
            environment: Environment::default(),
        }
    }
}

fn workloads(texts: &[&str]) -> Vec<Workload> {
    let workloads = texts.iter();
    workloads
        .map(|text| text.parse().expect("a workload"))
        .collect()
}

impl Scenario {
    /// A smaller scenario for consensus protocols, with few clients and FIFO links. A process may
    /// campaign at any time, but only up to term `terms`.
    pub(crate) fn of_consensus(terms: u64) -> Self {
        Self {
            clients: workloads(&WORKLOADS_OF_CONSENSUS),
            terms,
            environment: Environment {
                network: NetworkKind::Fifo,
                timers: Timers::CampaignsAsynchronous,
                ..Environment::default()
            },
            ..Self::default()
        }
    }

    /// Checks that `protocol` can run this scenario.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    pub(crate) fn validate<O: Object>(&self, _: O, protocol: &impl Protocol) -> Result<(), String> {
        let processes = protocol.processes();
        for workload in &self.clients {
            let mut clients = workload.0.iter();
            if let Some(client) = clients.find(|client| client.process.index() >= processes) {
                return Err(format!(
                    "--clients {workload}: process {} does not exist; the {processes} processes \
                     are numbered from 0",
                    client.process.0
                ));
            }
        }
        let actions = |workload: &Workload| {
            let clients = workload.0.clone().into_iter();
            clients.flat_map(|client| client.operations)
        };
        let mut workloads = self.clients.iter();
        if let Some(workload) = workloads
            .find(|workload| actions(workload).any(|(_, action)| O::operation(action).is_none()))
        {
            return Err(format!(
                "--clients {workload} has an operation that {} do not support",
                O::NAME
            ));
        }
        if let Some(promise) = self.keeps.iter().find(|promise| !promise.is_about::<O>()) {
            return Err(format!(
                "--keeps {promise} applies only to read/write registers, not to {}",
                O::NAME
            ));
        }
        self.environment.validate(processes)
    }

    /// Validates `--terms` and `--terms-left`, which apply only to protocols that hold elections.
    /// Pass `campaigns = true` for such a protocol.
    ///
    /// # Errors
    ///
    /// See [`Scenario::validate`].
    pub(crate) fn validate_terms(&self, campaigns: bool) -> Result<(), String> {
        match (campaigns, self.terms, self.terms_left) {
            (true, 0, _) => Err("--terms must be at least 1 for Raft and Paxos".into()),
            (false, 0, 0) => Ok(()),
            (false, ..) => {
                Err("--terms and --terms-left apply only to Raft and Paxos: leave both at 0".into())
            }
            (true, _, left)
                if left > 0 && !(self.environment.partitions > 0 && self.environment.heals) =>
            {
                Err(
                    "--terms-left requires a partition that heals: use --partitions 1 --heals"
                        .into(),
                )
            }
            (true, ..) => Ok(()),
        }
    }

    /// Whether a guarantee is expected to hold.
    pub(crate) fn expects(&self, promise: Promise) -> bool {
        self.keeps.iter().any(|kept| kept.implies(promise))
    }
}
