//! Chooses the other numbers with which the search repeats a step, a record or a property.
//!
//! Each gap between rounds takes each width from 1 to the period plus 1, across 2³². All gaps also
//! become 1, and then 2²⁰. Seeded random numberings give each gap each width up to 12, and each round
//! each residue of each modulus up to 12. Each round also takes the numbers with which actors leave
//! round 0. These tests also expose a compared field that the renumbering omits.

use fastrand::Rng;
use itertools::{Itertools, iproduct};

use super::orders::{GAP, NOW, Rounds};
use crate::search::actors::model::scopes::Round;

/// Gaps that begin here expose a conversion to 32 bits.
const HIGH_EDGE: Round = u32::MAX as Round;
/// Replaces `HIGH_EDGE` where that would exceed the model's limit on jumps.
const LOW_EDGE: Round = NOW / 2 + 1;
/// The widest gap.
const WIDE: Round = 1 << 20;
/// The random numberings cover the gaps and the moduli up to this number.
const SMALL: Round = 12;

/// Other numbers for the rounds of a ranked value.
pub struct Numbering {
    pub rounds: Rounds,
    /// The same gaps, but close enough to round 0 for any limit on jumps.
    pub low_rounds: Rounds,
}

/// The numberings of `count` rounds. They are the same in every run. Each round takes each of the
/// numbers `special` that leaves room for the rounds below it.
pub fn numberings(count: usize, period: u64, special: &[Round]) -> Vec<Numbering> {
    if count == 0 {
        return Vec::new();
    }
    let high = with_edge(count as Round, period, HIGH_EDGE);
    let low = with_edge(count as Round, period, LOW_EDGE);
    let mut pairs = high.into_iter().zip(low).collect_vec();
    for (&number, index) in iproduct!(special, 0..count) {
        let is_covered = pairs
            .iter()
            .any(|(high, low)| high[index] == number && low[index] == number);
        if number > index as Round && !is_covered {
            let rounds = even_gaps(count as Round, number - index as Round, 1);
            pairs.push((rounds.clone(), rounds));
        }
    }
    pairs
        .into_iter()
        .unique()
        .map(|(rounds, low_rounds)| Numbering { rounds, low_rounds })
        .collect()
}

fn with_edge(count: Round, period: u64, edge: Round) -> Vec<Rounds> {
    let mut all = Vec::new();
    for gap in 0..=count {
        for width in 1..=period + 1 {
            all.push(one_narrow_gap(count, gap, width, edge));
        }
    }
    all.push(even_gaps(count, 1, 1));
    all.push(even_gaps(count, edge - 1, 1));
    all.push(even_gaps(count, WIDE, WIDE));
    let mut random = Rng::with_seed(count);
    all.extend(random_small_gaps(count, &mut random));
    all.extend(random_consecutive_shifts(count, &mut random));
    all
}

/// Gives the gap below the round with the index `gap` this `width`, while the others stay wide. The
/// lowest gap begins at round 0, and any other at `edge`.
fn one_narrow_gap(count: Round, gap: Round, width: Round, edge: Round) -> Rounds {
    let number = |index: Round| {
        if gap == 0 {
            width + index * GAP
        } else if gap == count {
            // No round is above this gap, until a step creates one from the highest round.
            edge + width - 1 - (gap - 1 - index) * GAP
        } else if index < gap {
            edge - (gap - 1 - index) * GAP
        } else {
            edge + width + (index - gap) * GAP
        }
    };
    (0..count).map(number).collect()
}

fn even_gaps(count: Round, first: Round, width: Round) -> Rounds {
    (0..count).map(|index| first + index * width).collect()
}

/// Each gap takes each width up to `SMALL` once, in a random combination with the other gaps.
fn random_small_gaps(count: Round, random: &mut Rng) -> Vec<Rounds> {
    let mut all = vec![Rounds::new(); SMALL as usize];
    for _ in 0..count {
        let mut widths = Vec::from_iter(1..=SMALL);
        random.shuffle(&mut widths);
        for (rounds, width) in all.iter_mut().zip(widths) {
            rounds.push(rounds.last().unwrap_or(&0) + width);
        }
    }
    all
}

/// Shifts random rounds by 0, 1, 2 and so on, so that each takes each residue of each modulus up to
/// `SMALL`.
fn random_consecutive_shifts(count: Round, random: &mut Rng) -> Vec<Rounds> {
    let mut first = Rounds::new();
    for _ in 0..count {
        first.push(first.last().unwrap_or(&0) + random.u64(SMALL..10_000));
    }
    let shifted = |shift: Round| first.iter().map(|round| round + shift).collect();
    (0..SMALL).map(shifted).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_numbering_keeps_the_order_and_avoids_round_0() {
        for (count, period) in iproduct!(1..=16, [1, 3, 64]) {
            for Numbering { rounds, low_rounds } in numberings(count, period, &[1, 19]) {
                assert!(low_rounds[count - 1] <= 1 << 24);
                for rounds in [rounds, low_rounds] {
                    assert_eq!(rounds.len(), count);
                    assert!(
                        rounds[0] > 0 && rounds.is_sorted_by(|a, b| a < b),
                        "{rounds:?}"
                    );
                }
            }
        }
    }

    #[test]
    fn each_round_takes_each_small_residue_and_each_gap_each_small_width() {
        for count in 1..=6 {
            let all = numberings(count, 1, &[]);
            for (index, small) in iproduct!(0..count, 1..=12) {
                let residues = all.iter().map(|it| it.rounds[index] % small).unique();
                assert_eq!(residues.count() as Round, small);
                let gap =
                    |it: &Numbering| it.rounds[index] - it.rounds[..index].last().unwrap_or(&0);
                assert!(all.iter().map(gap).contains(&small));
            }
        }
    }
}
