//! Who takes part: a value, so that it can come from the log.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::protocol::ProcessSet;

/// The servers of a cluster, and which of them are enough.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Configuration {
    /// Those that vote.
    pub voters: ProcessSet,
}

impl Configuration {
    /// Whether these are a majority of the voters.
    pub fn is_quorum(&self, servers: ProcessSet) -> bool {
        servers.both(self.voters).len() > self.voters.len() / 2
    }
}

/// A cluster that makes no sense.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Error)]
#[non_exhaustive]
pub enum ConfigurationError {
    /// There is nobody to vote.
    #[error("Raft needs at least 1 server")]
    NoServers,
    /// There are more than a set of servers takes.
    #[error(
        "too many servers ({servers}): use at most {}",
        ProcessSet::PROCESSES_MAX
    )]
    TooManyServers {
        /// How many there would be.
        servers: usize,
    },
    /// The first voters are not among the servers.
    #[error("the first voters must be some of the {servers} servers")]
    NotServers {
        /// The number of servers.
        servers: usize,
    },
    /// Nothing could ever happen under a limit.
    #[error("{limit} 0 would block every client forever: use at least 1")]
    NothingFits {
        /// The field of [`Limits`](super::Limits).
        limit: &'static str,
    },
}
