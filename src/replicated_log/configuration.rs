//! Validation of a cluster's size and limits.

use thiserror::Error;

use super::Limits;
use crate::protocol::{ProcessId, ProcessSet};

/// An invalid cluster configuration.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Error)]
#[non_exhaustive]
pub enum ConfigurationError {
    /// The number of servers is zero.
    #[error("a replicated log needs at least 1 server")]
    NoServers,
    /// There are more servers than a [`ProcessSet`] can hold.
    #[error(
        "too many servers ({servers}): use at most {}",
        ProcessSet::PROCESSES_MAX
    )]
    TooManyServers {
        /// The requested number of servers.
        servers: usize,
    },
    /// The set of initial voters is empty, or contains an unknown server.
    #[error("the first voters must be some of the {servers} servers")]
    NotServers {
        /// The number of servers.
        servers: usize,
    },
    /// A limit is zero, which would prevent progress.
    #[error("{limit} 0 would block every client forever: use at least 1")]
    NothingFits {
        /// The name of the [`Limits`] field that is zero.
        limit: &'static str,
    },
    /// A node of Multi-Paxos was asked to serve reads from a lease.
    #[error("Multi-Paxos has no leases: use Raft, or confirm each read by a round")]
    NoLeases,
}

/// Validates the number of servers and the limits, and returns the servers' ids.
pub(crate) fn server_ids(
    servers: usize,
    limits: &Limits,
) -> Result<ProcessSet, ConfigurationError> {
    if servers == 0 {
        return Err(ConfigurationError::NoServers);
    }
    if servers > ProcessSet::PROCESSES_MAX {
        return Err(ConfigurationError::TooManyServers { servers });
    }
    if let Some(limit) = limits.without_room() {
        return Err(ConfigurationError::NothingFits { limit });
    }
    Ok((0..).map(ProcessId).take(servers).collect())
}
