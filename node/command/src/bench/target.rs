//! The clusters that a run measures.

use std::time::Duration;

use anyhow::{Context, Result, bail};

use super::Arguments;
use super::kinds::Kind;
use super::sweep::{Sweep, milliseconds};
use super::workload::Workload;
use crate::config::{Cluster, Protocol};

/// A cluster to measure.
#[derive(Clone)]
pub(super) struct Target {
    /// The name of its protocol in tables, plots and baselines.
    pub(super) title: &'static str,
    /// The field `system` in JSON.
    pub(super) system: &'static str,
    pub(super) cluster: Cluster,
    pub(super) workload: Workload,
    /// The one-way delay between its nodes.
    pub(super) delay: Option<Duration>,
    /// The setting in which it differs from other targets of the same protocol.
    sweep: Option<Sweep>,
}

impl Target {
    pub(super) fn new(arguments: &Arguments, cluster: Cluster) -> Self {
        Self {
            title: title(cluster.protocol),
            system: "Quorate",
            cluster,
            workload: arguments.workload(),
            delay: None,
            sweep: arguments.sweep(),
        }
    }

    /// The local clusters that the flags describe, by protocol. There is at least one.
    pub(super) fn all_local(arguments: &Arguments) -> Result<Vec<Self>> {
        let mut targets = Vec::new();
        for &nodes in &arguments.nodes {
            for (place, target) in Self::of_size(arguments, nodes)?.into_iter().enumerate() {
                for delay in arguments.delays() {
                    let delayed = Self {
                        delay,
                        ..target.clone()
                    };
                    targets.extend(delayed.at_each_value_size(arguments).map(|it| (place, it)));
                }
            }
        }
        if arguments.sweep().is_some() && targets.iter().all(|(_, it)| it.swept_value().is_none()) {
            bail!(
                "a list of --value-bytes needs keys or registers, because only those have values"
            );
        }
        targets.sort_by_key(|(place, _)| *place);
        Ok(targets.into_iter().map(|(_, target)| target).collect())
    }

    /// A target without values is measured only once.
    pub(super) fn at_each_value_size(self, arguments: &Arguments) -> impl Iterator<Item = Self> {
        let count = if self.has_values() { usize::MAX } else { 1 };
        arguments.value_bytes.iter().take(count).map(move |&size| {
            let mut target = self.clone();
            target.workload.value_bytes = size;
            target
        })
    }

    fn of_size(arguments: &Arguments, nodes: u16) -> Result<Vec<Self>> {
        let of_protocol = |protocol| Ok(Self::new(arguments, arguments.cluster(protocol, nodes)?));
        if !arguments.compares_kinds() {
            return arguments.protocols().into_iter().map(of_protocol).collect();
        }
        let like = arguments.cluster(Protocol::default(), nodes)?;
        let of_kind = |kind: Kind| {
            Ok(Self {
                title: kind.title,
                system: kind.name,
                ..Self::new(arguments, kind.cluster(&like).context(kind.title)?)
            })
        };
        Kind::all().into_iter().map(of_kind).collect()
    }

    /// Only keys and registers have values, and only those have histories.
    pub(super) fn has_values(&self) -> bool {
        self.cluster.service().has_history()
    }

    /// The value of the setting that varies, unless that has no effect on this target.
    pub(super) fn swept_value(&self) -> Option<f64> {
        match self.sweep? {
            Sweep::Nodes => Some(self.cluster.voters().len() as f64),
            Sweep::Delay => self.delay.map(milliseconds),
            Sweep::ValueSize => self
                .has_values()
                .then_some(self.workload.value_bytes as f64),
        }
    }

    /// The title, with the value of the setting that varies. It is unique within a run.
    pub(super) fn label(&self) -> String {
        match self.sweep.zip(self.swept_value()) {
            Some((sweep, value)) => format!("{}, {}", self.title, sweep.in_words(value)),
            None if self.sweep.is_some() => format!("{}, no values", self.title),
            None => self.title.to_owned(),
        }
    }
}

/// The name of a protocol in tables and plots.
pub(super) fn title(protocol: Protocol) -> &'static str {
    match protocol {
        Protocol::Raft => "Raft",
        Protocol::MultiPaxos => "Multi-Paxos",
        Protocol::TwoPhaseCommit => "2PC",
        Protocol::ThreePhaseCommit => "3PC",
        Protocol::Paxos => "Paxos",
        Protocol::PrimaryBackup => "primary-backup",
        Protocol::TConnected => "t-connected",
        Protocol::Abd => "ABD",
        Protocol::Quorum => "quorum",
        Protocol::Causal => "causal memory",
        Protocol::Crdt => "CRDT",
    }
}
