//! A new cluster of processes on this machine, which lives for one round.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use quorate_command::load::Sample;
use quorate_node::links::DelayedNetwork;

use super::delay;
use super::plan::Plan;
use super::target::Target;
use crate::cluster::creation::make;
use crate::cluster::processes::Running;
use crate::config::Cluster;

/// Creates and starts the cluster, measures it, and removes it.
pub(super) async fn measure(
    plan: &Plan<'_>,
    target: &Target,
    samples: &mut Vec<Sample>,
) -> Result<()> {
    let arguments = plan.arguments;
    let directory = arguments.directory.join("cluster");
    fs::create_dir(&directory)?;
    let file = directory.join("cluster.toml");
    let mut cluster = target.cluster.clone();
    let mut network = None;
    if let Some(delay) = target.delay {
        delay::stretch_timeouts(&mut cluster, delay);
        network = Some(delay::network(&cluster, delay)?);
    }
    let mut cluster = make(&cluster, &directory, &file)?;
    cluster.load_client(&file, None)?;
    let mut running = start(&cluster, network.as_ref(), &directory, &arguments.log())?;
    let processes = running.processes();
    let load = async {
        if !cluster.service().serves(&cluster, &[]).await {
            bail!("the cluster did not become ready in time");
        }
        let bench = plan.bench(&cluster, &processes);
        plan.load(&target.label(), bench, samples).await
    };
    let measured = tokio::select! {
        measured = load => measured,
        ended = running.first_to_end() => Err(ended),
    };
    running.stop().await;
    fs::remove_dir_all(directory)?;
    measured
}

/// Starts each node with its own cluster file, because a delay gives each node other addresses.
pub(super) fn start(
    cluster: &Cluster,
    network: Option<&DelayedNetwork>,
    directory: &Path,
    log: &Path,
) -> Result<Running> {
    let mut running = Running::default();
    for node in cluster.numbers() {
        let file = node_file(directory, node);
        match network {
            Some(network) => delay::seen_by(node, cluster, network).write(&file)?,
            None => cluster.write(&file)?,
        }
        running.add(node, false, directory, &file, Some(log))?;
    }
    Ok(running)
}

pub(super) fn node_file(directory: &Path, node: u16) -> PathBuf {
    directory.join(format!("node-{node}.toml"))
}
