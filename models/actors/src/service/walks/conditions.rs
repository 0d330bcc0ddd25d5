//! The limits and the faults that a walk's service has beyond its scenario.

use quorate::replicated_log::{ENTRY_BYTES, Limits};
use quorate_actors::faults::LostWrites;
use serde::Serialize;

#[derive(Clone, Copy, Debug, Serialize)]
pub struct Conditions {
    /// A server takes a snapshot once it has committed this many entries since the last one.
    pub snapshot_every: u64,
    pub(super) entries_per_message: usize,
    pub(super) messages_in_flight: usize,
    pub(super) uncommitted_max: u64,
    pub(super) unmarked_max: u64,
    pub(super) reads_max: usize,
    pub lost_writes: Option<LostWrites>,
    /// Whether the messages that have led to the initial state are still in flight.
    pub(super) late_messages: bool,
    /// This server receives nothing after stabilisation.
    pub deaf: Option<u8>,
    /// Whether only a bare majority is connected. Server 1 is outside it, but reaches server 2.
    pub(super) partial_partition: bool,
}

impl Conditions {
    pub fn restrict(&self, limits: &mut Limits) {
        limits.message_bytes_max = self.entries_per_message * ENTRY_BYTES;
        limits.in_flight_messages_max = self.messages_in_flight;
        limits.uncommitted_max = self.uncommitted_max;
        limits.unmarked_max = self.unmarked_max;
        limits.reads_max = self.reads_max;
    }
}
