//! The copy of the cluster's settings that a node keeps in its directory.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, Result};
use quorate_node::tls::Tls;

use super::config::Cluster;

const FILE_NAME: &str = "last-cluster.toml";

/// Updates the copies of the settings and of the revocation list, in a directory whose store this
/// node has opened.
pub(crate) fn keep(directory: &Path, cluster: &Cluster) -> Result<()> {
    cluster.credentials.iter().try_for_each(Tls::keep_revoked)?;
    let file = directory.join(FILE_NAME);
    if fs::read_to_string(&file).ok() == Some(toml::to_string(cluster)?) {
        return Ok(());
    }
    let unfinished = file.with_extension("toml.unfinished");
    cluster.write(&unfinished)?;
    let replaced = fs::rename(unfinished, &file).and_then(|()| File::open(directory)?.sync_all());
    replaced.with_context(|| format!("cannot write {}", file.display()))
}

/// The settings with which the node last ran. `None` if its release kept no copy.
pub(crate) fn read(directory: &Path) -> Result<Option<Cluster>> {
    let file = directory.join(FILE_NAME);
    let text = match fs::read_to_string(&file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        text => text.map_err(anyhow::Error::from),
    };
    let cluster = text.and_then(|text| Ok(Some(toml::from_str(&text)?)));
    cluster.with_context(|| format!("cannot read {}", file.display()))
}
