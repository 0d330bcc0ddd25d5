//! The results of sampled runs. In JSON, times are in milliseconds.

use std::time::Duration;

use serde::Serialize;

use super::actors::Recording;
use super::report::{Outcome, RunReport, StrayMessage};
use super::times::milliseconds;
use crate::properties::in_milliseconds;
use crate::search::actors::{Beginning, meets};

mod plot;
mod settings;

pub use settings::Sampling;

/// The result of [`ModelCheck::sample`](crate::ModelCheck::sample). It is evidence, not proof.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct SampleReport {
    /// The number of runs sampled for each entry of `distributions`.
    pub runs: u32,
    /// The seed of the first run.
    pub seed: u64,
    /// The minimum and maximum one-way message delay.
    pub delay_milliseconds: [f64; 2],
    /// How long each run lasts at least, in simulated time.
    #[serde(serialize_with = "in_milliseconds")]
    pub horizon: Option<Duration>,
    /// The wall-clock time that the sampling took.
    pub seconds: f64,
    /// Why the sampling ended early.
    pub stopped: Option<String>,
    /// If the model has panicked, the panic message and the seed of the run.
    pub panic: Option<String>,
    /// The run up to the panic.
    pub panic_run: Option<RunReport>,
    /// How long the runs took to reach each liveness goal. A goal has one distribution per
    /// scenario, such as a fresh start or a failover.
    pub distributions: Vec<Distribution>,
    /// The results for the invariants and the reachability properties.
    pub observations: Vec<Observation>,
    /// The names of the liveness properties that have no entry in `distributions`.
    pub unmeasured: Vec<&'static str>,
    /// The other demands and options that the sample has not checked or used.
    pub unchecked: Vec<String>,
    /// The timers that were set, but fired in no timed run.
    pub never_fired: Vec<String>,
    /// The assumption about the writes that a crash loses. Actors restart only in the walk with
    /// which [`Beginning::Faults`] begins a run. `None` if no actor can restart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disks: Option<&'static str>,
    /// The links that stay broken after stabilisation.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub broken_links: Vec<String>,
    /// See [`Report::stray_messages`](super::report::Report::stray_messages).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stray_messages: Vec<StrayMessage>,
    #[serde(skip)]
    pub(crate) recording: Recording,
}

/// The sampling result for one invariant or reachability property.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Observation {
    /// The property's name.
    pub property: &'static str,
    /// Whether this is a reachability property.
    pub is_witness: bool,
    /// Whether the property is expected to hold.
    pub expected: bool,
    /// The seed of a run that violated the invariant or satisfied the reachability property.
    pub seed: Option<u64>,
    /// The run for `seed`. It is present only if the property's result is unexpected.
    pub counterexample: Option<RunReport>,
    /// The conditions that are false at the end of the counterexample, with their actors.
    pub reason: Vec<String>,
}

/// The distribution of the time to reach a goal.
///
/// Each run is simulated for a limited time, and is *stuck* if it has not reached the goal by then.
/// Stuck runs count as the slowest. A statistic is `None` if it would need a stuck run's time.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Distribution {
    /// The property's name.
    pub property: &'static str,
    /// How the runs begin.
    pub from: Beginning,
    /// The number of actors that are down.
    pub down: usize,
    /// The number of measured runs. A run does not count if the liveness property's goal was true
    /// throughout, because such a run has no waiting time to measure.
    pub runs: usize,
    /// The number of runs that did not reach the goal within the limit on simulated time.
    pub stuck: usize,
    /// The stuck runs that ended with nothing pending. Each refutes a property that is expected to
    /// hold.
    pub dead_ends: usize,
    /// The limit of [`Liveness::within`](crate::Liveness::within), which every run must meet.
    #[serde(serialize_with = "in_milliseconds")]
    pub deadline: Option<Duration>,
    /// The number of runs that missed that limit.
    pub late: usize,
    /// The mean time to reach the goal.
    #[serde(serialize_with = "in_milliseconds")]
    pub mean: Option<Duration>,
    /// The median.
    #[serde(serialize_with = "in_milliseconds")]
    pub median: Option<Duration>,
    /// The 99th percentile.
    #[serde(serialize_with = "in_milliseconds")]
    pub p99: Option<Duration>,
    /// The longest time.
    #[serde(serialize_with = "in_milliseconds")]
    pub max: Option<Duration>,
    /// The percentage of runs that must reach the goal by the deadline. `None` without a deadline.
    pub percent: Option<f64>,
    /// The deadline for reaching the goal.
    #[serde(serialize_with = "in_milliseconds")]
    pub within: Option<Duration>,
    /// Whether at least `percent`% of runs reach the goal by the deadline, with 95% confidence.
    /// `None` if there is no deadline, or if there are too few runs to tell.
    pub is_met: Option<bool>,
    /// The seed of the slowest run.
    pub slowest_seed: Option<u64>,
    /// The slowest run, truncated if it is long. A property can have several distributions, but
    /// only its slowest run overall is recorded. This field is `None` in the other distributions.
    #[serde(skip)]
    pub slowest: Option<RunReport>,
    /// The time that each run took to reach the goal, in ascending order. [`Duration::MAX`] means
    /// that the run did not reach it.
    /// If the slowest run misses its goal or its deadline, the user's description of its end.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub reason: Vec<String>,
    #[serde(skip)]
    pub(crate) times: Vec<Duration>,
}

