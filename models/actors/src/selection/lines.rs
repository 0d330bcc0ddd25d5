//! The sampled checks of `cargo actors`, and its searches by model.

use std::ops::RangeInclusive;
use std::time::Duration;

use quorate::protocol::Protocol;
use quorate_checker::entry::MutantSummary;
use quorate_checker::{Beginning, Sampling};

use super::{Method, Model, Row};
use crate::mutants::{Mutant, delays};

/// A latency check that `cargo actors` performs on random runs of a model.
#[derive(Debug)]
pub struct SampledLine {
    /// The flags that select the size of the sampled model.
    pub size: &'static str,
    /// The deadline: [`Self::PERCENT`] percent of the runs must reach the liveness goal, such as
    /// electing a leader, within this time.
    pub within: Duration,
    /// A mutant that misses the deadline. Its `breaks` field also names the liveness property whose
    /// latency the check measures.
    pub mutant: MutantSummary,
    /// That property's goal in a few words.
    pub goal: &'static str,
    /// The one-way delay of a message.
    pub delays: RangeInclusive<Duration>,
    /// The duration of a sync.
    pub sync: Duration,
    /// The situations in which the sampled runs start, such as a failover. An empty list selects
    /// all situations that apply to the model.
    from: Vec<Beginning>,
}

impl SampledLine {
    /// The percentage of runs that must reach the goal in time.
    pub const PERCENT: f64 = 95.0;

    /// The number of random runs for each beginning, without and with slow disks.
    const RUNS: [u32; 2] = [200, 100];
    /// A run outlasts its deadline by this time, so that a relapse shows.
    const AFTERMATH: Duration = Duration::from_secs(1);

    /// The flags of `sample` that perform this check, apart from the size.
    pub(super) fn flags(&self) -> String {
        let last_word = self.mutant.breaks.rsplit(' ').next().unwrap_or_default();
        let mut flags = format!(
            "--property={last_word} --delay-ms={}..{} --sync-ms={} --runs={} --percent={} \
             --within-ms={} --horizon-ms={}",
            self.delays.start().as_millis(),
            self.delays.end().as_millis(),
            self.sync.as_millis(),
            Self::RUNS[usize::from(!self.sync.is_zero())],
            Self::PERCENT,
            self.within.as_millis(),
            (self.within + Self::AFTERMATH).as_millis(),
        );
        if self.from == [Beginning::Start] {
            flags += " --from=start";
        }
        flags
    }

    /// Makes `settings` demand this line's time of its property.
    pub fn apply_to(&self, settings: &mut Sampling) {
        (settings.percent, settings.within) = (Self::PERCENT, Some(self.within));
        if settings.from.is_empty() {
            settings.from.clone_from(&self.from);
        }
        settings.property = vec![self.mutant.breaks.to_owned()];
    }
}

/// The rows that Quorate's own engine searches. Those of the default run come first.
fn searches(is_deep: bool) -> Vec<Row> {
    let mut rows = Row::default_run();
    if is_deep {
        rows.extend(Row::deep());
    }
    rows.retain(|it| matches!(it.method, Method::Search | Method::SafetySearch));
    rows
}

impl Model {
    /// The sizes that `cargo actors` checks. Each item holds the resized model, the flags that
    /// select its size, and whether to check liveness too.
    pub fn lines(&self, is_deep: bool) -> Vec<(Self, &'static str, bool)> {
        let mut lines = Vec::new();
        for row in searches(is_deep) {
            if row.model == self.names().command && !row.flags.contains("--scenario") {
                lines.push((row.sized_model(), row.flags, row.method == Method::Search));
            }
        }
        lines
    }

    /// The sizes of the scenarios that `cargo actors` checks. Each item holds the flags, and the
    /// model of each log that has the scenario.
    pub fn scenario_lines(is_deep: bool) -> Vec<(&'static str, Vec<Self>)> {
        let mut lines: Vec<(&str, Vec<Self>)> = Vec::new();
        for row in searches(is_deep) {
            if let Some((_, logs)) = lines.iter_mut().find(|it| it.0 == row.flags) {
                logs.push(row.sized_model());
            } else if row.flags.contains("--scenario") {
                lines.push((row.flags, vec![row.sized_model()]));
            }
        }
        lines
    }

    /// The [lines](Self::lines) of the default run, without that of the default size.
    pub fn larger(&self) -> Vec<(Self, &'static str, bool)> {
        let all = self.lines(false).into_iter();
        all.filter(|it| !it.1.is_empty()).collect()
    }

    /// The latency checks that `cargo actors` performs on random runs of this model.
    pub fn sampled_lines(&self) -> Vec<SampledLine> {
        const LOG: &str = "commit one log";
        match self {
            Self::TwoPhaseCommit(_) => self.sampled(&delays::two_phase_commit(), "finish", &[250]),
            Self::Paxos(_) => self.sampled(&delays::paxos(), "decide", &[450]),
            Self::Raft(_) => self.sampled(&delays::raft(), LOG, &[3000, 6000]),
            Self::MultiPaxos(_) => self.sampled(&delays::multi_paxos(), LOG, &[650, 9000]),
        }
    }

    /// Makes a line for each mutant. `within` has the deadlines in milliseconds.
    fn sampled<P: Protocol, R: ?Sized>(
        &self,
        mutants: &[Mutant<P, R>],
        goal: &'static str,
        within: &[u64],
    ) -> Vec<SampledLine> {
        // The second line has the longest links and the slowest disks that nodes support.
        let environments = [[30, 40, 0], [90, 100, 300]].map(|it| it.map(Duration::from_millis));
        let all = itertools::izip!(mutants, self.summaries(mutants), within, environments);
        all.map(|(own, mutant, within, [least, most, sync])| SampledLine {
            size: own.size,
            within: Duration::from_millis(*within),
            mutant,
            goal,
            delays: least..=most,
            sync,
            // Measure 2PC only from its initial state. It has a single transaction, which would
            // usually be over already if the measurement began after a period of random faults.
            from: Vec::from_iter(
                matches!(self, Self::TwoPhaseCommit(_)).then_some(Beginning::Start),
            ),
        })
        .collect()
    }
}
