//! Creates and inspects the stores of nodes.

use std::path::Path;

use anyhow::{Context, Result};
use quorate::protocol::ProcessId;
use quorate_node::storage::{Contradiction, Identity, Store};

use crate::config::Cluster;

/// The store of a new node.
pub(crate) fn create(
    cluster: &Cluster,
    handshake: &str,
    node: ProcessId,
    directory: &Path,
) -> Result<Store> {
    let identity = identity(cluster, handshake, node);
    let created = Store::create(directory, &identity, cluster.room_bytes);
    created.with_context(|| format!("{}", directory.display()))
}

/// The state of a node's data.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Data {
    /// The store is missing, damaged or replaced.
    Lost,
    /// The node must not run on its store, although that is intact.
    Contradicted,
    /// The node has not learned its peers' disks, so it waits until all of them are up.
    NotIntroduced,
    /// The store is usable, or fails for a reason that the node itself reports.
    Other,
}

/// Reads the store of a node that is down, without changing it.
pub(crate) fn inspect(cluster: &Cluster, node: u16, directory: &Path) -> Data {
    if Contradiction::recorded_in(directory).is_some() {
        return Data::Contradicted;
    }
    let identity = identity(cluster, cluster.service().handshake(), ProcessId(node));
    let inspected = Store::open_read_only(directory, &identity).and_then(|(store, _)| {
        Ok(match cluster.disks.get(usize::from(node)) {
            Some(named) if *named != store.incarnation()? => Data::Lost,
            None if store.disks()?.is_none() => Data::NotIntroduced,
            Some(_) | None => Data::Other,
        })
    });
    inspected.unwrap_or_else(|error| match error.is_data_loss() {
        true => Data::Lost,
        false => Data::Other,
    })
}

pub(crate) fn identity(cluster: &Cluster, handshake: &str, node: ProcessId) -> Identity {
    Identity {
        cluster: cluster.name.clone(),
        node: u64::from(node.0),
        protocol: handshake.to_owned(),
    }
}
