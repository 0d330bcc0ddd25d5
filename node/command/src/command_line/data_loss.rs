//! What the loss of a node's data means for its cluster, and what the operator can do.

use std::path::Path;

use anyhow::{Error, anyhow};
use quorate_node::storage::{self, MARK_FILE_NAME, Store};

use super::config::{Cluster, Protocol};

/// Whether the cluster can still serve some requests after it has lost this many nodes.
pub(crate) fn serves_without(cluster: &Cluster, lost: usize) -> bool {
    let nodes = cluster.voters().len();
    let needed = match cluster.protocol {
        Protocol::Raft | Protocol::MultiPaxos | Protocol::Paxos | Protocol::Abd => nodes / 2 + 1,
        Protocol::Quorum => usize::from(
            cluster
                .objects
                .read_quorum
                .min(cluster.objects.write_quorum),
        ),
        Protocol::TwoPhaseCommit
        | Protocol::ThreePhaseCommit
        | Protocol::PrimaryBackup
        | Protocol::TConnected
        | Protocol::Causal
        | Protocol::Crdt => 1,
    };
    lost + needed <= nodes
}

/// Names the place of a store's error. If data is lost, also names the way out.
pub(crate) fn explain(error: &storage::Error, cluster: &Cluster, directory: &Path) -> Error {
    if !error.is_data_loss() {
        return anyhow!("{}: {error}", directory.display());
    }
    let mut text = format!("{}: {error}. ", directory.display());
    if matches!(error, storage::Error::Empty) {
        text += "If the node's data is elsewhere, name its directory with --directory. ";
        // Otherwise a file names the store that this node had.
        if cluster.disks.is_empty() && cluster.roster.is_none() {
            text += "If the cluster has never run, start each of its nodes with --new. ";
        }
    }
    if matches!(error, storage::Error::LostCommit) {
        text += &describe_gap(directory);
    }
    text += way_out(cluster);
    // Without peers, no vote or promise can be broken by the loss.
    if matches!(error, storage::Error::LostCommit) && cluster.members().len() == 1 {
        let mark = directory.join(MARK_FILE_NAME);
        text += &format!(
            " To accept the loss of all those writes, delete {}.",
            mark.display()
        );
    }
    anyhow!(text)
}

/// Says how far a store is behind its high-water mark.
pub(crate) fn describe_gap(directory: &Path) -> String {
    match Store::gap(directory) {
        Ok(Some(gap)) => format!("The store {gap}. "),
        Ok(None) | Err(_) => "The store may lack any number of acknowledged writes. ".to_owned(),
    }
}

fn way_out(cluster: &Cluster) -> &'static str {
    match (cluster.protocol, serves_without(cluster, 1)) {
        (Protocol::Raft, true) => {
            "If the data is lost, leave this node out. The other nodes keep serving while a \
             majority is up. To get a complete cluster again, run `quorate member replace` with \
             this node's id, or `quorate member remove` if it is still a learner."
        }
        (Protocol::Raft, false) if cluster.members().len() == 1 => {
            "If the data is lost, run `quorate restore` on the latest backup, or `quorate member \
             replace` if the cluster has gained a majority of other members."
        }
        (Protocol::MultiPaxos, false) if cluster.members().len() == 1 => {
            "If the data is lost, run `quorate restore --protocol multi-paxos` on the latest backup."
        }
        (Protocol::Raft | Protocol::MultiPaxos, false) => {
            "If the data is lost, the cluster has no majority. Run `quorate recover` on the \
             directory of another node, or `quorate restore` on the latest backup."
        }
        (Protocol::MultiPaxos, true) => {
            "If the data is lost, leave this node out. The other nodes keep serving while a \
             majority is up. To get a complete cluster again, run `quorate backup`, and then \
             `quorate restore --protocol multi-paxos`."
        }
        (_, true) => {
            "If the data is lost, leave this node out. The other nodes keep their data, but this protocol has no way to repair or replace a node."
        }
        (_, false) => {
            "If the data is lost, there is no way to repair this cluster: it needs this node, and this protocol has no backups."
        }
    }
}
