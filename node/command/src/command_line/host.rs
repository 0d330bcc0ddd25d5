//! A node's process, on its disk and its network.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, LineWriter};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::thread;

use anyhow::{Context, Error, Result};
use quorate::protocol::{ProcessId, Protocol};
use quorate_node::runtime::{self, Node, NodeSettings, Readiness, Service, Trace};
use quorate_node::storage::{self, DiskSpace, Disks, Store};
use quorate_node::transport::{Address, Hello, Peers, Roster, Speaker, TransportSettings};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

use super::config::Cluster;
use super::{data_loss, last_cluster, store};
use super::join::{self, Joined};
use super::roster_file::RosterFile;

/// The place of a node: its flags, its cluster, and its socket.
pub(crate) struct Host<'a> {
    pub(crate) me: ProcessId,
    pub(crate) cluster: &'a Cluster,
    /// The name of the protocol in the nodes' handshake.
    pub(crate) handshake: &'static str,
    pub(crate) listener: TcpListener,
    /// The address of the listener.
    pub(crate) address: Address,
    /// Whether the listener stays there when the node's address changes.
    pub(crate) has_fixed_listener: bool,
    pub(crate) transport: TransportSettings,
    pub(crate) roster_file: RosterFile,
    /// The open store of a node that the cluster file does not list.
    pub(crate) joined: Option<Joined>,
    pub(crate) directory: &'a Path,
    /// Whether the node has never run before.
    pub(crate) is_new: bool,
    /// The file that each step is written to.
    pub(crate) trace: Option<&'a Path>,
    pub(crate) stops_at_end_of_input: bool,
    pub(crate) readiness: Readiness,
}

impl Host<'_> {
    /// Watches the free space of the node's disk.
    pub(crate) fn disk(&self) -> DiskSpace {
        DiskSpace::watch(self.directory, self.cluster.disk_reserve_bytes)
    }

    /// Runs a process with its service, on the node's open store, until the node is told to stop.
    pub(crate) async fn run<P, S>(
        self,
        store: Store,
        protocol: P,
        service: S,
        settings: NodeSettings,
    ) -> Result<()>
    where
        P: Protocol,
        S: Service<P>,
    {
        let disks = self.disks(&store).await?;
        (self.serve(store, disks, None, protocol, service, settings)).await
    }

    /// Opens the store of a node whose cluster can change its members. Also returns its peers.
    pub(crate) async fn open_member(&mut self) -> Result<(Store, Peers)> {
        let (store, roster) = match self.joined.take() {
            Some(Joined { store, roster }) => (store, roster),
            None => {
                let store = self.open()?;
                let disks = self.disks(&store).await?;
                let stored = Roster::stored(&store).map_err(|error| self.explain(&error))?;
                let first = || Roster::new(&self.cluster.nodes, &disks);
                (store, stored.unwrap_or_else(first))
            }
        };
        if roster.is_removed(self.me) {
            // `quorate cluster` then stops starting this node. The removal is the error to report.
            let _ = self.roster_file.update(&roster);
            return Err(join::removed(self.me));
        }
        self.roster_file.remove_unless_of(&roster.first_disks());
        let peers = Peers::new(self.me, store.incarnation()?, roster);
        let peers = peers.with_remote(self.cluster.allows_remote_nodes());
        Ok(match self.has_fixed_listener {
            true => (store, peers),
            false => (store, peers.with_listener_at(self.address.clone())),
        })
    }

    /// Like [`Host::run`], for a node that knows the disks of the cluster's first nodes. With
    /// `members`, the node also stops when it is removed.
    pub(crate) async fn serve<P: Protocol, S: Service<P>>(
        self,
        store: Store,
        disks: Disks,
        members: Option<Peers>,
        protocol: P,
        service: S,
        settings: NodeSettings,
    ) -> Result<()> {
        let Self { me, cluster, .. } = self;
        let settings = NodeSettings {
            transport: self.transport.clone(),
            ..settings
        };
        let (hello, peers) = (self.hello(disks), self.listed_peers());
        let explain = |error: &storage::Error| data_loss::explain(error, cluster, self.directory);
        // Only now: until the nodes have met, the operator may still correct the file.
        let kept = store.keep_settings(&cluster.fixed_settings());
        kept.map_err(|error| explain(&error))?;
        last_cluster::keep(self.directory, cluster)?;
        let trace = self.trace.map(|file| {
            let mut options = File::options();
            let opened = options.append(true).create(true).mode(0o600).open(file);
            let opened = opened.with_context(|| format!("cannot write {}", file.display()));
            // A line at a time: a node that is killed has written all that it has done.
            opened.map(|file| Trace::new(LineWriter::new(file)))
        });
        let node = Node {
            protocol,
            me,
            store,
            service,
            hello,
            listener: self.listener,
            peers,
            settings,
            trace: trace.transpose()?,
        };
        let stop = CancellationToken::new();
        tokio::spawn(stop_at_signal(stop.clone()));
        if self.stops_at_end_of_input {
            let (thread, stop) = (
                thread::Builder::new().name("input".to_owned()),
                stop.clone(),
            );
            let started = thread.spawn(|| stop_at_end_of_input(stop));
            started.context("cannot start the thread that reads standard input")?;
        }
        if let Some(members) = &members {
            tokio::spawn(keep_roster_file(members.clone(), self.roster_file));
            tokio::spawn(stop_at_removal(members.clone(), me, stop.clone()));
        }
        tracing::info!(node = me.0, address = %self.address, "serving");
        let tls = cluster.credentials.clone();
        let ran = node
            .run_with_peers(stop, &self.readiness, members, tls)
            .await;
        ran.map_err(|error| match error {
            runtime::Error::Storage(error) => explain(&error),
            error => Error::from(error),
        })?;
        tracing::info!(node = me.0, "stopped");
        Ok(())
    }

    /// The disks of all nodes: as the cluster's file names them, or as the node knows them.
    async fn disks(&self, store: &Store) -> Result<Disks> {
        let named = self.cluster.disks();
        let disks = if named.is_empty() {
            let (hello, peers) = (self.hello(Disks::new()), self.listed_peers());
            runtime::disks_with_tls(
                store,
                self.me,
                &hello,
                &self.listener,
                &peers,
                &self.transport,
                self.cluster.credentials.as_ref(),
            )
            .await
        } else {
            store.keep_disks(self.me, &named).map(|()| named)
        };
        disks.map_err(|error| self.explain(&error))
    }

    fn hello(&self, disks: Disks) -> Hello {
        Hello {
            cluster: self.cluster.name.clone(),
            protocol: self.handshake.to_owned(),
            speaker: Speaker::Node(self.me),
            disks,
        }
    }

    /// The other nodes in the cluster file.
    fn listed_peers(&self) -> BTreeMap<ProcessId, Address> {
        let nodes = (0..).map(ProcessId).zip(self.cluster.nodes.iter().cloned());
        nodes.filter(|(node, _)| *node != self.me).collect()
    }

    fn explain(&self, error: &storage::Error) -> Error {
        data_loss::explain(error, self.cluster, self.directory)
    }

    /// Opens the node's store, or creates that of a new one.
    pub(crate) fn open(&self) -> Result<Store> {
        let Self {
            cluster,
            directory,
            handshake,
            ..
        } = *self;
        if self.is_new {
            // The file names the data of a node that has run before.
            if !cluster.disks.is_empty() {
                return Err(storage::Error::Replaced { node: self.me }.into());
            }
            return store::create(cluster, handshake, self.me, directory);
        }
        let explain = |error: storage::Error| data_loss::explain(&error, cluster, directory);
        let opened = Store::open(directory, &store::identity(cluster, handshake, self.me));
        let (store, recovery) = opened.map_err(explain)?;
        (store.check_settings(&cluster.fixed_settings())).map_err(explain)?;
        let (records, was_interrupted) = (recovery.records, recovery.was_interrupted);
        tracing::info!(records, was_interrupted, "opened the store");
        Ok(store)
    }
}

