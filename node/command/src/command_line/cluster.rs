//! A cluster on this machine.

use std::fs::{self, File};
use std::ops::Range;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Error, Result, anyhow, bail};
use futures_util::future::{join_all, select_all};
use quorate::protocol::ProcessId;
use quorate_command::load::free_ports;
use quorate_node::key_value::Backup;
use quorate_node::storage::create_directory;
use tokio::process::{Child, ChildStdin, Command};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::{Instant, sleep, timeout};

use super::config::{Cluster, ObjectArguments, Protocol};
use super::host;
use super::output::{Exit, Format, note, print_json};
use crate::command_line::single_threaded;

/// The mark of a directory in which a cluster is being made; it becomes the cluster's file.
const UNFINISHED: &str = "cluster.toml.unfinished";
/// How long nodes have to stop.
const STOP: Duration = Duration::from_secs(10);
/// The pause before a node is first restarted.
const PAUSE_MIN: Duration = Duration::from_millis(250);
/// The longest pause before a restart.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Runs a cluster on this machine.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The protocol of a new cluster [default: raft].
    #[arg(long)]
    protocol: Option<Protocol>,
    /// Three-phase commit: assume that a process that does not answer in time has failed.
    #[arg(long)]
    assume_synchronous: bool,
    #[command(flatten)]
    objects: ObjectArguments,
    /// The number of nodes of a new cluster [default: 3].
    #[arg(long)]
    nodes: Option<u16>,
    /// The directory of the cluster's configuration and data.
    #[arg(long, default_value = "quorate-data")]
    pub(crate) directory: PathBuf,
    /// The first node's port; the others have the next ones. 0 chooses free ones [default: 4100].
    #[arg(long)]
    port: Option<u16>,
    /// How many bytes each node of a new cluster preallocates on its disk [default: 128 MiB].
    #[arg(long)]
    room_bytes: Option<u64>,
    /// Serve metrics for Prometheus, at the ports after the nodes' own.
    #[arg(long)]
    metrics: bool,
    /// The format of the result. In JSON, a cluster prints its addresses once it serves.
    #[arg(long, default_value = "text")]
    pub(crate) format: Format,
}

/// Runs a cluster until it is told to stop. Nodes that end once it has served are restarted.
pub(crate) fn run(arguments: &Arguments) -> Result<Exit> {
    let runtime = single_threaded()?;
    runtime.block_on(run_all(arguments))?;
    Ok(Exit::Done)
}

async fn run_all(arguments: &Arguments) -> Result<()> {
    let file = arguments.directory.join("cluster.toml");
    let cluster = match file.exists() {
        true => existing(arguments, &file)?,
        false => create(arguments, &file, None)?,
    };
    let (mut interrupt, mut terminate) = (
        signal(SignalKind::interrupt())?,
        signal(SignalKind::terminate())?,
    );
    let mut running = Running::start(&arguments.directory, &file, cluster.numbers(), None)?;
    let is_told = async {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    };
    tokio::pin!(is_told);
    let serves = tokio::select! {
        biased;
        () = &mut is_told => Ok(false),
        ended = running.first_to_end() => Err(ended),
        told = announce(&cluster, &file, arguments.format) => told.map(|()| true),
    };
    if let Ok(true) = serves {
        tokio::select! {
            biased;
            () = is_told => {}
            () = running.keep_up(&arguments.directory, &file) => {}
        }
    }
    running.stop().await;
    serves.map(drop)
}

/// The processes of a cluster.
#[derive(Debug)]
pub(crate) struct Running {
    nodes: Vec<Child>,
    /// They stop when these are dropped.
    inputs: Vec<Option<ChildStdin>>,
}

impl Running {
    /// Starts nodes of a cluster, whose data is in this directory. They log what is at least as severe as `log`, or what is usual.
    pub(crate) fn start(
        directory: &Path,
        file: &Path,
        numbers: Range<u16>,
        log: Option<&str>,
    ) -> Result<Self> {
        let (mut nodes, mut inputs) = (Vec::new(), Vec::new());
        for node in numbers {
            let mut child = start(directory, file, node, log)?;
            inputs.push(child.stdin.take());
            nodes.push(child);
        }
        Ok(Self { nodes, inputs })
    }

    /// Their numbers, of those that run.
    pub(crate) fn processes(&self) -> Vec<u32> {
        self.nodes.iter().filter_map(Child::id).collect()
    }

    /// Waits until one has come to an end, which none should.
    pub(crate) async fn first_to_end(&mut self) -> Error {
        let ends = self
            .nodes
            .iter_mut()
            .enumerate()
            .map(|(node, child)| Box::pin(async move { (node, end_of(child).await) }));
        let ((node, end), _, _) = select_all(ends).await;
        anyhow!("node {node} has ended ({end}): its reason is above")
    }