impl Distribution {
    pub(crate) fn new(
        (property, from, down): (&'static str, Beginning, usize),
        mut times: Vec<Duration>,
        demands: &[(f64, Duration)],
    ) -> Self {
        times.sort_unstable();
        let runs = times.len();
        let is_met = |(percent, limit)| {
            meets(
                percent,
                runs - times.partition_point(|it| *it <= limit),
                runs,
            )
        };
        // Report the demand with the worst result.
        let demand =
            (demands.iter().copied()).min_by_key(|it| is_met(*it).map_or(1, |is| 2 * u8::from(is)));
        let (percent, within) = demand.unzip();
        let at = |percent: usize| {
            Some(times[(runs * percent).div_ceil(100).checked_sub(1)?])
                .filter(|it| *it != Duration::MAX)
        };
        Self {
            property,
            from,
            down,
            runs,
            stuck: runs - times.partition_point(|it| *it < Duration::MAX),
            mean: at(100).map(|_| times.iter().sum::<Duration>() / runs as u32),
            median: at(50),
            p99: at(99),
            max: at(100),
            percent,
            within,
            is_met: demand.and_then(is_met),
            dead_ends: 0,
            deadline: None,
            late: 0,
            slowest_seed: None,
            slowest: None,
            reason: Vec::new(),
            times,
        }
    }

    /// Whether enough runs met the deadline. If there is no deadline, the outcome is a pass if
    /// every run reached the goal, and is undecided otherwise. One dead end or late run is a
    /// failure.
    pub fn outcome(&self) -> Outcome {
        match self.is_met {
            _ if self.dead_ends + self.late > 0 => Outcome::NotAsExpected,
            Some(true) if self.deadline.is_some() && self.stuck > 0 => Outcome::NotExhausted,
            Some(true) => Outcome::AsExpected,
            Some(false) => Outcome::NotAsExpected,
            None if self.within.is_none() && self.max.is_some() => Outcome::AsExpected,
            None => Outcome::NotExhausted,
        }
    }

    /// The time within which `percent` of the measured runs have reached the goal.
    pub fn quantile(&self, percent: f64) -> Option<Duration> {
        let count = (self.runs as f64 * percent / 100.0).ceil() as usize;
        (self.times.get(count.checked_sub(1)?).copied()).filter(|it| *it != Duration::MAX)
    }

    /// The required quantile as text, such as "99% within 2,000 ms".
    pub(crate) fn demand(&self) -> Option<String> {
        Some(format!(
            "{}% within {}",
            self.percent?,
            milliseconds(self.within?)
        ))
    }

    pub(crate) fn beginning(&self) -> String {
        format!("{:?}, {} down", self.from, self.down).to_lowercase()
    }
}

impl SampleReport {
    /// The overall result. The check fails on a violated invariant, on a panic, or if too many runs
    /// miss a deadline. A reachability property without a sampled example is not a failure, but a
    /// sample that has checked no other property is undecided.
    pub fn outcome(&self) -> Outcome {
        let own = match self.panic.is_some()
            || self
                .observations
                .iter()
                .any(|it| it.counterexample.is_some())
        {
            true => Outcome::NotAsExpected,
            false if self.stopped.is_some() || !self.has_checked_property() => {
                Outcome::NotExhausted
            }
            false => Outcome::AsExpected,
        };
        self.distributions
            .iter()
            .map(Distribution::outcome)
            .fold(own, Outcome::max)
    }

    /// Whether the runs have decided some property, or could have violated one.
    pub(crate) fn has_checked_property(&self) -> bool {
        let is_checked = |it: &Observation| it.seed.is_some() || it.is_witness != it.expected;
        !self.distributions.is_empty() || self.observations.iter().any(is_checked)
    }

    /// Describes the sampling settings: the number of runs, the seed, the horizon and the delays.
    pub(crate) fn method(&self) -> String {
        let delays = match self.delay_milliseconds {
            [least, most] if least == most => least.to_string(),
            [least, most] => format!("{least} to {most}"),
        };
        format!(
            "{} runs each from seed {}, with a horizon of {} and one-way delays of {delays} ms",
            self.runs,
            self.seed,
            milliseconds(self.horizon.unwrap_or_default())
        )
    }
}
