//! One node.

use std::convert::Infallible;
use std::io::{self, IsTerminal, Write};
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use ::metrics::counter;
use anyhow::{Context, Result, bail};
use quorate::protocol::ProcessId;
use quorate_node::runtime::Readiness;
use quorate_node::transport::Address;
use tokio::time::sleep;
use tracing_appender::non_blocking::{ErrorCounter, NonBlockingBuilder};
use tracing_subscriber::EnvFilter;

use self::host::Host;
use self::startup::Start;
use crate::certificates::renewal::Hangups;
use crate::config::{Cluster, Protocol};
use crate::members::roster_file::RosterFile;
use crate::output::{Exit, hints};
use crate::runtime::single_threaded;

mod agreement;
pub(crate) mod host;
mod metrics;
mod prometheus;
mod startup;

/// The lines of the log that may wait to be written. If there are more, they are dropped.
const LOG_LINES_MAX: usize = 1 << 12;

/// Runs one node.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The cluster file.
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// The node's id, counted from 0.
    #[arg(long, value_name = "ID")]
    node: u16,
    /// The node's own data directory.
    #[arg(long, value_name = "DIR")]
    directory: PathBuf,
    /// Create a new node in an empty directory.
    ///
    /// A new cluster begins to serve when all its nodes are up.
    #[arg(long)]
    new: bool,
    /// Join a Raft cluster, after `quorate member add` or `replace`.
    ///
    /// The directory must be empty at first. Later starts may omit the flag.
    #[arg(long, conflicts_with = "new")]
    join: bool,
    /// Accept changed quorum sizes, `reads` or `replication`.
    ///
    /// Data that was written before may not meet the new guarantees.
    #[arg(long, conflicts_with_all = ["new", "join"])]
    accept_settings: bool,
    /// Listen on this address, such as 0.0.0.0:4100 in a container.
    ///
    /// Peers and clients still dial the node's usual address.
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<Address>,
    /// Serve /metrics, /health and /ready on this address.
    ///
    /// [default: the node's entry in `metrics` of the cluster file, if any]
    #[arg(long, value_name = "ADDRESS")]
    listen_metrics: Option<Address>,
    /// Write every step to this file, as one line of JSON.
    #[arg(long, value_name = "FILE")]
    trace: Option<PathBuf>,
    /// The format of the log.
    #[arg(long, visible_alias = "format", default_value = "text")]
    log_format: LogFormat,
    /// Stop when standard input closes, such as when the parent exits.
    #[arg(long)]
    stop_at_end_of_input: bool,
}

/// The format of the log.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum LogFormat {
    /// Human-readable text.
    Text,
    /// One JSON object per line.
    Json,
}

/// Runs one node until it is told to stop.
pub(crate) fn run(arguments: &Arguments) -> Result<Exit> {
    // Written by a thread of its own, so that the node runs on if standard error is slow, full or closed.
    let writer = NonBlockingBuilder::default().buffered_lines_limit(LOG_LINES_MAX);
    let (writer, _written_at_the_end) = writer.finish(StandardError(arguments.log_format));
    let dropped = writer.error_counter();
    let log = tracing_subscriber::fmt()
        .with_env_filter(EnvFilter::try_from_default_env().unwrap_or_else(|_| "info".into()))
        .with_ansi(io::stderr().is_terminal())
        .with_writer(writer)
        .log_internal_errors(false);
    match arguments.log_format {
        LogFormat::Text => log.init(),
        LogFormat::Json => log.json().init(),
    }
    let mut cluster = Cluster::read(&arguments.config)?;
    let is_listed = usize::from(arguments.node) < cluster.nodes.len();
    if arguments.join && cluster.protocol != Protocol::Raft {
        bail!("--join applies to raft, not to {}", cluster.protocol);
    }
    if arguments.join && is_listed {
        bail!(
            "node {0} is one of the cluster's first nodes: omit --join, or run `quorate member \
             replace {0}` if it has lost its data, and use the id that it prints",
            arguments.node
        );
    }
    if !is_listed && (cluster.protocol != Protocol::Raft || arguments.new) {
        bail!(
            "there is no node {}: {} has nodes 0 to {}",
            arguments.node,
            arguments.config.display(),
            cluster.nodes.len() - 1
        );
    }
    if arguments.accept_settings && agreement::of(&cluster, ProcessId(arguments.node)).is_none() {
        bail!(
            "--accept-settings applies to primary-backup, quorum and abd, not to {}",
            cluster.protocol
        );
    }
    // Each line of the log says which node it is of. All tasks run on this thread.
    let _node = tracing::info_span!("node", number = arguments.node).entered();
    cluster.load_node(
        &arguments.config,
        ProcessId(arguments.node),
        &arguments.directory,
    )?;
    // One thread: it is one process, and whoever reads and writes for it takes turns with it.
    let runtime = single_threaded()?;
    let serve = async {
        tokio::select! {
            served = serve(arguments, &cluster) => served,
            never = count_dropped(&dropped) => match never {},
        }
    };
    runtime.block_on(serve)?;
    Ok(Exit::Done)
}

