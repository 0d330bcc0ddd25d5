//! How fast: a cluster of processes on this machine, and closed-loop clients.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use quorate_command::load::{Disk, Measured, free_ports, has_proc, plot, table};

use self::cut::Way;
use self::kinds::Kind;
use super::cluster::make;
use super::config::{Cluster, ObjectArguments, Protocol, TlsSettings};
use super::measurement::Bench;
use super::output::{Exit, Format, note, print_json, print_line, print_table};
use super::recording::Recording;
use super::running::Running;
use crate::command_line::single_threaded;

mod cut;
mod failover;
mod kinds;
mod replacement;
mod snapshots;

/// The number of lines of the nodes' log that are shown after a failure.
const LOG_LINES_SHOWN: usize = 100;

/// Measures throughput and latency of a cluster on this machine.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Compare all protocols, from the strongest consistency to the weakest.
    #[arg(long, conflicts_with_all = ["protocol", "reads", "replication", "quorums", "objects", "port", "history", "plot"])]
    kinds: bool,
    /// Partition a cluster of each protocol, and then heal it.
    ///
    /// Reports each side's throughput and the history's consistency.
    #[arg(long, conflicts_with_all = ["kinds", "protocol", "reads", "replication", "quorums", "objects", "port", "history",
        "metrics", "value_bytes", "connections"])]
    cut: bool,
    /// Measure how long Raft is unavailable when its leader changes.
    ///
    /// Runs 15 leadership transfers, 15 graceful stops and 15 kills.
    #[arg(long, conflicts_with_all = ["kinds", "cut", "protocol", "reads", "replication", "quorums", "objects", "history",
        "metrics", "value_bytes", "connections", "seconds", "plot"])]
    failover: bool,
    /// Measure the effect of large Raft snapshots on clients.
    #[arg(long, group = "many_keys", conflicts_with_all = ["kinds", "cut", "failover", "protocol", "reads", "replication", "quorums", "objects", "history", "plot"])]
    snapshots: bool,
    /// Measure how long clients wait while Raft members are replaced.
    ///
    /// Replaces a follower that was killed, and then the leader.
    #[arg(long, group = "many_keys", conflicts_with_all = ["kinds", "cut", "failover", "protocol", "reads", "replication",
        "quorums", "objects", "history", "metrics", "plot"])]
    replacement: bool,
    /// With --snapshots or --replacement: the number of keys.
    #[arg(long, requires = "many_keys", default_value_t = 1_000_000, value_parser = clap::value_parser!(u64).range(1..))]
    keys: u64,
    /// With --cut: how to connect the nodes.
    ///
    /// [default: namespaces if permitted, otherwise proxies]
    #[arg(long, requires = "cut")]
    network: Option<Way>,
    /// The numbers of clients, each with one outstanding request.
    ///
    /// With --cut, --failover and --snapshots, the defaults are 4, 8 and 64.
    ///
    /// With --replacement, the default is 8.
    ///
    /// [default: 1,64,256,1000; with --kinds: 1,64]
    #[arg(long, value_delimiter = ',')]
    clients: Vec<usize>,
    /// The number of connections that the clients share.
    #[arg(long, default_value_t = 8)]
    connections: usize,
    /// The duration of each measurement, excluding the warm-up.
    ///
    /// With --cut: the duration of each of the three phases.
    #[arg(long, default_value = "5", value_parser = super::seconds)]
    seconds: Duration,
    /// The size of a value in bytes.
    #[arg(long, default_value_t = 256)]
    value_bytes: usize,
    /// The protocol that the nodes run.
    #[arg(long, default_value_t)]
    protocol: Protocol,
    #[command(flatten)]
    objects: ObjectArguments,
    /// The number of nodes. With 2PC and 3PC, all but node 0 are shards.
    #[arg(long, default_value_t = 3)]
    nodes: u16,
    /// Also count syncs and messages, at a small cost in performance.
    #[arg(long)]
    metrics: bool,
    /// Use mutual TLS for all connections.
    #[arg(long, conflicts_with_all = ["cut", "failover", "snapshots", "replacement"])]
    tls: bool,
    /// A new directory on a real disk, which is removed afterwards.
    #[arg(long, default_value = "quorate-bench")]
    directory: PathBuf,
    /// The first node's port [default: any free port].
    #[arg(long)]
    port: Option<u16>,
    /// The output format.
    #[arg(long, default_value = "text", default_value_if("json", "true", "json"))]
    format: Format,
    /// Short for `--format json`.
    #[arg(long, conflicts_with = "format")]
    json: bool,
    /// Write a plot of the results to this SVG file.
    #[arg(long, conflicts_with_all = ["format", "json"])]
    plot: Option<PathBuf>,
    /// Record the clients' history in this file (keys and registers only).
    ///
    /// `quorate-models history` checks the file. Recording slows the clients.
    #[arg(long)]
    history: Option<PathBuf>,
}

