//! The clusters that a run measures.

use std::time::Duration;

use anyhow::{Context, Result};

use super::Arguments;
use super::kinds::Kind;
use super::sweep::Sweep;
use crate::config::{Cluster, Protocol};

/// A cluster to measure.
pub(super) struct Target {
    /// The name of its protocol in tables, plots and baselines.
    pub(super) title: &'static str,
    /// The field `system` in JSON.
    pub(super) system: &'static str,
    pub(super) cluster: Cluster,
    /// The one-way delay between its nodes.
    pub(super) delay: Option<Duration>,
    /// The setting in which it differs from other targets of the same protocol.
    sweep: Option<Sweep>,
}

impl Target {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self {
            title: title(cluster.protocol),
            system: "Quorate",
            cluster,
            delay: None,
            sweep: None,
        }
    }

    /// The local clusters that the flags describe, by protocol. There is at least one.
    pub(super) fn all_local(arguments: &Arguments) -> Result<Vec<Self>> {
        let mut targets = Vec::new();
        for &nodes in &arguments.nodes {
            for delay in arguments.delays() {
                for (place, mut target) in Self::of_size(arguments, nodes)?.into_iter().enumerate()
                {
                    target.delay = delay;
                    target.sweep = arguments.sweep();
                    targets.push((place, target));
                }
            }
        }
        targets.sort_by_key(|(place, _)| *place);
        Ok(targets.into_iter().map(|(_, target)| target).collect())
    }

    fn of_size(arguments: &Arguments, nodes: u16) -> Result<Vec<Self>> {
        let of_protocol = |protocol| arguments.cluster(protocol, nodes).map(Self::new);
        if !arguments.kinds {
            return arguments.protocols().into_iter().map(of_protocol).collect();
        }
        let like = arguments.cluster(Protocol::default(), nodes)?;
        let of_kind = |kind: Kind| {
            Ok(Self {
                title: kind.title,
                system: kind.name,
                ..Self::new(kind.cluster(&like).context(kind.title)?)
            })
        };
        Kind::all().into_iter().map(of_kind).collect()
    }

    /// The title, with the value of the setting that varies. It is unique within a run.
    pub(super) fn label(&self) -> String {
        let Some(sweep) = self.sweep else {
            return self.title.to_owned();
        };
        let value = sweep.value(self.cluster.voters().len(), self.delay);
        format!("{}, {}", self.title, sweep.in_words(value))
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
