//! Describes how to renumber the rounds in a model's values, for `ModelCheck::any_rounds`.

use std::cell::RefCell;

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
    /// Whether to empty each `PerRound`.
    pub(crate) forgets: bool,
    /// The rounds that the map has been applied to.
    pub(crate) seen: RefCell<Vec<u64>>,
    /// Those of them that a `PerRound` has facts about.
    pub(crate) of_facts: RefCell<Vec<u64>>,
}

impl RoundMap {
    /// The new number of `round`. Call this for every round in a value.
    pub fn of(&self, round: u64) -> u64 {
        self.seen.borrow_mut().push(round);
        (self.pairs.iter().find(|it| it.0 == round)).map_or(round, |it| it.1)
    }
}
