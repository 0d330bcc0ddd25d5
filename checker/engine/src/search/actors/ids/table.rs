//! Interns values. The id that a value gets depends on thread timing. Callers that need a
//! deterministic order must therefore sort values by hash, not by id.

use std::hash::Hash;
use std::sync::{Arc, Mutex};

use derive_where::derive_where;
use foldhash::HashMap;

use crate::search::FingerprintBits::Bits128;
use crate::search::distinct::{Distinct, lock};
use crate::search::fingerprint::{Fingerprint, fingerprint};

pub type Id = u32;

/// The hash and the value for each id. Each hash is unique within the table.
type Rows<T> = Vec<(Fingerprint, Arc<T>)>;

/// A table of interned values, shared by all threads.
pub struct Table<T> {
    distinct: Distinct<Arc<T>>,
    rows: Mutex<(HashMap<Fingerprint, Id>, Rows<T>)>,
}

impl<T: PartialEq> Default for Table<T> {
    fn default() -> Self {
        Self {
            distinct: Distinct::new(Bits128),
            rows: Mutex::default(),
        }
    }
}

/// A per-thread copy of a table's rows. Reading the copy needs no lock.
#[derive_where(Clone)]
pub struct Mirror<T> {
    table: Arc<Table<T>>,
    rows: Rows<T>,
}

impl<T: Hash + PartialEq> Mirror<T> {
    pub fn of(table: &Arc<Table<T>>) -> Self {
        let (table, rows) = (Arc::clone(table), Vec::new());
        Self { table, rows }
    }

    /// Copies the rows that other threads have added.
    pub fn update(&mut self) {
        (self.rows).extend_from_slice(&lock(&self.table.rows).1[self.rows.len()..]);
    }

    pub fn intern(&mut self, value: T) -> Id {
        let (hash, value) = (fingerprint(&value, Bits128), Arc::new(value));
        let hash = self.table.distinct.identify(&value, hash).fingerprint;
        let (ids, rows) = &mut *lock(&self.table.rows);
        let id = *ids.entry(hash).or_insert_with(|| {
            rows.push((hash, value));
            Id::try_from(rows.len() - 1).expect("the memory limit comes first")
        });
        self.rows.extend_from_slice(&rows[self.rows.len()..]);
        id
    }

    pub fn values(&self) -> impl Iterator<Item = &T> {
        self.rows.iter().map(|it| &*it.1)
    }

    #[inline]
    pub fn get(&self, id: Id) -> &T {
        &self.rows[id as usize].1
    }

    #[inline]
    pub fn hash(&self, id: Id) -> Fingerprint {
        self.rows[id as usize].0
    }
}
