//! Reads the data directory of a stopped node, for a backup or a recovery.

use std::path::Path;

use anyhow::{Error, Result, anyhow, bail};
use quorate_node::key_value::{MULTI_PAXOS, Survivor};
use quorate_node::storage::{self, FILE_NAME, LOG_FILE_NAME, MARK_FILE_NAME};

use super::data_loss::describe_gap;
use crate::output::note;

/// Fails if a directory has no file of a store.
pub(crate) fn check_present(directory: &Path) -> Result<()> {
    let is_missing = |name: &&str| matches!(directory.join(name).try_exists(), Ok(false));
    if [FILE_NAME, LOG_FILE_NAME].iter().all(is_missing) {
        return Err(cannot_read(directory, &storage::Error::Empty));
    }
    Ok(())
}

fn cannot_read(directory: &Path, error: &storage::Error) -> Error {
    let cause = explain(error, directory);
    anyhow!("cannot read {}: {cause}", directory.display())
}

/// Reads a stopped node's directory, and says which writes may be missing from it.
pub(crate) fn read(directory: &Path) -> Result<Survivor> {
    let survivor = Survivor::read(directory).map_err(|error| cannot_read(directory, &error))?;
    let (node, last) = (survivor.node.0, survivor.last);
    if last.index == 0 {
        bail!("node {node} never received any data: use the directory of another node");
    }
    let (epoch, choice) = match survivor.protocol {
        MULTI_PAXOS => (
            "ballot",
            "prefer the one with the highest ballot, unless its log is much shorter: no log need \
             have all acknowledged writes",
        ),
        _ => (
            "term",
            "use the one with the highest term, and then the highest index",
        ),
    };
    let others = if survivor.is_only_copy {
        "The cluster has contradicted this log, so other nodes may have acknowledged different \
         writes, which only a backup of their data keeps"
            .to_owned()
    } else {
        format!("If other nodes survive, {choice}")
    };
    note(format_args!(
        "node {node}'s log ends at index {} of {epoch} {}. Later writes are missing, even if the \
         cluster acknowledged them. {others}.",
        last.index, last.term
    ));
    if survivor.committed < last.index {
        note(format_args!(
            "all entries are kept, although those after index {} may include writes that were \
             never acknowledged, or that a later leader replaced",
            survivor.committed
        ));
    }
    Ok(survivor)
}

/// The store's own texts advise an operator who starts a node, which does not apply here.
pub(crate) fn explain(error: &storage::Error, directory: &Path) -> String {
    match error {
        storage::Error::Empty | storage::Error::Unfinished => {
            "it has no node's data: name a node's own directory, such as quorate-data/node-0".into()
        }
        storage::Error::InUse => "the node is running: stop it first".into(),
        storage::Error::Foreign { found, .. } => {
            format!(
                "it belongs to a {:?} cluster, not to Raft or Multi-Paxos",
                found.protocol
            )
        }
        storage::Error::LostCommit => format!(
            "{error}. {}To read it without them, delete {}",
            describe_gap(directory),
            directory.join(MARK_FILE_NAME).display()
        ),
        storage::Error::Disk(error) => error.to_string(),
        error => error.to_string(),
    }
}
