//! Defines the part of a history that grows with each round, and observes who reads it.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};

use derive_where::derive_where;

use super::renumbering::RoundMap;
use crate::search::FingerprintBits::Bits128;
use crate::search::fingerprint::{Fingerprint, fingerprint};

/// A part of a history that keeps facts for each round, such as its leaders.
///
/// Only `Invariant::each_round` may read the facts, and it sees those of one round at a time. A
/// search for any number of rounds can therefore forget the facts of finished rounds. That search is
/// undecided if a property reads them by other means, such as `==` or `Debug`, or if a record does
/// more than add facts, and compare its result with the history before it.
#[derive_where(Default)]
#[derive(Clone)]
pub struct PerRound<T>(pub(super) BTreeSet<(u64, T)>);

impl<T: Clone + Ord> PerRound<T> {
    /// Adds a fact, which mentions no round itself. `round` must be the round in which the step
    /// leaves its actor. Otherwise a search for any number of rounds is undecided.
    pub fn insert(&mut self, round: u64, fact: T) {
        self.0.insert((round, fact));
    }

    /// Replaces each fact, for example to rename the actors in it.
    #[must_use]
    pub fn map(&self, change: impl Fn(&T) -> T) -> Self {
        note(|reads| reads.has_inspected = true);
        Self(
            self.0
                .iter()
                .map(|(round, fact)| (*round, change(fact)))
                .collect(),
        )
    }

    /// Each fact with its round, in the order of the rounds. This is for descriptions of a
    /// counterexample. A property must use `each_round` instead.
    pub fn facts(&self) -> impl Iterator<Item = &(u64, T)> + Clone {
        note(|reads| reads.has_inspected = true);
        self.0.iter()
    }

    /// Replaces each round.
    #[must_use]
    pub fn renumbered(&self, to: &RoundMap) -> Self {
        let mut new = Self::default();
        if to.forgets {
            return new;
        }
        for (round, fact) in &self.0 {
            to.of_facts.borrow_mut().push(*round);
            new.insert(to.of(*round), fact.clone());
        }
        new
    }
}

impl<T: PartialEq> PerRound<T> {
    fn rounds_of_facts_not_in(&self, other: &Self) -> Vec<u64> {
        let own = self
            .0
            .iter()
            .filter(|own| !other.0.iter().any(|theirs| theirs == *own));
        own.map(|(round, _)| *round).collect()
    }
}

impl<T: PartialEq> PartialEq for PerRound<T> {
    fn eq(&self, other: &Self) -> bool {
        if READS.with_borrow(Option::is_some) {
            let mut rounds = self.rounds_of_facts_not_in(other);
            rounds.extend(other.rounds_of_facts_not_in(self));
            note(|reads| {
                reads.has_compared = true;
                reads.differing_rounds.extend(rounds);
            });
        }
        self.0 == other.0
    }
}

impl<T: Eq> Eq for PerRound<T> {}

impl<T: Hash> Hash for PerRound<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        if READS.with_borrow(Option::is_some) {
            let facts = self
                .0
                .iter()
                .map(|fact| fingerprint(fact, Bits128))
                .collect();
            note(|reads| {
                reads.has_inspected = true;
                reads.hashed.push(facts);
            });
        }
        self.0.hash(hasher);
    }
}

impl<T: Debug> Debug for PerRound<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        note(|reads| reads.has_inspected = true);
        self.0.fmt(f)
    }
}

/// How some code has read values of [`PerRound`], apart from `each_round`.
#[derive(Default)]
pub struct Reads {
    /// It has used `==`.
    pub has_compared: bool,
    /// The rounds of the facts that only one side of such a comparison had.
    pub differing_rounds: Vec<u64>,
    /// It has used `Debug`, `Hash` or `map`.
    pub has_inspected: bool,
    /// The facts of each value that it has hashed.
    hashed: Vec<Vec<Fingerprint>>,
}

thread_local! {
    /// Set during [`observed`]. The user's history is opaque, so no argument could reach its parts.
    static READS: RefCell<Option<Reads>> = const { RefCell::new(None) };
}

fn note(change: impl FnOnce(&mut Reads)) {
    READS.with_borrow_mut(|reads| {
        if let Some(reads) = reads {
            change(reads);
        }
    });
}

/// Runs `code`, and says how it has read values of [`PerRound`].
pub fn observed<T>(code: impl FnOnce() -> T) -> Reads {
    /// Ends the observation even if `code` panics.
    struct Observation;
    impl Drop for Observation {
        fn drop(&mut self) {
            READS.set(None);
        }
    }
    READS.set(Some(Reads::default()));
    let _observation = Observation;
    code();
    READS.take().expect("observations are not nested")
}

/// A fact with its round, without its type.
#[derive(Clone, Eq, Ord, PartialEq, PartialOrd)]
pub struct Fact {
    /// The index of its [`PerRound`] among those of the history.
    part: usize,
    fingerprint: Fingerprint,
}

/// The facts of all values of [`PerRound`] in a history.
pub fn facts(history: &impl Hash) -> BTreeSet<Fact> {
    let reads = observed(|| fingerprint(history, Bits128));
    let mut all = BTreeSet::new();
    for (part, facts) in reads.hashed.into_iter().enumerate() {
        all.extend(
            facts
                .into_iter()
                .map(|fingerprint| Fact { part, fingerprint }),
        );
    }
    all
}
