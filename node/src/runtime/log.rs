//! Collects a process's records into batches, and compacts its log.
//!
//! The node compacts the log with a snapshot or a checkpoint. Both take the same steps:
//!
//! 1. The node reserves a position in the log. New records go after that position.
//! 2. A background thread writes the snapshot or checkpoint as a blob.
//! 3. Once the blob is durable, the node fills the reserved position with a reference to the blob.
//!    The reference replaces all earlier records. Later records are not rewritten.
//! 4. The background thread recycles the space of the replaced records.
//!
//! A *snapshot* is a record that [summarises](DiskState::sums_up) the log. The service *prepares* a
//! snapshot by having the node store its blob before the process writes the record.
//!
//! A *checkpoint* compacts a log that has grown too large without a snapshot. The background thread
//! builds it by replaying the earlier records, so up to three copies of the state are in memory
//! meanwhile. A checkpoint starts over after a restart, and is cancelled by a snapshot.

use crate::environment::Levels;
use crate::storage::{self, Batch, BlobId, Blobs};
use quorate::protocol::{DiskState, ProcessId, Protocol, RecordOf};

use super::{Log, Process};

/// The next batch for the writer, and the blobs to which the log refers.
pub(super) struct DiskLog<P: Protocol> {
    pub(super) blobs: Blobs<RecordOf<P>>,
    /// The next batch. It is held across iterations of the event loop if the writer's queue is
    /// full, or if it refers to a blob that is not durable yet.
    pub(super) batch: Batch,
    /// The blobs to which the log refers.
    pub(super) referred: Vec<BlobId>,
    /// The snapshot that is being stored ahead of time, before the process writes the corresponding
    /// record.
    pub(super) prepared: Option<Prepared<RecordOf<P>>>,
    /// The checkpoint in progress. `None` while a snapshot is prepared, because the log allows only
    /// one reservation.
    pub(super) checkpoint: Option<Checkpoint>,
}

/// A checkpoint for which a log position is reserved.
pub(super) struct Checkpoint {
    /// The sequence number of the batch that reserves the position.
    pub(super) reserved_by: u64,
    /// The checkpoint's blob. `None` until the reservation is durable.
    pub(super) blob: Option<BlobId>,
    /// The size of the log before the checkpoint's reserved position, in bytes.
    pub(super) log_bytes: usize,
}

/// A snapshot record that is stored as a blob before the process writes it.
pub(super) struct Prepared<R> {
    record: R,
    /// The process's durable state after `record`, as a list of records. This list will fill the
    /// log positions that are reserved for the snapshot.
    records: Vec<R>,
    /// The blob that stores the snapshot record in `records`.
    pub(super) blob: BlobId,
    /// The size of the log before the snapshot's reserved positions, in bytes.
    pub(super) log_bytes: usize,
}

impl<P: Protocol> DiskLog<P> {
    /// Starts storing a snapshot record that the process will write later. The caller must first
    /// append all earlier records.
    ///
    /// * `durable` is the state after the snapshot record.
    /// * `log_bytes` is the size of the log, including all earlier records.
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

    /// Cancels the blob of a prepared snapshot, unless the log already refers to it.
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

    /// Whether all blobs that the batch may refer to are durable.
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
