//! The blob table. Writes and deletions use small transactions, so that log writes can interleave.

use std::convert::Infallible;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use postcard::ser_flavors::{BufferFull, Flavor};
use redb::{
    Database, Durability, Key, ReadTransaction, ReadableDatabase, ReadableTable, TableDefinition,
    WriteTransaction,
};
use serde::Serialize;

use super::headroom::{Allowance, room_awaited_by_records};
use super::layout::{BLOBS, PART, UNSYNCED_MAX};
use super::{BlobId, Order};
use crate::environment::{Tunable, block_for, elapsed, now};
use crate::storage::engine::Engine;
use crate::storage::log::Log;
use crate::storage::tables::{self, BEGINS, PIECE, RECORDS};
use crate::storage::{DiskSpace, Error, record};

/// The maximum number of rows deleted in one transaction. It is large so that deletion can keep up
/// with a log of many short records.
const DELETED_MAX: Tunable = Tunable::new("entries in a deletion", 8, 1 << 11);
/// A transaction is committed once it has deleted this many bytes.
const DELETED_BYTES_MAX: Tunable = Tunable::new("bytes in a deletion", 1 << 10, 2 << 20);
/// The number of pieces that are written before throttling begins, so that a small blob is not
/// delayed.
const UNPACED: Tunable = Tunable::new("pieces without a pause", 0, 1 << 7);
/// The pause after each part, as a multiple of the time taken to write it. Longer pauses cost
/// memory, because the log grows until the blob is written.
const PAUSE: u32 = 1;

/// Decides whether to sync the next transaction. One in every `UNSYNCED_MAX` is synced.
fn next_durability(unsynced: &mut usize) -> Durability {
    *unsynced = (*unsynced + 1) % UNSYNCED_MAX.get();
    match unsynced {
        0 => Durability::Immediate,
        _ => Durability::None,
    }
}

/// Throttles background work so that it uses the disk at most half of the time. Shutdown turns
/// throttling off by clearing the `AtomicBool`.
#[derive(Clone, Debug)]
pub(super) struct Pace(pub(super) Arc<AtomicBool>);

impl Pace {
    /// A pace without pauses.
    pub(super) fn none() -> Self {
        Self(Arc::new(AtomicBool::new(false)))
    }

    /// Sleeps in proportion to the duration of the last transaction, which started at `begin`.
    fn pause(&self, begin: Instant) {
        if self.0.load(Ordering::Relaxed) {
            block_for(elapsed(begin) * PAUSE);
        }
    }
}

/// The type-erased contents of a blob: a record or a checkpoint.
pub(super) trait Contents: Send {
    /// The size of the encoding, in bytes.
    fn size(&self) -> Result<usize, Error>;

    fn encode(&self, parts: &mut Parts<'_>) -> Result<(), Error>;
}

impl<T: Serialize + Send> Contents for T {
    fn size(&self) -> Result<usize, Error> {
        record::size(self)
    }

    fn encode(&self, parts: &mut Parts<'_>) -> Result<(), Error> {
        record::write(self, parts)
    }
}

/// Writes a blob. Returns its size, in bytes.
pub(super) fn write(
    database: &Database,
    blob: &Order,
    contents: &dyn Contents,
    pace: &Pace,
    allowance: &Allowance<'_>,
) -> Result<usize, Error> {
    let mut parts = Parts {
        database,
        blob,
        pace,
        allowance,
        next: 0,
        bytes: Vec::new(),
        unsynced: 0,
        failure: None,
    };
    let encoded = contents.encode(&mut parts);
    match parts.failure.take() {
        Some(failure) => return Err(failure),
        None => encoded?,
    }
    let rest = parts.bytes.len();
    let size = parts.next as usize * PIECE.get() + rest;
    parts.commit(rest, Durability::Immediate)?;
    Ok(size)
}

/// Buffers the encoding of a blob, and commits it one part at a time.
pub(super) struct Parts<'a> {
    database: &'a Database,
    blob: &'a Order,
    pace: &'a Pace,
    allowance: &'a Allowance<'a>,
    /// The number of the next piece.
    next: u32,
    bytes: Vec<u8>,
    /// The number of parts since the last sync.
    unsynced: usize,
    failure: Option<Error>,
}

impl Parts<'_> {
    /// Moves the first `length` bytes of the buffer to the table, in one transaction.
    fn commit(&mut self, length: usize, durability: Durability) -> Result<(), Error> {
        self.allowance.check()?;
        let mut transaction = self.database.begin_write()?;
        let is_set = transaction.set_durability(durability);
        is_set.expect("there are no savepoints, and no other processes");
        {
            let mut table = transaction.open_table(BLOBS)?;
            for piece in self.bytes[..length].chunks(PIECE.get()) {
                table.insert((self.blob.id.0, self.next), piece)?;
                self.next += 1;
            }
        }
        transaction.commit()?;
        self.bytes.drain(..length);
        Ok(())
    }

    fn commit_part(&mut self) -> Result<(), Error> {
        self.blob.check_wanted()?;
        let durability = next_durability(&mut self.unsynced);
        let begin = now();
        self.commit(self.bytes.len() / PIECE.get() * PIECE.get(), durability)?;
        if self.blob.in_background && self.next as usize > UNPACED.get() {
            self.pace.pause(begin);
        }
        Ok(())
    }
}

