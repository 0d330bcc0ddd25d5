//! The checks of the default run that sample recovery times.

use std::time::Duration;

use quorate_checker::{Beginning, Sampling};

use super::choice::Planted;

/// The percentage of runs that must reach the goal in time.
const PERCENT: f64 = 95.0;

/// The number of random runs for each beginning, without and with slow disks.
const RUNS: [u32; 2] = [200, 100];

/// A run outlasts its deadline by this time, so that a relapse shows.
const AFTERMATH: Duration = Duration::from_secs(1);

/// A latency check that `cargo actors` performs on random runs of a model.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct SampledLine {
    /// The flags that select the size of the sampled model.
    pub size: &'static str,
    /// Most runs must reach the goal within this time.
    pub within: Duration,
    /// A mutant that misses the deadline.
    pub mutant: &'static str,
    /// The liveness property whose latency the check measures.
    pub property: &'static str,
    /// The least and the longest one-way delay of a message.
    pub delays: [Duration; 2],
    /// The duration of a sync.
    pub sync: Duration,
    /// Whether the runs begin only in the initial state, and never after faults.
    pub(crate) is_from_start: bool,
}

impl SampledLine {
    /// Makes a line for each mutant. `within` has the deadlines in milliseconds.
    pub(crate) fn all(mutants: &[Planted], within: &[u64]) -> Vec<Self> {
        // The second line has the longest links and the slowest disks that nodes support.
        let environments = [[30, 40, 0], [90, 100, 300]].map(|it| it.map(Duration::from_millis));
        let all = itertools::izip!(mutants, within, environments);
        all.map(|(mutant, within, [least, most, sync])| Self {
            size: mutant.size,
            within: Duration::from_millis(*within),
            mutant: mutant.name,
            property: mutant.breaks,
            delays: [least, most],
            sync,
            is_from_start: false,
        })
        .collect()
    }

    /// The flags of `sample` that perform this check, apart from the size.
    pub(super) fn flags(&self) -> String {
        let last_word = self.property.rsplit(' ').next().unwrap_or_default();
        let mut flags = format!(
            "--property={last_word} --delay-ms={}..{} --sync-ms={} --runs={} --percent={PERCENT} \
             --within-ms={} --horizon-ms={}",
            self.delays[0].as_millis(),
            self.delays[1].as_millis(),
            self.sync.as_millis(),
            RUNS[usize::from(!self.sync.is_zero())],
            self.within.as_millis(),
            (self.within + AFTERMATH).as_millis(),
        );
        if self.is_from_start {
            flags += " --from=start";
        }
        flags
    }

    /// Makes `settings` demand this line's time of its property.
    pub(super) fn apply_to(&self, settings: &mut Sampling) {
        (settings.percent, settings.within) = (PERCENT, Some(self.within));
        if settings.from.is_empty() && self.is_from_start {
            settings.from = vec![Beginning::Start];
        }
        settings.property = vec![self.property.to_owned()];
    }
}
