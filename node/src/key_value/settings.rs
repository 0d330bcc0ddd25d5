//! The settings of the key-value service.

use std::time::Duration;

use quorate::raft::Extensions;
use quorate::timing::LogTimeouts;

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
        let timeouts = LogTimeouts::default();
        Self {
            heartbeat: timeouts.heartbeat,
            election: timeouts.election,
            snapshot_bytes: 64 << 20,
        }
    }
}

impl KeyValueSettings {
    /// The extensions of Raft that keep a leader in office as long as a quorum hears it, and no longer.
    pub fn extensions(&self) -> Extensions {
        Extensions::all(LogTimeouts::from(self).heartbeats())
    }
}

impl From<&KeyValueSettings> for LogTimeouts {
    fn from(settings: &KeyValueSettings) -> Self {
        let mut timeouts = Self::default();
        (timeouts.heartbeat, timeouts.election) = (settings.heartbeat, settings.election);
        timeouts
    }
}