impl Arguments {
    /// The file that collects the logs of all nodes.
    fn log(&self) -> PathBuf {
        self.directory.join("nodes.log")
    }
}

/// Measures, and prints the results.
pub(crate) fn run(arguments: &Arguments) -> Result<Exit> {
    let directory = &arguments.directory;
    if directory.exists() {
        bail!(
            "{} already exists: use another --directory",
            directory.display()
        );
    }
    if arguments.connections == 0 || arguments.clients.contains(&0) {
        bail!("--clients and --connections must be at least 1");
    }
    if arguments.seconds.is_zero() {
        bail!("--seconds must be greater than 0");
    }
    let cluster = cluster(arguments)?;
    let service = cluster.service();
    if arguments.history.is_some() && !service.has_history() {
        bail!(
            "--history supports only keys and registers, and {} has {}",
            cluster.protocol,
            service.objects()
        );
    }
    if !has_proc() {
        note("quorate: CPU time and memory are not measured, because /proc is missing");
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
        Arguments {
            replacement: true, ..
        } => replacement::run(arguments, &cluster),
        _ => measure(arguments, &cluster, recorder.as_ref()),
    };
    if measured.is_err() {
        show_log(&arguments.log());
    }
    fs::remove_dir_all(directory).with_context(|| format!("{}", directory.display()))?;
    // What was recorded until then stands, whatever happened.
    recorder.as_ref().map_or(Ok(()), Recording::finish)?;
    measured?;
    Ok(Exit::Done)
}

/// Copies the end of the nodes' log to standard error.
fn show_log(log: &Path) {
    // The file does not exist if the run failed before any node was started.
    let Ok(bytes) = fs::read(log) else { return };
    let text = String::from_utf8_lossy(&bytes);
    let skipped = text.lines().count().saturating_sub(LOG_LINES_SHOWN);
    match skipped {
        0 => note("log of the nodes:"),
        _ => note(format_args!(
            "log of the nodes (last {LOG_LINES_SHOWN} lines):"
        )),
    }
    text.lines().skip(skipped).for_each(note);
}

/// The name of a protocol in tables and plots.
fn title(protocol: Protocol) -> &'static str {
    match protocol {
        Protocol::Raft => "Raft",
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
    cluster.tls = arguments.tls.then(TlsSettings::default);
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
            return measure_one(arguments, cluster, title(cluster.protocol), recorder).await;
        }
        let mut all = Vec::new();
        for kind in Kind::all() {
            let cluster = kind.cluster(cluster)?;
            let measured = measure_one(arguments, &cluster, kind.title, None).await;
            for mut measured in measured.with_context(|| kind.title)? {
                if arguments.format == Format::Json {
                    measured.system = kind.name.to_owned();
                }
                all.push(measured);
            }
        }
        Ok(all)
    })?;
    if arguments.format == Format::Json {
        return print_json(&measured);
    }
    print_table(&table(&measured), 3)?;
    if let Some(plotted) = &arguments.plot {
        let title = format!("{}-byte values; {disk}", arguments.value_bytes);
        plot(&measured, &title, plotted)
            .map_err(|error| anyhow!("cannot draw {}: {error}", plotted.display()))?;
    }
    Ok(())
}

/// Starts the nodes of a cluster, and measures it. In text, its rows have this title.
async fn measure_one(
    arguments: &Arguments,
    cluster: &Cluster,
    title: &str,
    recorder: Option<&Recording>,
) -> Result<Vec<Measured>> {
    let directory = arguments.directory.join("cluster");
    fs::create_dir(&directory)?;
    let file = directory.join("cluster.toml");
    let mut cluster = make(cluster, &directory, &file)?;
    cluster.load_client(&file, None)?;
    let log = arguments.log();
    let mut running = Running::start(&directory, &file, cluster.numbers(), Some(&log))?;
    let processes = running.processes();
    let measured = tokio::select! {
        measured = measure_cluster(arguments, &cluster, title, processes, recorder) => measured,
        ended = running.first_to_end() => Err(ended),
    };
    running.stop().await;
    fs::remove_dir_all(directory)?;
    measured
}

async fn measure_cluster(
    arguments: &Arguments,
    cluster: &Cluster,
    title: &str,
    processes: Vec<u32>,
    recorder: Option<&Recording>,
) -> Result<Vec<Measured>> {
    if !cluster.service().serves(cluster, &[]).await {
        bail!("the cluster did not become ready in time");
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
        let plural = if clients == 1 { "" } else { "s" };
        note(format_args!(
            "measuring {title} with {clients} client{plural}"
        ));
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
    if arguments.format == Format::Text {
        for row in &mut measured {
            row.system = title.to_owned();
        }
    }
    Ok(measured)
}
