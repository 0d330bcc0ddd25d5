//! How fast: a cluster of processes on this machine, and closed-loop clients.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use quorate_command::load::{Disk, Measured, free_ports, has_proc, plot, table};

use self::cut::Way;
use self::kinds::Kind;
use super::cluster::make;
use super::config::{Cluster, ObjectArguments, Protocol};
use super::measurement::Bench;
use super::output::{Exit, Format, note, print_json, print_line};
use super::recording::Recording;
use super::running::Running;
use crate::command_line::single_threaded;

mod cut;
mod failover;
mod kinds;
mod snapshots;

/// Measures throughput and latency of a cluster on this machine.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Compare all kinds of replicated objects, from the strongest consistency to the weakest.
    #[arg(long, conflicts_with_all = ["protocol", "reads", "replication", "quorums", "objects", "port", "history", "plot"])]
    kinds: bool,
    /// Cut the network between the nodes of each kind of replicated objects, heal it, and show who is served, and what clients can
    /// rely on.
    #[arg(long, conflicts_with_all = ["kinds", "protocol", "reads", "replication", "quorums", "objects", "port", "history",
        "metrics", "value_bytes", "connections"])]
    cut: bool,
    /// Measure for how long clients of Raft wait when the leader transfers leadership, is stopped, or is killed: 15 times each.
    #[arg(long, conflicts_with_all = ["kinds", "cut", "protocol", "reads", "replication", "quorums", "objects", "history",
        "metrics", "value_bytes", "connections", "seconds", "plot"])]
    failover: bool,
    /// Measure whether clients of Raft notice snapshots of many keys.
    #[arg(long, conflicts_with_all = ["kinds", "cut", "failover", "protocol", "reads", "replication", "quorums", "objects", "history", "plot"])]
    snapshots: bool,
    /// With --snapshots: the number of keys.
    #[arg(long, requires = "snapshots", default_value_t = 1_000_000, value_parser = clap::value_parser!(u64).range(1..))]
    keys: u64,
    /// With --cut: the network between the nodes [default: network namespaces where they are allowed, else proxies].
    #[arg(long, requires = "cut")]
    network: Option<Way>,
    /// The number of clients, each with one request under way at a time [default: 1,64,256,1000; with --kinds 1,64; with --cut 4 on each
    /// side; with --failover 8].
    #[arg(long, value_delimiter = ',')]
    clients: Vec<usize>,
    /// Over how many connections.
    #[arg(long, default_value_t = 8)]
    connections: usize,
    /// How many seconds each measurement takes, after one to warm up; with --cut, before the cut, until it heals, and after that.
    #[arg(long, default_value = "5", value_parser = super::seconds)]
    seconds: Duration,
    /// How many bytes a value has.
    #[arg(long, default_value_t = 256)]
    value_bytes: usize,
    /// The protocol that the nodes run.
    #[arg(long, default_value_t)]
    protocol: Protocol,
    #[command(flatten)]
    objects: ObjectArguments,
    /// How many nodes. Of atomic commit: a coordinator, and each other one is a shard.
    #[arg(long, default_value_t = 3)]
    nodes: u16,
    /// Count how often nodes sync and what they send, too: they tell it to whoever asks, which costs a little.
    #[arg(long)]
    metrics: bool,
    /// Where the data is, on a real disk. It is removed afterwards.
    #[arg(long, default_value = "quorate-bench")]
    directory: PathBuf,
    /// The first node's port. Any that is free by default.
    #[arg(long)]
    port: Option<u16>,
    /// The format of the measurements.
    #[arg(long, default_value = "text", default_value_if("json", "true", "json"))]
    format: Format,
    /// Short for `--format json`.
    #[arg(long, conflicts_with = "format")]
    json: bool,
    /// A picture of throughput against latency is drawn there, as SVG.
    #[arg(long, conflicts_with_all = ["format", "json"])]
    plot: Option<PathBuf>,
    /// Writes the clients' operations on keys or registers to this file, for `cargo models history`. This slows the clients down
    /// a little.
    #[arg(long)]
    history: Option<PathBuf>,
}

