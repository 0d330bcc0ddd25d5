//! The settings of the key-value service.

use std::time::Duration;

use quorate::raft::Extensions;
use quorate::timing::LogTimeouts;

/// Timeouts and the snapshot threshold.
#[derive(Clone, Debug)]
pub struct KeyValueSettings {
    /// The interval between a leader's heartbeats.
    pub heartbeat: Duration,
    /// The minimum election timeout. Each timeout is random, up to 1.5 times this value. A new
    /// leader needs a majority that has not heard from the old one for this long.
    pub election: Duration,
    /// The size of committed entries that triggers a snapshot, in bytes. Each threshold is random,
    /// up to 1.5 times this value, so that nodes seldom take snapshots at the same time.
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
    /// All of Raft's [`Extensions`], configured for these timeouts. With them, a leader stays in
    /// office only as long as it reaches a quorum.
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
