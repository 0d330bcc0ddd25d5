//! Keeps background writes within the space that [`DiskSpace`] grants them.
//!
//! A blob is written only if its estimated size fits. The free space is checked again before each
//! transaction, because the estimate can be wrong, and other programs or nodes may share the disk.

use std::sync::RwLock;

use redb::{CompactionMode, ReadableDatabase, ReadableTableMetadata, TableStats};

use super::layout::{BLOBS, unsynced_bytes_max};
use crate::environment::{Milestone, Tunable, elapsed, now, reach};
use crate::storage::engine::{Engine, exclusive, shared};
use crate::storage::log::Log;
use crate::storage::tables::RECORDS;
use crate::storage::{DiskSpace, Error};

/// The space that redb needs for its own pages during a few commits, in bytes.
const OVERHEAD: u64 = 1 << 16;
/// The tables on a nearly full disk are compacted only if that frees more than this many bytes.
const GAIN_MIN: Tunable = Tunable::new("gain of a compaction", 1 << 16, 1 << 20);

/// A permission to write, which holds as long as the disk's free space stays above a minimum.
pub(super) struct Allowance<'a> {
    space: &'a DiskSpace,
    /// The number of bytes that must remain free.
    floor: u64,
    /// A margin for unsynced writes that the file system may not have counted yet, in bytes.
    slack: u64,
}

impl<'a> Allowance<'a> {
    /// Requests permission to add `size` bytes to the database. Fails if the disk is too full.
    fn request(engine: &Engine, space: &'a DiskSpace, size: u64) -> Result<Self, Error> {
        let (free, slack) = (space.free(), size.min(unsynced_bytes_max()));
        let growth = size + size / 64 + OVERHEAD;
        let mut room = space.needed_for(growth + slack);
        if free < room {
            room = space.needed_for(growth.saturating_sub(unused(engine, space)?) + slack);
        }
        let floor = space.floor(free);
        match free < room {
            true => Err(Error::NoRoom { room, free }),
            false => Ok(Self {
                space,
                floor,
                slack,
            }),
        }
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        let (free, least) = (self.space.free(), self.floor + self.slack);
        let room = least + self.slack;
        match free < least {
            true => Err(Error::NoRoom { room, free }),
            false => Ok(()),
        }
    }
}

/// Requests permission to write a blob of `size` bytes.
///
/// If the disk is too full, shrinks the store's files and retries in two cases:
///
/// * Shrinking would make the blob fit.
/// * The disk's free space is below its reserve, and shrinking would free a worthwhile amount.
pub(super) fn admit<'a>(
    engine: &RwLock<Engine>,
    space: &'a DiskSpace,
    size: u64,
) -> Result<Allowance<'a>, Error> {
    let request = || Allowance::request(&shared(engine), space, size);
    let (room, free) = match request() {
        Err(Error::NoRoom { room, free }) => (room, free),
        other => return other,
    };
    let (used, spare) = (shared(engine).log.as_ref()).map_or((0, 0), Log::used_and_spare);
    let gain_min = GAIN_MIN.get() as u64 + size / 8;
    if spare.saturating_sub(used) >= room - free
        || space.is_below_reserve(free) && unused(&shared(engine), space)? > gain_min
    {
        shrink(engine, space)?;
        return request();
    }
    Err(Error::NoRoom { room, free })
}

/// Returns unused space to the file system, in two steps:
///
/// 1. Empties the log file into the database, if the disk has enough space for that move.
/// 2. Compacts the database.
pub(super) fn shrink(engine: &RwLock<Engine>, space: &DiskSpace) -> Result<(), Error> {
    let (begin, engine) = (now(), &mut *exclusive(engine));
    engine.stall.clone().while_shrinking(|| {
        let (used, _) = engine.log.as_ref().map_or((0, 0), Log::used_and_spare);
        let fits = room_awaited_by_records(engine, space, used)?.is_none();
        if fits && let Some(log) = &mut engine.log {
            log.empty(&engine.database)?;
        }
        engine
            .database
            .compact(CompactionMode::Balanced)
            .map_err(Error::from)
    })?;
    reach(Milestone::FileShrunk);
    tracing::info!(took = ?elapsed(begin), "returned free space to the file system");
    Ok(())
}

/// The free bytes that are needed to move records of this total size from the log file to the
/// database, or `None` if the disk has them already. Twice their size is required, because database
/// pages may be half empty. A small move is always allowed, because it frees space in the log file.
pub(super) fn room_awaited_by_records(
    engine: &Engine,
    space: &DiskSpace,
    bytes: u64,
) -> Result<Option<u64>, Error> {
    if bytes < OVERHEAD / 8 {
        return Ok(None);
    }
    match Allowance::request(engine, space, 2 * bytes) {
        Err(Error::NoRoom { room, .. }) => Ok(Some(room)),
        granted => granted.map(|_| None),
    }
}

/// The reusable space in the database file, in bytes. Computing this reads every page of the blob
/// and record tables.
fn unused(engine: &Engine, space: &DiskSpace) -> Result<u64, Error> {
    let transaction = engine.database.begin_read()?;
    let bytes = |it: TableStats| it.stored_bytes() + it.metadata_bytes() + it.fragmented_bytes();
    let blobs = bytes(transaction.open_table(BLOBS)?.stats()?);
    let records = bytes(transaction.open_table(RECORDS)?.stats()?);
    Ok(space.occupied_by_tables().saturating_sub(blobs + records))
}
