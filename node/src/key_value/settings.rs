//! The settings of the key-value service.

use std::num::NonZeroU16;
use std::time::Duration;

use quorate::raft::Extensions;

/// How a node times, and when it compacts.
#[derive(Clone, Debug)]
pub struct KeyValueSettings {
    /// How often a leader says that it leads.
    pub heartbeat: Duration,
    /// How long a follower waits at least until it campaigns, and at most half as long again, by chance. A new leader needs a majority that
    /// has waited.
    pub election: Duration,
    /// Bytes of committed entries after which a snapshot takes their place; or, by chance, up to half as many more: while a
    /// node takes one, others serve.
    pub snapshot_bytes: u64,
}

impl Default for KeyValueSettings {
    fn default() -> Self {
        Self {
            heartbeat: Duration::from_millis(50),
            election: Duration::from_millis(300),
            snapshot_bytes: 64 << 20,
        }
    }
}

impl KeyValueSettings {
    /// The extensions of Raft that keep a leader in office as long as a quorum hears it, and no longer.
    pub fn extensions(&self) -> Extensions {
        // Longer than any election timeout: a leader that is heard late is still heard.
        let election = 2 * self.election.as_nanos();
        let heartbeats = election.div_ceil(self.heartbeat.as_nanos().max(1));
        let heartbeats = u16::try_from(heartbeats).ok().and_then(NonZeroU16::new);
        Extensions::all(heartbeats.unwrap_or(NonZeroU16::MAX))
    }
}
