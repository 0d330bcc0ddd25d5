//! Batches: the writes of one transaction.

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
    /// These records replace all others, which are deleted.
    Replace(Vec<Vec<u8>>),
    /// These records replace all others, which stay in the store until [`Blobs::delete`](super::Blobs::delete).
    Begin(Vec<Vec<u8>>),
    /// Places for this many records.
    Reserve(u64),
    /// These records take the reserved places, and replace all records before them, which stay in the store likewise.
    Fill(Vec<Vec<u8>>),
    /// The encoded roster. It is no part of the log.
    Roster(Vec<u8>),
}

impl Batch {
    /// Nothing.
    pub fn new() -> Self {
        Self::default()
    }

    /// Puts a record at the end of a process's log.
    ///
    /// # Errors
    ///
    /// If it cannot be encoded.
    pub fn append<P: Protocol>(
        &mut self,
        process: ProcessId,
        record: &RecordOf<P>,
    ) -> Result<(), Error> {
        let write = Write::Append(record::encode(record)?);
        self.0.push((process, write));
        Ok(())
    }

    /// Puts these records in the place of a process's log: the fewest whose fold is the same.
    ///
    /// # Errors
    ///
    /// If one cannot be encoded.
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

    /// The same, for a log with blobs: it refers to each record for which `blob` returns one. The records that are replaced stay in the store until
    /// [`Blobs::delete`](super::Blobs::delete), because it takes long to delete many.
    ///
    /// # Errors
    ///
    /// If one cannot be encoded.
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

    /// Reserves places for records at the end of a process's log, for [`Batch::fill`]. [`Batch::replace`] and [`Batch::replace_by`] remove them.
    pub fn reserve(&mut self, process: ProcessId, records: usize) {
        self.0.push((process, Write::Reserve(records as u64)));
    }

    /// Puts records into the places that were reserved last. They replace all records before these places, as in [`Batch::replace_by`]. Those behind
    /// stay as they are.
    ///
    /// # Errors
    ///
    /// If one cannot be encoded.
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

    /// The same for a durable [checkpoint](super::Blobs::checkpoint), which takes one place.
    pub fn fill_with_checkpoint(&mut self, process: ProcessId, checkpoint: BlobId) {
        let reference = Reference::Checkpoint(checkpoint).encode();
        self.0.push((process, Write::Fill(vec![reference])));
    }

    /// Stores the members of the cluster, and marks the store as one that older programs refuse.
    pub(crate) fn keep_roster(
        &mut self,
        process: ProcessId,
        roster: &impl Serialize,
    ) -> Result<(), Error> {
        let roster = postcard::to_stdvec(roster).map_err(Error::NotEncoded)?;
        self.0.push((process, Write::Roster(roster)));
        Ok(())
    }

    /// Puts this write in the place of all others of the process.
    fn put_in_place(&mut self, process: ProcessId, write: Write) {
        // What the process has written in this batch goes with the rest.
        (self.0).retain(|(writer, write)| *writer != process || matches!(write, Write::Roster(_)));
        self.0.push((process, write));
    }

    /// Puts what another has behind what this has.
    pub fn extend(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    /// How many bytes the records in it have.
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

    /// Whether nothing is written.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Encodes records, or refers to those for which `blob` returns a blob.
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
