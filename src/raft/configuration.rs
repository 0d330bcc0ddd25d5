//! Who takes part: a value, so that it can come from the log.

use serde::{Deserialize, Serialize};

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