/// The settings of the transport, with as many places for clients as the system allows: they must not take the files that peers need.
pub(crate) fn transport(cluster: &Cluster) -> TransportSettings {
    let maximum = getrlimit(Resource::Nofile).maximum;
    // If the limit cannot be raised, it holds as it is.
    let _ = setrlimit(
        Resource::Nofile,
        Rlimit {
            current: maximum,
            maximum,
        },
    );
    let files = getrlimit(Resource::Nofile).current;
    let files = files
        .and_then(|files| files.try_into().ok())
        .unwrap_or(usize::MAX);
    let settings = cluster
        .clients
        .transport()
        .within_files(files, cluster.nodes.len() - 1);
    let connections = settings.connections_max;
    if connections < cluster.clients.connections {
        tracing::warn!(
            files,
            connections,
            "fewer client connection slots than configured: raise the limit on open files (ulimit \
             -n)"
        );
    }
    settings
}

/// Copies each new roster to the roster file.
async fn keep_roster_file(peers: Peers, file: RosterFile) {
    let mut version = 0;
    loop {
        let roster = peers.until(|roster| roster.version > version).await;
        version = roster.version;
        let file = file.clone();
        if let Ok(Err(error)) = spawn_blocking(move || file.update(&roster)).await {
            let error = format!("{error:#}");
            tracing::info!(
                error,
                "local clients will find new members through the old ones"
            );
        }
    }
}

async fn stop_at_removal(peers: Peers, me: ProcessId, stop: CancellationToken) {
    peers.until_removed(me).await;
    tracing::warn!("this node was removed from the cluster, and stops: delete its directory");
    stop.cancel();
}

/// Waits for a signal.
async fn stop_at_signal(stop: CancellationToken) {
    let told = async {
        let (mut interrupt, mut terminate) = (
            signal(SignalKind::interrupt())?,
            signal(SignalKind::terminate())?,
        );
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
        Ok::<_, io::Error>(())
    };
    if let Err(error) = told.await {
        tracing::error!(%error, "cannot handle SIGINT and SIGTERM");
    }
    stop.cancel();
}

/// Waits for the end of standard input. No thread of the runtime reads it: the runtime would wait for that thread, and a node that has failed
/// would never exit.
fn stop_at_end_of_input(stop: CancellationToken) {
    // An input that cannot be read has ended, too.
    let _ = io::copy(&mut io::stdin(), &mut io::sink());
    stop.cancel();
}
