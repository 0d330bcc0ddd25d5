//! Makes a new cluster from a backup, or from the data directory of one stopped node.

use std::path::{Path, PathBuf};

use anyhow::Result;
use quorate_node::key_value::{Backup, MULTI_PAXOS};
use serde_json::json;

use super::config::{Cluster, Protocol};
use super::output::{Exit, note};
use super::{backup, cluster, last_cluster, survivor};

/// The flags of a cluster that replaces another.
#[derive(Debug, clap::Args)]
pub(crate) struct Replacement {
    #[command(flatten)]
    cluster: cluster::Arguments,
    /// Take the TLS and tuning settings from this cluster file.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Create a cluster without TLS, even if the old one used it.
    #[arg(long, conflicts_with = "tls")]
    no_tls: bool,
}

impl Replacement {
    /// The settings in the file that `--config` names.
    fn given_settings(&self) -> Result<Option<Cluster>> {
        self.config.as_deref().map(Cluster::read).transpose()
    }

    /// Creates the cluster, and reports how it is protected. Returns its name. `protocol` is that of
    /// the data, if it is known.
    fn create(
        &self,
        backup: &Backup,
        protocol: Option<Protocol>,
        mut earlier: Option<Cluster>,
    ) -> Result<String> {
        if self.no_tls
            && let Some(earlier) = &mut earlier
        {
            earlier.tls = None;
        }
        let cluster = cluster::restore(&self.cluster, backup, protocol, earlier.as_ref())?;
        if cluster.tls.is_none() {
            note(
                "the new cluster has no TLS. For TLS, create it again with --tls, or with the \
                 --config FILE of a cluster that has TLS",
            );
            return Ok(cluster.name);
        }
        let directory = cluster.tls_directory(&self.cluster.directory.join("cluster.toml"));
        note(format_args!(
            "the new cluster has a new certificate authority in {}: issue each client a new \
             certificate with `quorate certificate client`",
            directory.display()
        ));
        if !cluster.requires_tls() {
            note("warning: like the old cluster, it accepts plain text: set mode = \"require\"");
        }
        Ok(cluster.name)
    }
}

/// Makes a new cluster whose nodes hold a backup.
pub(crate) fn restore(arguments: &Replacement, from: &Path) -> Result<Exit> {
    let earlier = arguments.given_settings()?;
    let backup = backup::read(from)?;
    arguments.create(&backup, None, earlier)?;
    backup::print(arguments.cluster.format, &backup)?;
    note(format_args!(
        "start the new cluster with `quorate cluster --directory {}`",
        arguments.cluster.directory.display()
    ));
    Ok(Exit::Done)
}

/// Creates the cluster. It gets a new name, so it refuses the old nodes and their clients.
pub(crate) fn recover(arguments: &Replacement, from: &Path) -> Result<Exit> {
    let given = arguments.given_settings()?;
    let mut survivor = survivor::read(from)?;
    let name = &survivor.backup.cluster;
    let earlier = given.or_else(|| find_settings(from, name));
    match &earlier {
        Some(earlier) if earlier.name != *name => note(format_args!(
            "warning: the data belongs to cluster {name:?}, but --config describes {:?}",
            earlier.name
        )),
        Some(_) => {}
        None if arguments.cluster.tls || arguments.no_tls => note(
            "warning: the old cluster's settings are unknown, so the new one has the default \
             tuning: to keep the old tuning, pass --config FILE",
        ),
        None => note(
            "warning: the old cluster's settings are unknown, and it may have used TLS or other \
             tuning: pass its file with --config FILE, or choose with --tls or --no-tls",
        ),
    }
    let protocol = (survivor.protocol == MULTI_PAXOS).then_some(Protocol::MultiPaxos);
    survivor.backup.cluster = arguments.create(&survivor.backup, protocol, earlier)?;
    let (text, mut json) = backup::summary(&survivor.backup);
    json["node"] = json!(survivor.node.0);
    json["term"] = json!(survivor.last.term);
    json["committed"] = json!(survivor.committed);
    arguments.cluster.format.print(text, json)?;
    note(format_args!(
        "stop all old nodes, start the new cluster with `quorate cluster --directory {}`, and give \
         clients its cluster.toml",
        arguments.cluster.directory.display()
    ));
    Ok(Exit::Done)
}

/// The settings of the named cluster: the node's own copy, or else the file beside its directory.
/// An unusable file causes only a warning, because it must not prevent the recovery of the data.
fn find_settings(directory: &Path, name: &str) -> Option<Cluster> {
    let usable = |read: Result<Option<Cluster>>| {
        let read = read.inspect_err(|error| note(format_args!("warning: {error:#}")));
        read.ok().flatten().filter(|cluster| cluster.name == name)
    };
    usable(last_cluster::read(directory)).or_else(|| {
        let file = directory.join("../cluster.toml");
        usable(file.exists().then(|| Cluster::read(&file)).transpose())
    })
}
