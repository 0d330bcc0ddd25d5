//! Numbers values by `==`.
//!
//! Stateright tells states apart only by their hashes, and a model's `Hash` may be ambiguous. For
//! example, a derived one does not say where one `HashableHashSet` ends and the next begins.
//! Stateright therefore hashes these numbers instead of the model's values.

use std::cmp::Ordering;
use std::collections::HashMap;
use std::hash::{BuildHasher, Hash, Hasher};
use std::ops::Deref;
use std::sync::{Arc, Mutex};

use derive_where::derive_where;
use foldhash::quality::FixedState;

use crate::search::distinct::lock;

/// A value that is compared, ordered and hashed by its number.
#[derive(Debug)]
#[derive_where(Clone)]
pub struct Numbered<T> {
    pub number: usize,
    value: Arc<T>,
}

#[derive_where(Default)]
pub struct Numbering<T>(Mutex<Known<T>>);

#[derive_where(Default)]
struct Known<T> {
    by_hash: HashMap<u64, Vec<Numbered<T>>, FixedState>,
    count: usize,
}

impl<T: Hash + PartialEq> Numbering<T> {
    pub fn number(&self, value: T) -> Numbered<T> {
        let hash = FixedState::default().hash_one(&value);
        let Known { by_hash, count } = &mut *lock(&self.0);
        let alike = by_hash.entry(hash).or_default();
        if let Some(known) = alike.iter().find(|it| *it.value == value) {
            return known.clone();
        }
        let new = Numbered {
            number: *count,
            value: Arc::new(value),
        };
        *count += 1;
        alike.push(new.clone());
        new
    }
}

impl<T> Deref for Numbered<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> Hash for Numbered<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.number.hash(hasher);
    }
}

impl<T> PartialEq for Numbered<T> {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

impl<T> Eq for Numbered<T> {}

impl<T> PartialOrd for Numbered<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> Ord for Numbered<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.number.cmp(&other.number)
    }
}
