//! The median and range of each measurement over the rounds.

use std::num::NonZeroU32;
use std::time::Duration;

use quorate_command::load::{Access, Measured, Sample, Summary};
use serde::{Deserialize, Serialize, Serializer};

use super::message_delays;
use super::sweep::milliseconds;
use super::target::Target;
use crate::config::{ObjectSettings, Protocol};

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
    pub(super) workload: Conditions,
    /// The value of the setting that varies, unless that has no effect on the row.
    #[serde(skip)]
    pub(super) swept_value: Option<f64>,
    #[serde(flatten)]
    pub(super) summary: Summary,
    pub(super) protocol: Protocol,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_leases: bool,
    pub(super) nodes: usize,
    /// The one-way delay between the nodes.
    #[serde(rename = "delay_milliseconds", serialize_with = "as_milliseconds")]
    pub(super) delay: Option<Duration>,
    /// The message delays between nodes that the operation waits for, if they were counted.
    pub(super) message_delays: Option<usize>,
    #[serde(skip)]
    pub(super) series: Series,
    /// The attempts that overloaded nodes refused, in all rounds.
    #[serde(skip)]
    pub(super) refusals: f64,
    /// The reason why syncs and messages are left out.
    #[serde(skip)]
    pub(super) uncounted: Option<String>,
}

/// The workload of a row, apart from its operation and clients. An ignored flag has no value.
#[derive(Serialize)]
pub(super) struct Conditions {
    seconds: f64,
    connections: usize,
    rate: Option<NonZeroU32>,
    read_percent: Option<u8>,
    pub(super) value_bytes: Option<usize>,
    keys: Option<u64>,
    skew: Option<f64>,
    tls: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    objects: Option<ObjectSettings>,
}

impl Conditions {
    fn new(target: &Target, ignores: &[&str]) -> Self {
        let Target {
            workload, cluster, ..
        } = target;
        let applies = |flag| !ignores.contains(&flag);
        // Without a mix, Paxos reads the registers that its measured writes have made.
        let is_preloaded = !cluster.service().is_write_once() || workload.read_percent.is_some();
        let keys = is_preloaded.then(|| workload.keys_of(cluster.protocol));
        let has_settings = matches!(
            cluster.protocol,
            Protocol::PrimaryBackup | Protocol::Quorum | Protocol::Crdt
        );
        Self {
            seconds: workload.time.as_secs_f64(),
            connections: workload.connections,
            rate: workload.pacing.rate,
            read_percent: workload.read_percent,
            value_bytes: applies("--value-bytes").then_some(workload.value_bytes),
            keys: keys.or(workload.keys).filter(|_| applies("--keys")),
            skew: workload.skew.filter(|_| applies("--skew")),
            tls: cluster.tls.is_some(),
            objects: has_settings.then_some(cluster.objects),
        }
    }
}

fn ignored_flags(target: &Target, work: &str) -> Vec<&'static str> {
    let service = target.cluster.service();
    let mut flags = Vec::new();
    if !target.has_values() {
        flags.push("--value-bytes");
    }
    // Each client then has an account of its own.
    if service.objects() == "accounts" && target.workload.skew.is_none() {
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

/// The value in each round, for the figures that get a verdict. Counts are empty if a round has none.
#[derive(Clone, Default, Deserialize, Serialize)]
pub(super) struct Series {
    pub(super) operations_per_second: Vec<f64>,
    pub(super) p50_milliseconds: Vec<f64>,
    pub(super) messages_per_operation: Vec<f64>,
    pub(super) syncs_per_operation: Vec<f64>,
}

impl Row {
    /// The rows of a target. Every round has the same measurements in the same order, but the last
    /// one may have ended early.
    pub(super) fn all(target: &Target, rounds: &[Vec<Sample>]) -> Vec<Self> {
        let row = |index: usize| {
            let samples = rounds.iter().filter_map(|round| round.get(index));
            Self::new(target, &Vec::from_iter(samples.cloned()))
        };
        (0..rounds.first().map_or(0, Vec::len)).map(row).collect()
    }

    fn new(target: &Target, rounds: &[Sample]) -> Self {
        let series = |figure: fn(&Measured) -> Option<f64>| {
            let values: Option<Vec<_>> = rounds.iter().map(|it| figure(&it.measured)).collect();
            values.unwrap_or_default()
        };
        let mut summary = Summary::of(rounds);
        summary.median.system = target.system.to_owned();
        let ignores = ignored_flags(target, &summary.median.work);
        Self {
            title: target.title,
            label: target.label(),
            workload: Conditions::new(target, &ignores),
            ignores,
            swept_value: target.swept_value(),
            nodes: target.cluster.voters().len(),
            delay: target.delay,
            message_delays: message_delays::count(&target.cluster, &summary.median.work),
            summary,
            protocol: target.cluster.protocol,
            has_leases: target.cluster.has_leases(),
            series: Series {
                operations_per_second: series(|it| Some(it.operations_per_second)),
                p50_milliseconds: series(|it| Some(it.p50_milliseconds)),
                messages_per_operation: series(|it| it.messages_per_operation),
                syncs_per_operation: series(|it| it.syncs_per_operation),
            },
            refusals: rounds.iter().map(|it| it.refusals).sum(),
            uncounted: rounds.iter().find_map(|it| it.uncounted.clone()),
        }
    }

    /// The figures for a plot, which names the target and marks a read that asks no other node.
    pub(super) fn titled(&self) -> Summary {
        let mut summary = self.summary.clone();
        summary.median.system = self.title.to_owned();
        if self.message_delays == Some(0) && Access::of(&summary.median) == Access::Reads {
            summary.median.work.insert_str(0, "local ");
        }
        summary
    }

    /// The target, the operation and the number of clients.
    pub(super) fn key(&self) -> [String; 3] {
        let Measured { work, clients, .. } = &self.summary.median;
        [self.label.clone(), work.clone(), clients.to_string()]
    }
}
