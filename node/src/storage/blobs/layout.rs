//! The division of a blob into pieces, transactions and syncs.

use redb::TableDefinition;

use crate::environment::Tunable;
use crate::storage::tables::PIECE;

/// The pieces of all blobs, keyed by blob id and piece number.
pub(super) const BLOBS: TableDefinition<(u64, u32), &[u8]> = TableDefinition::new("blobs");
/// The number of pieces in a *part*, which is written in one transaction.
pub(super) const PART: Tunable = Tunable::new("pieces in a part", 1, 8);
/// The maximum number of parts between two syncs. Without this limit, one sync would have to write
/// the whole blob, and could delay the log.
pub(super) const UNSYNCED_MAX: Tunable = Tunable::new("parts in a sync", 1, 4);

/// The bytes of a blob that can be written between two syncs.
pub(super) fn unsynced_bytes_max() -> u64 {
    (UNSYNCED_MAX.get() * PART.get() * PIECE.get()) as u64
}
