//! Reads a log back: joins the pieces of its records, and follows references to blobs.

use std::ops::Range;

use quorate::protocol::ProcessId;
use redb::ReadTransaction;
use serde::de::DeserializeOwned;

use super::record::{self, Reference};
use super::{BEGINS, BlobId, Error, RECORDS, blobs};

/// The log of a process, as it was when a transaction began.
pub(super) struct Reader {
    transaction: ReadTransaction,
    process: ProcessId,
    /// The numbers of its records.
    numbers: Range<u64>,
}

impl Reader {
    pub(super) fn new(transaction: ReadTransaction, process: ProcessId) -> Result<Self, Error> {
        let begin = transaction.open_table(BEGINS)?.get(process.0)?;
        Ok(Self {
            numbers: begin.map_or(0, |begin| begin.value())..u64::MAX,
            transaction,
            process,
        })
    }

    fn keys(&self) -> Range<(u16, u64, u32)> {
        (self.process.0, self.numbers.start, 0)..(self.process.0, self.numbers.end, 0)
    }

    /// The version of the first record, if there is a record.
    pub(super) fn first_version(&self) -> Result<Option<u8>, Error> {
        let table = self.transaction.open_table(RECORDS)?;
        let first = table.range(self.keys())?.next().transpose()?;
        Ok(first.and_then(|(_, bytes)| bytes.value().first().copied()))
    }

    /// The part of the log before the place that was reserved last, if there is such a place.
    pub(super) fn before_reserved(mut self) -> Result<Option<Self>, Error> {
        let table = self.transaction.open_table(RECORDS)?;
        for entry in table.range(self.keys())?.rev() {
            let (key, bytes) = entry?;
            // The last piece of a long record may have the same bytes.
            if let ((_, number, 0), record::RESERVED) = (key.value(), bytes.value()) {
                self.numbers.end = number;
                return Ok(Some(self));
            }
        }
        Ok(None)
    }

    /// Visits the records in order, each with its blob if it is one. Stops at the first error.
    pub(super) fn visit<R: DeserializeOwned>(
        &self,
        mut visit: impl FnMut(R, Option<BlobId>) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let process = self.process;
        self.visit_bytes(|number, bytes| match Reference::decode(bytes) {
            None if bytes == record::RESERVED => Ok(()),
            None => visit(record::decode(process, number, bytes)?, None),
            Some(Reference::Record(blob)) => {
                let record = record::decode(process, number, &self.blob(number, blob)?)?;
                visit(record, Some(blob))
            }
            Some(Reference::Checkpoint(blob)) => {
                let records: Vec<R> = record::decode(process, number, &self.blob(number, blob)?)?;
                records
                    .into_iter()
                    .try_for_each(|record| visit(record, None))
            }
        })
    }

    /// The size of the log with its checkpoint, and without other blobs, in bytes.
    pub(super) fn bytes(&self) -> Result<usize, Error> {
        let mut sum = 0;
        self.visit_bytes(|number, bytes| {
            sum += match Reference::decode(bytes) {
                Some(Reference::Checkpoint(blob)) => self.blob(number, blob)?.len(),
                Some(Reference::Record(_)) | None => bytes.len(),
            };
            Ok(())
        })?;
        Ok(sum)
    }

    /// The bytes of the blob to which the record with this number refers.
    fn blob(&self, number: u64, blob: BlobId) -> Result<Vec<u8>, Error> {
        let process = self.process;
        blobs::read(&self.transaction, blob)?.ok_or(Error::Missing { process, number })
    }

    /// Visits the bytes of each record, with its number.
    pub(super) fn visit_bytes(
        &self,
        mut visit: impl FnMut(u64, &[u8]) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let (mut begun, mut bytes) = (None, Vec::new());
        for entry in self.transaction.open_table(RECORDS)?.range(self.keys())? {
            let (key, piece) = entry?;
            let (_, number, _) = key.value();
            if let Some(whole) = begun.replace(number).filter(|begun| *begun != number) {
                visit(whole, &bytes)?;
                bytes.clear();
            }
            bytes.extend_from_slice(piece.value());
        }
        begun.map_or(Ok(()), |last| visit(last, &bytes))
    }
}
