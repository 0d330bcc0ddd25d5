//! Provides hashing and comparison for the types of other libraries.

use std::cmp::Ordering;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::ops::Deref;

/// A wrapper that hashes and compares a value by a key computed from that value.
///
/// Actor states need `Hash` and `PartialEq`. Messages also need `Eq` and `Ord`. Use this wrapper if
/// a type lacks these traits, or to ignore irrelevant fields such as metrics. The key is cached, so
/// comparisons do not recompute it. `Debug` prints the value.
///
/// **A key that omits a relevant field hides states.** The search explores only one of the values
/// that have the same key, so it can miss a violation, and it cannot detect this mistake. The key
/// must cover everything that a handler, a bound or a property depends on.
///
/// ```
/// use quorate_checker::Keyed;
///
/// /// A type of another library, without `Hash` or `Eq`.
/// #[derive(Clone, Debug, Default)]
/// struct Acceptor {
///     promised: u64,
///     requests_seen: u64,
/// }
///
/// let initial = Keyed::new(Acceptor::default(), |acceptor| acceptor.promised);
/// let mut next = initial.clone();
/// next.update(|acceptor| acceptor.requests_seen += 1);
/// assert_eq!(next, initial);
/// next.update(|acceptor| acceptor.promised = 2);
/// assert!(next > initial);
/// assert_eq!(next.promised, 2);
/// ```
#[derive(Clone)]
pub struct Keyed<T, K> {
    value: T,
    key: K,
    key_of: fn(&T) -> K,
}

impl<T, K> Keyed<T, K> {
    /// Wraps a value. All values that are compared with each other must use the same `key_of`.
    pub fn new(value: T, key_of: fn(&T) -> K) -> Self {
        let key = key_of(&value);
        Self { value, key, key_of }
    }

    /// Changes the value, computes its key again, and returns the result of `change`.
    pub fn update<R>(&mut self, change: impl FnOnce(&mut T) -> R) -> R {
        let result = change(&mut self.value);
        self.key = (self.key_of)(&self.value);
        result
    }

    /// Returns the value without its key.
    pub fn into_inner(self) -> T {
        self.value
    }
}

// There is no `DerefMut`, because a change through it would leave the key stale.
impl<T, K> Deref for Keyed<T, K> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T: Debug, K> Debug for Keyed<T, K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

impl<T, K: Hash> Hash for Keyed<T, K> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.key.hash(hasher);
    }
}

impl<T, K: PartialEq> PartialEq for Keyed<T, K> {
    fn eq(&self, other: &Self) -> bool {
        self.key == other.key
    }
}

impl<T, K: Eq> Eq for Keyed<T, K> {}

impl<T, K: PartialOrd> PartialOrd for Keyed<T, K> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        self.key.partial_cmp(&other.key)
    }
}

impl<T, K: Ord> Ord for Keyed<T, K> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.key.cmp(&other.key)
    }
}
