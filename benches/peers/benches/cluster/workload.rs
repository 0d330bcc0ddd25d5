//! The load that every system receives.

use std::fmt::{self, Display};
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::ValueEnum;
use quorate_command::load::{Load, Pacing, Sample};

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
    /// The same for puts, which may need longer to include a snapshot.
    pub put_time: Duration,
    pub value_bytes: usize,
}

impl Workload {
    /// The value of a key, with the same bytes as in `quorate bench`.
    pub fn value(&self, key: Key) -> Vec<u8> {
        self.letters(key).collect()
    }

    fn letters(&self, key: Key) -> impl Iterator<Item = u8> {
        let letters = b'!'..=b'~';
        let skipped = key.0 as usize % letters.len();
        letters.cycle().skip(skipped).take(self.value_bytes)
    }

    /// Fails unless a get has returned the key's value.
    pub fn verify(&self, key: Key, read: Option<&[u8]>) -> Result<()> {
        let is_right = read.is_some_and(|read| read.iter().copied().eq(self.letters(key)));
        ensure!(is_right, "{key} does not have the value that was written");
        Ok(())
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
    ) -> Result<Sample> {
        let load = Load {
            system: servers.system(),
            work,
            processes: &servers.processes(),
            metrics: &[],
            time: if work == "put" {
                self.put_time
            } else {
                self.time
            },
        };
        let measured = load.measure(Pacing::default(), clients, operation).await;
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

#[derive(Clone, Copy, Debug)]
pub struct Key(u64);

impl Key {
    pub fn all() -> Vec<Self> {
        (0..KEYS).map(Self).collect()
    }

    pub fn random() -> Self {
        Self(fastrand::u64(..KEYS))
    }
}

impl Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "key-{:08}", self.0)
    }
}
