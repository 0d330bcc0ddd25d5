//! A cluster on this machine.

use std::path::Path;
use std::time::Duration;

use anyhow::{Result, bail};
use futures_util::future::OptionFuture;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate_node::key_value::PROTOCOL;
use quorate_node::storage::Store;
use quorate_node::transport::Roster;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::sleep;

use self::creation::Arguments;
use self::processes::{Running, data};
use crate::certificates::renewal::Hangups;
use crate::config::{Cluster, DEFAULT_FILE};
use crate::members::roster_file::RosterFile;
use crate::output::{Exit, Format, note, print_json, quoted};
use crate::recovery::data_loss;
use crate::runtime::single_threaded;
use crate::services::{all_answer, is_response};
use crate::store::{self, Data};

pub(crate) mod creation;
pub(crate) mod directory_lock;
pub(crate) mod processes;

/// The shortest time between two notes that the cluster does not serve yet.
const NOTE_INTERVAL: Duration = Duration::from_secs(1);
/// The time between two reads of the roster file.
const ROSTER_INTERVAL: Duration = Duration::from_millis(100);

/// Runs a cluster until it is told to stop. Nodes that end once it has served are restarted.
pub(crate) fn run(arguments: &Arguments) -> Result<Exit> {
    let runtime = single_threaded()?;
    runtime.block_on(run_all(arguments))?;
    Ok(Exit::Done)
}

async fn run_all(arguments: &Arguments) -> Result<()> {
    let file = arguments.directory.join("cluster.toml");
    let mut cluster = match file.exists() {
        true => existing(arguments, &file)?,
        false => creation::create(arguments)?,
    };
    cluster.load_client(&file, None)?;
    if cluster.roster.is_none() {
        restore_roster_file(&mut cluster, &arguments.directory, &file)?;
    }
    if cluster.disks.is_empty() {
        check_introduction(&cluster, &arguments.directory)?;
    }
    let (mut interrupt, mut terminate) = (
        signal(SignalKind::interrupt())?,
        signal(SignalKind::terminate())?,
    );
    // Without TLS there is nothing to reload, and SIGHUP keeps its default action.
    let mut hangups = cluster.tls.is_some().then(Hangups::catch).transpose()?;
    let mut running = Running::default();
    let is_told = async {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    };
    let supervise = async {
        start_up(&mut running, &mut cluster, &file, arguments).await?;
        loop {
            tokio::select! {
                biased;
                changed = with_other_members(&cluster, &file) => cluster = changed,
                Some(()) = OptionFuture::from(hangups.as_mut().map(Hangups::next)) => running.hang_up(),
                () = running.keep_up(&arguments.directory, &file) => {}
            }
            match_members(&mut running, &cluster, &arguments.directory, &file).await?;
        }
    };
    let result = tokio::select! {
        biased;
        () = is_told => Ok(()),
        failed = supervise => failed,
    };
    running.stop().await;
    result
}

/// Writes a missing roster file again, if the directory has the store of an added node.
fn restore_roster_file(cluster: &mut Cluster, directory: &Path, file: &Path) -> Result<()> {
    let added = cluster.numbers().end..ProcessSet::PROCESSES_MAX as u16;
    let rosters = added.filter_map(|node| {
        let identity = store::identity(cluster, PROTOCOL, ProcessId(node));
        let (store, _) = Store::open_read_only(&data(directory, node), &identity).ok()?;
        Roster::stored(&store).ok()?
    });
    cluster.roster = rosters.max_by_key(|roster| roster.version);
    let roster_file = RosterFile::beside(file, cluster);
    (cluster.roster.as_ref()).map_or(Ok(()), |roster| roster_file.update(roster))
}

/// The members that run on this machine.
fn local_members(cluster: &Cluster) -> Vec<u16> {
    let members = cluster.members();
    let local = members.iter().filter(|(node, address)| {
        let is_displaced = (cluster.roster.iter()).any(|it| it.is_displaced(ProcessId(*node)));
        !is_displaced && (address.is_local() || cluster.numbers().contains(node))
    });
    local.map(|(node, _)| *node).collect()
}

/// The cluster with the latest contents of its roster file, which the nodes keep up to date.
fn with_latest_roster(cluster: &Cluster, file: &Path) -> Cluster {
    let roster = RosterFile::beside(file, cluster).read();
    Cluster {
        roster: roster.or_else(|| cluster.roster.clone()),
        ..cluster.clone()
    }
}

/// Waits until other members are to run on this machine.
async fn with_other_members(cluster: &Cluster, file: &Path) -> Cluster {
    loop {
        sleep(ROSTER_INTERVAL).await;
        let latest = with_latest_roster(cluster, file);
        if local_members(&latest) != local_members(cluster) {
            return latest;
        }
    }
}

/// Stops the processes of former members, and starts those of new ones.
async fn match_members(
    running: &mut Running,
    cluster: &Cluster,
    directory: &Path,
    file: &Path,
) -> Result<()> {
    let (started, members) = (running.numbers(), local_members(cluster));
    for &node in started.iter().filter(|node| !members.contains(node)) {
        running.remove(node).await;
        note(format_args!(
            "node {node} was removed or is being replaced, and has stopped"
        ));
    }
    for &node in members.iter().filter(|node| !started.contains(node)) {
        let joins = !cluster.numbers().contains(&node);
        if joins && let Err(error) = cluster.certify_added(file, node) {
            // The other nodes must keep running.
            note(format_args!("node {node} has no certificate: {error:#}"));
        }
        running.add(node, joins, directory, file, None)?;
    }
    Ok(())
}

