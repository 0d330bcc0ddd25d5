//! Reads logs back from the tables and the log file, and follows references to blobs.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, RangeInclusive};

use quorate::protocol::ProcessId;
use redb::{ReadTransaction, ReadableDatabase, ReadableTable};
use serde::de::DeserializeOwned;

use super::engine::Engine;
use super::entry::{Begin, Entry};
use super::log::{Log, View};
use super::record::{self, Reference};
use super::tables::{self, RECORDS};
use super::{BlobId, Error, blobs};

/// A callback that takes a record's process id, sequence number and bytes.
type Visitor<'a> = dyn FnMut(u16, u64, &[u8]) -> Result<(), Error> + 'a;
/// A callback that takes a record's sequence number and bytes.
type BytesVisitor<'a> = dyn FnMut(u64, &[u8]) -> Result<(), Error> + 'a;

/// A consistent, point-in-time view of all records in a store.
pub(super) struct Contents<'a> {
    transaction: ReadTransaction,
    log: Option<View<'a>>,
    /// Where each process's log begins. A process has no entry if its log was never replaced.
    pub(super) begins: BTreeMap<u16, Begin>,
}

impl<'a> Contents<'a> {
    pub(super) fn new(engine: &'a Engine) -> Result<Self, Error> {
        // Take the view of the log file before reading the tables, so that no record can move from
        // the file to the tables between the two steps.
        let log = engine.log.as_ref().map(Log::view);
        let transaction = engine.database.begin_read()?;
        let begins = tables::begins(&transaction)?.into_iter();
        let begins = begins.map(|(process, first)| (process, Begin::at(first)));
        let newer = log.iter().flat_map(|log| log.summary().begins.clone());
        let mut begins = BTreeMap::from_iter(begins);
        begins.extend(newer);
        Ok(Self {
            transaction,
            log,
            begins,
        })
    }

    fn after_head(&self, process: u16) -> u64 {
        self.begins.get(&process).map_or(0, Begin::after_head)
    }

    fn keys(&self, processes: RangeInclusive<u16>) -> RangeInclusive<(u16, u64, u32)> {
        let (first, last) = processes.into_inner();
        (first, self.after_head(first), 0)..=(last, u64::MAX, u32::MAX)
    }

    /// Calls `visit` with the process, number and bytes of each record. Each process's records are
    /// visited in order.
    pub(super) fn visit(
        &self,
        processes: RangeInclusive<u16>,
        visit: &mut Visitor<'_>,
    ) -> Result<(), Error> {
        for (process, begin) in self.begins.range(processes.clone()) {
            let mut head = (begin.first..).zip(&begin.head);
            head.try_for_each(|(number, bytes)| visit(*process, number, bytes))?;
        }
        let is_live = |process: u16, number: u64| number >= self.after_head(process);
        let keys = self.keys(processes.clone());
        tables::visit(&self.transaction, keys, is_live, &mut *visit)?;
        self.visit_log_file(processes, visit)
    }

    fn visit_log_file(
        &self,
        processes: RangeInclusive<u16>,
        visit: &mut Visitor<'_>,
    ) -> Result<(), Error> {
        let Some(log) = &self.log else {
            return Ok(());
        };
        log.visit(|entries| {
            for entry in entries {
                if let Entry::Record {
                    process,
                    number,
                    bytes,
                } = entry
                    && processes.contains(&process)
                    && number >= self.after_head(process)
                {
                    visit(process, number, &bytes)?;
                }
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(())
    }

    /// Returns the record number of the last placeholder that `Batch::reserve` wrote for `process`.
    fn last_reserved(&self, process: u16) -> Result<Option<u64>, Error> {
        let mut last = None;
        self.visit_log_file(process..=process, &mut |_, number, bytes| {
            if bytes == record::RESERVED {
                last = Some(number);
            }
            Ok(())
        })?;
        if last.is_some() {
            return Ok(last);
        }
        let table = self.transaction.open_table(RECORDS)?;
        for entry in table.range(self.keys(process..=process))?.rev() {
            let (key, bytes) = entry?;
            // Match only piece 0, because the last piece of a long record may happen to equal the
            // placeholder.
            if let ((_, number, 0), record::RESERVED) = (key.value(), bytes.value()) {
                return Ok(Some(number));
            }
        }
        Ok(None)
    }
}

/// A consistent, point-in-time view of one process's log.
pub(super) struct Reader<'a> {
    contents: Contents<'a>,
    process: ProcessId,
    /// The exclusive upper bound on the record numbers to read.
    end: u64,
}

impl<'a> Reader<'a> {
    pub(super) fn new(engine: &'a Engine, process: ProcessId) -> Result<Self, Error> {
        Ok(Self {
            contents: Contents::new(engine)?,
            process,
            end: u64::MAX,
        })
    }

    /// Returns the version of the process's first record in the tables. The log file is not
    /// checked, because it holds only records of the current version.
    pub(super) fn first_version(&self) -> Result<Option<u8>, Error> {
        let keys = self.contents.keys(self.process.0..=self.process.0);
        let table = self.contents.transaction.open_table(RECORDS)?;
        let first = table.range(keys)?.next().transpose()?;
        Ok(first.and_then(|(_, bytes)| bytes.value().first().copied()))
    }

    /// Restricts the reader to the records before the last placeholder that `Batch::reserve` wrote.
    /// Returns `None` if there is no placeholder.
    pub(super) fn before_reserved(self) -> Result<Option<Self>, Error> {
        let end = self.contents.last_reserved(self.process.0)?;
        Ok(end.map(|end| Self { end, ..self }))
    }

    /// Calls `visit` with each record in order, and with its blob id if it is stored as a blob.
    /// Stops at the first error.
    pub(super) fn visit<R: DeserializeOwned>(
        &self,
        mut visit: impl FnMut(R, Option<BlobId>) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let process = self.process;
        self.visit_bytes(&mut |number, bytes| match Reference::decode(bytes) {
            None if bytes == record::RESERVED => Ok(()),
            None => visit(record::decode(process, number, bytes)?, None),
            Some(Reference::Record(blob)) => {
                let record = record::decode(process, number, &self.blob(number, blob)?)?;
                visit(record, Some(blob))
            }
            Some(Reference::Checkpoint(blob)) => {
                let bytes = self.blob(number, blob)?;
                record::decode_each(process, number, &bytes, |record| visit(record, None))
            }
        })
    }

    /// The size of the log in bytes, including its checkpoint but excluding other blobs.
    pub(super) fn bytes(&self) -> Result<usize, Error> {
        let mut sum = 0;
        self.visit_bytes(&mut |_, bytes| {
            sum += match Reference::decode(bytes) {
                Some(Reference::Checkpoint(blob)) => blobs::size(&self.contents.transaction, blob)?,
                Some(Reference::Record(_)) | None => bytes.len(),
            };
            Ok(())
        })?;
        Ok(sum)
    }

    /// Reads a blob. `number` identifies the record that refers to it, and is used only in errors.
    fn blob(&self, number: u64, blob: BlobId) -> Result<Vec<u8>, Error> {
        let process = self.process;
        blobs::read(&self.contents.transaction, blob)?.ok_or(Error::Missing { process, number })
    }

    /// Calls `visit` with each record's sequence number and encoded bytes.
    pub(super) fn visit_bytes(&self, visit: &mut BytesVisitor<'_>) -> Result<(), Error> {
        let process = self.process.0;
        (self.contents).visit(
            process..=process,
            &mut |_, number, bytes| match number < self.end {
                true => visit(number, bytes),
                false => Ok(()),
            },
        )
    }
}
