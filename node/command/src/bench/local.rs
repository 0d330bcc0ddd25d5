//! A new cluster of processes on this machine, which lives for one round.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use quorate_command::load::Sample;
use quorate_node::links::DelayedNetwork;

use super::plan::Plan;
use super::target::Target;
use super::{Arguments, delay};
use crate::cluster::creation::make;
use crate::cluster::processes::Running;
use crate::config::Cluster;

/// Creates and starts the cluster, measures it, and removes it.
pub(super) async fn measure(
    plan: &Plan<'_>,
    target: &Target,
    samples: &mut Vec<Sample>,
) -> Result<()> {
    let mut cluster = target.cluster.clone();
    if let Some(delay) = target.delay {
        delay::stretch_timeouts(&mut cluster, delay);
    }
    let mut nodes = LocalCluster::start(plan.arguments, &cluster, target.delay).await?;
    let processes = nodes.running.processes();
    let label = target.label();
    let measured = tokio::select! {
        measured = plan.load(&label, plan.bench(&nodes.cluster, &processes), samples) => measured,
        ended = nodes.running.first_to_end() => Err(ended),
    };
    nodes.remove().await?;
    measured
}

/// The nodes of a cluster. Dropping it kills them.
pub(super) struct LocalCluster {
    pub(super) cluster: Cluster,
    pub(super) running: Running,
    directory: PathBuf,
    log: PathBuf,
    network: Option<DelayedNetwork>,
}

impl LocalCluster {
    /// Creates a cluster like this one, and waits until it serves.
    pub(super) async fn start(
        arguments: &Arguments,
        like: &Cluster,
        delay: Option<Duration>,
    ) -> Result<Self> {
        let directory = arguments.directory.join("cluster");
        fs::create_dir(&directory)?;
        let file = directory.join("cluster.toml");
        let mut nodes = Self {
            network: delay.map(|it| delay::network(like, it)).transpose()?,
            cluster: make(like, &directory, &file)?,
            running: Running::default(),
            directory,
            log: arguments.log(),
        };
        nodes.cluster.load_client(&file, None)?;
        nodes.start_all().await?;
        Ok(nodes)
    }

    /// Starts or restarts all nodes, and waits until they serve.
    pub(super) async fn start_all(&mut self) -> Result<()> {
        for node in self.cluster.numbers() {
            self.start_node(node)?;
        }
        let serves = tokio::select! {
            serves = self.cluster.service().serves(&self.cluster, &[]) => serves,
            ended = self.running.first_to_end() => return Err(ended),
        };
        ensure!(serves, "the cluster did not become ready in time");
        Ok(())
    }

    /// Starts a new member.
    pub(super) fn join(&mut self, node: u16) -> Result<()> {
        let file = self.directory.join("cluster.toml");
        (self.running).add(node, true, &self.directory, &file, Some(&self.log))
    }

    /// Starts or restarts a node. It has its own file, because a delay gives it other addresses.
    pub(super) fn start_node(&mut self, node: u16) -> Result<()> {
        let file = self.directory.join(format!("node-{node}.toml"));
        match &self.network {
            Some(network) => delay::seen_by(node, &self.cluster, network).write(&file)?,
            None => self.cluster.write(&file)?,
        }
        self.running
            .add(node, false, &self.directory, &file, Some(&self.log))
    }

    pub(super) async fn remove(self) -> Result<()> {
        self.running.stop().await;
        Ok(fs::remove_dir_all(self.directory)?)
    }
}
