//! Decides when a walk has seen enough of a liveness goal.
//!
//! No finite run shows that a goal stays true. A walk therefore watches a goal for a time that
//! follows from the model's timers, and the verdict reports that time.

use std::time::Duration;

use crate::search::actors::erased::State;

/// A moment after stabilisation, or the time between two moments. It is measured in nanoseconds if
/// the timers have durations, and in timeouts if they take turns.
pub type Time = u128;

/// The time in which every pending timer of `state` can fire once.
pub fn period(state: &State) -> Time {
    match &state.clocks {
        Some(clocks) => {
            let client = clocks.client.iter().map(|client| &client.clock);
            let all = clocks.timers.values().chain(client);
            let longest = all.map(|clock| clock.left[1]).max();
            longest.unwrap_or(Duration::ZERO).as_nanos()
        }
        None => {
            let timers = state.actors.timers_set.iter();
            timers.map(|own| own.iter().count() as Time).sum()
        }
    }
}

/// Watches one goal. A walk without goals watches one that always holds.
#[derive(Clone, Default)]
pub struct Watch {
    /// A `leads_to` goal may be awaited again and again. Any other goal must stay true.
    pub may_recur: bool,
    /// The moment since which the goal has held.
    since: Option<Time>,
    /// The longest period of the timers since then, or the longest time for which the goal had held
    /// before it was lost again.
    period: Time,
    /// Set once the goal has held for more than two periods.
    pub is_settled: bool,
}

impl Watch {
    pub fn new(may_recur: bool) -> Self {
        Self {
            may_recur,
            ..Self::default()
        }
    }

    pub fn observe(&mut self, holds: bool, now: Time, period: Time) {
        if holds {
            self.period = self.period.max(period);
            let since = *self.since.get_or_insert(now);
            self.is_settled |= now - since > 2 * self.period;
        } else if !self.may_recur {
            if let Some(since) = self.since.take() {
                self.period = self.period.max(now - since);
            }
            self.is_settled = false;
        }
    }

    /// For how long the goal has held, if it must stay true.
    pub fn held(&self, now: Time) -> Option<Time> {
        let since = self.since.filter(|_| !self.may_recur)?;
        Some(now - since)
    }
}
