//! Opens stores whose records have version 1.
//!
//! Such a store lacks two tables, and has neither blobs nor checkpoints. Each step of the migration
//! is one transaction, so a crash leaves either the state before the step or the state after it.

use quorate::protocol::{ProcessId, Protocol, RecordOf};
use redb::{Database, ReadableDatabase, TableError};
use serde::de::DeserializeOwned;

use super::tables::BEGINS;
use super::{Batch, Error, Reader, Store, Write, blobs, record, shared};

const VERSION: u8 = 1;

/// A process's log whose records are still in the version 1 encoding.
#[derive(Debug)]
pub struct Version1Log {
    process: ProcessId,
    /// Each record's sequence number and encoded bytes. There is at least one record.
    records: Vec<(u64, Vec<u8>)>,
}

impl Version1Log {
    /// Decodes the records. `R` must have the same encoding as the original record type.
    ///
    /// # Errors
    ///
    /// If a record cannot be decoded as an `R`.
    pub fn decode<R: DeserializeOwned>(&self) -> Result<Vec<R>, Error> {
        let records = self.records.iter();
        records
            .map(|(number, bytes)| record::decode_version(VERSION, self.process, *number, bytes))
            .collect()
    }

    /// Returns the error to report if this log cannot be migrated.
    pub(crate) fn refusal(&self) -> Error {
        Error::Version {
            process: self.process,
            number: self.records[0].0,
            found: VERSION,
        }
    }
}

impl Store {
    /// If the log of `process` has version 1 records, atomically replaces them with the records
    /// that `convert` returns. Returns `true` if the log was migrated. The disk needs space for
    /// both the old log and the new one.
    ///
    /// # Errors
    ///
    /// If `convert` or the disk fails. In that case, the old log is left unchanged.
    pub fn migrate<P: Protocol>(
        &mut self,
        process: ProcessId,
        convert: impl FnOnce(Version1Log) -> Result<Vec<RecordOf<P>>, Error>,
    ) -> Result<bool, Error> {
        let Some(log) = self.version_1_log(process)? else {
            return Ok(false);
        };
        let records = convert(log)?.into_iter();
        let records = records.map(|record| record::encode(&record));
        let replacement = Write::Replace(records.collect::<Result<_, _>>()?);
        self.write(Batch(vec![(process, replacement)]))?;
        Ok(true)
    }

    pub(crate) fn version_1_log(&self, process: ProcessId) -> Result<Option<Version1Log>, Error> {
        let engine = shared(&self.engine);
        let reader = Reader::new(&engine, process)?;
        if reader.first_version()? != Some(VERSION) {
            return Ok(None);
        }
        let mut records = Vec::new();
        reader.visit_bytes(&mut |number, bytes| {
            records.push((number, bytes.to_vec()));
            Ok(())
        })?;
        Ok(Some(Version1Log { process, records }))
    }
}

/// Creates the tables that a store of record version 1 lacks.
pub(super) fn add_missing_tables(database: &Database) -> Result<(), Error> {
    match database.begin_read()?.open_table(BEGINS) {
        Ok(_) => Ok(()),
        Err(TableError::TableDoesNotExist(_)) => {
            let transaction = database.begin_write()?;
            blobs::create_tables(&transaction)?;
            Ok(transaction.commit()?)
        }
        Err(error) => Err(error.into()),
    }
}
