//! Creates the directory of a new cluster: its nodes' stores, its certificates and its file.

use std::path::{Path, PathBuf};

use anyhow::{Context, Error, Result, anyhow, bail};
use quorate::protocol::ProcessId;
use quorate_command::load::free_ports;
use quorate_node::key_value::Backup;
use quorate_node::small_file::{self, PRIVATE};
use quorate_node::storage;

use super::directory_lock::{Claim, FILE_NAME, cannot_create};
use super::processes::data;
use crate::config::{Cluster, ObjectArguments, Protocol, TlsSettings};
use crate::output::{Format, note};
use crate::store;

/// Runs a cluster on this machine.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The protocol of a new cluster [default: raft].
    #[arg(long)]
    pub(crate) protocol: Option<Protocol>,
    /// 3PC: assume that a node has failed if it does not respond in time.
    #[arg(long)]
    pub(crate) assume_synchronous: bool,
    #[command(flatten)]
    pub(crate) objects: ObjectArguments,
    /// The number of nodes of a new cluster [default: 3].
    #[arg(long)]
    pub(crate) nodes: Option<u16>,
    /// The directory for the cluster file and the nodes' data.
    #[arg(long, default_value = "quorate-data")]
    pub(crate) directory: PathBuf,
    /// The first of consecutive ports; 0 picks free ones [default: 4100].
    #[arg(long)]
    pub(crate) port: Option<u16>,
    /// The bytes that each new node preallocates [default: 128 MiB].
    #[arg(long)]
    pub(crate) room_bytes: Option<u64>,
    /// Serve Prometheus metrics on the ports after the nodes' own.
    #[arg(long)]
    pub(crate) metrics: bool,
    /// Require mutual TLS, and create an authority and all certificates.
    #[arg(long)]
    pub(crate) tls: bool,
    /// The output format. With JSON, `cluster` prints its addresses.
    #[arg(long, default_value = "text")]
    pub(crate) format: Format,
}

/// Creates an empty cluster.
pub(crate) fn create(arguments: &Arguments) -> Result<Cluster> {
    let cluster = describe(arguments, arguments.protocol, None)?;
    let claim = Claim::for_creation(&arguments.directory)?;
    announce(&cluster, &arguments.directory);
    claim.build(|workspace| make(&cluster, workspace, &workspace.join(FILE_NAME)))
}

/// Claims the directory of a cluster that will hold the data in `source`.
pub(crate) fn claim(arguments: &Arguments, source: &Path) -> Result<Claim> {
    if let Some(protocol) = arguments.protocol.filter(|protocol| !protocol.has_keys()) {
        bail!(
            "a backup can be restored only to raft or multi-paxos, not to {protocol}: omit --protocol"
        );
    }
    Claim::for_restore(&arguments.directory, source)
}

/// Creates a cluster whose nodes hold a backup, with the settings of an `earlier` cluster.
pub(crate) fn restore(
    arguments: &Arguments,
    claim: Claim,
    backup: &Backup,
    protocol: Option<Protocol>,
    earlier: Option<&Cluster>,
) -> Result<Cluster> {
    let inherited = earlier.map(|it| it.protocol).filter(|it| it.has_keys());
    let protocol = arguments.protocol.or(inherited).or(protocol);
    let cluster = describe(arguments, protocol, earlier)?;
    announce(&cluster, &arguments.directory);
    claim.build(|workspace| {
        let filled = fill(
            &cluster,
            workspace,
            &workspace.join(FILE_NAME),
            Some(backup),
        );
        filled.map_err(|error| explain_restore(&arguments.directory, &error))
    })
}

/// Creates the stores of an empty cluster in `directory`, and then its `file`. Returns the cluster
/// with the stores' ids.
pub(crate) fn make(cluster: &Cluster, directory: &Path, file: &Path) -> Result<Cluster> {
    fill(cluster, directory, file, None)
}

/// The error to report for a restore that could not write its cluster.
fn explain_restore(directory: &Path, error: &Error) -> Error {
    // A store's own text advises starting its node.
    let cause = match error.downcast_ref() {
        Some(storage::Error::Disk(cause)) => cause.to_string(),
        Some(cause @ storage::Error::NoRoom { .. }) => format!("{cause} with --room-bytes"),
        _ => format!("{error:#}"),
    };
    anyhow!(
        "{}: {cause}. No data was restored, so repeat this command once that is fixed, or with \
         another --directory",
        cannot_create(directory)
    )
}

/// The settings of a new cluster. Flags override those of the `earlier` cluster.
fn describe(
    arguments: &Arguments,
    protocol: Option<Protocol>,
    earlier: Option<&Cluster>,
) -> Result<Cluster> {
    // No two clusters have the same name, so that none takes the nodes or clients of another.
    let name = format!("quorate-{:016x}", fastrand::u64(..));
    let protocol = protocol.unwrap_or_default();
    let nodes = arguments.nodes.unwrap_or(3);
    let at = |port| Cluster::local(&name, protocol, nodes, port, arguments.metrics);
    let port = arguments.port.filter(|port| *port != 0);
    let mut cluster = at(port.unwrap_or(4100))?;
    if let Some(earlier) = earlier {
        cluster.inherit(earlier);
    }
    cluster.commit.assume_synchronous = arguments.assume_synchronous;
    arguments.objects.apply_to(&mut cluster)?;
    cluster.room_bytes = arguments.room_bytes.unwrap_or(cluster.room_bytes);
    if arguments.tls {
        cluster.tls.get_or_insert_with(TlsSettings::default);
    }
    cluster.check()?;
    if arguments.port == Some(0) {
        // The nodes keep them, so that clients find them again.
        let ports = cluster.nodes.len() + cluster.metrics.len();
        let free = at(free_ports(ports as u16))?;
        (cluster.nodes, cluster.metrics) = (free.nodes, free.metrics);
    }
    Ok(cluster)
}

fn announce(cluster: &Cluster, directory: &Path) {
    note(format_args!(
        "creating {} nodes in {}, each with {} MiB preallocated",
        cluster.nodes.len(),
        directory.display(),
        cluster.room_bytes >> 20
    ));
}

/// Creates the stores and the certificates, and finally the cluster's `file`.
fn fill(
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
        let created = small_file::create_directory(&directory);
        created.with_context(|| format!("cannot create {}", directory.display()))?;
        let mut store = store::create(&cluster, handshake, node, &directory)?;
        store.keep_settings(&cluster.fixed_settings())?;
        store.keep_leases(node, cluster.has_leases())?;
        if let Some(backup) = backup {
            let restored = match cluster.protocol {
                Protocol::MultiPaxos => backup.restore_multi_paxos(&mut store, node),
                _ => backup.restore(&mut store, node),
            };
            restored.with_context(|| format!("{}", directory.display()))?;
        }
        cluster.disks.push(store.incarnation()?);
        store.close()?;
    }
    cluster.create_certificates(file)?;
    let written = small_file::replace(file, toml::to_string(&cluster)?.as_bytes(), PRIVATE);
    written.with_context(|| format!("cannot write {}", file.display()))?;
    Ok(cluster)
}
