//! Majority quorums over a set of voters.

use serde::{Deserialize, Serialize};

use crate::protocol::ProcessSet;

/// A set of voters, any majority of which is a quorum.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Configuration {
    /// The servers that count towards a quorum.
    pub voters: ProcessSet,
}

impl Configuration {
    /// Whether `servers` contains a majority of the voters.
    pub fn is_quorum(&self, servers: ProcessSet) -> bool {
        servers.both(self.voters).len() > self.voters.len() / 2
    }
}
