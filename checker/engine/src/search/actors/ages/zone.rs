//! A set of ages of some timers, as a difference-bound matrix (Dill, *Timing assumptions and
//! verification of finite-state concurrent systems*, 1989).
//!
//! Ages are whole ticks. That loses no run, because each demand has the form `age <= n` or
//! `age >= n`.

use itertools::iproduct;

use super::{Demand, Limits};

const UNBOUNDED: i64 = i64::MAX;

/// Index 0 stands for the constant 0, and index `i + 1` for the age of timer `i`.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct AgeZone {
    size: usize,
    /// Row `i`, column `j` holds the maximum of `age[i] - age[j]`. Each bound is the tightest one,
    /// so equal zones have equal matrices.
    bounds: Vec<i64>,
}

impl AgeZone {
    /// The zone of no timers.
    pub fn new() -> Self {
        Self {
            size: 1,
            bounds: vec![0],
        }
    }

    fn bound(&self, row: usize, column: usize) -> i64 {
        self.bounds[row * self.size + column]
    }

    fn tighten(&mut self, row: usize, column: usize, bound: i64) {
        let known = &mut self.bounds[row * self.size + column];
        *known = bound.min(*known);
    }

    /// Makes each bound the tightest one, by Floyd and Warshall's algorithm.
    fn close(&mut self) {
        for (via, row, column) in iproduct!(0..self.size, 0..self.size, 0..self.size) {
            let first = self.bound(row, via);
            let second = self.bound(via, column);
            if first != UNBOUNDED && second != UNBOUNDED {
                self.tighten(row, column, first.saturating_add(second));
            }
        }
    }

    /// The ages that meet all `demands`, or `None` if there are none.
    pub fn meeting(&self, demands: &[Demand]) -> Option<Self> {
        let mut zone = self.clone();
        for demand in demands {
            match *demand {
                Demand::AtLeast { timer, ticks } => zone.tighten(0, timer + 1, -i64::from(ticks)),
                Demand::AtMost { timer, ticks } => zone.tighten(timer + 1, 0, i64::from(ticks)),
            }
        }
        if zone != *self {
            zone.close();
        }
        let is_empty = (0..zone.size).any(|at| zone.bound(at, at) < 0);
        (!is_empty).then_some(zone)
    }

    /// The zone of other timers, after any amount of time. Timer `i` continues this zone's timer
    /// `sources[i]`, or has just been set if that is `None`.
    pub fn continued(&self, sources: &[Option<usize>], limits: &[Limits]) -> Self {
        let mut indexes = vec![0];
        indexes.extend(sources.iter().map(|it| it.map_or(0, |timer| timer + 1)));
        let pairs = iproduct!(&indexes, &indexes);
        let mut zone = Self {
            size: indexes.len(),
            bounds: pairs.map(|(i, j)| self.bound(*i, *j)).collect(),
        };
        for row in 1..zone.size {
            zone.bounds[row * zone.size] = UNBOUNDED;
        }
        zone.extrapolated(limits)
    }

    /// Forgets what no demand can tell apart, so that there are finitely many zones. This is
    /// Extra⁺LU of Behrmann, Bouyer, Larsen and Pelánek, *Lower and upper bounds in zone-based
    /// abstractions of timed automata* (2006). It adds no sequence of steps.
    fn extrapolated(&self, limits: &[Limits]) -> Self {
        let youngest = |index: usize| -self.bound(0, index);
        let mut zone = self.clone();
        for (row, column) in iproduct!(0..self.size, 1..self.size) {
            let most = limits[column - 1].most.map_or(-1, i64::from);
            if row != column && youngest(column) > most {
                zone.bounds[row * self.size + column] =
                    if row == 0 { -most - 1 } else { UNBOUNDED };
            }
        }
        for (row, column) in iproduct!(1..self.size, 0..self.size) {
            let exceeds_least = |least: u32| {
                let least = i64::from(least);
                youngest(row) > least || self.bound(row, column) > least
            };
            if row != column && limits[row - 1].least.is_none_or(exceeds_least) {
                zone.bounds[row * self.size + column] = UNBOUNDED;
            }
        }
        zone.close();
        zone
    }

    /// Whether this zone has all ages of `other`, which must have the same timers.
    pub fn includes(&self, other: &Self) -> bool {
        let mut pairs = self.bounds.iter().zip(&other.bounds);
        pairs.all(|(own, others)| own >= others)
    }
}
