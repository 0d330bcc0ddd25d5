//! The median and range of each measurement over the rounds.

use std::time::Duration;

use quorate_command::load::{Measured, Sample};
use serde::{Deserialize, Serialize, Serializer};

use super::message_delays;
use super::sweep::milliseconds;
use super::target::Target;
use super::workload::Workload;
use crate::config::{Cluster, Protocol};

/// One operation of one target with one number of clients, over all rounds.
#[derive(Serialize)]
pub(super) struct Row {
    #[serde(skip)]
    pub(super) title: &'static str,
    /// The title, with the value of the setting that varies.
    #[serde(skip)]
    pub(super) label: String,
    /// The flags of the workload that have no effect on this operation, given or not.
    pub(super) ignores: Vec<&'static str>,
    /// The median of each figure. The figures may come from different rounds.
    #[serde(flatten)]
    pub(super) median: Measured,
    pub(super) protocol: Protocol,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_leases: bool,
    pub(super) nodes: usize,
    /// The one-way delay between the nodes.
    #[serde(rename = "delay_milliseconds", serialize_with = "as_milliseconds")]
    pub(super) delay: Option<Duration>,
    /// The message delays between nodes that the operation waits for, if they were counted.
    pub(super) message_delays: Option<usize>,
    #[serde(flatten)]
    pub(super) ranges: Ranges,
    #[serde(skip)]
    pub(super) series: Series,
    /// The latency of the slowest operation in any round.
    pub(super) longest_milliseconds: f64,
    /// The attempts that overloaded nodes refused, in all rounds.
    #[serde(skip)]
    pub(super) refusals: f64,
    /// The reason why syncs and messages are left out.
    #[serde(skip)]
    pub(super) uncounted: Option<String>,
}

/// The flag that sets the size of values.
pub(super) const VALUE_BYTES: &str = "--value-bytes";

fn ignored_flags(workload: &Workload, cluster: &Cluster, work: &str) -> Vec<&'static str> {
    let service = cluster.service();
    let mut flags = Vec::new();
    // Only keys and registers have values, and only those have histories.
    if !service.has_history() {
        flags.push(VALUE_BYTES);
    }
    // Each client then has an account of its own.
    if service.objects() == "accounts" && workload.skew.is_none() {
        flags.push("--keys");
    }
    // Each such write has a new register.
    if service.is_write_once() && work == "write" {
        flags.extend(["--keys", "--skew"]);
    }
    flags
}

fn as_milliseconds<S: Serializer>(delay: &Option<Duration>, to: S) -> Result<S::Ok, S::Error> {
    delay.map(milliseconds).serialize(to)
}

/// The figures that are compared between runs.
#[derive(Clone, Copy, Deserialize, Serialize)]
pub(super) struct Ranges {
    pub(super) rounds: usize,
    pub(super) operations_per_second_range: Range,
    pub(super) p50_milliseconds_range: Range,
    pub(super) p99_milliseconds_range: Range,
}

/// The value in each round, for the figures that get a verdict. Counts are empty if a round has none.
#[derive(Clone, Default, Deserialize, Serialize)]
pub(super) struct Series {
    pub(super) operations_per_second: Vec<f64>,
    pub(super) p50_milliseconds: Vec<f64>,
    pub(super) messages_per_operation: Vec<f64>,
    pub(super) syncs_per_operation: Vec<f64>,
}

/// The spread of one figure over the rounds.
#[derive(Clone, Copy, Deserialize, Serialize)]
pub(super) struct Range {
    pub(super) min: f64,
    pub(super) median: f64,
    pub(super) max: f64,
}

impl Range {
    /// The range of at least one value.
    pub(super) fn of(values: &[f64]) -> Self {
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

impl Row {
    /// The rows of a target. Every round has the same measurements in the same order, but the last
    /// one may have ended early.
    pub(super) fn all(workload: &Workload, target: &Target, rounds: &[Vec<Sample>]) -> Vec<Self> {
        let samples = |index| Vec::from_iter(rounds.iter().filter_map(|round| round.get(index)));
        let indexes = 0..rounds.first().map_or(0, Vec::len);
        indexes
            .map(|index: usize| Self::new(workload, target, &samples(index)))
            .collect()
    }

    fn new(workload: &Workload, target: &Target, rounds: &[&Sample]) -> Self {
        let samples = Vec::from_iter(rounds.iter().map(|round| &round.measured));
        let values =
            |figure: fn(&Measured) -> f64| Vec::from_iter(samples.iter().map(|it| figure(it)));
        let range = |figure: fn(&Measured) -> f64| Range::of(&values(figure));
        let counts = |figure: fn(&Measured) -> Option<f64>| {
            let counts: Option<Vec<_>> = samples.iter().map(|it| figure(it)).collect();
            counts.unwrap_or_default()
        };
        let median_count = |counts: &[f64]| (!counts.is_empty()).then(|| Range::of(counts).median);
        let series = Series {
            operations_per_second: values(|it| it.operations_per_second),
            p50_milliseconds: values(|it| it.p50_milliseconds),
            messages_per_operation: counts(|it| it.messages_per_operation),
            syncs_per_operation: counts(|it| it.syncs_per_operation),
        };
        let ranges = Ranges {
            rounds: samples.len(),
            operations_per_second_range: range(|it| it.operations_per_second),
            p50_milliseconds_range: range(|it| it.p50_milliseconds),
            p99_milliseconds_range: range(|it| it.p99_milliseconds),
        };
        let median = Measured {
            system: target.system.to_owned(),
            work: samples[0].work.clone(),
            clients: samples[0].clients,
            operations_per_second: ranges.operations_per_second_range.median,
            p50_milliseconds: ranges.p50_milliseconds_range.median,
            p99_milliseconds: ranges.p99_milliseconds_range.median,
            p999_milliseconds: range(|it| it.p999_milliseconds).median,
            cpu_microseconds_per_operation: range(|it| it.cpu_microseconds_per_operation).median,
            client_cpu_microseconds_per_operation: range(|it| {
                it.client_cpu_microseconds_per_operation
            })
            .median,
            syncs_per_operation: median_count(&series.syncs_per_operation),
            messages_per_operation: median_count(&series.messages_per_operation),
        };
        let (protocol, nodes) = (target.cluster.protocol, target.cluster.voters().len());
        Self {
            title: target.title,
            label: target.label(),
            ignores: ignored_flags(workload, &target.cluster, &median.work),
            nodes,
            delay: target.delay,
            message_delays: message_delays::count(&target.cluster, &median.work),
            median,
            protocol,
            has_leases: target.cluster.has_leases(),
            ranges,
            series,
            longest_milliseconds: (rounds.iter().map(|it| it.longest_milliseconds))
                .fold(0.0, f64::max),
            refusals: rounds.iter().map(|it| it.refusals).sum(),
            uncounted: rounds.iter().find_map(|it| it.uncounted.clone()),
        }
    }

    /// The target, the operation and the number of clients.
    pub(super) fn key(&self) -> [String; 3] {
        let Measured { work, clients, .. } = &self.median;
        [self.label.clone(), work.clone(), clients.to_string()]
    }
}
