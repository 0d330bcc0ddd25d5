//! A node's process, on its disk and its network.

use std::fs::File;
use std::io::{self, LineWriter};
use std::os::unix::fs::OpenOptionsExt;
use std::panic::resume_unwind;
use std::path::Path;
use std::thread;

use anyhow::{Context, Error, Result, anyhow};
use quorate::protocol::{ProcessId, Protocol};
use quorate_node::key_value::{self, Located, MemberSettings};
use quorate_node::runtime::{self, Assembly, Readiness, Service, Site, Trace};
use quorate_node::storage::{self, DiskSpace, Store};
use quorate_node::transport::{Address, Listener, Peers, TransportSettings};
use quorate_servers::Server;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

use super::{agreement, startup};
use crate::config::{Cluster, saved_settings};
use crate::members::relocation_file;
use crate::members::roster_file::RosterFile;
use crate::recovery::data_loss;
use crate::store;

/// The place of a node: its flags, its cluster, and its socket.
pub(crate) struct Host<'a> {
    pub(crate) me: ProcessId,
    pub(crate) cluster: &'a Cluster,
    /// The name of the protocol in the nodes' handshake.
    pub(crate) handshake: &'static str,
    /// `None` once the node has been assembled.
    pub(crate) listener: Option<Listener>,
    /// The address of the listener.
    pub(crate) address: Address,
    /// Whether the listener stays there when the node's address changes.
    pub(crate) has_fixed_listener: bool,
    pub(crate) roster_file: RosterFile,
    /// `None` unless this is a node of Raft that has a store.
    pub(crate) member: Option<Located>,
    pub(crate) directory: &'a Path,
    /// Whether the node has never run before.
    pub(crate) is_new: bool,
    /// Whether the settings in the cluster file replace those that the store has kept.
    pub(crate) accepts_settings: bool,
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
    pub(crate) async fn run<P: Protocol, S: Service<P>>(
        mut self,
        store: Store,
        protocol: P,
        service: S,
        wrap: fn(Assembly<P, S>) -> Server,
    ) -> Result<()> {
        let assembled = self.site(store)?.assemble(protocol, service).await;
        self.serve(assembled.map(wrap)).await
    }

    /// Runs a node of the key-value store, until it is told to stop or is removed.
    pub(crate) async fn run_member(mut self, mut settings: MemberSettings) -> Result<()> {
        settings.listens_at = Some((self.address.clone(), 0));
        let store = match self.member.take() {
            Some(member) => member.into_store(&mut settings),
            None => self.open()?,
        };
        settings.disk = self.disk();
        settings.allows_remote = self.cluster.allows_remote_nodes();
        settings.listens_at.take_if(|_| self.has_fixed_listener);
        let relocation = settings.relocation.clone();
        let assembled = key_value::assemble(self.site(store)?, settings).await;
        if let Some(peers) = assembled.as_ref().ok().and_then(Assembly::members) {
            let (peers, directory) = (peers.clone(), self.directory.to_owned());
            tokio::spawn(relocation_file::note_completion(
                relocation, peers, directory,
            ));
        }
        self.serve(assembled.map(Server::raft)).await
    }

    /// Runs a node of the key-value store on Multi-Paxos, until it is told to stop.
    pub(crate) async fn run_multi_paxos(mut self, mut settings: MemberSettings) -> Result<()> {
        let store = self.open()?;
        settings.disk = self.disk();
        let assembled = key_value::assemble_multi_paxos(self.site(store)?, settings).await;
        self.serve(assembled.map(Server::multi_paxos)).await
    }

    fn site(&mut self, store: Store) -> Result<Site> {
        let (cluster, nodes) = (self.cluster, self.cluster.nodes.clone());
        let listener = self.listener.take().expect("a node is assembled once");
        let mut site = Site::new(
            &cluster.name,
            self.handshake,
            self.me,
            nodes,
            store,
            listener,
        );
        site.disks = cluster.disks();
        site.fixed = cluster.fixed_settings();
        site.agreement = agreement::of(cluster, self.me);
        site.tls = cluster.credentials.clone();
        site.settings.transport = transport(cluster);
        if let Some(file) = self.trace {
            let mut options = File::options();
            let opened = options.append(true).create(true).mode(0o600).open(file);
            let opened = opened.with_context(|| format!("cannot write {}", file.display()))?;
            // A line at a time: a node that is killed has written all that it has done.
            site.trace = Some(Trace::new(LineWriter::new(opened)));
        }
        Ok(site)
    }

    async fn serve(self, assembled: Result<Server, runtime::Error>) -> Result<()> {
        let (me, node) = (self.me, assembled.map_err(|error| self.explain(error))?);
        saved_settings::keep(self.directory, self.cluster)?;
        let stop = CancellationToken::new();
        tokio::spawn(stop_at_signal(stop.clone()).context("cannot handle SIGINT and SIGTERM")?);
        if self.stops_at_end_of_input {
            let (thread, stop) = (
                thread::Builder::new().name("input".to_owned()),
                stop.clone(),
            );
            let started = thread.spawn(|| stop_at_end_of_input(stop));
            started.context("cannot start the thread that reads standard input")?;
        }
        if let Some(members) = node.members() {
            tokio::spawn(keep_roster_file(members.clone(), self.roster_file.clone()));
            tokio::spawn(stop_at_removal(members.clone(), me, stop.clone()));
        }
        tracing::info!(node = me.0, address = %self.address, "serving");
        // Before it polls its main future, tokio polls the sockets again. A task saves that system call.
        let ran = tokio::spawn(node.run(stop, self.readiness.clone())).await;
        let ran = ran.unwrap_or_else(|error| resume_unwind(error.into_panic()));
        ran.map_err(|error| self.explain(error))?;
        tracing::info!(node = me.0, "stopped");
        Ok(())
    }

    fn explain(&self, error: runtime::Error) -> Error {
        match error {
            runtime::Error::Storage(error) => {
                data_loss::explain(&error, self.cluster, self.directory)
            }
            error => Error::from(error),
        }
    }

    /// Opens the node's store, or creates that of a new one.
    pub(crate) fn open(&self) -> Result<Store> {
        let (cluster, directory) = (self.cluster, self.directory);
        if self.is_new && !cluster.disks.is_empty() {
            let error = storage::Error::Replaced { node: self.me };
            return Err(anyhow!(
                "omit --new, because the cluster file has `disks`: {error}"
            ));
        }
        if self.is_new {
            return store::create(cluster, self.handshake, self.me, directory);
        }
        startup::open_store(
            cluster,
            self.handshake,
            self.me,
            directory,
            self.accepts_settings,
        )
    }
}

/// The settings of the transport, with as many places for clients as the system allows: they must not take the files that peers need.
fn transport(cluster: &Cluster) -> TransportSettings {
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

/// Handles SIGINT and SIGTERM from now on, even before the result is polled.
pub(crate) fn stop_at_signal(stop: CancellationToken) -> io::Result<impl Future<Output = ()>> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
        stop.cancel();
    })
}

/// Waits for the end of standard input. No thread of the runtime reads it: the runtime would wait for that thread, and a node that has failed
/// would never exit.
fn stop_at_end_of_input(stop: CancellationToken) {
    // An input that cannot be read has ended, too.
    let _ = io::copy(&mut io::stdin(), &mut io::sink());
    stop.cancel();
}
