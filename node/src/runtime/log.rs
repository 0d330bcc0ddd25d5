//! The log of a node's process, on its way to the disk. Records that sum it up are blobs, and may be written in advance. A log
//! that grows long without such a record is replaced by a checkpoint.

use crate::environment::Levels;
use crate::storage::{self, Batch, BlobId, Blobs};
use quorate::protocol::{DiskState, ProcessId, Protocol, RecordOf};

use super::{Log, Process};

/// The next batch for the writer, and the blobs to which the log refers.
pub(super) struct DiskLog<P: Protocol> {
    pub(super) blobs: Blobs<RecordOf<P>>,
    /// The next batch. Between turns it is empty, unless the writer's queue was full, or it refers to a blob that is not durable yet.
    pub(super) batch: Batch,
    /// The blobs to which the log refers.
    pub(super) referred: Vec<BlobId>,
    /// The record that is written in advance, until the process writes it.
    pub(super) prepared: Option<Prepared<RecordOf<P>>>,
    /// The checkpoint that is under way. There is none while a record is prepared: both reserve places.
    pub(super) checkpoint: Option<Checkpoint>,
}

/// A checkpoint for which a place is reserved.
pub(super) struct Checkpoint {
    /// The number of the batch with the reservation.
    pub(super) reserved_by: u64,
    /// Its blob, once that batch is durable.
    pub(super) blob: Option<BlobId>,
    /// Bytes of the log before the reserved place.
    pub(super) log_bytes: usize,
}

/// A record that is written before the process writes it.
pub(super) struct Prepared<R> {
    /// The record.
    record: R,
    /// The fewest records whose fold is the same as that of all earlier ones and this one. Their places are reserved.
    records: Vec<R>,
    /// The one of these that sums up the log.
    pub(super) blob: BlobId,
    /// Bytes of the log before the reserved places.
    pub(super) log_bytes: usize,
}

impl<P: Protocol> DiskLog<P> {
    /// Begins to write a record that the process is to write soon, behind which the disk has these contents. The batch has all records that the process has
    /// written so far, and with them the log has this many bytes.
    pub(super) fn prepare(
        &mut self,
        process: &Process<P>,
        record: RecordOf<P>,
        durable: &P::Durable,
        log_bytes: usize,
    ) {
        let records = durable.records();
        if let Some(large) = records.iter().find(|record| P::Durable::sums_up(record)) {
            self.cancel_checkpoint();
            let blob = self.blobs.write(large, true);
            self.batch.reserve(process.me(), records.len());
            let earlier = self.prepared.replace(Prepared {
                record,
                records,
                blob,
                log_bytes,
            });
            self.cancel_prepared(earlier.filter(|earlier| earlier.blob != blob));
        }
    }

    /// Frees the space of a record that the process will not write.
    fn cancel_prepared(&mut self, prepared: Option<Prepared<RecordOf<P>>>) {
        if let Some(prepared) = prepared.filter(|it| !self.referred.contains(&it.blob)) {
            self.blobs.cancel(prepared.blob);
        }
    }

    fn cancel_checkpoint(&mut self) {
        if let Some(blob) = self
            .checkpoint
            .take()
            .and_then(|checkpoint| checkpoint.blob)
        {
            self.blobs.cancel(blob);
        }
    }

    fn prepared(&self, record: &RecordOf<P>) -> Option<&Prepared<RecordOf<P>>> {
        let prepared = self.prepared.as_ref();
        prepared.filter(|prepared| prepared.record == *record)
    }

    pub(super) fn add_levels(&self, levels: &mut Levels) {
        levels.empty("unwritten batches", (!self.batch.is_empty()).into());
        levels.empty("prepared snapshots", self.prepared.iter().len());
        levels.empty("unfinished checkpoints", self.checkpoint.iter().len());
        self.blobs.add_levels(levels);
    }

    /// Whether the blobs are durable to which the batch may refer.
    pub(super) fn is_ready(&self) -> bool {
        self.blobs.are_durable(&self.referred)
    }
}

impl<P: Protocol> Log<P> for DiskLog<P> {
    type Error = storage::Error;

    fn append(&mut self, process: ProcessId, record: &RecordOf<P>) -> Result<(), storage::Error> {
        let Some(Prepared { records, blob, .. }) = self.prepared(record) else {
            return self.batch.append::<P>(process, record);
        };
        let (mut batch, blob) = (Batch::new(), *blob);
        batch.fill::<P>(process, records, |record| {
            P::Durable::sums_up(record).then_some(blob)
        })?;
        self.batch.extend(batch);
        self.referred = vec![blob];
        Ok(())
    }

    fn is_prepared(&self, record: &RecordOf<P>) -> bool {
        self.prepared(record).is_some()
    }

    fn replace(&mut self, process: ProcessId, durable: &P::Durable) -> Result<(), storage::Error> {
        self.cancel_checkpoint();
        let prepared = self.prepared.take();
        self.cancel_prepared(prepared);
        self.referred.clear();
        self.batch.replace_by::<P>(process, durable, |record| {
            let blob = P::Durable::sums_up(record).then(|| self.blobs.write(record, false));
            self.referred.extend(blob);
            blob
        })
    }
}

impl<P: Protocol> Log<P> for Batch {
    type Error = storage::Error;

    fn append(&mut self, process: ProcessId, record: &RecordOf<P>) -> Result<(), storage::Error> {
        Batch::append::<P>(self, process, record)
    }

    fn replace(&mut self, process: ProcessId, durable: &P::Durable) -> Result<(), storage::Error> {
        Batch::replace::<P>(self, process, durable)
    }
}
