//! Interns values and memoises functions.
//!
//! Many states share the same parts, such as process states and outboxes. Each distinct part is
//! allocated once and never freed. Its handle is a pointer that is copied, compared and hashed
//! without reading the value.

use std::fmt::{self, Debug};
use std::hash::{BuildHasher, Hash, Hasher};
use std::ops::Deref;

use foldhash::{fast, quality};
use once_cell::race::OnceRef;

/// A handle to an interned value and its metadata `M`.
///
/// Equality and hashing depend only on the value, not on where or when it was interned.
pub struct Interned<T: 'static, M: 'static = ()>(&'static Kept<T, M>);

struct Kept<T, M> {
    hash: u128,
    value: T,
    memo: M,
}

impl<T: Hash> Interned<T> {
    /// Allocates a value that is never freed.
    #[doc(hidden)]
    pub fn new(value: T) -> Self {
        Self::with_hash(content_hash(&value), value, ())
    }
}

/// The id of an interned value. Each `System` assigns its own ids, so `system` records which
/// `System` assigned this id.
#[derive(Debug)]
pub struct Identity {
    pub(crate) system: u64,
    pub(crate) id: u32,
}

impl<T, M> Interned<T, M> {
    /// Allocates a value with a precomputed `hash`, which `Self::content_hash` will return.
    pub(crate) fn with_hash(hash: u128, value: T, memo: M) -> Self {
        Self(Box::leak(Box::new(Kept { hash, value, memo })))
    }

    /// A 128-bit hash that depends only on the value. Collisions are negligible in practice.
    #[doc(hidden)]
    pub fn content_hash(self) -> u128 {
        self.0.hash
    }

    pub(crate) fn memo(self) -> &'static M {
        &self.0.memo
    }
}

/// Concatenates two independent 64-bit hashes. Fixed seeds make the result reproducible.
pub(crate) fn content_hash<T: Hash>(value: &T) -> u128 {
    const SEEDS: [u64; 2] = [0x5155_4f52_4154_4521, 0x494e_5445_524e_4544];
    let [high, low] = SEEDS.map(|seed| quality::FixedState::with_seed(seed).hash_one(value));
    u128::from(high) << 64 | u128::from(low)
}

/// Estimates the size of a value by hashing it and counting the calls to the hasher.
pub(crate) fn size<T: Hash>(value: &T) -> u32 {
    struct Counter(u32);
    impl Hasher for Counter {
        fn write(&mut self, _: &[u8]) {
            self.0 += 1;
        }
        fn finish(&self) -> u64 {
            self.0.into()
        }
    }
    let mut counter = Counter(0);
    value.hash(&mut counter);
    counter.0
}

impl<T, M> Clone for Interned<T, M> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T, M> Copy for Interned<T, M> {}

impl<T, M> Deref for Interned<T, M> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0.value
    }
}

impl<T: PartialEq, M> PartialEq for Interned<T, M> {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self.0, other.0) || (self.0.hash == other.0.hash && **self == **other)
    }
}

impl<T: Eq, M> Eq for Interned<T, M> {}

impl<T, M> Hash for Interned<T, M> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u128(self.0.hash);
    }
}

impl<T: Debug, M> Debug for Interned<T, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

/// Stores one copy of each distinct value.
pub struct Interner<T: 'static>(Table<Interned<T>, ()>);

impl<T: Eq + Hash> Interner<T> {
    /// Returns the handle to `value`.
    pub fn intern(&self, value: T) -> Interned<T> {
        let hash = content_hash(&value) as u64;
        if let Some((known, ())) = self.0.find(hash, |known| **known == value) {
            return *known;
        }
        self.0.insert(hash, Interned::new(value), ()).0
    }
}

impl<T> Default for Interner<T> {
    fn default() -> Self {
        Self(Table::default())
    }
}

/// Omits the values, because there may be millions.
impl<T> Debug for Interner<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Interner").finish_non_exhaustive()
    }
}

/// A thread-safe cache that never evicts an entry.
pub struct Memo<K: 'static, V: 'static>(Table<K, V>);

impl<K: Copy + Eq + Hash, V: Copy> Memo<K, V> {
    /// Returns the cached value for `key`. On a miss, `work_out` computes the value.
    #[inline]
    #[doc(hidden)]
    pub fn recall(&self, key: K, work_out: impl FnOnce() -> V) -> V {
        let hash = fast::FixedState::default().hash_one(key);
        match self.0.find(hash, |known| *known == key) {
            Some((_, value)) => *value,
            None => self.learn(hash, key, work_out),
        }
    }

    #[cold]
    #[inline(never)]
    fn learn(&self, hash: u64, key: K, work_out: impl FnOnce() -> V) -> V {
        self.0.insert(hash, key, work_out()).1
    }
}

impl<K, V> Default for Memo<K, V> {
    fn default() -> Self {
        Self(Table::default())
    }
}

impl<K, V> Debug for Memo<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Memo")
    }
}

const ROOTS: usize = 16;
const BRANCHES: usize = 4;

/// An insert-only hash trie that is read without locks.
struct Table<K: 'static, V: 'static> {
    roots: [Branch<K, V>; ROOTS],
}

type Branch<K, V> = OnceRef<'static, Entry<K, V>>;

struct Entry<K: 'static, V: 'static> {
    hash: u64,
    pair: (K, V),
    branches: [Branch<K, V>; BRANCHES],
}

impl<K, V> Default for Table<K, V> {
    fn default() -> Self {
        Self {
            roots: Default::default(),
        }
    }
}

impl<K, V> Table<K, V> {
    fn find(&self, hash: u64, is_it: impl Fn(&K) -> bool) -> Option<&'static (K, V)> {
        self.descend(hash, is_it).ok()
    }

    /// Adds a pair, unless another thread has added an equal key. Returns the stored pair.
    fn insert(&self, hash: u64, key: K, value: V) -> &'static (K, V)
    where
        K: PartialEq,
    {
        let entry: &'static _ = Box::leak(Box::new(Entry {
            hash,
            pair: (key, value),
            branches: Default::default(),
        }));
        loop {
            match self.descend(hash, |known| *known == entry.pair.0) {
                Ok(pair) => return pair,
                // Ignore a failure of `set`, which means that another thread filled the slot first.
                // The next iteration looks the key up again.
                Err(place) => drop(place.set(entry)),
            }
        }
    }

    /// Finds the pair whose key satisfies `is_it`, or else the empty slot for such a pair.
    fn descend(
        &self,
        hash: u64,
        is_it: impl Fn(&K) -> bool,
    ) -> Result<&'static (K, V), &Branch<K, V>> {
        let mut branch = &self.roots[hash as usize % ROOTS];
        let mut path = hash as usize / ROOTS;
        while let Some(entry) = branch.get() {
            if entry.hash == hash && is_it(&entry.pair.0) {
                return Ok(&entry.pair);
            }
            branch = &entry.branches[path % BRANCHES];
            path /= BRANCHES;
        }
        Err(branch)
    }
}
