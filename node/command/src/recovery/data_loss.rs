//! What the loss of a node's data means for its cluster, and what the operator can do.

use std::path::Path;

use anyhow::{Error, anyhow};
use quorate_node::storage::{self, CONTRADICTED_FILE_NAME, Contradiction, MARK_FILE_NAME, Store};

use crate::config::{Cluster, Protocol};
use crate::output::quoted;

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
    if let storage::Error::Contradicted(cause) = error {
        let advice = after_contradiction(cause, cluster, directory);
        return anyhow!("{}: {cause}. {advice}", directory.display());
    }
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

fn after_contradiction(cause: &Contradiction, cluster: &Cluster, directory: &Path) -> String {
    let from = quoted(directory);
    match cause {
        Contradiction::OtherStore(_) => format!(
            "If this node was started on an empty directory, run `quorate member replace` with its \
             id in that cluster; `quorate backup --from {from} --to FILE` reads what was written \
             here. If the other node is the stray one, stop it, and delete {}",
            directory.join(CONTRADICTED_FILE_NAME).display()
        ),
        Contradiction::OlderCopy(_) => format!(
            "If the node's latest directory still exists, start the node on that. {}",
            way_out(cluster)
        ),
        _ => {
            let without = match cluster.protocol {
                Protocol::Raft => "run `quorate member replace` with this node's id",
                _ => "leave this node out",
            };
            format!(
                "Save its data with `quorate backup --from {from} --to FILE`. The other nodes may \
                 have acknowledged different writes. If they still have a majority, {without} to \
                 continue with theirs. Otherwise, or to continue with this node's writes, stop all \
                 nodes, and run `quorate recover --from {from} --directory NEW`."
            )
        }
    }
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
