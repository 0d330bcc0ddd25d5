//! Creates and opens the stores of a deployment's nodes.

use std::path::{Path, PathBuf};

use quorate::protocol::ProcessId;

use super::{Error, PROTOCOL};
use crate::storage::{self, Disks, Identity, Store, is_lost_and_found};

/// Creates a store for each node. Every store records the unique ids (incarnations) of all stores.
pub(super) fn create(
    cluster: &str,
    nodes: impl Iterator<Item = ProcessId>,
    root: &Path,
) -> Result<(), Error> {
    // If the directory exists but cannot be read, creating the first store reports the cause.
    let mut entries = root.read_dir().into_iter().flatten().flatten();
    if entries.any(|entry| !is_lost_and_found(&entry)) {
        return Err(Error::NotEmpty(root.to_owned()));
    }
    let (mut stores, mut disks) = (Vec::new(), Disks::new());
    for node in nodes {
        let directory = directory_of(root, node);
        let store = Store::create(&directory, &identity(cluster, node), 0);
        let store = store.map_err(failure(&directory))?;
        disks.insert(node, store.incarnation().map_err(failure(&directory))?);
        stores.push((node, directory, store));
    }
    for (node, directory, store) in stores {
        let kept = store.keep_disks(node, &disks).and_then(|()| store.close());
        kept.map_err(failure(&directory))?;
    }
    Ok(())
}

/// Opens a node's store, and checks that it belongs to a cluster of size `nodes`. Also returns the
/// unique id (incarnation) of every node's store.
pub(super) fn open(
    cluster: &str,
    node: ProcessId,
    nodes: usize,
    root: &Path,
) -> Result<(Store, Disks), Error> {
    let directory = directory_of(root, node);
    let opened = Store::open(&directory, &identity(cluster, node));
    let (store, _) = opened.map_err(failure(&directory))?;
    match store.disks().map_err(failure(&directory))? {
        Some(disks) if disks.len() == nodes => Ok((store, disks)),
        Some(disks) => Err(failure(&directory)(storage::Error::OtherSetting {
            setting: "nodes".to_owned(),
            kept: disks.len().to_string(),
            given: nodes.to_string(),
        })),
        None => Err(Error::NoStore(directory)),
    }
}

pub(super) fn directory_of(root: &Path, node: ProcessId) -> PathBuf {
    root.join(format!("node-{}", node.0))
}

fn identity(cluster: &str, node: ProcessId) -> Identity {
    Identity {
        cluster: cluster.to_owned(),
        node: node.0.into(),
        protocol: PROTOCOL.to_owned(),
    }
}

pub(super) fn failure(directory: &Path) -> impl FnOnce(storage::Error) -> Error {
    let directory = directory.to_owned();
    |error| match error {
        storage::Error::Empty | storage::Error::Unfinished => Error::NoStore(directory),
        error => Error::Store {
            directory,
            error: Box::new(error),
        },
    }
}