impl Flavor for Parts<'_> {
    type Output = ();
    /// The real error is in `failure`, where no `Serialize` can replace it.
    type PushError = BufferFull;
    type FinalizeError = Infallible;

    fn try_extend(&mut self, mut bytes: &[u8]) -> Result<(), BufferFull> {
        let part = PART.get() * PIECE.get();
        while !bytes.is_empty() {
            let (fitting, rest) = bytes.split_at(bytes.len().min(part - self.bytes.len()));
            self.bytes.extend_from_slice(fitting);
            if self.bytes.len() >= part
                && let Err(error) = self.commit_part()
            {
                self.failure = Some(error);
                return Err(BufferFull);
            }
            bytes = rest;
        }
        Ok(())
    }

    fn try_push(&mut self, byte: u8) -> Result<(), BufferFull> {
        self.try_extend(&[byte])
    }

    fn finalize(self) -> Result<(), Infallible> {
        Ok(())
    }
}

pub(super) fn delete(database: &Database, BlobId(id): BlobId, pace: &Pace) -> Result<(), Error> {
    delete_range(database, BLOBS, (id, 0)..(id + 1, 0), pace)
}

/// Deletes a range of keys in small transactions, with a pause after each.
fn delete_range<K: for<'a> Key<SelfType<'a> = K> + Clone>(
    database: &Database,
    table: TableDefinition<'_, K, &'static [u8]>,
    range: Range<K>,
    pace: &Pace,
) -> Result<(), Error> {
    let mut unsynced = 0;
    loop {
        let begin = now();
        let mut transaction = database.begin_write()?;
        // Sync regularly, because redb reuses freed pages only after a sync, and its file grows
        // until then.
        let is_set = transaction.set_durability(next_durability(&mut unsynced));
        is_set.expect("there are no savepoints, and no other processes");
        let keys = {
            let mut table = transaction.open_table(table)?;
            let (mut keys, mut bytes) = (Vec::new(), 0);
            for entry in table.range(range.clone())?.take(DELETED_MAX.get()) {
                let (key, value) = entry?;
                keys.push(key.value());
                bytes += value.value().len();
                if bytes >= DELETED_BYTES_MAX.get() {
                    break;
                }
            }
            for key in &keys {
                table.remove(key)?;
            }
            keys.len()
        };
        transaction.commit()?;
        if keys == 0 {
            return Ok(());
        }
        pace.pause(begin);
    }
}

/// Deletes the old records that a log replacement has superseded. Throttled like [`delete`].
pub(super) fn delete_replaced(
    engine: &Engine,
    space: &DiskSpace,
    pace: &Pace,
) -> Result<(), Error> {
    let database = &engine.database;
    if let Some(log) = &engine.log {
        space.postpone_recycling(None);
        log.recycle(database, |bytes| {
            let awaited = room_awaited_by_records(engine, space, bytes)?;
            space.postpone_recycling(awaited);
            Ok(awaited.is_none())
        })?;
    }
    let begins = tables::begins(&database.begin_read()?)?;
    for (process, begin) in begins {
        let replaced = (process, 0, 0)..(process, begin, 0);
        delete_range(database, RECORDS, replaced, pace)?;
    }
    Ok(())
}

/// Like `delete_replaced`, but without throttling.
pub(in crate::storage) fn delete_replaced_now(engine: &Engine) -> Result<(), Error> {
    delete_replaced(engine, &DiskSpace::default(), &Pace::none())
}

/// Reads a blob. Returns `None` if it does not exist, or if there is a gap between its pieces.
pub(in crate::storage) fn read(
    transaction: &ReadTransaction,
    BlobId(id): BlobId,
) -> Result<Option<Vec<u8>>, Error> {
    let table = transaction.open_table(BLOBS)?;
    let mut bytes = Vec::new();
    for (number, piece) in (0..).zip(table.range((id, 0)..=(id, u32::MAX))?) {
        let (key, piece) = piece?;
        if key.value() != (id, number) {
            return Ok(None);
        }
        bytes.extend_from_slice(piece.value());
    }
    Ok((!bytes.is_empty()).then_some(bytes))
}

/// The size of a blob, in bytes.
pub(in crate::storage) fn size(
    transaction: &ReadTransaction,
    BlobId(id): BlobId,
) -> Result<usize, Error> {
    let table = transaction.open_table(BLOBS)?;
    let pieces = table.range((id, 0)..=(id, u32::MAX))?;
    pieces.map(|piece| Ok(piece?.1.value().len())).sum()
}

/// Creates the tables of a new store.
pub(in crate::storage) fn create_tables(transaction: &WriteTransaction) -> Result<(), Error> {
    transaction.open_table(BEGINS)?;
    transaction.open_table(BLOBS)?;
    Ok(())
}

/// The ids of all stored blobs, in ascending order.
pub(in crate::storage) fn all(database: &Database) -> Result<Vec<BlobId>, Error> {
    let table = database.begin_read()?.open_table(BLOBS)?;
    let mut blobs = Vec::new();
    let mut next = 0;
    while let Some(piece) = table.range((next, 0)..)?.next() {
        let (id, _) = piece?.0.value();
        blobs.push(BlobId(id));
        next = id + 1;
    }
    Ok(blobs)
}

/// Returns the number of blobs, and the size in bytes of the replaced records not yet deleted.
pub(super) fn count(engine: &Engine) -> Result<(usize, u64), Error> {
    let transaction = engine.database.begin_read()?;
    let records = transaction.open_table(RECORDS)?;
    let mut replaced = engine.log.as_ref().map_or(Ok(0), Log::recyclable)?;
    for (process, begin) in tables::begins(&transaction)? {
        for entry in records.range((process, 0, 0)..(process, begin, 0))? {
            replaced += entry?.1.value().len() as u64;
        }
    }
    Ok((all(&engine.database)?.len(), replaced))
}
