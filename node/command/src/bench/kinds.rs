//! The kinds of replicated objects that experiments compare.

use anyhow::Result;

use crate::config::{Cluster, ObjectSettings, Protocol, Reads, Replication};

/// A kind of replicated objects: its protocol, and how that is run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Kind {
    /// Its name in JSON, which programs match on.
    pub(crate) name: &'static str,
    /// Its name in tables and plots.
    pub(crate) title: &'static str,
    pub(crate) protocol: Protocol,
    pub(crate) objects: ObjectSettings,
}

impl Kind {
    /// All kinds, from the strongest consistency to the weakest.
    pub(crate) fn all() -> Vec<Self> {
        let with = |title, name, protocol, objects| Self {
            name,
            title,
            protocol,
            objects,
        };
        let kind = |title, name, protocol| with(title, name, protocol, ObjectSettings::default());
        let primary = |title, name, replication, reads| {
            let default = ObjectSettings::default();
            let objects = ObjectSettings {
                replication,
                reads,
                ..default
            };
            with(title, name, Protocol::PrimaryBackup, objects)
        };
        let quorums = |title, name, size| {
            let default = ObjectSettings::default();
            let objects = ObjectSettings {
                read_quorum: size,
                write_quorum: size,
                ..default
            };
            with(title, name, Protocol::Quorum, objects)
        };
        vec![
            kind(
                "2PC",
                "transactions (two-phase commit)",
                Protocol::TwoPhaseCommit,
            ),
            kind("Raft", "a log by consensus (Raft)", Protocol::Raft),
            kind(
                "Multi-Paxos",
                "a log by consensus (Multi-Paxos)",
                Protocol::MultiPaxos,
            ),
            kind("Paxos", "write-once registers (Paxos)", Protocol::Paxos),
            kind("ABD", "quorums, two phases (ABD)", Protocol::Abd),
            primary(
                "primary-backup, sync",
                "primary and backups, synchronous",
                Replication::Synchronous,
                Reads::Primary,
            ),
            primary(
                "primary-backup, async",
                "primary and backups, asynchronous",
                Replication::Asynchronous,
                Reads::Primary,
            ),
            primary(
                "primary-backup, read any",
                "primary and backups, reads anywhere",
                Replication::Synchronous,
                Reads::Any,
            ),
            kind(
                "t-connected",
                "a centre, or a time-out (t-connected)",
                Protocol::TConnected,
            ),
            quorums("quorum, R = W = 2", "quorums of 2, last writer wins", 2),
            quorums("quorum, R = W = 1", "any replica, last writer wins", 1),
            kind("causal memory", "causal memory", Protocol::Causal),
            kind(
                "CRDT register",
                "register by state, last writer wins",
                Protocol::Crdt,
            ),
        ]
    }

    /// A cluster of this kind, in other respects like the given one.
    pub(crate) fn cluster(&self, like: &Cluster) -> Result<Cluster> {
        let cluster = Cluster {
            protocol: self.protocol,
            objects: self.objects,
            ..like.clone()
        };
        cluster.check()?;
        Ok(cluster)
    }
}
