//! Creates the directory of a new cluster: its nodes' stores, its certificates and its file.
//!
//! A directory is no cluster without its `cluster.toml`, which is written last. Until then, a locked
//! *mark* shows what is being created, so that a repeated command can start over. An interrupted
//! restore has a mark of its own, because `quorate cluster` must not create an empty cluster in
//! its place.

use std::fs::{self, File};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{self, Path, PathBuf};

use anyhow::{Context, Error, Result, anyhow, bail};
use quorate::protocol::ProcessId;
use quorate_command::load::free_ports;
use quorate_node::key_value::Backup;
use quorate_node::small_file;
use quorate_node::storage::{self, create_directory, is_lost_and_found};

use super::config::{Cluster, ObjectArguments, Protocol, TLS_DIRECTORY, TlsSettings};
use super::output::{Format, note};
use super::running::data;
use super::{last_cluster, store};

const FILE_NAME: &str = "cluster.toml";
/// The mark of an empty cluster that is being created. A mark finally becomes the cluster's file.
const CREATING: &str = "cluster.toml.unfinished";
/// The mark of a cluster that is being restored or recovered.
const RESTORING: &str = "restore.unfinished";

/// Runs a cluster on this machine.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The protocol of a new cluster [default: raft].
    #[arg(long)]
    pub(super) protocol: Option<Protocol>,
    /// 3PC: assume that a node has failed if it does not respond in time.
    #[arg(long)]
    pub(super) assume_synchronous: bool,
    #[command(flatten)]
    pub(super) objects: ObjectArguments,
    /// The number of nodes of a new cluster [default: 3].
    #[arg(long)]
    pub(super) nodes: Option<u16>,
    /// The directory for the cluster file and the nodes' data.
    #[arg(long, default_value = "quorate-data")]
    pub(crate) directory: PathBuf,
    /// The first of consecutive ports; 0 picks free ones [default: 4100].
    #[arg(long)]
    pub(super) port: Option<u16>,
    /// The bytes that each new node preallocates [default: 128 MiB].
    #[arg(long)]
    pub(super) room_bytes: Option<u64>,
    /// Serve Prometheus metrics on the ports after the nodes' own.
    #[arg(long)]
    pub(super) metrics: bool,
    /// Require mutual TLS, and create an authority and all certificates.
    #[arg(long)]
    pub(crate) tls: bool,
    /// The output format. With JSON, `cluster` prints its addresses.
    #[arg(long, default_value = "text")]
    pub(crate) format: Format,
}

/// Creates an empty cluster.
pub(crate) fn create(arguments: &Arguments) -> Result<Cluster> {
    let directory = &arguments.directory;
    if let Some(partial) = unfinished_restore(directory) {
        bail!(
            "a `restore` or `recover` into {} has not finished: repeat that command. To create an \
             empty cluster instead, delete {}",
            directory.display(),
            partial.display()
        );
    }
    let cluster = describe(arguments, arguments.protocol, None)?;
    let prepared = prepare(directory, CREATING);
    let _locked = prepared.with_context(|| cannot_create(directory))?;
    clear(directory, CREATING).with_context(|| cannot_create(directory))?;
    make(&cluster, directory, &directory.join(FILE_NAME))
}

/// The locked mark of a restore. It is written before the data is read, so that an interruption
/// leaves it. A restore that is refused removes the mark again, unless an earlier attempt wrote it.
pub(crate) struct Claim {
    /// The directory in which the cluster is built.
    partial: PathBuf,
    is_in_place: bool,
    is_removable: bool,
    _locked: File,
}

