//! The copy of the cluster's settings that a node keeps in its directory.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, Result};
use quorate_node::small_file::{self, PUBLIC};
use quorate_node::tls::Tls;

use super::Cluster;

const FILE_NAME: &str = "last-cluster.toml";

/// Updates the copies of the settings and of the revocation list, in a directory whose store this
/// node has opened.
pub(crate) fn keep(directory: &Path, cluster: &Cluster) -> Result<()> {
    cluster.credentials.iter().try_for_each(Tls::keep_revoked)?;
    let file = directory.join(FILE_NAME);
    let text = toml::to_string(cluster)?;
    let replaced = match fs::read_to_string(&file).is_ok_and(|kept| kept == text) {
        true => small_file::sync_name(&file),
        false => small_file::replace(&file, text.as_bytes(), PUBLIC),
    };
    replaced.with_context(|| format!("cannot write {}", file.display()))
}

/// The settings with which the node last ran. `None` if its release kept no copy.
pub(crate) fn read(directory: &Path) -> Result<Option<Cluster>> {
    let file = directory.join(FILE_NAME);
    let text = match fs::read_to_string(&file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        text => text.map_err(anyhow::Error::from),
    };
    let cluster = text.and_then(|text| Ok(toml::from_str::<Cluster>(&text)?));
    let mut cluster = cluster.with_context(|| format!("cannot read {}", file.display()))?;
    // `quorate cluster` keeps the original there.
    cluster.file = directory.join("../cluster.toml");
    Ok(Some(cluster))
}
