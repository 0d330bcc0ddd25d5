//! The copy of the cluster's settings that a node keeps in its directory.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, Result};

use super::config::Cluster;

const FILE_NAME: &str = "last-cluster.toml";

/// Replaces the copy atomically, unless it is up to date.
pub(crate) fn keep(directory: &Path, cluster: &Cluster) -> Result<()> {
    let file = directory.join(FILE_NAME);
    if fs::read_to_string(&file).ok() == Some(toml::to_string(cluster)?) {
        return Ok(());
    }
    let unfinished = file.with_extension("toml.unfinished");
    cluster.write(&unfinished)?;
    fs::rename(unfinished, &file).with_context(|| format!("cannot write {}", file.display()))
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
