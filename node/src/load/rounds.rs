//! The median and the range of a measurement over its rounds.

use serde::{Deserialize, Serialize};

use super::{Measured, Sample};

/// One measurement over all its rounds.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Summary {
    /// The median of each figure. The figures may come from different rounds.
    #[serde(flatten)]
    pub median: Measured,
    /// The lowest and the highest figures.
    #[serde(flatten)]
    pub ranges: Ranges,
    /// The latency of the slowest operation in any round.
    pub longest_milliseconds: f64,
}

/// The figures that are compared between runs.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[non_exhaustive]
pub struct Ranges {
    /// The number of rounds.
    pub rounds: usize,
    /// The throughput.
    pub operations_per_second_range: Range,
    /// The median latency.
    pub p50_milliseconds_range: Range,
    /// The 99th percentile of latency.
    pub p99_milliseconds_range: Range,
}

/// The spread of one figure over the rounds.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct Range {
    /// The lowest value.
    pub min: f64,
    /// With an even number of values, the mean of the two in the middle.
    pub median: f64,
    /// The highest value.
    pub max: f64,
}

impl Range {
    /// The range of at least one value.
    pub fn of(values: &[f64]) -> Self {
        let mut values = values.to_vec();
        values.sort_by(f64::total_cmp);
        let last = values.len() - 1;
        Self {
            min: values[0],
            median: values[last / 2].midpoint(values[last.div_ceil(2)]),
            max: values[last],
        }
    }
}

impl Summary {
    /// Summarises at least one round. A count is left out unless every round has it.
    pub fn of(rounds: &[Sample]) -> Self {
        let samples = || rounds.iter().map(|round| &round.measured);
        let range =
            |figure: fn(&Measured) -> f64| Range::of(&Vec::from_iter(samples().map(figure)));
        let median_count = |count: fn(&Measured) -> Option<f64>| {
            let counts: Option<Vec<_>> = samples().map(count).collect();
            counts.map(|counts| Range::of(&counts).median)
        };
        let ranges = Ranges {
            rounds: rounds.len(),
            operations_per_second_range: range(|it| it.operations_per_second),
            p50_milliseconds_range: range(|it| it.p50_milliseconds),
            p99_milliseconds_range: range(|it| it.p99_milliseconds),
        };
        let client_cpu = range(|it| it.client_cpu_microseconds_per_operation);
        let median = Measured {
            operations_per_second: ranges.operations_per_second_range.median,
            p50_milliseconds: ranges.p50_milliseconds_range.median,
            p99_milliseconds: ranges.p99_milliseconds_range.median,
            p999_milliseconds: range(|it| it.p999_milliseconds).median,
            cpu_microseconds_per_operation: range(|it| it.cpu_microseconds_per_operation).median,
            client_cpu_microseconds_per_operation: client_cpu.median,
            syncs_per_operation: median_count(|it| it.syncs_per_operation),
            messages_per_operation: median_count(|it| it.messages_per_operation),
            ..rounds[0].measured.clone()
        };
        let longest = rounds.iter().map(|round| round.longest_milliseconds);
        Self {
            median,
            ranges,
            longest_milliseconds: longest.fold(0.0, f64::max),
        }
    }
}
