//! The settings under which no cluster can run.

use thiserror::Error;

use super::Limits;
use crate::protocol::{ProcessId, ProcessSet};

/// A cluster that makes no sense.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Error)]
#[non_exhaustive]
pub enum ConfigurationError {
    /// There is nobody to vote.
    #[error("a replicated log needs at least 1 server")]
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
        /// The field of [`Limits`].
        limit: &'static str,
    },
}

/// The ids of a cluster with this number of servers, if it can run under these limits.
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
