//! Groups a model's instances into sections for display.

use super::checks::InstanceSummary;
use super::entry::Entry;

/// A model's instances, grouped by importance. Each instance is in exactly one section.
pub struct Sections {
    /// The most important instances, in the order in which the model's `Presentation` lists them.
    pub headline: Vec<InstanceSummary>,
    /// The remaining instances.
    pub other: Vec<InstanceSummary>,
}

impl Sections {
    /// Groups `instances`, which must belong to `entry`.
    pub fn of(entry: &dyn Entry, instances: Vec<InstanceSummary>) -> Self {
        let names = entry.presentation().headline_instances;
        let rank = |it: &InstanceSummary| names.iter().position(|name| *name == it.instance);
        let (mut headline, other): (Vec<_>, Vec<_>) =
            instances.into_iter().partition(|it| rank(it).is_some());
        headline.sort_by_key(rank);
        Self { headline, other }
    }
}
