//! Stores each distinct part of a state once, so that a state is small and quick to hash.

use std::collections::HashMap;
use std::fmt::{self, Debug};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash, Hasher};
use std::ops::Deref;
use std::sync::{PoisonError, RwLock};

use derive_where::derive_where;

/// A handle to a value that is never freed.
#[derive_where(Clone, Copy)]
pub(crate) struct Interned<T: 'static> {
    value: &'static T,
    /// The hash of the value, which does not depend on where it is stored.
    hash: u64,
}

/// Gives equal values the same handle.
#[derive_where(Default)]
pub(crate) struct Interner<T: 'static>(RwLock<HashMap<&'static T, Interned<T>>>);

impl<T: Eq + Hash> Interner<T> {
    pub fn intern(&self, value: T) -> Interned<T> {
        if let Some(known) = self
            .0
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .get(&value)
        {
            return *known;
        }
        let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(&value);
        let value: &T = Box::leak(Box::new(value));
        let mut all = self.0.write().unwrap_or_else(PoisonError::into_inner);
        *all.entry(value).or_insert(Interned { value, hash })
    }
}

impl<T> Deref for Interned<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.value
    }
}

impl<T: PartialEq> PartialEq for Interned<T> {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self.value, other.value)
            || self.hash == other.hash && self.value == other.value
    }
}

impl<T: Eq> Eq for Interned<T> {}

impl<T> Hash for Interned<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hash.hash(hasher);
    }
}

impl<T: Debug> Debug for Interned<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

/// Omits the values, because there may be millions.
impl<T> Debug for Interner<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Interner").finish_non_exhaustive()
    }
}
