//! Snapshots of many keys under load: whether clients notice them, and what they cost.

use std::mem;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use bytes::Bytes;
use comfy_table::Table;
use futures_util::future::try_join_all;
use quorate::protocol::ProcessId;
use quorate_command::load::{Measured, Pacing, has_proc, is_stall, memory, metric};
use quorate_node::key_value::{Client, Session, Status};
use serde::Serialize;
use tokio::time::Instant;

use super::Arguments;
use super::local::LocalCluster;
use super::runner::{Runner, show_finished};
use super::workload::{Bench, PATIENCE};
use crate::config::Cluster;
use crate::output::{Format, note, print_json, print_table};

/// The number of snapshots of each node that are waited for.
const SNAPSHOTS: f64 = 10.0;
/// The time within which the nodes must take them.
const SNAPSHOTS_WITHIN: Duration = Duration::from_secs(300);
/// Bytes of commands after which a node takes the next snapshot: as soon as the last one is written.
const SNAPSHOT_BYTES: u64 = 2 << 20;
/// The longest time between two samples. A node remembers its turns for 40 seconds at least.
pub(super) const SAMPLE_WITHIN: Duration = Duration::from_secs(20);
/// The clients that write all keys.
const WRITERS: u64 = 256;
/// The default number of clients that are measured.
const CLIENTS: usize = 64;

/// A cluster with many keys, under load.
#[derive(Debug, Serialize)]
struct Outcome {
    /// Whether the nodes take snapshots.
    takes_snapshots: bool,
    measured: Measured,
    /// The latency of the slowest put.
    longest_wait_milliseconds: f64,
    /// The fewest snapshots that a node has taken meanwhile.
    snapshots: f64,
    /// The number of terms that have begun meanwhile.
    terms: u64,
    longest_turn_milliseconds: f64,
    /// The most memory that a node has, by the size of all keys and values.
    memory_by_data: f64,
    /// The time until a cluster serves whose nodes are all restarted.
    restart_seconds: f64,
}

/// Measures, and prints the results.
pub(super) fn run(arguments: &Arguments, runner: &Runner, cluster: &Cluster) -> Result<()> {
    let mut outcomes = Vec::new();
    let measured = [false, true].into_iter().try_for_each(|takes_snapshots| {
        let mut cluster = cluster.clone();
        cluster.raft.snapshot_bytes = match takes_snapshots {
            true => SNAPSHOT_BYTES,
            false => u64::MAX,
        };
        note(match takes_snapshots {
            true => "measuring Raft with snapshots",
            false => "measuring Raft without snapshots",
        });
        outcomes.push(runner.run(measure(arguments, &cluster, takes_snapshots))?);
        Ok(())
    });
    show_finished(measured, &outcomes, |it| print(arguments.format, it))
}

fn print(format: Format, outcomes: &[Outcome]) -> Result<()> {
    if format == Format::Json {
        return print_json(outcomes);
    }
    let mut table = Table::new();
    table.set_header([
        "protocol",
        "snapshots",
        "puts/s",
        "p50 ms",
        "p99.9 ms",
        "max ms",
        "new terms",
        "longest loop pass",
        "memory / data",
        "restart",
    ]);
    for outcome in outcomes {
        table.add_row([
            "Raft".to_owned(),
            format!("{:.0}", outcome.snapshots),
            format!("{:.0}", outcome.measured.operations_per_second),
            format!("{:.2}", outcome.measured.p50_milliseconds),
            format!("{:.2}", outcome.measured.p999_milliseconds),
            format!("{:.0}", outcome.longest_wait_milliseconds),
            outcome.terms.to_string(),
            format!("{:.1} ms", outcome.longest_turn_milliseconds),
            format!("{:.1}", outcome.memory_by_data),
            format!("{:.1} s", outcome.restart_seconds),
        ]);
    }
    print_table(&table, 2)
}

async fn measure(
    arguments: &Arguments,
    cluster: &Cluster,
    takes_snapshots: bool,
) -> Result<Outcome> {
    let mut nodes = LocalCluster::start(arguments, cluster, None).await?;
    let mut outcome = tokio::select! {
        outcome = load(arguments, cluster, nodes.running.processes(), takes_snapshots) => outcome?,
        ended = nodes.running.first_to_end() => return Err(ended),
    };
    mem::take(&mut nodes.running).stop().await;
    let begin = Instant::now();
    nodes.start_all().await?;
    outcome.restart_seconds = begin.elapsed().as_secs_f64();
    nodes.remove().await?;
    Ok(outcome)
}

pub(super) fn key(number: u64) -> Bytes {
    format!("key-{number:08}").into()
}

