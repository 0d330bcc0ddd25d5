//! Lets Stateright's search test a claim about the longest wait for a goal.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use itertools::Itertools;

use super::model::{Stable, StableModel};
use super::runs::LateRun;
use super::starts::Starts;
use crate::properties::{Condition, End, Progress, Property, Run};
use crate::search::Settings;
use crate::search::actors::confirmation::search::{BreadthFirst, path_for, remaining};
use crate::search::actors::erased::Synchrony;
use crate::search::erased::{ErasedModel, ErasedState};

const NEVER_LATE: &str = "the goal holds after the claimed time";
const TAKES_AS_LONG: &str = "the goal can be false at the claimed time";

/// The search after stabilisation, for one liveness property.
pub struct StableSearch<'a> {
    pub declared: &'a Synchrony,
    /// The index of the property in `declared.liveness`.
    pub liveness: usize,
    pub starts: &'a Starts,
    pub settings: &'a Settings<'a>,
    pub breadth_first: &'a BreadthFirst<'a>,
}

/// What the search says about a claim.
pub enum Wait {
    /// A run waits longer. It is `None` if it cannot be replayed.
    Longer(Option<Box<Run<Synchrony>>>),
    Equal,
    Shorter,
    /// The search has reached a limit.
    Unknown(End),
}

pub struct Tested {
    pub wait: Wait,
    pub progress: Progress,
}

fn greatest_common_divisor(mut one: Duration, mut other: Duration) -> Duration {
    while !other.is_zero() {
        let rest = one.as_nanos() % other.as_nanos();
        let rest = Duration::from_nanos(u64::try_from(rest).unwrap_or(u64::MAX));
        (one, other) = (other, rest);
    }
    one
}

impl StableSearch<'_> {
    /// Compares the longest wait with `claim`. `None` claims that no run ever waits.
    pub fn test(&self, claim: Option<Duration>) -> Tested {
        let limit = claim.unwrap_or_default();
        // This is the greatest common divisor of the durations that the search has met.
        let mut tick: Option<Duration> = None;
        loop {
            // Until it meets one, a single tick outlasts the claim.
            let outlasting = limit + self.declared.durations().resolution;
            let model = Arc::new(self.model(tick.unwrap_or(outlasting), limit));
            let tested = self.search(&model, claim);
            let Some(duration) = model.odd_duration.get() else {
                return tested;
            };
            let divisor = tick.map(|it| greatest_common_divisor(it, *duration));
            tick = Some(divisor.unwrap_or(*duration));
        }
    }

    fn model(&self, tick: Duration, claim: Duration) -> StableModel {
        let liveness = &self.declared.liveness[self.liveness];
        let mut model = StableModel::new(self.declared, liveness, tick, claim);
        let starts = self.starts.tuples.iter().cartesian_product(&liveness.down);
        let initial = starts.map(|(tuple, down)| model.start(tuple, down));
        model.initial = initial.unique().collect();
        model
    }

    fn search(&self, model: &Arc<StableModel>, claim: Option<Duration>) -> Tested {
        let own = Arc::clone(model);
        // Only the first late state counts, because Stateright would replace it by later ones.
        let is_in_time = move |_: &ErasedModel, state: &ErasedState| {
            own.waited(state.revealed()) <= claim || own.is_stopped.swap(true, Ordering::Relaxed)
        };
        let own = Arc::clone(model);
        let takes_as_long =
            move |_: &ErasedModel, state: &ErasedState| own.waited(state.revealed()) == claim;
        let properties = [
            Property::holds(NEVER_LATE, Condition::always(is_in_time)),
            Property::holds(TAKES_AS_LONG, Condition::sometimes(takes_as_long)),
        ];
        let erased = ErasedModel::new(Arc::clone(model));
        let found = (self.breadth_first)(&erased, &properties, &remaining(self.settings));
        let wait = match path_for(&found, NEVER_LATE) {
            _ if model.odd_duration.get().is_some() => Wait::Unknown(found.end),
            Some(path) => Wait::Longer(self.replayed(model, path).map(Box::new)),
            None if !found.exhausted() => Wait::Unknown(found.end),
            None if path_for(&found, TAKES_AS_LONG).is_some() => Wait::Equal,
            None => Wait::Shorter,
        };
        Tested {
            wait,
            progress: found.progress,
        }
    }

    fn replayed(&self, stable: &StableModel, path: &Run<ErasedModel>) -> Option<Run<Synchrony>> {
        let first: &Stable = path.initial.revealed();
        let downs = &self.declared.liveness[self.liveness].down;
        let mut starts = self.starts.tuples.iter().cartesian_product(downs);
        let (tuple, down) = starts.find(|(tuple, down)| stable.start(tuple, down) == *first)?;
        let late = LateRun {
            prefix: self
                .starts
                .run_to(tuple, self.settings, self.breadth_first)?,
            down,
            liveness: self.liveness,
            stable,
            path,
        };
        late.replayed(self.declared)
    }
}
