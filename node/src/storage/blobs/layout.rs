//! How a blob is split up: a *piece* is one table row, and a *part* is one transaction's pieces.

use redb::TableDefinition;

use crate::environment::Tunable;
use crate::storage::tables::PIECE;

/// The pieces of all blobs, keyed by blob id and piece number.
pub(super) const BLOBS: TableDefinition<(u64, u32), &[u8]> = TableDefinition::new("blobs");
/// The number of pieces that are written in one transaction.
pub(super) const PART: Tunable = Tunable::new("pieces in a part", 1, 8);
/// The maximum number of parts written between two syncs. Without this limit, a single sync would
/// have to flush the whole blob, which could delay writes to the log.
pub(super) const UNSYNCED_MAX: Tunable = Tunable::new("parts in a sync", 1, 4);

/// The maximum number of blob bytes written between two syncs.
pub(super) fn unsynced_bytes_max() -> u64 {
    (UNSYNCED_MAX.get() * PART.get() * PIECE.get()) as u64
}
