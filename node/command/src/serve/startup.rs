//! The start of a node: the files beside its store, and the errors for its operator.

use std::path::Path;

use anyhow::{Error, Result, anyhow};
use quorate::protocol::ProcessId;
use quorate_node::key_value::{Located, StartError, Startup};
use quorate_node::storage::{self, Store};
use quorate_node::transport::{Address, Listener, listen};

use crate::config::{Cluster, saved_settings};
use crate::members::relocation_file;
use crate::members::roster_file::{RosterFile, check_nodes};
use crate::recovery::data_loss;
use crate::store;

/// A node that is being started.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Start<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) me: ProcessId,
    pub(crate) directory: &'a Path,
    pub(crate) roster_file: &'a RosterFile,
}

impl<'a> Start<'a> {
    /// Refuses to create a node of Raft that the roster file knows already.
    pub(crate) fn check_new(self) -> Result<()> {
        self.startup()
            .check_new()
            .map_err(|error| self.explain(error))
    }

    /// Opens the store of a node of Raft. With `may_join`, an added node creates it.
    pub(crate) async fn open(self, may_join: bool) -> Result<Located> {
        let (startup, explain) = (self.startup(), |error| self.explain(error));
        let (store, roster) = startup.open(may_join).await.map_err(explain)?;
        let relocation = relocation_file::read(self.directory, roster.version)?;
        let member = startup.locate(store, roster, relocation).map_err(explain)?;
        let newest = member.newest_roster();
        if let Some(last) = saved_settings::read(self.directory)?.filter(|_| newest.version > 0) {
            check_nodes(
                &self.cluster.nodes,
                &last.nodes.into_iter().collect(),
                newest,
            )?;
        }
        Ok(member)
    }

    pub(crate) async fn bind(self, address: &Address) -> Result<(Listener, Address)> {
        match listen(address, self.cluster.allows_remote_nodes()).await {
            Ok(listener) => Ok((listener, address.clone())),
            Err(error) => Err(self.explain(StartError::Listen(address.clone(), error))),
        }
    }

    pub(crate) async fn bind_member(self, member: &mut Located) -> Result<(Listener, Address)> {
        match self.startup().listen(member).await {
            Ok(listener) => Ok((listener, member.address().clone())),
            Err(error) => Err(anyhow!(
                "{}. If the node was moved, copy a current {} to this machine",
                self.explain(error),
                self.roster_file.path().display()
            )),
        }
    }

    fn startup(self) -> Startup<'a> {
        let cluster = self.cluster;
        let mut startup = Startup::new(&cluster.name, &cluster.nodes, self.me, self.directory);
        startup.disks = cluster.disks();
        startup.roster = cluster.roster.as_ref();
        startup.fixed = cluster.fixed_settings();
        startup.room = cluster.room_bytes;
        startup.tls = cluster.credentials.clone();
        startup.allows_remote = cluster.allows_remote_nodes();
        startup
    }

    fn explain(self, error: StartError) -> Error {
        let id = self.me.0;
        match error {
            StartError::Store(error) => data_loss::explain(&error, self.cluster, self.directory),
            StartError::Create(error) => anyhow!("{}: {error}", self.directory.display()),
            StartError::Removed(_, ref roster) => {
                // `quorate cluster` then stops starting this node. The removal is the error to report.
                let _ = self.roster_file.update(roster);
                error.into()
            }
            StartError::OtherDisk => anyhow!(
                "according to {}, node {id} has run on another store: start it on its original \
                 directory, without --new. If that is lost, run `quorate member replace {id}`. \
                 Delete the file only if that whole cluster is gone",
                self.roster_file.path().display()
            ),
            StartError::NotJoined => anyhow!(
                "there is no node {id}: the cluster file has nodes 0 to {}, and the directory has \
                 no member's data. Check --node and --directory, or start a node that `quorate \
                 member` has added with --join",
                self.cluster.nodes.len() - 1
            ),
            // The exit status depends on the `CallError`.
            StartError::Unreachable(error) => Error::from(error).context(
                "cannot reach the cluster: if its first nodes were replaced, copy \
                 cluster.members.json too",
            ),
            StartError::Join(error) => error.into(),
            StartError::Listen(..) => anyhow!("node {id} {error}"),
            error => error.into(),
        }
    }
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
