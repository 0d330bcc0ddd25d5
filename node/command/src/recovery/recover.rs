//! Makes a new cluster from a backup, or from the data directory of one stopped node.

use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use quorate_node::key_value::{Backup, MULTI_PAXOS};
use serde_json::json;

use super::{backup, lost_writes, stopped_node};
use crate::cluster::creation;
use crate::cluster::directory_lock::Claim;
use crate::config::{Cluster, DEFAULT_FILE, Protocol, saved_settings};
use crate::output::{Exit, note, quoted};

/// The flags of a cluster that replaces another.
#[derive(Debug, clap::Args)]
pub(crate) struct Replacement {
    #[command(flatten)]
    cluster: creation::Arguments,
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

    /// Refuses a cluster without TLS, unless the old one is known to have had none.
    fn check_tls(&self, earlier: Option<&Cluster>, own: &[Cluster]) -> Result<()> {
        if self.no_tls || self.cluster.tls || earlier.is_some_and(|it| it.tls.is_some()) {
            return Ok(());
        }
        let why = if own.is_empty() {
            "the old cluster's settings are unknown, and it may have used TLS"
        } else if own.iter().any(|settings| settings.tls.is_some()) {
            "the old cluster used TLS, but the new one would not"
        } else {
            return Ok(());
        };
        bail!("{why}: pass its file with --config FILE, or choose with --tls or --no-tls")
    }

    /// Creates the cluster, and reports how it is protected. Returns its name. `protocol` is that of
    /// the data, if it is known. `own` has the known settings of the data's cluster.
    fn create(
        &self,
        claim: Claim,
        backup: &Backup,
        protocol: Option<Protocol>,
        given: Option<Cluster>,
        own: &[Cluster],
    ) -> Result<String> {
        let mut earlier = given.or_else(|| own.first().cloned());
        self.check_tls(earlier.as_ref(), own)?;
        match &earlier {
            Some(earlier) if earlier.name != backup.cluster => note(format_args!(
                "warning: the data belongs to cluster {:?}, but --config describes {:?}",
                backup.cluster, earlier.name
            )),
            Some(_) => {}
            None => note(
                "warning: the old cluster's settings are unknown, so the new one has the default \
                 tuning: to keep the old tuning, pass --config FILE",
            ),
        }
        if self.no_tls
            && let Some(earlier) = &mut earlier
        {
            earlier.tls = None;
        }
        let cluster = creation::restore(&self.cluster, claim, backup, protocol, earlier.as_ref())?;
        if cluster.tls.is_none() {
            note("the new cluster has no TLS");
            return Ok(cluster.name);
        }
        let file = self.cluster.directory.join("cluster.toml");
        note(format_args!(
            "the new cluster has a new certificate authority in {}: issue each client a new \
             certificate with `quorate certificate client NAME --role ROLE --config {}`",
            cluster.tls_directory(&file).display(),
            quoted(&file)
        ));
        Ok(cluster.name)
    }
}

/// Makes a new cluster whose nodes hold a backup.
pub(crate) fn restore(arguments: &Replacement, from: &Path) -> Result<Exit> {
    let given = arguments.given_settings()?;
    backup::check_present(from)?;
    let claim = creation::claim(&arguments.cluster, from)?;
    let backup = backup::read(from)?;
    let found = [Ok(given.clone()), read_if_present(Path::new(DEFAULT_FILE))];
    let own = of_cluster(&backup.cluster, found);
    arguments.create(claim, &backup, None, given, &own)?;
    let (text, json) = backup::summary(&backup.header());
    arguments.cluster.format.print(text, json)?;
    note(format_args!(
        "start the new cluster with `quorate cluster --directory {}`",
        quoted(&arguments.cluster.directory)
    ));
    Ok(Exit::Done)
}

/// Creates the cluster. It gets a new name, so it refuses the old nodes and their clients.
pub(crate) fn recover(
    arguments: &Replacement,
    from: &Path,
    accepts_lost_writes: bool,
) -> Result<Exit> {
    let given = arguments.given_settings()?;
    stopped_node::check_present(from)?;
    let claim = creation::claim(&arguments.cluster, from)?;
    let mut survivor = stopped_node::read(from)?;
    let found = [
        Ok(given.clone()),
        saved_settings::read(from),
        read_if_present(&from.join("../cluster.toml")),
    ];
    let own = of_cluster(&survivor.backup.cluster, found);
    if !accepts_lost_writes {
        lost_writes::check_recovery(&survivor, from, own.first())?;
    }
    let protocol = (survivor.protocol == MULTI_PAXOS).then_some(Protocol::MultiPaxos);
    survivor.backup.cluster = arguments.create(claim, &survivor.backup, protocol, given, &own)?;
    let (text, mut json) = backup::summary(&survivor.backup.header());
    json["node"] = json!(survivor.node.0);
    json["term"] = json!(survivor.last.term);
    json["committed"] = json!(survivor.committed);
    arguments.cluster.format.print(text, json)?;
    note(format_args!(
        "stop all old nodes, start the new cluster with `quorate cluster --directory {}`, and give \
         clients its cluster.toml",
        quoted(&arguments.cluster.directory)
    ));
    Ok(Exit::Done)
}

fn read_if_present(file: &Path) -> Result<Option<Cluster>> {
    file.exists().then(|| Cluster::read(file)).transpose()
}

/// The settings that belong to the named cluster. An unusable file causes only a warning, because
/// it must not prevent the recovery of the data.
fn of_cluster(
    name: &str,
    found: impl IntoIterator<Item = Result<Option<Cluster>>>,
) -> Vec<Cluster> {
    let mut own = Vec::new();
    for settings in found {
        match settings {
            Ok(Some(settings)) if settings.name == name => own.push(settings),
            Ok(_) => {}
            Err(error) => note(format_args!("warning: {error:#}")),
        }
    }
    own
}
