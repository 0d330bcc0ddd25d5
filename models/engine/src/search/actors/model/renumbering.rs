//! Describes how to renumber the rounds in a model's values, for `ModelCheck::any_rounds`.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt::{self, Debug};

use super::renaming::Renaming;
use super::types::{CheckableActor, History};
use crate::search::actors::erased::{ErasedActor, erased_renaming};
use crate::search::erased::ErasedState;

/// The facts about a protocol's rounds that `ModelCheck::any_rounds` needs.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct AnyRounds {
    /// Rounds that are equal modulo the period have the same owners, who may create them. Raft's
    /// period is 1. If `n` servers own ballots in turn, the period is `n`.
    pub period: u64,
    /// How far a message may be ahead of its receiver's round. The verdict assumes this limit.
    pub jump_max: u64,
    /// As a test of the checker, also search with true numbers up to this round, and require the
    /// search for any rounds to have covered each start.
    pub compared_rounds: u64,
}

impl AnyRounds {
    /// Has no limit on jumps, and compares no rounds.
    pub fn with_period(period: u64) -> Self {
        Self {
            period,
            jump_max: u64::MAX,
            compared_rounds: 0,
        }
    }
}

/// A renumbering of rounds, which preserves their order and maps 0 to itself.
#[derive(Debug, Default)]
pub struct RoundMap {
    pub(crate) pairs: Vec<(u64, u64)>,
    /// Whether to empty each [`PerRound`].
    pub(crate) forgets: bool,
    /// The rounds that the map has been applied to.
    pub(crate) seen: RefCell<Vec<u64>>,
    /// Those of them that a [`PerRound`] has facts about.
    pub(crate) of_facts: RefCell<Vec<u64>>,
}

impl RoundMap {
    /// The new number of `round`. Call this for every round in a value.
    pub fn of(&self, round: u64) -> u64 {
        self.seen.borrow_mut().push(round);
        (self.pairs.iter().find(|it| it.0 == round)).map_or(round, |it| it.1)
    }
}

/// A part of a history that keeps facts for each round, such as its leaders.
///
/// Only `Invariant::each_round` can read the facts, and only those of one round at a time. A search
/// for any number of rounds can therefore forget the facts of finished rounds. That search assumes
/// that no property reads them by other means, such as `==` or `Debug`.
#[derive_where::derive_where(Default)]
#[derive(Clone, Eq, Hash, PartialEq)]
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
        Self(self.0.iter().map(|it| (it.0, change(&it.1))).collect())
    }

    /// Replaces each round.
    #[must_use]
    pub fn renumbered(&self, to: &RoundMap) -> Self {
        let kept = self.0.iter().filter(|_| !to.forgets);
        to.of_facts.borrow_mut().extend(kept.clone().map(|it| it.0));
        Self(kept.map(|it| (to.of(it.0), it.1.clone())).collect())
    }
}

impl<T: Debug> Debug for PerRound<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The arguments of `ModelCheck::any_rounds`, without their types.
#[derive(Clone)]
pub struct Renumbering {
    pub(crate) settings: AnyRounds,
    pub(crate) functions: Renaming<ErasedActor, ErasedState, RoundMap>,
}

impl Renumbering {
    pub fn new<A: CheckableActor, H: History + 'static>(
        settings: AnyRounds,
        make: impl FnOnce(Renaming<A, H, RoundMap>) -> Renaming<A, H, RoundMap>,
    ) -> Self {
        let functions = erased_renaming(make(Renaming::identity()));
        Self {
            settings,
            functions,
        }
    }
}
