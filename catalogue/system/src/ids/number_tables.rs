//! Interns sets of ballots or terms. Also interns renamings, which map each ballot or term to a new
//! value.

use itertools::Itertools;

use super::Id;
use super::atomic_map::AtomicMap;
use super::derived::Derived;
use super::index::Records;

/// A ballot or a term, as `(value, tag)`. Renumbering a state changes only the value. Each model
/// chooses what the tag means, for example which process owns the ballot.
pub type Number = (u64, u16);

#[derive(Default)]
pub struct NumberTables {
    pub sets: Records<NumberSet>,
    pub renamings: Records<RenamingRecord>,
}

pub struct NumberSet {
    /// The members of the set, in ascending order.
    pub numbers: Box<[Number]>,
    /// Caches the union of this set with each other set.
    unions: AtomicMap<1, 16>,
    /// Caches how to renumber a state that contains exactly these ballots or terms.
    pub renamings: AtomicMap<1, 4>,
}

pub struct RenamingRecord {
    /// The sorted `(old, new)` pairs. Ballots or terms that keep their value are omitted.
    pub changes: Box<[(Number, u64)]>,
    /// Caches the results of `NumberTables::restricted` for this renaming.
    restrictions: AtomicMap<1, 16>,
}

impl NumberTables {
    pub fn set(&self, numbers: impl IntoIterator<Item = Number>) -> Id {
        let numbers = numbers.into_iter().collect_vec();
        let record = || NumberSet {
            numbers: numbers[..].into(),
            unions: AtomicMap::default(),
            renamings: AtomicMap::default(),
        };
        self.sets.intern(&numbers, |set| &set.numbers, record)
    }

    #[inline]
    pub fn union(&self, one: Id, other: Id) -> Id {
        if one == other {
            return one;
        }
        let set = self.sets.get(one);
        set.unions.derive(Derived::Numbers, other, || {
            let both = set.numbers.iter().merge(&self.sets.get(other).numbers);
            self.set(both.copied().dedup())
        })
    }

    pub fn renaming(&self, pairs: impl IntoIterator<Item = (Number, u64)>) -> Id {
        let changes = pairs.into_iter().filter(|((old, _), new)| old != new);
        let changes = changes.collect_vec();
        let record = || RenamingRecord {
            changes: changes[..].into(),
            restrictions: AtomicMap::default(),
        };
        (self.renamings).intern(&changes, |renaming| &renaming.changes, record)
    }

    /// Returns the part of `renaming` that applies to the ballots or terms in `set`. Returns `None`
    /// if `renaming` leaves all of them unchanged.
    #[inline]
    pub fn restricted(&self, renaming: Id, set: Id) -> Option<Id> {
        let record = self.renamings.get(renaming);
        let restricted = record.restrictions.derive(Derived::Numbers, set, || {
            let numbers = &self.sets.get(set).numbers;
            let changes = record.changes.iter().copied();
            self.renaming(changes.filter(|(number, _)| numbers.contains(number)))
        });
        (!self.renamings.get(restricted).changes.is_empty()).then_some(restricted)
    }
}
