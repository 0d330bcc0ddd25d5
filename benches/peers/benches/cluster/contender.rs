//! The systems that take turns in a round.

use std::path::Path;

use anyhow::{Context, Result};
use quorate_command::load::Sample;

use crate::arguments::{Arguments, System};
use crate::etcd::{self, Etcd};
use crate::floor;
use crate::quorate::{self, Quorate};
use crate::workload::{Protocol, Workload};
use crate::zookeeper::{self, ZooKeeper};

pub enum Contender {
    Quorate(Quorate),
    Etcd(Etcd),
    ZooKeeper(ZooKeeper),
    Floor,
}

impl Contender {
    /// Prints the version of each system. Missing programs are reported before any slow step.
    pub async fn prepare_all(systems: &[System], arguments: &Arguments) -> Result<Vec<Self>> {
        let has_tls = arguments.tls;
        let mut all = Vec::new();
        if let Some(program) = &arguments.old_quorate {
            let old = Quorate::find(quorate::OLD, program, has_tls).await;
            all.push(Self::Quorate(old.context("--old-quorate")?));
        }
        if systems.contains(&System::Etcd) {
            all.push(Self::Etcd(Etcd::find(&arguments.etcd, has_tls).await?));
        }
        if systems.contains(&System::Zookeeper) {
            zookeeper::find(&arguments.zookeeper).await?;
        }
        if systems.contains(&System::Quorate) {
            all.splice(..0, Self::under_test(arguments).await?);
        }
        if systems.contains(&System::Zookeeper) {
            let workload = &arguments.workloads()[0];
            let cluster =
                ZooKeeper::start(&arguments.zookeeper, &arguments.directory, workload).await?;
            let time = arguments.zookeeper_warm_up;
            cluster.warm_up(time, arguments.value_bytes).await?;
            all.push(Self::ZooKeeper(cluster));
        }
        if systems.contains(&System::Floor) {
            all.push(Self::Floor);
        }
        Ok(all)
    }

    /// The Quorate under test in plain text, and also with TLS if that was requested.
    async fn under_test(arguments: &Arguments) -> Result<Vec<Self>> {
        let program = match &arguments.quorate {
            Some(program) => program.clone(),
            None => quorate::build().await?,
        };
        let mut plain = Quorate::find(quorate::UNDER_TEST, &program, false).await?;
        if arguments.leases {
            plain.use_leases();
        }
        let tls = arguments.tls.then(|| plain.with_tls());
        Ok([plain].into_iter().chain(tls).map(Self::Quorate).collect())
    }

    pub fn name(&self) -> String {
        match self {
            Self::Quorate(quorate) => quorate.name(),
            Self::Etcd(etcd) => etcd.name().to_owned(),
            Self::ZooKeeper(_) => zookeeper::NAME.to_owned(),
            Self::Floor => floor::NAME.to_owned(),
        }
    }

    pub fn runs(&self, workload: &Workload) -> bool {
        let is_raft = workload.protocol == Protocol::Raft;
        match self {
            Self::Quorate(_) => true,
            Self::Etcd(_) | Self::ZooKeeper(_) => is_raft,
            Self::Floor => is_raft && workload.clients == 1,
        }
    }

    /// The number of puts within which each server takes a snapshot, if it takes any.
    pub fn puts_per_snapshot(&self, workload: &Workload) -> Option<f64> {
        match self {
            _ if workload.protocol != Protocol::Raft => None,
            Self::Quorate(_) => Some(quorate::puts_per_snapshot(workload.value_bytes)),
            Self::Etcd(_) => Some(etcd::PUTS_PER_SNAPSHOT),
            Self::ZooKeeper(_) => Some(zookeeper::PUTS_PER_SNAPSHOT),
            Self::Floor => None,
        }
    }

    /// Runs one round, with one row for each operation.
    pub async fn measure(&self, workload: &Workload, directory: &Path) -> Result<Vec<Sample>> {
        match self {
            Self::Quorate(quorate) => quorate.measure(workload, directory).await,
            Self::Etcd(etcd) => etcd.measure(workload, directory).await,
            Self::ZooKeeper(zookeeper) => zookeeper.measure(workload).await,
            Self::Floor => floor::measure(workload, directory).await,
        }
    }
}
