//! Probes: append messages whose previous index is far beyond the end of any real log.
//!
//! To a follower, a probe looks like a heartbeat that fails the consistency check. The follower
//! recognises the leader, and sends a rejection that echoes the index. Neither its log nor its
//! matchIndex changes. Followers therefore need no special rule for probes, and the leader can
//! encode a number in the index.

use super::Index;
use super::display::Counted;
use crate::protocol::NUMBER_MAX;

/// The index carried by a keep-alive probe, which shows only that both servers are still up.
pub(crate) const KEEP_ALIVE: Index = NUMBER_MAX;

/// The index carried by a probe that is sent after this many snapshot chunks.
pub(super) fn behind_chunks(chunks: u64) -> Index {
    KEEP_ALIVE - 1 - chunks
}

/// The index carried by a probe that lets a follower compare the value in `slot`.
pub(crate) fn comparing(slot: Index) -> Index {
    NUMBER_MAX / 2 + slot
}

/// The inverse of [`comparing`]. These probes use the lower half of the reserved range.
pub(crate) fn compared_slot(index: Index) -> Option<Index> {
    let slot = index.checked_sub(NUMBER_MAX / 2)?;
    (1..NUMBER_MAX / 4).contains(&slot).then_some(slot)
}

/// Whether an index is in the range reserved for probes, which no real entry reaches.
pub fn is_probe(index: Index) -> bool {
    index > NUMBER_MAX / 2
}

/// Displays the meaning of a probe's index, such as "keep-alive".
pub(crate) struct Purpose(pub Index);

impl core::fmt::Display for Purpose {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        if let Some(slot) = compared_slot(self.0) {
            return write!(f, "compare slot {slot}");
        }
        match (KEEP_ALIVE - 1).checked_sub(self.0) {
            Some(chunks) => write!(f, "probe after {}", Counted(chunks, "chunk")),
            None => write!(f, "keep-alive"),
        }
    }
}
