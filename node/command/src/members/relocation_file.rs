//! The file in which a node keeps new addresses until the cluster has committed them.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use quorate::roster::Relocation;
use quorate_node::small_file::{self, PUBLIC};
use quorate_node::transport::Peers;
use serde::{Deserialize, Serialize};
use tokio::task::spawn_blocking;

const FILE_NAME: &str = "relocation.json";
const VERSION: u32 = 1;

#[derive(Deserialize, Serialize)]
struct Contents {
    version: u32,
    relocation: Relocation,
    /// The version of a roster that has the new addresses, once the node has seen one. A later move
    /// back to an old address must not make the relocation pending again.
    completed_at: Option<u64>,
}

/// Writes the file atomically and durably.
pub(crate) fn write(
    directory: &Path,
    relocation: Relocation,
    completed_at: Option<u64>,
) -> Result<()> {
    let file = directory.join(FILE_NAME);
    let contents = Contents {
        version: VERSION,
        relocation,
        completed_at,
    };
    let written = small_file::replace(&file, &serde_json::to_vec_pretty(&contents)?, PUBLIC);
    written.with_context(|| format!("cannot write {}", file.display()))
}

/// The relocation of a node that has stored a roster of this version. Deletes a completed one.
pub(crate) fn read(directory: &Path, stored: u64) -> Result<Option<Relocation>> {
    let file = directory.join(FILE_NAME);
    let read = || -> Result<Option<Relocation>> {
        let contents: Contents = match fs::read(&file) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            bytes => serde_json::from_slice(&bytes?)?,
        };
        ensure!(
            contents.version == VERSION,
            "a later release has written it"
        );
        if contents
            .completed_at
            .is_some_and(|version| version <= stored)
        {
            fs::remove_file(&file)?;
            return Ok(None);
        }
        Ok(Some(contents.relocation))
    };
    read().with_context(|| {
        format!(
            "cannot read {}: run `quorate member relocate` again",
            file.display()
        )
    })
}

/// Records when a running node's relocation, if it has one, is complete.
pub(crate) async fn note_completion(
    relocation: Option<Relocation>,
    peers: Peers,
    directory: PathBuf,
) {
    let Some(relocation) = relocation else {
        return;
    };
    let version = peers.until_relocated().await;
    tracing::info!(version, "the new addresses are committed");
    let written = spawn_blocking(move || write(&directory, relocation, Some(version))).await;
    if let Ok(Err(error)) = written {
        let error = format!("{error:#}");
        tracing::error!(error, "delete the file before this node is started again");
    }
}