/// Fails if nodes would wait forever to be introduced to one that has lost its data.
fn check_introduction(cluster: &Cluster, directory: &Path) -> Result<()> {
    let inspect = |node: u16| store::inspect(cluster, node, &data(directory, node));
    let nodes: Vec<Data> = cluster.numbers().map(inspect).collect();
    if let Some(lost) = nodes.iter().position(|data| *data == Data::Lost)
        && nodes.contains(&Data::NotIntroduced)
    {
        bail!(
            "node {lost} has lost its data, and the first run after an upgrade needs all nodes: run the other nodes with the old program, and copy their contents into a new cluster"
        );
    }
    Ok(())
}

/// Waits until the cluster serves. It does so without the nodes that have lost their data, if its
/// protocol allows that. Any other failure of a node is an error, unless members have changed.
async fn start_up(
    running: &mut Running,
    cluster: &mut Cluster,
    file: &Path,
    arguments: &Arguments,
) -> Result<()> {
    let mut lost = Vec::new();
    loop {
        match_members(running, cluster, &arguments.directory, file).await?;
        let (node, error) = tokio::select! {
            biased;
            changed = with_other_members(cluster, file) => {
                *cluster = changed;
                continue;
            }
            ended = running.next_to_end(&lost) => ended,
            told = announce(cluster, file, arguments.format, &lost) => return told,
        };
        *cluster = with_latest_roster(cluster, file);
        if !local_members(cluster).contains(&node) {
            continue;
        }
        lost.push(node);
        // A learner that cannot start must not keep the operator from removing it.
        if !cluster.voters().contains(&node) {
            continue;
        }
        let found = store::inspect(cluster, node, &data(&arguments.directory, node));
        let voters = cluster.voters().into_iter();
        let serves =
            data_loss::serves_without(cluster, voters.filter(|it| lost.contains(it)).count());
        match (found, serves) {
            (Data::Lost, true) => note(format_args!(
                "node {node} has lost its data: the cluster runs without it"
            )),
            (Data::Lost, false) => return Err(error.context("too few nodes have their data")),
            // With a roster, the others must run, so that the operator can correct a wrong
            // `set-address`.
            (_, true) if found == Data::Contradicted || cluster.roster.is_some() => {
                note(format_args!("{error:#}: the cluster runs without it"));
            }
            _ => return Err(error),
        }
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
        ("--tls", arguments.tls && !cluster.requires_tls()),
        ("--metrics", arguments.metrics && cluster.metrics.is_empty()),
        (
            "--assume-synchronous",
            arguments.assume_synchronous && !cluster.commit.assume_synchronous,
        ),
    ];
    let objects = arguments.objects.differences(&cluster);
    let mut flags = flags.into_iter().chain(objects);
    if let Some((flag, _)) = flags.find(|(_, differs)| *differs) {
        bail!(
            "{} already has a {} cluster with a different {flag}: omit {flag}, or use another \
             --directory",
            arguments.directory.display(),
            cluster.protocol
        );
    }
    Ok(cluster)
}

/// Waits until the local voters of a key-value store respond. A majority serves without them, and a node that
/// cannot listen asks the leader for its address before it exits.
async fn voters_respond(cluster: &Cluster, lost: &[u16]) -> bool {
    if !cluster.protocol.has_keys() {
        return true;
    }
    let (client, local) = (cluster.key_client(NOTE_INTERVAL), local_members(cluster));
    let responds =
        async |node: ProcessId| !local.contains(&node.0) || is_response(client.status(node).await);
    all_answer(cluster, lost, responds).await
}

/// Waits until the cluster serves, and prints commands to try.
async fn announce(cluster: &Cluster, file: &Path, format: Format, lost: &[u16]) -> Result<()> {
    // As whoever started it has called it.
    let quorate = std::env::args().next().unwrap_or_default();
    let config = match file == Path::new(DEFAULT_FILE) {
        true => String::new(),
        false => format!(" --config {}", quoted(file)),
    };
    let service = cluster.service();
    while !(service.serves(cluster, lost).await && voters_respond(cluster, lost).await) {
        note(format_args!(
            "still waiting for the nodes: the machine may be busy, or see their logs"
        ));
        sleep(NOTE_INTERVAL).await;
    }
    if format == Format::Json {
        let Cluster { name, metrics, .. } = cluster;
        let nodes = Vec::from_iter(cluster.members().into_iter().map(|(_, address)| address));
        print_json(&[serde_json::json!({"cluster": name, "nodes": nodes, "metrics": metrics})])?;
    }
    let ports: Vec<String> = (cluster.members().into_iter())
        .filter(|(node, _)| !lost.contains(node))
        .map(|(_, address)| address.port().to_string())
        .collect();
    note(format_args!(
        "{} nodes serve clients on ports {}. Ctrl-C stops them.\nTry in another terminal:",
        ports.len(),
        ports.join(", ")
    ));
    for example in service.examples() {
        note(format_args!("  {quorate} {example}{config}"));
    }
    Ok(())
}