impl Claim {
    /// Claims `directory` for the data in `source`.
    pub(crate) fn new(directory: &Path, source: &Path) -> Result<Self> {
        if directory.join(FILE_NAME).exists() {
            bail!(
                "{} already has a cluster: use another --directory",
                directory.display()
            );
        }
        // An existing directory is filled in place, because it may be a mount point.
        let is_in_place = directory.symlink_metadata().is_ok();
        let partial = match is_in_place {
            true => directory.to_owned(),
            false => beside(directory),
        };
        if let (Ok(source), Ok(resolved)) = (source.canonicalize(), partial.canonicalize())
            && source.starts_with(resolved)
        {
            bail!(
                "--from is inside {}: use another --directory",
                partial.display()
            );
        }
        let has_mark = |name| partial.join(name).exists();
        let is_removable = !has_mark(RESTORING) && !has_mark(CREATING);
        let locked = prepare(&partial, RESTORING).with_context(|| cannot_create(&partial))?;
        Ok(Self {
            partial,
            is_in_place,
            is_removable,
            _locked: locked,
        })
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        // A mark that stays is harmless: `cluster` then says how to remove it.
        if self.is_removable {
            let _ = fs::remove_file(self.partial.join(RESTORING));
            if !self.is_in_place {
                let _ = fs::remove_dir(&self.partial);
            }
        }
    }
}

/// Creates a cluster whose nodes hold a backup, with the settings of an `earlier` cluster.
pub(crate) fn restore(
    arguments: &Arguments,
    mut claim: Claim,
    backup: &Backup,
    protocol: Option<Protocol>,
    earlier: Option<&Cluster>,
) -> Result<Cluster> {
    // This drops a trailing `/.`, to which nothing can be renamed.
    let directory = &PathBuf::from_iter(arguments.directory.components());
    if let Some(protocol) = arguments.protocol.filter(|protocol| !protocol.has_keys()) {
        bail!(
            "a backup can be restored only to raft or multi-paxos, not to {protocol}: omit --protocol"
        );
    }
    let inherited = earlier.map(|it| it.protocol).filter(|it| it.has_keys());
    let protocol = arguments.protocol.or(inherited).or(protocol);
    let cluster = describe(arguments, protocol, earlier)?;
    claim.is_removable = false;
    let partial = &claim.partial;
    clear(partial, RESTORING).with_context(|| cannot_create(partial))?;
    let filled = fill(&cluster, partial, RESTORING, Some(backup));
    let cluster = filled.map_err(|error| abandon(partial, directory, error))?;
    if !claim.is_in_place {
        let renamed = fs::rename(partial, directory);
        renamed.map_err(|error| abandon(partial, directory, error.into()))?;
        small_file::sync_name(directory).with_context(|| cannot_create(directory))?;
    }
    finish(directory, RESTORING, &directory.join(FILE_NAME))?;
    Ok(cluster)
}

/// Creates the stores of an empty cluster in `directory`, and then its `file`. Returns the cluster
/// with the stores' ids.
pub(crate) fn make(cluster: &Cluster, directory: &Path, file: &Path) -> Result<Cluster> {
    let cluster = fill(cluster, directory, CREATING, None)?;
    finish(directory, CREATING, file)?;
    Ok(cluster)
}

/// The name under which a restore builds a directory that does not exist yet.
fn beside(directory: &Path) -> PathBuf {
    directory.with_added_extension("unfinished")
}

/// The directory in which a restore into `directory` has begun, if there is one.
fn unfinished_restore(directory: &Path) -> Option<PathBuf> {
    if directory.join(RESTORING).exists() {
        return Some(directory.to_owned());
    }
    // Another user may not see the mark in the sibling. `/` and `..` have no name to extend.
    let directory = path::absolute(directory).ok()?;
    let sibling = beside(&directory);
    (sibling != directory && sibling.exists()).then_some(sibling)
}

fn cannot_create(directory: &Path) -> String {
    format!("cannot create a cluster in {}", directory.display())
}

/// Frees the space of a failed restore, but keeps its mark. Returns the error to report.
fn abandon(partial: &Path, directory: &Path, error: Error) -> Error {
    // The next attempt repeats this, and reports its failure.
    let _ = clear(partial, RESTORING);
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
    let directory = &arguments.directory;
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
    cluster.objects = arguments.objects.settings(cluster.protocol)?;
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
    note(format_args!(
        "creating {} nodes in {}, each with {} MiB preallocated",
        cluster.nodes.len(),
        directory.display(),
        cluster.room_bytes >> 20
    ));
    Ok(cluster)
}

