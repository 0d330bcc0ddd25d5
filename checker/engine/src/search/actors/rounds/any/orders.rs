//! Defines ranks, and lists the orders in which the rounds of two values can interleave.

use smallvec::SmallVec;

use crate::search::actors::model::scopes::Round;
use crate::search::monitor::Monitor;

/// Ascending rounds, without round 0.
pub type Rounds = SmallVec<Round, 8>;

/// A *ranked* value has the rounds `GAP`, `2 * GAP` and so on.
pub const GAP: Round = 100;
/// The number of the round under search. It is above every round of a start.
pub const NOW: Round = 1_000_000;

/// The rounds of a ranked value that mentions `count` of them.
pub fn grid(count: usize) -> Rounds {
    (1..=count as Round).map(|rank| rank * GAP).collect()
}

/// The index of a ranked round in its [`grid`].
pub fn rank(round: Round) -> usize {
    (round / GAP - 1) as usize
}

/// The highest of ascending rounds, or round 0 if there are none.
pub fn highest(rounds: &[Round]) -> Round {
    rounds.last().copied().unwrap_or(0)
}

pub fn ascending(rounds: impl IntoIterator<Item = Round>) -> Rounds {
    let mut all: Rounds = rounds.into_iter().filter(|round| *round != 0).collect();
    all.sort_unstable();
    all.dedup();
    all
}

/// A renumbering, which replaces `from[i]` by `to[i]` and keeps every other round.
#[derive(Clone, Copy)]
pub struct Move<'a> {
    from: &'a [Round],
    to: &'a [Round],
}

impl<'a> Move<'a> {
    pub fn new(from: &'a [Round], to: &'a [Round]) -> Self {
        Self { from, to }
    }

    pub fn of(self, round: Round) -> Round {
        match self.from.iter().position(|old| *old == round) {
            Some(index) => self.to[index],
            None => round,
        }
    }

    pub fn of_each(self, rounds: &[Round]) -> Rounds {
        rounds.iter().map(|round| self.of(*round)).collect()
    }
}

/// The rounds of two values that are ranked together.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Order {
    pub one: Rounds,
    pub other: Rounds,
    /// The number of distinct rounds.
    pub count: usize,
}

/// Every order of `one` rounds among `other` rounds, including those in which some are equal.
pub fn every_order(one: usize, other: usize) -> Vec<Order> {
    if one == 0 && other == 0 {
        return vec![Order::default()];
    }
    let mut all = Vec::new();
    // The highest round belongs to the first value, to the second, or to both.
    for (is_in_one, is_in_other) in [(true, false), (false, true), (true, true)] {
        if is_in_one && one == 0 || is_in_other && other == 0 {
            continue;
        }
        let lower = every_order(
            one - usize::from(is_in_one),
            other - usize::from(is_in_other),
        );
        for mut order in lower {
            order.count += 1;
            let round = order.count as Round * GAP;
            if is_in_one {
                order.one.push(round);
            }
            if is_in_other {
                order.other.push(round);
            }
            all.push(order);
        }
    }
    all
}

/// Yields the orders until the search reaches a limit, because two values can have 265,729 orders.
/// A limit stays exceeded, so the search then claims nothing.
pub fn until_limit<'a>(
    orders: &'a [Order],
    monitor: &'a Monitor<'a>,
) -> impl Iterator<Item = &'a Order> {
    const POLL_EVERY: usize = 16;
    let may_go_on = |index: usize| {
        if (index + 1).is_multiple_of(POLL_EVERY) {
            monitor.limit(0, 0).is_none()
        } else {
            !monitor.is_cancelled()
        }
    };
    orders
        .iter()
        .enumerate()
        .map_while(move |(index, order)| may_go_on(index).then_some(order))
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use itertools::{Itertools, iproduct};

    use super::*;

    #[test]
    fn the_orders_are_exactly_those_that_true_numbers_can_have() {
        for (left, right) in iproduct!(0..=3, 0..=3) {
            let mut expected = HashSet::new();
            for (one, other) in iproduct!((1..=6).combinations(left), (1..=6).combinations(right)) {
                let all = ascending(one.iter().chain(&other).copied());
                let ranked = grid(all.len());
                expected.insert(Order {
                    one: Move::new(&all, &ranked).of_each(&one),
                    other: Move::new(&all, &ranked).of_each(&other),
                    count: all.len(),
                });
            }
            let listed = every_order(left, right);
            assert_eq!(listed.len(), expected.len());
            assert_eq!(HashSet::from_iter(listed), expected);
        }
    }
}