    /// Restarts each node that ends, for ever, after a pause that grows from one restart to the next, unless the node has run for long.
    async fn keep_up(&mut self, directory: &Path, file: &Path) {
        let nodes = self.nodes.iter_mut().zip(&mut self.inputs).zip(0..);
        let nodes = nodes.map(|((child, input), node)| async move {
            let mut pause = PAUSE_MIN;
            loop {
                let begin = Instant::now();
                let end = end_of(child).await;
                if begin.elapsed() > PAUSE_MAX {
                    pause = PAUSE_MIN;
                }
                note(format_args!(
                    "node {node} has ended ({end}): restarted in {pause:?}"
                ));
                sleep(pause).await;
                pause = (2 * pause).min(PAUSE_MAX);
                match start(directory, file, node, None) {
                    Ok(mut restarted) => {
                        *input = restarted.stdin.take();
                        *child = restarted;
                    }
                    Err(error) => note(format_args!("{error:#}")),
                }
            }
        });
        join_all(nodes).await;
    }

    /// Stops a node, or kills it, and waits for its end.
    pub(crate) async fn end(&mut self, node: u16, kills: bool) -> Result<()> {
        let node = usize::from(node);
        match kills {
            true => self.nodes[node].kill().await?,
            false => {
                drop(self.inputs[node].take());
                self.nodes[node].wait().await?;
            }
        }
        Ok(())
    }

    /// Restarts a node that has ended.
    pub(crate) fn start_again(
        &mut self,
        node: u16,
        directory: &Path,
        file: &Path,
        log: Option<&str>,
    ) -> Result<()> {
        let mut child = start(directory, file, node, log)?;
        self.inputs[usize::from(node)] = child.stdin.take();
        self.nodes[usize::from(node)] = child;
        Ok(())
    }

    /// Ends their input, which tells them to stop, and waits until they have.
    pub(crate) async fn stop(self) {
        drop(self.inputs);
        for mut node in self.nodes {
            // One that does not stop is killed when it is dropped.
            let _ = timeout(STOP, node.wait()).await;
        }
    }
}

/// Waits for the end of a process. Returns its exit status, for people.
async fn end_of(child: &mut Child) -> String {
    match child.wait().await {
        Ok(status) => status.to_string(),
        Err(error) => error.to_string(),
    }
}

/// The cluster that is there, if the flags do not ask for another.
fn existing(arguments: &Arguments, file: &Path) -> Result<Cluster> {
    let cluster = Cluster::read(file)?;
    let port = cluster.nodes[0].port();
    let flags = [
        (
            "--protocol",
            arguments
                .protocol
                .is_some_and(|protocol| protocol != cluster.protocol),
        ),
        (
            "--nodes",
            arguments
                .nodes
                .is_some_and(|nodes| usize::from(nodes) != cluster.nodes.len()),
        ),
        (
            "--port",
            arguments
                .port
                .is_some_and(|first| ![0, port].contains(&first)),
        ),
        (
            "--room-bytes",
            arguments
                .room_bytes
                .is_some_and(|bytes| bytes != cluster.room_bytes),
        ),
        ("--metrics", arguments.metrics && cluster.metrics.is_empty()),
        (
            "--assume-synchronous",
            arguments.assume_synchronous && !cluster.commit.assume_synchronous,
        ),
    ];
    let objects = arguments.objects.differences(&cluster.objects);
    let mut flags = flags.into_iter().chain(objects);
    if let Some((flag, _)) = flags.find(|(_, differs)| *differs) {
        bail!(
            "{} has a cluster of {}, which differs in {flag}: leave {flag} out, or give another --directory",
            arguments.directory.display(),
            cluster.protocol
        );
    }
    Ok(cluster)
}

/// Makes a new cluster whose nodes hold a backup. It does not run yet.
pub(crate) fn restore(arguments: &Arguments, backup: &Backup) -> Result<()> {
    let file = arguments.directory.join("cluster.toml");
    if file.exists() {
        bail!(
            "{} has a cluster: give another --directory",
            arguments.directory.display()
        );
    }
    if let Some(protocol) = arguments
        .protocol
        .filter(|protocol| *protocol != Protocol::Raft)
    {
        bail!("a backup holds keys of a cluster of raft, not of {protocol}: leave --protocol out");
    }
    create(arguments, &file, Some(backup)).map(drop)
}

/// Makes a new cluster, whose nodes hold the backup if there is one.
fn create(arguments: &Arguments, file: &Path, backup: Option<&Backup>) -> Result<Cluster> {
    let directory = &arguments.directory;
    // No two clusters have the same name, so that none takes the nodes or clients of another.
    let name = format!("quorate-{:016x}", fastrand::u64(..));
    let protocol = arguments.protocol.unwrap_or_default();
    let nodes = arguments.nodes.unwrap_or(3);
    let at = |port| Cluster::local(&name, protocol, nodes, port, arguments.metrics);
    let port = arguments.port.filter(|port| *port != 0);
    let mut cluster = at(port.unwrap_or(4100))?;
    cluster.commit.assume_synchronous = arguments.assume_synchronous;
    cluster.objects = arguments.objects.settings(cluster.protocol)?;
    cluster.room_bytes = arguments.room_bytes.unwrap_or(cluster.room_bytes);
    cluster.check()?;
    if arguments.port == Some(0) {
        // The nodes keep them, so that clients find them again.
        let ports = cluster.nodes.len() + cluster.metrics.len();
        let free = at(free_ports(ports as u16))?;
        (cluster.nodes, cluster.metrics) = (free.nodes, free.metrics);
    }
    note(format_args!(
        "making {} nodes in {}, each with {} MiB preallocated",
        cluster.nodes.len(),
        directory.display(),
        cluster.room_bytes >> 20
    ));
    let prepared = prepare(directory);
    let _locked = prepared.with_context(|| format!("{} cannot be made", directory.display()))?;
    make_with(&cluster, directory, file, backup)
}

