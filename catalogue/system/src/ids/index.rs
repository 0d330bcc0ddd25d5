//! Finds the id of a value by its hash.

use std::hash::{BuildHasher, Hash};
use std::sync::{Mutex, MutexGuard, PoisonError};

use foldhash::fast::FixedState;
use hashbrown::HashTable;

use super::Id;

/// The number of bits in an id. Cache keys pack a tag into the remaining bits of a `u32`.
pub const ID_BITS: u32 = 28;

/// A hash index from values to their ids. The caller stores the values themselves.
#[derive(Default)]
pub struct Index(Mutex<HashTable<(u64, Id)>>);

impl Index {
    /// Ignores poisoning, because a panic in a user's comparison leaves the table intact.
    fn lock(&self) -> MutexGuard<'_, HashTable<(u64, Id)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn find(&self, hash: u64, is_equal: &dyn Fn(Id) -> bool) -> Option<Id> {
        let table = self.lock();
        let found = table.find(hash, |&(known, id)| known == hash && is_equal(id));
        found.map(|&(_, id)| id)
    }

    /// Like [`Index::find`], but on a miss allocates a new id and passes it to `store`. Calls of
    /// `store` do not overlap, so they may push to vectors that are indexed by id.
    pub fn intern(
        &self,
        hash: u64,
        is_equal: &dyn Fn(Id) -> bool,
        store: &mut dyn FnMut(Id),
    ) -> Id {
        let mut table = self.lock();
        if let Some(&(_, id)) = table.find(hash, |&(known, id)| known == hash && is_equal(id)) {
            return id;
        }
        let id = table.len() as Id;
        assert!(id >> ID_BITS == 0, "a model has too many distinct parts");
        store(id);
        table.insert_unique(hash, (hash, id), |&(hash, _)| hash);
        id
    }
}

pub struct Records<R> {
    index: Index,
    pub all: boxcar::Vec<R>,
}

impl<R> Default for Records<R> {
    fn default() -> Self {
        Self {
            index: Index::default(),
            all: boxcar::Vec::new(),
        }
    }
}

impl<R> Records<R> {
    /// Returns the id of the record whose `key` equals `items`. Inserts `record()` if none exists.
    pub fn intern<T: Eq + Hash>(
        &self,
        items: &[T],
        key: impl Fn(&R) -> &[T],
        record: impl Fn() -> R,
    ) -> Id {
        let hash = FixedState::default().hash_one(items);
        let is_equal = |id| key(self.get(id)) == items;
        self.index.intern(hash, &is_equal, &mut |_| {
            self.all.push(record());
        })
    }

    #[inline]
    pub fn get(&self, id: Id) -> &R {
        &self.all[id as usize]
    }
}
