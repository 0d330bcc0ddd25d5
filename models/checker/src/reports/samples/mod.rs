//! The results of sampled runs. In JSON, times are in milliseconds.

use std::time::Duration;

use serde::Serialize;

use super::actors::Recording;
use super::report::{Outcome, RunReport};
use super::times::{in_milliseconds, milliseconds};
use crate::search::actors::{Beginning, meets};

mod plot;

/// The result of [`ModelCheck::sample`](crate::ModelCheck::sample). It is evidence, and no proof.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct SampleReport {
    /// The runs for each liveness property and each beginning.
    pub runs: u32,
    /// The seed of the first of them.
    pub seed: u64,
    /// The least and the longest one-way delay.
    pub delay_milliseconds: [f64; 2],
    /// The duration of the sampling.
    pub seconds: f64,
    /// Why the sampling ended early.
    pub stopped: Option<String>,
    /// The message and the seed, if the model has panicked.
    pub panic: Option<String>,
    /// One for each liveness property and each beginning.
    pub distributions: Vec<Distribution>,
    /// The invariants and the witnesses.
    pub observations: Vec<Observation>,
    /// The liveness properties that were not measured.
    pub unmeasured: Vec<&'static str>,
    #[serde(skip)]
    pub(crate) recording: Recording,
}

/// Whether the sampled runs have violated an invariant, or reached a witness.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Observation {
    /// The property's name.
    pub property: &'static str,
    /// Whether it asks for an example.
    pub is_witness: bool,
    /// Whether it is expected to hold.
    pub expected: bool,
    /// The seed of the first run that has done so.
    pub seed: Option<u64>,
    /// That run, if it is unexpected.
    pub counterexample: Option<RunReport>,
}

/// The times to a goal. A stuck run counts as the longest, and a time that it reaches is `None`.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Distribution {
    /// The property's name.
    pub property: &'static str,
    /// How the runs begin.
    pub from: Beginning,
    /// The number of actors that are down.
    pub down: usize,
    /// The runs in which the goal was false at some time. No others count.
    pub runs: usize,
    /// Those that did not reach it within the horizon.
    pub stuck: usize,
    /// The mean.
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
    /// The share of runs that must end `within` a time, if one is demanded.
    pub percent: Option<f64>,
    /// That time.
    #[serde(serialize_with = "in_milliseconds")]
    pub within: Option<Duration>,
    /// Whether the demand is met, with 95% confidence. `None` if the runs are too few to tell.
    pub is_met: Option<bool>,
    /// The seed of the slowest run.
    pub slowest_seed: Option<u64>,
    /// That run, if it is the property's slowest of all. A long one has only its first steps.
    #[serde(skip)]
    pub slowest: Option<RunReport>,
    /// Sorted. A stuck run has [`Duration::MAX`].
    #[serde(skip)]
    pub(crate) times: Vec<Duration>,
}

impl Distribution {
    pub(crate) fn new(
        (property, from, down): (&'static str, Beginning, usize),
        mut times: Vec<Duration>,
        demand: Option<(f64, Duration)>,
    ) -> Self {
        times.sort_unstable();
        let (runs, (percent, within)) = (times.len(), demand.unzip());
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
            is_met: demand.and_then(|(percent, limit)| {
                meets(
                    percent,
                    runs - times.partition_point(|it| *it <= limit),
                    runs,
                )
            }),
            slowest_seed: None,
            slowest: None,
            times,
        }
    }

    /// Without a demand, a stuck run leaves the result undecided.
    pub fn outcome(&self) -> Outcome {
        match self.is_met {
            Some(true) => Outcome::AsExpected,
            Some(false) => Outcome::NotAsExpected,
            None if self.within.is_none() && self.max.is_some() => Outcome::AsExpected,
            None => Outcome::NotExhausted,
        }
    }

    /// Such as "99% within 2,000 ms".
    pub fn demand(&self) -> Option<String> {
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
    /// A violated invariant, a panic and a missed quantile are unexpected. A witness that no run has
    /// reached is not.
    pub fn outcome(&self) -> Outcome {
        let is_empty = self.distributions.is_empty() && self.observations.is_empty();
        let own = match self.panic.is_some()
            || self
                .observations
                .iter()
                .any(|it| it.counterexample.is_some())
        {
            true => Outcome::NotAsExpected,
            false if self.stopped.is_some() || is_empty => Outcome::NotExhausted,
            false => Outcome::AsExpected,
        };
        self.distributions
            .iter()
            .map(Distribution::outcome)
            .fold(own, Outcome::max)
    }

    /// The runs, the delays and the seed, in words.
    pub fn method(&self) -> String {
        let delays = match self.delay_milliseconds {
            [least, most] if least == most => least.to_string(),
            [least, most] => format!("{least} to {most}"),
        };
        format!(
            "{} runs each from seed {}, with one-way delays of {delays} ms",
            self.runs, self.seed
        )
    }
}