/// Writes the first `keys` keys.
pub(super) async fn write_keys(
    connections: &[Arc<Client>],
    keys: u64,
    value: &Bytes,
) -> Result<()> {
    let writers = (0..WRITERS).zip(connections.iter().cycle());
    let writers = writers.map(async |(writer, client)| {
        let mut session = client.session().await?;
        for number in (writer..keys).step_by(WRITERS as usize) {
            session.put(key(number), value.clone()).await?;
        }
        Ok(())
    });
    try_join_all(writers).await.map(drop)
}

async fn load(
    arguments: &Arguments,
    cluster: &Cluster,
    processes: Vec<u32>,
    takes_snapshots: bool,
) -> Result<Outcome> {
    let clients = arguments.clients.first().copied().unwrap_or(CLIENTS);
    let bench = Bench {
        cluster,
        processes: &processes,
        clients,
        workload: &arguments.workload(),
        prefix: "",
        recorder: None,
        is_preloaded: true,
    };
    let keys = arguments.many_keys();
    let value = Bytes::from(vec![b'x'; arguments.value_bytes_max()]);
    let connections = bench.shared(|| Client::new(&cluster.name, cluster.nodes.clone(), PATIENCE));
    write_keys(&connections, keys, &value).await?;

    let mut sessions = try_join_all(connections.iter().map(Client::session)).await?;
    let put = async |session: &mut Session| {
        let put = session.put(key(fastrand::u64(..keys)), value.clone());
        put.await.map_err(anyhow::Error::from)
    };
    let before = (snapshots(cluster).await?, term(&connections[0]).await?);
    let mut peaks = Peaks::default();
    let load = bench.load("put");
    let first = load.measure(Pacing::default(), &mut sessions, put).await?;
    let (mut measured, mut longest) = (first.measured, first.longest_milliseconds);
    peaks.sample(cluster, &processes).await?;
    let begin = Instant::now();
    while takes_snapshots && least(&snapshots(cluster).await?, &before.0) < SNAPSHOTS {
        if begin.elapsed() > SNAPSHOTS_WITHIN {
            bail!("the nodes took fewer than {SNAPSHOTS} snapshots in {SNAPSHOTS_WITHIN:?}");
        }
        let more = load.measure(Pacing::default(), &mut sessions, put).await?;
        measured.p999_milliseconds =
            (measured.p999_milliseconds).max(more.measured.p999_milliseconds);
        longest = longest.max(more.longest_milliseconds);
        peaks.sample(cluster, &processes).await?;
    }
    if is_stall(longest, measured.p50_milliseconds) {
        note(format_args!(
            "quorate: warning: the puts stalled: one waited {longest:.0} ms"
        ));
    }
    let data = keys * (key(0).len() + value.len()) as u64;
    Ok(Outcome {
        takes_snapshots,
        measured,
        longest_wait_milliseconds: longest,
        snapshots: least(&snapshots(cluster).await?, &before.0),
        terms: term(&connections[0]).await? - before.1,
        longest_turn_milliseconds: peaks.turn_seconds * 1e3,
        memory_by_data: peaks
            .memory_bytes
            .map_or(f64::NAN, |bytes| bytes as f64 / data as f64),
        restart_seconds: 0.0,
    })
}

/// The highest values that any node has had in any sample.
#[derive(Debug, Default)]
struct Peaks {
    turn_seconds: f64,
    /// `None` if the system does not report it.
    memory_bytes: Option<u64>,
}

impl Peaks {
    async fn sample(&mut self, cluster: &Cluster, processes: &[u32]) -> Result<()> {
        if has_proc() {
            self.memory_bytes = self.memory_bytes.max(Some(memory(processes)?));
        }
        for node in &cluster.metrics {
            let longest = metric(node, "quorate_turn_seconds{quantile=\"1\"}").await?;
            self.turn_seconds = self.turn_seconds.max(longest);
        }
        Ok(())
    }
}

/// The number of snapshots that each node has taken.
async fn snapshots(cluster: &Cluster) -> Result<Vec<f64>> {
    let mut all = Vec::new();
    for node in &cluster.metrics {
        all.push(metric(node, "quorate_snapshots_total").await?);
    }
    Ok(all)
}

fn least(now: &[f64], before: &[f64]) -> f64 {
    let more = now.iter().zip(before).map(|(now, before)| now - before);
    more.fold(f64::INFINITY, f64::min)
}

/// The latest term of any node.
async fn term(client: &Client) -> Result<u64> {
    let mut latest = 0;
    for node in client
        .nodes()
        .map(|(node, _)| node)
        .collect::<Vec<ProcessId>>()
    {
        let Status { term, .. } = client.status(node).await?;
        latest = latest.max(term);
    }
    Ok(latest)
}