/// The number of lines of the log that could not be written.
static UNWRITTEN: AtomicUsize = AtomicUsize::new(0);

/// Standard error, written a line at a time. A line that it refuses is counted, and dropped.
struct StandardError(LogFormat);

impl Write for StandardError {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(line);
        let text = match self.0 {
            LogFormat::Text => hints::complete(&text),
            LogFormat::Json => hints::complete_json(&text),
        };
        if io::stderr().write_all(text.as_bytes()).is_err() {
            UNWRITTEN.fetch_add(1, Ordering::Relaxed);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Keeps the metric of the dropped lines up to date.
async fn count_dropped(dropped: &ErrorCounter) -> Infallible {
    loop {
        let lines = dropped.dropped_lines() + UNWRITTEN.load(Ordering::Relaxed);
        counter!("quorate_log_lines_dropped_total").absolute(lines as u64);
        sleep(Duration::from_secs(1)).await;
    }
}

async fn serve(arguments: &Arguments, cluster: &Cluster) -> Result<()> {
    let me = ProcessId(arguments.node);
    let hangups = Hangups::catch().context("cannot handle SIGHUP")?;
    let roster_file = RosterFile::beside(&arguments.config, cluster);
    let start = Start {
        cluster,
        me,
        directory: &arguments.directory,
        roster_file: &roster_file,
    };
    let mut member = match (cluster.protocol, arguments.new) {
        (Protocol::Raft, true) => start.check_new().map(|()| None)?,
        (Protocol::Raft, false) => Some(start.open(arguments.join).await?),
        _ => None,
    };
    let (listener, address) = match (&arguments.listen, &mut member) {
        (Some(address), _) => start.bind(address).await?,
        (None, Some(member)) => start.bind_member(member).await?,
        (None, None) => start.bind(&cluster.nodes[me.index()]).await?,
    };
    if cluster.tls.is_some() && !cluster.requires_tls() {
        tracing::warn!(
            "this node still accepts plain text from anyone: finish with mode = \"require\""
        );
    } else if cluster.allow_remote && cluster.tls.is_none() {
        tracing::warn!(
            "allow-remote = true: anyone who can reach this node can read and change all data, \
             because nothing is encrypted or authenticated"
        );
    }
    let readiness = Readiness::default();
    if let Some(address) = (arguments.listen_metrics.as_ref()).or(cluster.metrics.get(me.index())) {
        let tls = cluster
            .credentials
            .clone()
            .filter(|_| cluster.metrics_require_tls());
        let served = prometheus::serve(
            address,
            cluster.allows_remote_metrics(),
            tls,
            cluster.tls.is_some(),
            readiness.clone(),
        )
        .await;
        served.with_context(|| format!("node {} cannot serve metrics on {address}", me.0))?;
    }
    // Gauges are recorded only from here on.
    tokio::spawn(hangups.handle(cluster.credentials.clone()));
    let service = cluster.service();
    let host = Host {
        me,
        cluster,
        handshake: service.handshake(),
        listener: Some(listener),
        address,
        has_fixed_listener: arguments.listen.is_some(),
        roster_file,
        member,
        directory: &arguments.directory,
        is_new: arguments.new,
        accepts_settings: arguments.accept_settings,
        trace: arguments.trace.as_deref(),
        stops_at_end_of_input: arguments.stop_at_end_of_input,
        readiness,
    };
    service.run(host).await
}
