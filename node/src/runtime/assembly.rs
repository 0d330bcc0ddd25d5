//! Builds a node from its parts. Servers, the simulation, fault tests and benchmarks all use this
//! module, so they run the same node.

use std::collections::BTreeMap;

use quorate::protocol::{ProcessId, Protocol};
use tokio_util::sync::CancellationToken;

use super::disks::disks;
use super::{Error, Node, NodeSettings, Readiness, Service, Trace};
use crate::environment::{Accept, Listener};
use crate::storage::{Disks, FixedSettings, Store};
use crate::tls::Tls;
use crate::transport::{Address, Agreement, Checks, Hello, Peers, Speaker};

/// The parts from which a node is built: its identity, store and network configuration.
#[derive(Debug)]
#[non_exhaustive]
pub struct Site {
    /// The name of the cluster.
    pub cluster: String,
    /// The name of the protocol in handshakes.
    pub handshake: String,
    /// The node's id.
    pub me: ProcessId,
    /// The addresses of the cluster's initial nodes, in the order of their ids.
    pub nodes: Vec<Address>,
    /// The node's open store.
    pub store: Store,
    /// The node's listener.
    pub listener: Listener,
    /// The store id (incarnation) of each initial node, used to detect a replaced disk.
    ///
    /// If this field is empty, an existing node reads the ids from its store. A new node learns the
    /// ids by waiting until it has been introduced to all its peers.
    pub disks: Disks,
    /// The settings that are recorded in the store, and must be the same at every start.
    pub fixed: FixedSettings,
    /// The settings that the node compares with those of its peers.
    pub agreement: Option<Agreement>,
    /// The node's credentials, or `None` for plain text.
    pub tls: Option<Tls>,
    /// The limits of the event loop and the transport.
    pub settings: NodeSettings,
    /// An optional trace of the process's steps.
    pub trace: Option<Trace>,
}

/// A node that is ready to run.
#[derive(Debug)]
#[non_exhaustive]
pub struct Assembly<P: Protocol, S> {
    /// The node.
    pub node: Node<P, S, Listener>,
    checks: Checks,
}

impl Site {
    /// Creates a site with default settings and without TLS. The other fields can be set
    /// afterwards.
    pub fn new(
        cluster: &str,
        handshake: &str,
        me: ProcessId,
        nodes: Vec<Address>,
        store: Store,
        listener: impl Accept,
    ) -> Self {
        Self {
            cluster: cluster.to_owned(),
            handshake: handshake.to_owned(),
            me,
            nodes,
            store,
            listener: Box::new(listener),
            disks: Disks::new(),
            fixed: FixedSettings::new(),
            agreement: None,
            tls: None,
            settings: NodeSettings::default(),
            trace: None,
        }
    }

    /// Builds a node for a cluster with a fixed membership.
    ///
    /// # Errors
    ///
    /// * The store fails.
    /// * The store's id differs from this node's entry in [`Site::disks`].
    /// * The settings recorded in the store differ from `Site::fixed`, or from the protocol's use of
    ///   leases.
    pub async fn assemble<P: Protocol, S: Service<P>>(
        self,
        protocol: P,
        service: S,
    ) -> Result<Assembly<P, S>, Error> {
        let disks = self.first_disks().await?;
        self.assemble_with(disks, None, protocol, service)
    }

    pub(crate) fn assemble_with<P: Protocol, S: Service<P>>(
        self,
        disks: Disks,
        members: Option<Peers>,
        protocol: P,
        service: S,
    ) -> Result<Assembly<P, S>, Error> {
        // Stored settings cannot be changed. A new node therefore stores them only after it has met
        // its peers, so that the operator can correct a mistake until then.
        self.store.keep_settings(&self.fixed)?;
        self.store.keep_leases(self.me, protocol.has_leases())?;
        let (mut hello, peers, checks) = (self.hello(disks), self.peers(), self.checks(members));
        if protocol.has_leases() {
            hello = hello.with_leases();
        }
        let node = Node {
            protocol,
            me: self.me,
            store: self.store,
            service,
            hello,
            listener: self.listener,
            peers,
            settings: self.settings,
            trace: self.trace,
        };
        Ok(Assembly { node, checks })
    }

    /// Returns the store ids (incarnations) of the initial nodes, which must include this node.
    pub(crate) async fn first_disks(&self) -> Result<Disks, Error> {
        if !self.disks.is_empty() {
            self.store.keep_disks(self.me, &self.disks)?;
            return Ok(self.disks.clone());
        }
        let (hello, peers, checks) = (self.hello(Disks::new()), self.peers(), self.checks(None));
        let (store, listener, transport) = (&self.store, &self.listener, &self.settings.transport);
        Ok(disks(store, self.me, &hello, listener, &peers, transport, &checks).await?)
    }

    fn hello(&self, disks: Disks) -> Hello {
        Hello {
            cluster: self.cluster.clone(),
            protocol: self.handshake.clone(),
            speaker: Speaker::Node(self.me),
            disks,
        }
    }

    fn peers(&self) -> BTreeMap<ProcessId, Address> {
        let nodes = (0..).map(ProcessId).zip(self.nodes.iter().cloned());
        nodes.filter(|(node, _)| *node != self.me).collect()
    }

    fn checks(&self, members: Option<Peers>) -> Checks {
        Checks {
            members,
            tls: self.tls.clone(),
            agreement: self.agreement.clone(),
            ..Checks::default()
        }
    }
}

impl<P: Protocol, S: Service<P>> Assembly<P, S> {
    /// The node's view of the cluster's members, or `None` if the membership is fixed.
    pub fn members(&self) -> Option<&Peers> {
        self.checks.members.as_ref()
    }

    /// Wraps the protocol and the service, for example to plant a bug that a test must find.
    pub fn map<Q: Protocol, T>(self, wrap: impl FnOnce(P, S) -> (Q, T)) -> Assembly<Q, T> {
        let Self { node, checks } = self;
        let (protocol, service) = wrap(node.protocol, node.service);
        let node = Node {
            protocol,
            me: node.me,
            store: node.store,
            service,
            hello: node.hello,
            listener: node.listener,
            peers: node.peers,
            settings: node.settings,
            trace: node.trace,
        };
        Assembly { node, checks }
    }

    /// Runs the node until it is stopped, and keeps `readiness` up to date.
    ///
    /// # Errors
    ///
    /// As for [`Node::run`].
    pub async fn run(self, stop: CancellationToken, readiness: &Readiness) -> Result<(), Error> {
        self.node.run_with(stop, readiness, self.checks).await
    }
}
