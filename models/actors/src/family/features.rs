//! Each protocol's features, from which the default run generates a check for every pair.
//!
//! Many bugs need two features at once. A feature says what it needs of a model, and by which steps
//! a run shows that it has taken effect. The check of a pair has the least size that meets the needs
//! of both. Its witness is one run with the steps of both.

use itertools::Itertools;
use quorate::protocol::{HoldBack, Protocol};
use quorate_checker::entry::UsageError;

use crate::assertions::{Occurrence, Step};

pub(crate) mod logs;
pub(crate) mod pairs;
pub(crate) mod paxos;
pub(crate) mod two_phase_commit;

/// What features need of one protocol's model.
pub(crate) trait Needs: Default {
    /// The flags of the least size that meets the needs, or `None` if no size meets them.
    fn flags(&self) -> Option<String>;

    /// The approximate processor seconds of that size's check.
    fn seconds(&self) -> f32;
}

/// An option, a fault or a kind of request.
pub(crate) struct Feature<P: Protocol, N> {
    /// The name that `--together` accepts.
    pub name: &'static str,
    /// Adds the feature's needs. It only raises numbers, so the order of two features is irrelevant.
    needs: fn(&mut N),
    /// A run shows the feature if it has all of these.
    shown_by: Vec<Occurrence<P>>,
}

impl<P: Protocol, N> Feature<P, N> {
    fn new(name: &'static str, needs: fn(&mut N)) -> Self {
        Self {
            name,
            needs,
            shown_by: Vec::new(),
        }
    }

    fn shown_by(mut self, event: &'static str, occurs: fn(&Step<'_, P>) -> bool) -> Self {
        self.shown_by.push(Occurrence::Step(event, occurs));
        self
    }

    fn shown_by_queue(mut self, event: &'static str, occurs: fn(&HoldBack<P>) -> bool) -> Self {
        self.shown_by.push(Occurrence::Queue(event, occurs));
        self
    }

    /// A process has a record that a crash would lose.
    fn lost_writes(needs: fn(&mut N)) -> Self {
        Self::new("lost-writes", needs)
            .shown_by_queue("a record is not synced yet", |queue| !queue.is_empty())
    }
}

/// What a run must have to show the features with these `names`.
pub(crate) fn occurrences<P: Protocol, N>(
    features: &[Feature<P, N>],
    names: &[String],
) -> Result<Vec<Occurrence<P>>, UsageError> {
    let mut all = Vec::new();
    for name in names {
        let Some(feature) = features.iter().find(|it| it.name == name) else {
            let known = features.iter().map(|it| it.name).join(", ");
            return Err(UsageError(format!(
                "unknown feature: {name:?}; the model has {known}"
            )));
        };
        all.extend(feature.shown_by.iter().cloned());
    }
    Ok(all)
}

fn raise(number: &mut u8, least: u8) {
    *number = least.max(*number);
}
