//! The load that every system receives.

use std::fmt::{self, Display};
use std::time::Duration;

use anyhow::Result;
use clap::ValueEnum;
use quorate_command::load::{Load, Measured};

use crate::servers::Servers;

/// The number of keys, as in `quorate bench`.
const KEYS: u64 = 10_000;

#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
pub enum Protocol {
    Raft,
    Paxos,
    #[value(alias = "2pc")]
    TwoPhaseCommit,
}

impl Protocol {
    pub fn title(self) -> &'static str {
        match self {
            Self::Raft => "Raft",
            Self::Paxos => "Paxos",
            Self::TwoPhaseCommit => "2PC",
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Workload {
    pub protocol: Protocol,
    pub clients: usize,
    pub connections: usize,
    /// The duration for each operation, excluding the warm-up.
    pub time: Duration,
    pub value_bytes: usize,
}

impl Workload {
    pub fn value(&self) -> Vec<u8> {
        vec![b'x'; self.value_bytes]
    }

    /// Assigns a connection to each client, in turn.
    pub fn share<C: Clone>(&self, connections: &[C]) -> Vec<C> {
        let clients = connections.iter().cycle().take(self.clients);
        clients.cloned().collect()
    }

    /// Repeats one operation, named `work`, in a closed loop.
    pub async fn measure<C>(
        &self,
        servers: &Servers,
        work: &str,
        clients: &mut [C],
        operation: impl AsyncFn(&mut C) -> Result<()>,
    ) -> Result<Measured> {
        let load = Load {
            system: servers.system(),
            work,
            processes: &servers.processes(),
            metrics: &[],
            time: self.time,
        };
        let measured = load.measure(clients, operation).await;
        measured.map_err(|error| servers.failure(format_args!("failed a {work}: {error:#}")))
    }
}

impl Display for Workload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plural = if self.clients == 1 { "" } else { "s" };
        let protocol = self.protocol.title();
        write!(f, "{protocol}, {} client{plural}", self.clients)
    }
}

pub fn all_keys() -> impl Iterator<Item = String> {
    (0..KEYS).map(key)
}

pub fn random_key() -> String {
    key(fastrand::u64(..KEYS))
}

fn key(number: u64) -> String {
    format!("key-{number:08}")
}