/// Measures, and prints the results.
pub(crate) fn run(arguments: &Arguments) -> Result<Exit> {
    let directory = &arguments.directory;
    if directory.exists() {
        bail!("{} exists: give another --directory", directory.display());
    }
    if arguments.connections == 0 || arguments.clients.contains(&0) {
        bail!("give at least 1 client, and at least 1 connection");
    }
    if arguments.seconds.is_zero() {
        bail!("give more than 0 --seconds");
    }
    let cluster = cluster(arguments)?;
    let service = cluster.service();
    if arguments.history.is_some() && !service.has_history() {
        bail!(
            "--history is of keys and registers, and {} has {}",
            cluster.protocol,
            service.objects()
        );
    }
    if !has_proc() {
        note(
            "quorate: processor time and memory are not measured, because that needs Linux's /proc",
        );
    }
    let recorder = arguments
        .history
        .as_deref()
        .map(Recording::create)
        .transpose()?;
    fs::create_dir_all(directory).with_context(|| format!("{}", directory.display()))?;
    let measured = match arguments {
        Arguments { cut: true, .. } => cut::run(arguments, &cluster),
        Arguments { failover: true, .. } => failover::run(arguments, &cluster),
        Arguments {
            snapshots: true, ..
        } => snapshots::run(arguments, &cluster),
        _ => measure(arguments, &cluster, recorder.as_ref()),
    };
    fs::remove_dir_all(directory).with_context(|| format!("{}", directory.display()))?;
    // What was recorded until then stands, whatever happened.
    recorder.as_ref().map_or(Ok(()), Recording::finish)?;
    measured?;
    Ok(Exit::Done)
}

/// The cluster that is measured.
fn cluster(arguments: &Arguments) -> Result<Cluster> {
    let nodes = arguments.nodes;
    let metrics = arguments.metrics || arguments.kinds || arguments.snapshots;
    let ports = nodes.saturating_mul(1 + u16::from(metrics));
    let port = arguments.port.unwrap_or_else(|| free_ports(ports));
    let protocol = arguments.protocol;
    let mut cluster = Cluster::local("bench", protocol, nodes, port, metrics)?;
    // Nothing parts them here, and nothing that counts is lost.
    cluster.commit.assume_synchronous = true;
    cluster.objects = arguments.objects.settings(protocol)?;
    cluster.check()?;
    Ok(cluster)
}

/// Measures a cluster, or one of each kind.
fn measure(arguments: &Arguments, cluster: &Cluster, recorder: Option<&Recording>) -> Result<()> {
    let disk = Disk::measure(&arguments.directory)?;
    if arguments.format == Format::Text {
        print_line(&disk)?;
    }
    let runtime = single_threaded()?;
    let measured = runtime.block_on(async {
        if !arguments.kinds {
            return measure_one(arguments, cluster, recorder).await;
        }
        let mut all = Vec::new();
        for kind in Kind::all() {
            let cluster = kind.cluster(cluster)?;
            let measured = measure_one(arguments, &cluster, None).await;
            let measured = measured.with_context(|| kind.name)?;
            all.extend(measured.into_iter().map(|measured| Measured {
                system: kind.name.to_owned(),
                ..measured
            }));
        }
        Ok(all)
    })?;
    if arguments.format == Format::Json {
        return print_json(&measured);
    }
    print_line(table(&measured))?;
    if let Some(plotted) = &arguments.plot {
        let title = format!("values of {} bytes; {disk}", arguments.value_bytes);
        plot(&measured, &title, plotted)
            .map_err(|error| anyhow!("{} is not drawn: {error}", plotted.display()))?;
    }
    Ok(())
}

/// Starts the nodes of a cluster, and measures it.
async fn measure_one(
    arguments: &Arguments,
    cluster: &Cluster,
    recorder: Option<&Recording>,
) -> Result<Vec<Measured>> {
    let directory = arguments.directory.join("cluster");
    fs::create_dir(&directory)?;
    let file = directory.join("cluster.toml");
    make(cluster, &directory, &file)?;
    let mut running = Running::start(&directory, &file, cluster.numbers(), None)?;
    let measured = tokio::select! {
        measured = measure_cluster(arguments, cluster, running.processes(), recorder) => measured,
        ended = running.first_to_end() => Err(ended),
    };
    running.stop().await;
    fs::remove_dir_all(directory)?;
    measured
}

async fn measure_cluster(
    arguments: &Arguments,
    cluster: &Cluster,
    processes: Vec<u32>,
    recorder: Option<&Recording>,
) -> Result<Vec<Measured>> {
    if !cluster.service().serves(cluster, &[]).await {
        bail!("the nodes do not serve: see what they have said");
    }
    let mut measured = Vec::new();
    let default: &[usize] = match arguments.kinds {
        true => &[1, 64],
        false => &[1, 64, 256, 1000],
    };
    let numbers = match arguments.clients.is_empty() {
        true => default,
        false => &arguments.clients,
    };
    for &clients in numbers {
        let bench = Bench {
            cluster,
            processes: &processes,
            clients,
            connections: arguments.connections,
            time: arguments.seconds,
            value_bytes: arguments.value_bytes,
            recorder,
        };
        measured.extend(cluster.service().measure(&bench).await?);
    }
    Ok(measured)
}
