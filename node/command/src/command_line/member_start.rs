//! The start of a node: it opens its store, checks that the store is its own, and finds its address.

use std::fmt::Display;
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Error, Result, anyhow, bail};
use quorate::protocol::ProcessId;
use quorate::roster::{Incarnation, Peering, Relocation, Rules, Standard};
use quorate_node::key_value::PROTOCOL;
use quorate_node::storage::{self, Store};
use quorate_node::transport::{self, Address, Roster};
use tokio::net::TcpListener;

use super::config::Cluster;
use super::join::{self, Joined};
use super::roster_file::{RosterFile, check_nodes};
use super::{data_loss, last_cluster, relocation, store};

/// The file whose existence says that a peer has contradicted the node. It has the reason as text.
const CONTRADICTED: &str = "contradicted";
/// How long a node that cannot listen asks its peers whether it has been moved.
const PATIENCE: Duration = Duration::from_secs(3);

/// A node that is being started.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Start<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) me: ProcessId,
    pub(crate) directory: &'a Path,
    pub(crate) roster_file: &'a RosterFile,
}

/// A node of Raft whose store is open.
#[derive(Debug)]
pub(crate) struct Member {
    pub(crate) store: Store,
    /// The roster of a node that the cluster file does not list.
    pub(crate) joined: Option<Roster>,
    pub(crate) relocation: Option<Relocation>,
    /// The version of the roster that has the node's address.
    pub(crate) version: u64,
    address: Address,
    /// The roster in effect.
    roster: Arc<Roster>,
}

impl Start<'_> {
    /// Refuses to create a node of Raft that the roster file knows already.
    pub(crate) fn check_new(self) -> Result<()> {
        self.check_not_contradicted()?;
        self.check_disk(None)
    }

    /// Opens the store of a node of Raft. With `may_join`, an added node creates it.
    pub(crate) async fn open(self, may_join: bool) -> Result<Member> {
        let Self {
            cluster,
            me,
            directory,
            ..
        } = self;
        let in_file = cluster.roster.as_ref();
        self.check_not_contradicted()?;
        if in_file.is_some_and(|roster| roster.is_removed(me)) {
            return Err(join::removed(me));
        }
        let listed = Roster::new(&cluster.nodes, &cluster.disks());
        let (store, roster) = match listed.first.contains(me) {
            true => {
                let store = open_store(cluster, PROTOCOL, me, directory, false)?;
                let stored = Roster::stored(&store);
                let stored = stored.map_err(|it| data_loss::explain(&it, cluster, directory))?;
                (store, stored.unwrap_or_else(|| listed.clone()))
            }
            false => {
                let Joined { store, roster } = join::open(cluster, me, directory, may_join).await?;
                (store, roster)
            }
        };
        let disk = store.incarnation()?;
        self.check_disk(Some(&disk))?;
        if roster.is_removed(me) {
            // `quorate cluster` then stops starting this node. The removal is the error to report.
            let _ = self.roster_file.update(&roster);
            return Err(join::removed(me));
        }
        let relocation = relocation::read(directory, roster.version)?;
        let peering = Peering::new(me, disk, Arc::new(roster.clone()), relocation.clone());
        let newest = in_file.filter(|it| it.version > roster.version);
        let newest = newest.unwrap_or(peering.roster());
        if let Some(last) = last_cluster::read(directory)?.filter(|_| newest.version > 0) {
            check_nodes(&cluster.nodes, &last.nodes.into_iter().collect(), newest)?;
        }
        let address = peering.address_at_start(&Standard, in_file.unwrap_or(&listed));
        Ok(Member {
            store,
            version: newest.version,
            address: address.ok_or_else(|| join::removed(me))?.clone(),
            roster: Arc::clone(peering.roster()),
            joined: (!listed.first.contains(me)).then_some(roster),
            relocation,
        })
    }

    pub(crate) async fn bind(self, address: &Address) -> Result<(TcpListener, Address)> {
        let bound = transport::bind(address, self.cluster.allows_remote_nodes()).await;
        let what = || format!("node {} cannot listen on {address}", self.me.0);
        Ok((bound.with_context(what)?, address.clone()))
    }

    /// Listens on the member's address. If that fails, the node may have been moved while it was
    /// down, and asks the leader.
    pub(crate) async fn bind_member(self, member: &mut Member) -> Result<(TcpListener, Address)> {
        let bound = self.bind(&member.address).await;
        if bound.is_ok() || member.roster.current().count() == 1 {
            return bound;
        }
        let client = self
            .cluster
            .key_client(PATIENCE)
            .with_roster(&member.roster);
        let roster = client.overview().await.map(|overview| overview.roster);
        let roster = roster.ok().filter(|roster| roster.version > member.version);
        match roster
            .as_ref()
            .and_then(|it| Some((it.version, it.address(self.me)?)))
        {
            Some((version, address)) => {
                member.version = version;
                self.bind(address).await
            }
            None => bound,
        }
    }

    fn check_disk(self, disk: Option<&Incarnation>) -> Result<()> {
        let in_file = self.cluster.roster.as_ref().and_then(|it| it.disk(self.me));
        if Standard.starts(in_file, disk) {
            return Ok(());
        }
        bail!(
            "according to {}, node {id} has run on another store: start it on its original \
             directory, without --new. If that is lost, run `quorate member replace {id}`. Delete \
             the file only if that whole cluster is gone",
            self.roster_file.path().display(),
            id = self.me.0
        )
    }

    fn check_not_contradicted(self) -> Result<()> {
        match fs::read(self.directory.join(CONTRADICTED)) {
            Ok(why) => Err(contradiction(
                String::from_utf8_lossy(&why).trim(),
                self.me,
                self.directory,
            )),
            Err(_) => Ok(()),
        }
    }
}

/// Keeps a node that a peer has contradicted from starting again, and returns its error.
pub(crate) fn on_contradiction(why: &impl Display, me: ProcessId, directory: &Path) -> Error {
    if let Err(error) = fs::write(directory.join(CONTRADICTED), format!("{why}\n")) {
        tracing::error!(%error, "cannot record that this node must not start again");
    }
    contradiction(why, me, directory)
}

fn contradiction(why: impl Display, me: ProcessId, directory: &Path) -> Error {
    anyhow!(
        "{why}. If this node was started on an empty directory, run `quorate member replace {}` \
         in that cluster; `quorate backup --from` reads what was written here. If the other node is \
         the stray one, stop it, and delete {}",
        me.0,
        directory.join(CONTRADICTED).display()
    )
}

/// Opens the store of a node that the cluster file lists, and compares its settings with the file.
pub(crate) fn open_store(
    cluster: &Cluster,
    handshake: &str,
    me: ProcessId,
    directory: &Path,
    accepts_settings: bool,
) -> Result<Store> {
    let explain = |error: storage::Error| data_loss::explain(&error, cluster, directory);
    let opened = Store::open(directory, &store::identity(cluster, handshake, me));
    let (store, recovery) = opened.map_err(explain)?;
    if accepts_settings {
        let mut accepted = cluster.fixed_settings();
        accepted.remove("nodes");
        store.replace_settings(&accepted).map_err(explain)?;
    }
    (store.check_settings(&cluster.fixed_settings())).map_err(explain)?;
    let (records, was_interrupted) = (recovery.records, recovery.was_interrupted);
    tracing::info!(records, was_interrupted, "opened the store");
    Ok(store)
}
