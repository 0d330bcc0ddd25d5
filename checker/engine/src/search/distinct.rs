//! Gives different fingerprints to unequal values whose hashes collide.
//!
//! Unequal values can feed the same bytes to a hasher. For example, Stateright's sets and maps do
//! not hash their length, so `({1}, {})` and `({}, {1})` collide. Each actor's timers are such a
//! set, so two states collide if they differ only in which actor has a timer.

use std::collections::hash_map::Entry;
use std::sync::{Mutex, MutexGuard, PoisonError};

use foldhash::HashMap;

use super::FingerprintBits;
use super::fingerprint::{Fingerprint, fingerprint};

pub(super) const SHARD_BITS: u32 = 6;

/// Stores a copy of each value, keyed by a fingerprint that no other value has.
pub struct Distinct<T> {
    shards: Vec<Mutex<HashMap<Fingerprint, T>>>,
    bits: FingerprintBits,
}

pub struct Identity {
    pub fingerprint: Fingerprint,
    pub is_new: bool,
    /// The number of earlier values with the same hash.
    pub rank: usize,
}

/// Locks `mutex` and ignores poisoning. Use this only for data that stays consistent when the
/// model's code panics under the lock.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A value that contains a NaN is unequal to itself. It counts as known, because it would otherwise
/// be inserted again on every visit.
pub(crate) fn is_same<T: PartialEq>(known: &T, value: &T) -> bool {
    known == value || value.ne(value)
}

/// The fingerprint to try if another value has `taken`.
pub(super) fn rehash(taken: Fingerprint, bits: FingerprintBits) -> Fingerprint {
    fingerprint(&(taken, "next"), bits)
}

impl<T: Clone + PartialEq> Distinct<T> {
    pub(crate) fn new(bits: FingerprintBits) -> Self {
        let shards = (0..1 << SHARD_BITS).map(|_| Mutex::default()).collect();
        Self { shards, bits }
    }

    /// Returns a fingerprint that is unique to `value`. Tries `hash` first, and rehashes until no
    /// other value has that fingerprint. Equal values must have equal hashes.
    pub(crate) fn identify(&self, value: &T, hash: Fingerprint) -> Identity {
        let (mut key, mut rank) = (hash, 0);
        let is_new = loop {
            match lock(&self.shards[(key >> (128 - SHARD_BITS)) as usize]).entry(key) {
                Entry::Vacant(free) => {
                    free.insert(value.clone());
                    break true;
                }
                Entry::Occupied(known) if is_same(known.get(), value) => break false,
                Entry::Occupied(_) => (key, rank) = (rehash(key, self.bits), rank + 1),
            }
        };
        Identity {
            fingerprint: key,
            is_new,
            rank,
        }
    }
}