/// Empties a directory, but for a mark that a cluster is being made there, and returns the mark, which is locked. Files of an earlier attempt that did
/// not finish are removed: without the cluster's file, none of its nodes has run.
fn prepare(directory: &Path) -> Result<File> {
    create_directory(directory)?;
    let mark = directory.join(UNFINISHED);
    if !mark.exists() && fs::read_dir(directory)?.next().is_some() {
        bail!("it is not empty, and has no cluster.toml: give another --directory");
    }
    let locked = File::options()
        .create(true)
        .append(true)
        .mode(0o600)
        .open(&mark)?;
    if locked.try_lock().is_err() {
        bail!("another command is making a cluster there: give another --directory");
    }
    // The other command may have finished in the meantime: the mark has become its file.
    if directory.join("cluster.toml").exists() {
        let _ = fs::remove_file(mark);
        bail!("another command has made a cluster there: give another --directory");
    }
    let is_node = |name: &str| {
        let number = name.strip_prefix("node-");
        number.is_some_and(|number| number.parse::<u16>().is_ok())
    };
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let name = entry.file_name();
        match name.to_str() {
            Some(UNFINISHED) => {}
            Some(name) if is_node(name) => fs::remove_dir_all(entry.path())?,
            _ => bail!("it is not empty, and has no cluster.toml: give another --directory"),
        }
    }
    locked.sync_all()?;
    Ok(locked)
}

/// Makes the data of a cluster's nodes in this directory, and then its file, which names them. Without the file, it is no cluster. Returns
/// the cluster with these names.
pub(crate) fn make(cluster: &Cluster, directory: &Path, file: &Path) -> Result<Cluster> {
    make_with(cluster, directory, file, None)
}

/// The same; the data of each node is the backup, if there is one.
fn make_with(
    cluster: &Cluster,
    directory: &Path,
    file: &Path,
    backup: Option<&Backup>,
) -> Result<Cluster> {
    let mut cluster = cluster.clone();
    let handshake = cluster.service().handshake();
    for node in cluster.numbers() {
        let node = ProcessId(node);
        let directory = data(directory, node.0);
        let mut store = host::create(&cluster, handshake, node, &directory)?;
        if let Some(backup) = backup {
            let restored = backup.restore(&mut store, node);
            restored.with_context(|| format!("{}", directory.display()))?;
        }
        cluster.disks.push(store.incarnation()?);
        store.close()?;
    }
    let mark = directory.join(UNFINISHED);
    cluster.write(&mark)?;
    fs::rename(mark, file)?;
    // Before any node runs.
    File::open(directory)?.sync_all()?;
    Ok(cluster)
}

fn data(directory: &Path, node: u16) -> PathBuf {
    directory.join(format!("node-{node}"))
}

fn start(directory: &Path, file: &Path, node: u16, log: Option<&str>) -> Result<Child> {
    let program = std::env::current_exe().context("where this program is, is not known")?;
    let mut command = Command::new(program);
    command
        .arg("serve")
        .arg("--config")
        .arg(file)
        .args(["--node", &node.to_string()])
        .arg("--directory")
        .arg(data(directory, node))
        .arg("--stop-at-end-of-input")
        .envs(log.map(|log| ("RUST_LOG", log)))
        .stdin(Stdio::piped())
        .kill_on_drop(true);
    command
        .spawn()
        .with_context(|| format!("node {node} cannot be started"))
}

/// Waits until the cluster serves, and prints commands to try.
async fn announce(cluster: &Cluster, file: &Path, format: Format) -> Result<()> {
    // As whoever started it has called it.
    let quorate = std::env::args().next().unwrap_or_default();
    let config = match file == Path::new("quorate-data/cluster.toml") {
        true => String::new(),
        false => format!(" --config {}", file.display()),
    };
    let service = cluster.service();
    while !service.serves(cluster).await {
        note(format_args!(
            "not all nodes serve yet: this machine may be busy, or a node has said why"
        ));
    }
    if format == Format::Json {
        let Cluster {
            name,
            nodes,
            metrics,
            ..
        } = cluster;
        print_json(&[serde_json::json!({"cluster": name, "nodes": nodes, "metrics": metrics})])?;
    }
    let ports = cluster
        .nodes
        .iter()
        .map(|address| address.port().to_string());
    note(format_args!(
        "{} nodes serve, at ports {}; Ctrl-C stops them. In another terminal:",
        cluster.nodes.len(),
        ports.collect::<Vec<_>>().join(", ")
    ));
    for example in service.examples() {
        note(format_args!("  {quorate} {example}{config}"));
    }
    Ok(())
}
