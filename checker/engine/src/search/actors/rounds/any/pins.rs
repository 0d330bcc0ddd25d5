//! Relates the rounds of a ranked step to those of the start under search.
//!
//! A round is *pinned* if it has a number in the search. The start does not know where the other
//! rounds of a member or a pooled message are, so a step tries them in every order.

use smallvec::SmallVec;

use super::orders::{GAP, NOW, Order, Rounds, grid, highest, rank};
use crate::search::actors::model::scopes::Round;

/// For each round of a value, its number in the search, or `None` if it is not pinned.
pub type Pins = SmallVec<Option<Round>, 8>;

/// The numbers of the pinned rounds.
pub fn pinned(pins: &Pins) -> Rounds {
    pins.iter().flatten().copied().collect()
}

/// The pins of two values' rounds in `order`, or `None` if they contradict that order.
pub fn joined(order: &Order, one: &Pins, other: &Pins) -> Option<Pins> {
    let mut all: Pins = std::iter::repeat_n(None, order.count).collect();
    let of_one = order.one.iter().zip(one);
    let of_other = order.other.iter().zip(other);
    for (round, pin) in of_one.chain(of_other) {
        let Some(number) = *pin else { continue };
        let joint = all[rank(*round)].get_or_insert(number);
        if *joint != number {
            return None;
        }
    }
    let is_ascending = all.iter().flatten().is_sorted_by(|low, high| low < high);
    is_ascending.then_some(all)
}

/// The ranked rounds of a step that have a number in the search, and those numbers.
#[derive(Debug, Default, PartialEq)]
pub struct Placement {
    pub ranked: Rounds,
    pub numbers: Rounds,
}

/// Places a ranked step so that `round`, in which it ends, becomes `now`. Returns `None` if the
/// pins contradict that.
pub fn ending_now(pins: &Pins, round: Round, now: Round) -> Option<Placement> {
    let mut rounds = grid(pins.len());
    if round > highest(&rounds) {
        rounds.push(round);
    }
    let mut placement = Placement::default();
    let mut future = NOW;
    for (index, own) in rounds.into_iter().enumerate() {
        let pin = pins.get(index).copied().flatten();
        if pin.is_some_and(|number| number.cmp(&now) != own.cmp(&round)) {
            return None;
        }
        let number = if own < round {
            pin
        } else if own == round {
            Some(now)
        } else {
            // Only a message can mention a future round, so nothing else is compared with it.
            future += GAP;
            Some(future)
        };
        if let Some(number) = number {
            placement.ranked.push(own);
            placement.numbers.push(number);
        }
    }
    Some(placement)
}

#[cfg(test)]
mod tests {
    use super::super::orders::every_order;
    use super::*;

    #[test]
    fn pinned_rounds_have_one_order_and_a_free_round_takes_every_place() {
        let allowed = |one: Pins, other: Pins| {
            let orders = every_order(one.len(), other.len());
            Vec::from_iter(orders.iter().filter_map(|it| joined(it, &one, &other)))
        };
        let state: Pins = SmallVec::from([Some(100), Some(300)]);
        let between: Pins = SmallVec::from([Some(100), Some(200), Some(300)]);
        assert_eq!(
            allowed(state.clone(), SmallVec::from([Some(200)])),
            [between]
        );
        assert_eq!(allowed(state.clone(), SmallVec::from([Some(300)])).len(), 1);
        assert_eq!(allowed(state, SmallVec::from([None])).len(), 5);
    }

    #[test]
    fn a_step_is_placed_only_if_its_round_can_be_the_one_under_search() {
        let pins = SmallVec::from([None, Some(700), None, None]);
        let expected = Placement {
            ranked: SmallVec::from([200, 300, 400]),
            numbers: SmallVec::from([700, NOW, NOW + GAP]),
        };
        assert_eq!(ending_now(&pins, 300, NOW), Some(expected));
        assert_eq!(ending_now(&pins, 200, NOW), None);
        assert_eq!(ending_now(&SmallVec::from([Some(NOW)]), 101, NOW), None);
    }
}
