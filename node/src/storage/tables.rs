//! A store's redb tables, except for the blob table.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use quorate::codec;
use quorate::protocol::ProcessId;
use redb::{
    Database, ReadTransaction, ReadableDatabase, ReadableTable, Table, TableDefinition, TableError,
    WriteTransaction,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Error;
use super::entry::Entry;
use crate::environment::Tunable;

/// The format of a store whose records are all in its tables.
pub(super) const FORMAT: u64 = 2;
/// Like [`FORMAT`], with a roster. The log may hold membership changes, which a release that knows
/// only [`FORMAT`] would mistake for client data.
pub(super) const FORMAT_WITH_ROSTER: u64 = 3;
/// The format of a store with a log file. It may have a roster.
pub(super) const FORMAT_WITH_LOG: u64 = 4;
/// Like [`FORMAT_WITH_LOG`], in a cluster with leases. A release that knows only the other formats
/// would break the node's promises.
pub(super) const FORMAT_WITH_LEASES: u64 = 5;

pub(super) const IDENTITY: TableDefinition<&str, &[u8]> = TableDefinition::new("identity");
pub(super) const FORMAT_KEY: &str = "format";
pub(super) const IDENTITY_KEY: &str = "identity";
/// Present if the store was closed cleanly.
pub(super) const CLOSED_KEY: &str = "closed";
pub(super) const INCARNATION_KEY: &str = "incarnation";
/// The incarnation (random id) of each node's store, as recorded when this node first ran.
pub(super) const DISKS_KEY: &str = "disks";
/// The latest known roster. Present once the cluster has begun to change its members.
pub(super) const ROSTER_KEY: &str = "roster";
/// The number of times the store has been opened since it was created.
pub(super) const OPENED_KEY: &str = "opened";
/// The layout of the log file, in format 4.
pub(super) const LOG_KEY: &str = "log";

/// The pieces of all records, keyed by process, record number and piece number.
pub(super) const RECORDS: TableDefinition<(u16, u64, u32), &[u8]> = TableDefinition::new("records");
/// The number of each process's first live record. Earlier records await deletion.
pub(super) const BEGINS: TableDefinition<u16, u64> = TableDefinition::new("begins");
/// Long records are split into pieces of this many bytes. A piece and its header fill a 32 KiB
/// page.
pub(super) const PIECE: Tunable = Tunable::new("bytes in a piece", 1000, (1 << 15) - (1 << 6));

/// Filler data that preallocates a new store's file. It is deleted before any record is written.
const ROOM: TableDefinition<u64, &[u8]> = TableDefinition::new("room");
/// A table that is placed after the preallocated space, so that redb cannot truncate the file.
const END_OF_ROOM: TableDefinition<u64, &[u8]> = TableDefinition::new("end of room");
/// The size of each filler value, in bytes. Larger values would slow every later sync. The page
/// cache groups data that was written together, and overwriting any part of a group makes the
/// kernel scan the whole group.
const PIECE_OF_ROOM: usize = (1 << 16) - (1 << 10);

/// Commits a change of the identity table, and then an empty transaction.
///
/// The empty transaction ensures that the change is not the last commit. redb silently discards a
/// damaged last commit, as if a crash had torn it. A store with a log file rarely commits to redb,
/// so many acknowledged writes could depend on the discarded change.
pub(super) fn commit_twice(
    database: &Database,
    change: impl FnOnce(&WriteTransaction) -> Result<(), Error>,
) -> Result<(), Error> {
    let transaction = database.begin_write()?;
    change(&transaction)?;
    transaction.commit()?;
    Ok(database.begin_write()?.commit()?)
}

/// Encodes `value`, and stores it under `key` in the identity table.
pub(super) fn put(
    transaction: &WriteTransaction,
    key: &str,
    value: &impl Serialize,
) -> Result<(), Error> {
    let bytes = postcard::to_vec(value)
        .map_err(codec::encoding_cause)
        .map_err(Error::NotEncoded)?;
    put_bytes(transaction, key, &bytes)
}

pub(super) fn put_number(
    transaction: &WriteTransaction,
    key: &str,
    number: u64,
) -> Result<(), Error> {
    put_bytes(transaction, key, &number.to_le_bytes())
}

pub(super) fn put_bytes(
    transaction: &WriteTransaction,
    key: &str,
    bytes: &[u8],
) -> Result<(), Error> {
    transaction.open_table(IDENTITY)?.insert(key, bytes)?;
    Ok(())
}

/// Reads and decodes the value stored under `key` in the identity table.
pub(super) fn get<T: DeserializeOwned>(database: &Database, key: &str) -> Result<Option<T>, Error> {
    let bytes = get_bytes(database, key)?;
    bytes.map(|bytes| decode(key, &bytes)).transpose()
}

pub(super) fn decode<T: DeserializeOwned>(key: &str, bytes: &[u8]) -> Result<T, Error> {
    postcard::from_bytes(bytes).map_err(|_| unreadable(key))
}

pub(super) fn unreadable(key: &str) -> Error {
    Error::Damaged(format!("its {key} cannot be read"))
}

pub(super) fn get_number(database: &Database, key: &str) -> Result<Option<u64>, Error> {
    let bytes = get_bytes(database, key)?;
    Ok(bytes.and_then(|bytes| Some(u64::from_le_bytes(bytes.try_into().ok()?))))
}

pub(super) fn get_bytes(database: &Database, key: &str) -> Result<Option<Vec<u8>>, Error> {
    let table = match database.begin_read()?.open_table(IDENTITY) {
        // The store never held data, because its creation stopped before the first commit.
        Err(TableError::TableDoesNotExist(_)) => return Err(Error::Empty),
        table => table?,
    };
    Ok(table.get(key)?.map(|bytes| bytes.value().to_vec()))
}

/// Applies entries to the tables. Does not delete the records that they replace.
pub(super) fn apply(transaction: &WriteTransaction, entries: &[Entry]) -> Result<(), Error> {
    // Open the other tables only when they are needed, because each open table makes the commit
    // slower.
    let mut records = transaction.open_table(RECORDS)?;
    for entry in entries {
        match entry {
            Entry::Record {
                process,
                number,
                bytes,
            } => insert(&mut records, *process, *number, bytes)?,
            Entry::Begin { process, begin } => {
                (transaction.open_table(BEGINS)?).insert(process, begin.first)?;
                for (number, bytes) in (begin.first..).zip(&begin.head) {
                    insert(&mut records, *process, number, bytes)?;
                }
            }
            Entry::Roster(roster) => put_bytes(transaction, ROSTER_KEY, roster)?,
        }
    }
    Ok(())
}

fn insert(
    records: &mut Table<'_, (u16, u64, u32), &'static [u8]>,
    process: u16,
    number: u64,
    bytes: &[u8],
) -> Result<(), Error> {
    for (piece, bytes) in (0..).zip(bytes.chunks(PIECE.get())) {
        records.insert((process, number, piece), bytes)?;
    }
    Ok(())
}

/// Returns each process's first live record number. Omits processes whose log was never replaced.
pub(super) fn begins(transaction: &ReadTransaction) -> Result<BTreeMap<u16, u64>, Error> {
    let table = transaction.open_table(BEGINS)?;
    let begins = table.iter()?.map(|entry| {
        let (process, begin) = entry?;
        Ok((process.value(), begin.value()))
    });
    begins.collect()
}

/// Calls `visit` with the process id, sequence number and reassembled bytes of each record in
/// `keys`, in key order. Skips a record if `is_live` returns `false`.
pub(super) fn visit(
    transaction: &ReadTransaction,
    keys: RangeInclusive<(u16, u64, u32)>,
    is_live: impl Fn(u16, u64) -> bool,
    mut visit: impl FnMut(u16, u64, &[u8]) -> Result<(), Error>,
) -> Result<(), Error> {
    let (mut last, mut bytes) = (None, Vec::new());
    for entry in transaction.open_table(RECORDS)?.range(keys)? {
        let (key, value) = entry?;
        let (process, number, piece) = key.value();
        if !is_live(process, number) {
            continue;
        }
        match (last.replace((process, number, piece)), piece) {
            (None, 0) => {}
            (Some((process, number, _)), 0) => {
                visit(process, number, &bytes)?;
                bytes.clear();
            }
            (before, _) if before == Some((process, number, piece - 1)) => {}
            _ => {
                let process = ProcessId(process);
                return Err(Error::Missing { process, number });
            }
        }
        bytes.extend_from_slice(value.value());
    }
    last.map_or(Ok(()), |(process, number, _)| {
        visit(process, number, &bytes)
    })
}

/// Preallocates about `room` bytes in the redb file, by writing filler data and deleting it.
pub(super) fn set_aside(database: &Database, room: u64) -> Result<(), Error> {
    let piece = vec![0; PIECE_OF_ROOM];
    let pieces = room / PIECE_OF_ROOM as u64;
    if pieces == 0 {
        return Ok(());
    }
    for (table, pieces) in [(ROOM, pieces), (END_OF_ROOM, 1)] {
        let transaction = database.begin_write()?;
        {
            let mut table = transaction.open_table(table)?;
            for number in 0..pieces {
                table.insert(number, &piece[..])?;
            }
        }
        transaction.commit()?;
    }
    let transaction = database.begin_write()?;
    transaction.delete_table(ROOM)?;
    transaction.commit()?;
    Ok(())
}
