//! The clusters that a run measures.

use anyhow::{Context, Result};

use super::Arguments;
use super::kinds::Kind;
use crate::command_line::config::{Cluster, Protocol};

/// A cluster to measure.
pub(super) struct Target {
    /// Its name in tables, plots and baselines.
    pub(super) title: &'static str,
    /// The field `system` in JSON.
    pub(super) system: &'static str,
    pub(super) cluster: Cluster,
}

impl Target {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self {
            title: title(cluster.protocol),
            system: "Quorate",
            cluster,
        }
    }

    /// The local clusters that the flags describe. There is at least one.
    pub(super) fn all_local(arguments: &Arguments) -> Result<Vec<Self>> {
        let of_protocol = |protocol| arguments.cluster(protocol).map(Self::new);
        if !arguments.kinds {
            return arguments.protocols().into_iter().map(of_protocol).collect();
        }
        let like = arguments.cluster(Protocol::default())?;
        let of_kind = |kind: Kind| {
            Ok(Self {
                title: kind.title,
                system: kind.name,
                cluster: kind.cluster(&like).context(kind.title)?,
            })
        };
        Kind::all().into_iter().map(of_kind).collect()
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
