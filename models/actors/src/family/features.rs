//! A protocol's features, from which the default run generates a check for every pair.
//!
//! Many bugs need two features at once. A feature says what it needs of a model, and by which steps
//! a run shows that it has taken effect. The check of a pair has the least size that meets the needs
//! of both. Its witness is one run with the steps of both.

use itertools::Itertools;
use quorate::protocol::{HoldBack, Protocol};

use crate::assertions::{Occurrence, Step};

/// An option, a fault or a kind of request. `N` collects what features need of a model.
#[expect(missing_debug_implementations, reason = "an occurrence lacks it")]
pub struct Feature<P: Protocol, N> {
    /// The name that `--together` accepts.
    pub name: &'static str,
    /// Adds the feature's needs. It only raises numbers, so the order of two features is irrelevant.
    pub(super) needs: fn(&mut N),
    /// A run shows the feature if it has all of these.
    shown_by: Vec<Occurrence<P>>,
}

impl<P: Protocol, N> Feature<P, N> {
    pub fn new(name: &'static str, needs: fn(&mut N)) -> Self {
        Self {
            name,
            needs,
            shown_by: Vec::new(),
        }
    }

    pub fn shown_by(mut self, event: &'static str, occurs: fn(&Step<'_, P>) -> bool) -> Self {
        self.shown_by.push(Occurrence::Step(event, occurs));
        self
    }

    pub fn shown_by_queue(mut self, event: &'static str, occurs: fn(&HoldBack<P>) -> bool) -> Self {
        self.shown_by.push(Occurrence::Queue(event, occurs));
        self
    }

    /// A process has a record that a crash would lose.
    pub fn lost_writes(needs: fn(&mut N)) -> Self {
        Self::new("lost-writes", needs)
            .shown_by_queue("a record is not synced yet", |queue| !queue.is_empty())
    }
}

/// What a run must have to show the features with these `names`.
pub(super) fn occurrences<P: Protocol, N>(
    features: &[Feature<P, N>],
    names: &[String],
) -> Result<Vec<Occurrence<P>>, String> {
    let mut all = Vec::new();
    for name in names {
        let Some(feature) = features.iter().find(|it| it.name == name) else {
            let known = features.iter().map(|it| it.name).join(", ");
            return Err(format!("unknown feature: {name:?}; the model has {known}"));
        };
        all.extend(feature.shown_by.iter().cloned());
    }
    Ok(all)
}

/// Raises `number` to at least `least`.
pub fn raise(number: &mut u8, least: u8) {
    *number = least.max(*number);
}
