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

/// The index carried by a probe that resends the value in `slot`. Only such a probe has an entry.
pub(crate) fn resending(slot: Index) -> Index {
    NUMBER_MAX / 2 + slot
}

/// The inverse of [`resending`].
pub(crate) fn resent_slot(index: Index) -> Option<Index> {
    is_probe(index).then(|| index - NUMBER_MAX / 2)
}

/// Whether an index is in the range reserved for probes, which no real entry reaches.
pub fn is_probe(index: Index) -> bool {
    index > NUMBER_MAX / 2
}

/// Displays the meaning of a probe's index, such as "keep-alive".
pub(crate) struct Purpose(pub Index);

impl core::fmt::Display for Purpose {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match (KEEP_ALIVE - 1).checked_sub(self.0) {
            Some(chunks) => write!(f, "probe after {}", Counted(chunks, "chunk")),
            None => write!(f, "keep-alive"),
        }
    }
}
