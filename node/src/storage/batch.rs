//! Batches: the writes of one transaction.

use quorate::codec;
use quorate::protocol::{DiskState, ProcessId, Protocol, RecordOf};
use serde::Serialize;

use super::record::{self, Reference};
use super::{BlobId, Error};

/// Writes that become durable together, or not at all.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Batch(pub(super) Vec<(ProcessId, Write)>);

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Write {
    Append(Vec<u8>),
    /// Replaces the log with these records, and deletes the old ones at once.
    Replace(Vec<Vec<u8>>),
    /// Replaces the log with these records. The old records stay in the store until the next call
    /// to [`Blobs::delete`](super::Blobs::delete).
    Begin(Vec<Vec<u8>>),
    /// Reserves this many positions in the log.
    Reserve(u64),
    /// Writes these records to the reserved positions. As with `Begin`, they supersede all earlier
    /// records.
    Fill(Vec<Vec<u8>>),
    /// Stores the encoded roster (the cluster's member list), outside the process's log.
    Roster(Vec<u8>),
}

impl Batch {
    /// Creates an empty batch.
    pub fn new() -> Self {
        Self::default()
    }

    /// Appends a record to a process's log.
    ///
    /// # Errors
    ///
    /// If the record cannot be encoded.
    pub fn append<P: Protocol>(
        &mut self,
        process: ProcessId,
        record: &RecordOf<P>,
    ) -> Result<(), Error> {
        let write = Write::Append(record::encode(record)?);
        self.0.push((process, write));
        Ok(())
    }

    /// Replaces a process's log with the fewest records needed to restore the state `durable`.
    ///
    /// # Errors
    ///
    /// If a record cannot be encoded.
    pub fn replace<P: Protocol>(
        &mut self,
        process: ProcessId,
        durable: &P::Durable,
    ) -> Result<(), Error> {
        let records = durable.records();
        let encoded = records.iter().map(record::encode).collect::<Result<_, _>>();
        self.put_in_place(process, Write::Replace(encoded?));
        Ok(())
    }

    /// Like [`Batch::replace`], but supports blobs. The closure `blob` is called for each record.
    /// If it returns a blob id, the log stores that id instead of the record. Deleting many records
    /// is slow, so the old ones stay in the store until [`Blobs::delete`](super::Blobs::delete).
    ///
    /// # Errors
    ///
    /// If a record cannot be encoded.
    pub fn replace_by<P: Protocol>(
        &mut self,
        process: ProcessId,
        durable: &P::Durable,
        blob: impl FnMut(&RecordOf<P>) -> Option<BlobId>,
    ) -> Result<(), Error> {
        let records = encode_with_blobs(&durable.records(), blob)?;
        self.put_in_place(process, Write::Begin(records));
        Ok(())
    }

    /// Reserves positions at the end of a process's log, for [`Batch::fill`]. [`Batch::replace`]
    /// and [`Batch::replace_by`] cancel the reservation.
    pub fn reserve(&mut self, process: ProcessId, records: usize) {
        self.0.push((process, Write::Reserve(records as u64)));
    }

    /// Writes records to the most recently reserved positions. The log before those positions is
    /// replaced, as in [`Batch::replace_by`]. The log after those positions is kept.
    ///
    /// # Errors
    ///
    /// If a record cannot be encoded.
    pub fn fill<P: Protocol>(
        &mut self,
        process: ProcessId,
        records: &[RecordOf<P>],
        blob: impl FnMut(&RecordOf<P>) -> Option<BlobId>,
    ) -> Result<(), Error> {
        let records = encode_with_blobs(records, blob)?;
        self.0.push((process, Write::Fill(records)));
        Ok(())
    }

    /// Like [`Batch::fill`], but fills a single reserved position with a reference to a
    /// [checkpoint](super::Blobs::checkpoint). The checkpoint must already be durable.
    pub fn fill_with_checkpoint(&mut self, process: ProcessId, checkpoint: BlobId) {
        let reference = Reference::Checkpoint(checkpoint).encode();
        self.0.push((process, Write::Fill(vec![reference])));
    }

    /// Stores the cluster's roster. Releases that predate membership changes refuse to open a store
    /// that contains one.
    pub(crate) fn keep_roster(
        &mut self,
        process: ProcessId,
        roster: &impl Serialize,
    ) -> Result<(), Error> {
        let roster = postcard::to_vec(roster)
            .map_err(codec::encoding_cause)
            .map_err(Error::NotEncoded)?;
        self.0.push((process, Write::Roster(roster)));
        Ok(())
    }

    /// Adds a write that replaces the process's log.
    fn put_in_place(&mut self, process: ProcessId, write: Write) {
        // Drop the process's earlier writes from this batch, because the new write supersedes them.
        // The roster is not part of the log, so it stays.
        (self.0).retain(|(writer, write)| *writer != process || matches!(write, Write::Roster(_)));
        self.0.push((process, write));
    }

    /// Appends the writes of another batch.
    pub fn extend(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    /// The total size of the batch's records, in bytes.
    pub fn bytes(&self) -> usize {
        let bytes = |write: &Write| match write {
            Write::Append(record) => record.len(),
            Write::Reserve(_) | Write::Roster(_) => 0,
            Write::Replace(records) | Write::Begin(records) | Write::Fill(records) => {
                records.iter().map(Vec::len).sum()
            }
        };
        self.0.iter().map(|(_, write)| bytes(write)).sum()
    }

    /// Whether the batch contains no writes.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Encodes records. If the closure `blob` returns a blob id for a record, a reference to that blob
/// is encoded instead of the record.
fn encode_with_blobs<R: Serialize>(
    records: &[R],
    mut blob: impl FnMut(&R) -> Option<BlobId>,
) -> Result<Vec<Vec<u8>>, Error> {
    let encoded = records.iter().map(|record| match blob(record) {
        Some(blob) => Ok(Reference::Record(blob).encode()),
        None => record::encode(record),
    });
    encoded.collect()
}
