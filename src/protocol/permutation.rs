//! Permutations of process ids, for symmetry reduction.
//!
//! If some processes are interchangeable, states that differ only by a permutation of their ids are
//! equivalent. The model checker needs to visit only one of these states.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::{Index, IndexMut};

pub use quorate_derive::Permute;
use smallvec::SmallVec;

use super::{NoRecord, ProcessId, ProcessSet};

/// A permutation of processes.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Permutation(Vec<ProcessId>);

impl Permutation {
    /// Creates the permutation that maps process `i` to `to[i]`.
    ///
    /// # Panics
    ///
    /// If `to` does not contain each id in `0..to.len()` exactly once.
    pub fn new(to: Vec<ProcessId>) -> Self {
        let all: BTreeSet<usize> = to.iter().map(|process| process.index()).collect();
        assert!(
            all.into_iter().eq(0..to.len()),
            "{to:?} is not a permutation"
        );
        Self(to)
    }

    /// The id that `process` maps to. An id outside the permutation's range maps to itself.
    pub fn of(&self, process: ProcessId) -> ProcessId {
        let to = self.0.get(process.index());
        to.copied().unwrap_or(process)
    }

    /// The permutation that undoes this one.
    #[must_use]
    pub fn inverse(&self) -> Self {
        let mut inverse = self.0.clone();
        for (from, to) in (0..).map(ProcessId).zip(&self.0) {
            inverse[to.index()] = from;
        }
        Self(inverse)
    }
}

/// Data that may contain process ids.
///
/// `#[derive(Permute)]` permutes each field, but cannot detect numbers or orderings that are
/// computed from ids. A checker that uses this trait for symmetry reduction must therefore verify
/// that a state and its permutation have corresponding transitions.
///
/// ```
/// use quorate::protocol::{Permutation, Permute, ProcessId, ProcessSet};
///
/// #[derive(Debug, PartialEq, Permute)]
/// struct Ballots {
///     of: ProcessId,
///     granted_by: ProcessSet,
///     term: u64,
/// }
///
/// let [a, b, c] = [0, 1, 2].map(ProcessId);
/// let ballots = Ballots { of: a, granted_by: [a, b].into_iter().collect(), term: 7 };
/// let permutation = Permutation::new(vec![b, c, a]);
/// let others = Ballots { of: b, granted_by: [b, c].into_iter().collect(), term: 7 };
/// assert_eq!(ballots.permuted(&permutation), others);
/// assert_eq!(others.permuted(&permutation.inverse()), ballots);
/// ```
pub trait Permute {
    /// Returns a copy with `permutation` applied to every process id.
    #[must_use]
    fn permuted(&self, permutation: &Permutation) -> Self;
}

impl Permute for ProcessId {
    fn permuted(&self, permutation: &Permutation) -> Self {
        permutation.of(*self)
    }
}

impl Permute for ProcessSet {
    fn permuted(&self, permutation: &Permutation) -> Self {
        self.iter().map(|process| permutation.of(process)).collect()
    }
}

macro_rules! have_no_ids {
    ($($of:ty),*) => {
        $(impl Permute for $of {
            fn permuted(&self, _: &Permutation) -> Self {
                self.clone()
            }
        })*
    };
}
have_no_ids!((), bool, char, u8, u16, u64, usize, NoRecord);

/// Implements `Permute` for collections, element by element.
macro_rules! of_elements {
    ($($of:ident: $($bound:ident)?),*) => {
        $(impl<T: Permute $(+ $bound)?> Permute for $of<T> {
            fn permuted(&self, permutation: &Permutation) -> Self {
                // Unlike `collect`, `extend` compiles no sort for each type of set.
                let mut image = Self::new();
                image.extend(self.iter().map(|element| element.permuted(permutation)));
                image
            }
        })*
    };
}
of_elements!(Vec:, VecDeque:, BTreeSet: Ord);

impl<K: Permute + Ord, V: Permute> Permute for BTreeMap<K, V> {
    fn permuted(&self, permutation: &Permutation) -> Self {
        let mut image = Self::new();
        for (key, value) in self {
            image.insert(key.permuted(permutation), value.permuted(permutation));
        }
        image
    }
}

impl<T: Permute, const N: usize> Permute for SmallVec<T, N> {
    fn permuted(&self, permutation: &Permutation) -> Self {
        self.iter()
            .map(|element| element.permuted(permutation))
            .collect()
    }
}

impl<T: Permute> Permute for Option<T> {
    fn permuted(&self, permutation: &Permutation) -> Self {
        self.as_ref().map(|value| value.permuted(permutation))
    }
}

impl<T: Permute> Permute for Arc<T> {
    fn permuted(&self, permutation: &Permutation) -> Self {
        Arc::new((**self).permuted(permutation))
    }
}

impl<A: Permute, B: Permute> Permute for (A, B) {
    fn permuted(&self, permutation: &Permutation) -> Self {
        (self.0.permuted(permutation), self.1.permuted(permutation))
    }
}

/// A value for each process.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct PerProcess<T>(Vec<T>);

impl<T> PerProcess<T> {
    /// The values, in the order of ids.
    pub fn iter(&self) -> core::slice::Iter<'_, T> {
        self.0.iter()
    }

    /// The value for a process, or `None` if its id is out of range.
    pub fn get(&self, process: ProcessId) -> Option<&T> {
        self.0.get(process.index())
    }
}

impl<T: Clone> PerProcess<T> {
    /// Gives each process a clone of `value`.
    pub fn new(processes: usize, value: T) -> Self {
        Self(alloc::vec![value; processes])
    }
}

impl<'a, T> IntoIterator for &'a PerProcess<T> {
    type Item = &'a T;
    type IntoIter = core::slice::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<T> Index<ProcessId> for PerProcess<T> {
    type Output = T;

    fn index(&self, process: ProcessId) -> &T {
        &self.0[process.index()]
    }
}

impl<T> IndexMut<ProcessId> for PerProcess<T> {
    fn index_mut(&mut self, process: ProcessId) -> &mut T {
        &mut self.0[process.index()]
    }
}

/// Permutes each value, and moves the value of process `p` to `permutation.of(p)`.
impl<T: Permute> Permute for PerProcess<T> {
    fn permuted(&self, permutation: &Permutation) -> Self {
        let from = permutation.inverse();
        let places = (0..).map(ProcessId).take(self.0.len());
        Self(
            places
                .map(|place| self[from.of(place)].permuted(permutation))
                .collect(),
        )
    }
}