/// Returns the locked mark with this name. A directory that has no mark yet must be empty.
fn prepare(directory: &Path, name: &str) -> Result<File> {
    create_directory(directory)?;
    let mark = directory.join(name);
    // A restore may take over from an interrupted creation, which has no data to lose.
    if !mark.exists()
        && let Ok(other) = File::open(directory.join(CREATING))
        && other.try_lock().is_ok()
    {
        fs::rename(directory.join(CREATING), &mark)?;
    }
    let mut entries = fs::read_dir(directory)?;
    if !mark.exists() && !entries.all(|entry| entry.is_ok_and(|entry| is_lost_and_found(&entry))) {
        bail!("the directory is not empty, and has no cluster.toml: use another --directory");
    }
    let mut options = File::options();
    options.append(true).mode(0o600);
    let locked = match options.clone().create_new(true).open(&mark) {
        Ok(new) => small_file::inherit_owner(&new, &mark).map(|()| new)?,
        Err(_) => options.create(true).open(&mark)?,
    };
    if locked.try_lock().is_err() {
        bail!("another command is creating a cluster there: use another --directory");
    }
    // The other command may have finished in the meantime: the mark has become its file.
    if directory.join(FILE_NAME).exists() {
        let _ = fs::remove_file(mark);
        bail!("another command has created a cluster there: use another --directory");
    }
    locked.sync_all()?;
    small_file::sync_name(&mark)?;
    Ok(locked)
}

/// Removes the files of an attempt that did not finish, or none if there are others too. Empties
/// the mark.
fn clear(directory: &Path, mark: &str) -> Result<()> {
    let mark = File::options().write(true).open(directory.join(mark))?;
    // An attempt issues certificates only after it has written its settings into the mark.
    let has_issued = mark.metadata()?.len() > 0;
    let is_node = |name: &str| {
        let number = name.strip_prefix("node-");
        number.is_some_and(|number| number.parse::<u16>().is_ok())
    };
    let mut leftovers = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let (name, path) = (entry.file_name(), entry.path());
        match name.to_str() {
            Some(CREATING | RESTORING) => {}
            _ if is_lost_and_found(&entry) => {}
            Some(TLS_DIRECTORY) if has_issued && is_unused(&path) => leftovers.push(path),
            Some(name) if is_node(name) && is_unused(&path) => leftovers.push(path),
            _ => bail!(
                "the directory is not empty, and has no cluster.toml: use another --directory"
            ),
        }
    }
    leftovers.iter().try_for_each(fs::remove_dir_all)?;
    Ok(mark.set_len(0)?)
}

/// Whether a directory can be one of an unfinished attempt, which creates no subdirectories in it
/// and runs no node. Anything else is data that somebody has moved there.
fn is_unused(directory: &Path) -> bool {
    let Ok(mut entries) = fs::read_dir(directory) else {
        return false;
    };
    let has_only_files = entries.all(|entry| entry.is_ok_and(|entry| entry.path().is_file()));
    has_only_files && !last_cluster::is_in(directory)
}

/// Creates the stores and the certificates, and writes the cluster's settings into the mark.
fn fill(
    cluster: &Cluster,
    directory: &Path,
    mark: &str,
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
    let mark = directory.join(mark);
    // `clear` relies on this order.
    cluster.write(&mark)?;
    cluster.create_certificates(&mark)?;
    Ok(cluster)
}

/// Turns the mark into the cluster's file, durably, before any node runs.
fn finish(directory: &Path, mark: &str, file: &Path) -> Result<()> {
    let renamed = fs::rename(directory.join(mark), file);
    let synced = renamed.and_then(|()| File::open(directory)?.sync_all());
    synced.with_context(|| cannot_create(directory))
}
