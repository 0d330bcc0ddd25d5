//! The settings of a replicated log's service.

use std::time::Duration;

use quorate::timing::LogTimeouts;

/// Timeouts and the snapshot threshold.
#[derive(Clone, Debug)]
pub struct KeyValueSettings {
    /// The interval between a leader's heartbeats.
    pub heartbeat: Duration,
    /// The minimum election timeout. Each timeout is random, up to 1.5 times this value. A
    /// candidate can win only if a majority has not heard from the old leader for this long.
    pub election: Duration,
    /// The number of bytes of committed log entries that triggers a snapshot. The actual threshold
    /// is random, up to 1.5 times this value, so that nodes seldom take snapshots at the same time.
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

impl From<&KeyValueSettings> for LogTimeouts {
    fn from(settings: &KeyValueSettings) -> Self {
        let mut timeouts = Self::default().deployed();
        (timeouts.heartbeat, timeouts.election) = (settings.heartbeat, settings.election);
        timeouts
    }
}
