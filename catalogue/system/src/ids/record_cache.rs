//! Speeds up look-ups in the `Tables` that all threads share.
//!
//! `Tables` holds one record of metadata for each interned process, outbox and application state.
//! Each thread keeps flat arrays that map an id to its record and to the record's hash. A look-up
//! then takes a single memory load.

use super::tables::{OutboxRecord, ProcessRecord, Tables, ViewRecord};
use super::{Id, IdSystem};

/// A per-thread cache that speeds up look-ups in the shared `Tables`. Records added to `Tables`
/// since the last call of `update` are not cached, and are read from `Tables` directly.
pub struct RecordCache<'a> {
    processes: Column<'a, ProcessRecord>,
    outboxes: Column<'a, OutboxRecord>,
    views: Column<'a, ViewRecord>,
}

struct Column<'a, R> {
    records: Vec<&'a R>,
    hashes: Vec<u128>,
}

impl<'a, R> Column<'a, R> {
    const EMPTY: Self = Self {
        records: Vec::new(),
        hashes: Vec::new(),
    };

    fn update(&mut self, all: &'a boxcar::Vec<R>, hash: impl Fn(&R) -> u128) {
        while let Some(record) = all.get(self.records.len()) {
            self.records.push(record);
            self.hashes.push(hash(record));
        }
    }

    #[inline]
    fn record(&self, all: &'a boxcar::Vec<R>, id: Id) -> &'a R {
        match self.records.get(id as usize) {
            Some(record) => record,
            None => newer(all, id),
        }
    }

    #[inline]
    fn hash(&self, all: &'a boxcar::Vec<R>, id: Id, hash: impl Fn(&R) -> u128) -> u128 {
        match self.hashes.get(id as usize) {
            Some(hash) => *hash,
            None => hash(newer(all, id)),
        }
    }
}

#[cold]
#[inline(never)]
fn newer<R>(all: &boxcar::Vec<R>, id: Id) -> &R {
    &all[id as usize]
}

/// A `RecordCache` that caches nothing, so every look-up reads the shared tables.
pub static EMPTY: RecordCache<'static> = RecordCache::new();

impl<'a> RecordCache<'a> {
    pub const fn new() -> Self {
        Self {
            processes: Column::EMPTY,
            outboxes: Column::EMPTY,
            views: Column::EMPTY,
        }
    }

    pub fn update(&mut self, tables: &'a Tables) {
        self.processes
            .update(&tables.processes, |record| record.hash);
        self.outboxes
            .update(&tables.outboxes.all, |record| record.hash);
        self.views.update(&tables.views, |record| record.hash);
    }
}

impl<'a> IdSystem<'a> {
    #[inline]
    pub fn process(&self, id: Id) -> &'a ProcessRecord {
        self.record_cache
            .processes
            .record(&self.tables.processes, id)
    }

    #[inline]
    pub fn process_hash(&self, id: Id) -> u128 {
        (self.record_cache.processes).hash(&self.tables.processes, id, |record| record.hash)
    }

    #[inline]
    pub fn outbox(&self, id: Id) -> &'a OutboxRecord {
        self.record_cache
            .outboxes
            .record(&self.tables.outboxes.all, id)
    }

    #[inline]
    pub fn outbox_hash(&self, id: Id) -> u128 {
        (self.record_cache.outboxes).hash(&self.tables.outboxes.all, id, |record| record.hash)
    }

    #[inline]
    pub fn view(&self, id: Id) -> &'a ViewRecord {
        self.record_cache.views.record(&self.tables.views, id)
    }

    #[inline]
    pub fn view_hash(&self, id: Id) -> u128 {
        (self.record_cache.views).hash(&self.tables.views, id, |record| record.hash)
    }
}
