//! The start of a node that was added to a running Raft cluster.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Error, Result, anyhow, bail};
use quorate::protocol::ProcessId;
use quorate_node::key_value::{Change, PROTOCOL};
use quorate_node::storage::{self, Store};
use quorate_node::transport::Roster;

use super::config::Cluster;
use super::{data_loss, store};

/// How long a joining node waits for a leader.
const PATIENCE: Duration = Duration::from_secs(60);

/// A node whose store the cluster has accepted.
#[derive(Debug)]
pub(crate) struct Joined {
    pub(crate) store: Store,
    pub(crate) roster: Roster,
}

/// The error of a node that is started after its removal.
pub(crate) fn removed(node: ProcessId) -> Error {
    anyhow!(
        "node {} was removed from the cluster, and ids are never reused: delete its directory, and \
         run `quorate member add` to use this machine again",
        node.0
    )
}

/// Opens the store of a node that the cluster file does not list. With `may_join`, a node that has
/// never run creates its store, and registers that with the leader.
pub(crate) async fn open(
    cluster: &Cluster,
    me: ProcessId,
    directory: &Path,
    may_join: bool,
) -> Result<Joined> {
    let explain = |error: storage::Error| data_loss::explain(&error, cluster, directory);
    let has_joined = |roster: &Roster| roster.members.get(&me).is_some_and(|it| it.disk.is_some());
    let mut store = match Store::open(directory, &store::identity(cluster, PROTOCOL, me)) {
        Ok((store, _)) => Some(store),
        Err(storage::Error::Empty | storage::Error::Unfinished)
            if !cluster.roster.as_ref().is_some_and(has_joined) =>
        {
            None
        }
        Err(error) => return Err(explain(error)),
    };
    let stored = store.as_ref().map(Roster::stored).transpose();
    if let Some(roster) = stored.map_err(explain)?.flatten()
        && let Some(store) = store.take()
    {
        (store.check_settings(&cluster.fixed_settings())).map_err(explain)?;
        return Ok(Joined { store, roster });
    }
    if !may_join {
        bail!(
            "there is no node {}: the cluster file has nodes 0 to {}, and the directory has no \
             member's data. Check --node and --directory, or start a node that `quorate member` \
             has added with --join",
            me.0,
            cluster.nodes.len() - 1
        );
    }
    let client = cluster.key_client(PATIENCE);
    tracing::info!(node = me.0, "asking the leader to join");
    let overview = client.overview().await.context(
        "cannot reach the cluster: if its first nodes were replaced, copy cluster.members.json too",
    );
    let mut roster = overview?.roster;
    check(&roster, cluster, me)?;
    let store = match store {
        Some(store) => store,
        None if has_joined(&roster) => return Err(explain(storage::Error::Empty)),
        None => store::create(cluster, PROTOCOL, me, directory)?,
    };
    let disk = store.incarnation()?;
    client.change(Change::Join { node: me, disk }).await?;
    // A deposed leader may still respond with an older roster.
    while !has_joined(&roster) {
        roster = client.overview().await?.roster;
    }
    tracing::info!(node = me.0, "joined the cluster");
    Ok(Joined { store, roster })
}

fn check(roster: &Roster, cluster: &Cluster, me: ProcessId) -> Result<()> {
    if roster.is_removed(me) {
        return Err(removed(me));
    }
    if roster.member(me).is_none() {
        bail!(
            "node {} is not a member: run `quorate member add` or `quorate member replace` first, \
             and use the id that it prints",
            me.0
        );
    }
    if roster.first.len() != cluster.nodes.len() {
        bail!(
            "the cluster was created with {} nodes, but the cluster file has {}: use the same \
             file on all nodes, without entries for added ones",
            roster.first.len(),
            cluster.nodes.len()
        );
    }
    Ok(())
}
