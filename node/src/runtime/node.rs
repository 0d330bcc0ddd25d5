//! A node and its settings.

use std::collections::BTreeMap;
use std::future::pending;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::{Error, Readiness, Service, Trace, turns};
use crate::environment::{Accept, Listener, rarely};
use crate::storage::{Contradiction, Integrity, Store};
use crate::transport::{Address, Checks, Hello, Peers, TransportSettings};
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::ConfigurationError;

/// The limits of the event loop and the transport.
#[derive(Clone, Debug)]
pub struct NodeSettings {
    /// The transport's limits and timeouts.
    pub transport: TransportSettings,
    /// The capacity of each inbox. A node has one inbox for messages and one for requests. While an
    /// inbox is full, the node stops reading that inbox's traffic from the network.
    pub inbox_max: usize,
    /// The maximum number of items that one iteration of the event loop takes from each inbox.
    pub turn_max: usize,
    /// How many bytes the log may grow before the node writes a
    /// [checkpoint](crate::storage::Blobs::checkpoint). The effective limit is at least twice the
    /// size of the last checkpoint. Growth is measured from the last checkpoint or snapshot.
    pub log_bytes_max: usize,
    /// How long lazy records may be buffered in order to share a sync with later records. Protocols
    /// must tolerate the loss of buffered records in a crash.
    pub lazy_max: Duration,
    /// The maximum size of the records waiting to be written, in bytes. Above this limit, the node
    /// drops its peers' messages. It still serves clients, whose requests have separate limits.
    ///
    /// The limit protects a node with a slow disk. A faster majority does not wait for that node,
    /// so an unlimited backlog could fill the node's memory.
    pub backlog_max: usize,
}

impl Default for NodeSettings {
    fn default() -> Self {
        Self {
            transport: TransportSettings::default(),
            inbox_max: 1 << 12,
            turn_max: 1 << 10,
            log_bytes_max: 64 << 20,
            lazy_max: Duration::from_millis(20),
            backlog_max: 256 << 20,
        }
    }
}

impl NodeSettings {
    /// Returns an error if a limit that must be positive is zero.
    pub(super) fn check(&self) -> Result<(), ConfigurationError> {
        let limits = [
            ("inbox_max", self.inbox_max),
            ("turn_max", self.turn_max),
            ("frame_max", self.transport.frame_max),
            ("outbox_max", self.transport.outbox_max),
            ("greetings_max", self.transport.greetings_max),
        ];
        match limits.into_iter().find(|(_, value)| *value == 0) {
            Some((limit, _)) => Err(ConfigurationError::NothingFits { limit }),
            None => Ok(()),
        }
    }
}

/// A process with its store, network and service.
#[derive(Debug)]
pub struct Node<P: Protocol, S, L = TcpListener> {
    /// The protocol.
    pub protocol: P,
    /// The process that this node runs.
    pub me: ProcessId,
    /// The store for the process's records.
    pub store: Store,
    /// The service for clients.
    pub service: S,
    /// The identity of this node in handshakes.
    pub hello: Hello,
    /// The listener for peers and clients.
    pub listener: L,
    /// The addresses of the other nodes.
    pub peers: BTreeMap<ProcessId, Address>,
    /// The limits of the event loop and the transport.
    pub settings: NodeSettings,
    /// An optional trace of the process's steps.
    pub trace: Option<Trace>,
}

impl<P, S> Node<P, S>
where
    P: Protocol,
    S: Service<P>,
{
    /// Runs the node until `stop` is cancelled. The node then syncs its records and closes its
    /// store.
    ///
    /// # Errors
    ///
    /// If the disk fails, or the store is damaged, removed or [contradicted](Contradiction).
    pub async fn run(self, stop: CancellationToken) -> Result<(), Error> {
        self.run_with(stop, &Readiness::default(), Checks::default())
            .await
    }
}

impl<P: Protocol, S: Service<P>, L: Accept> Node<P, S, L> {
    pub(super) async fn run_with(
        self,
        stop: CancellationToken,
        readiness: &Readiness,
        checks: Checks,
    ) -> Result<(), Error> {
        let integrity = self.store.integrity();
        let failure = failure(self.me, checks.members.clone(), integrity.clone());
        let result = tokio::select! {
            biased;
            error = rarely(failure) => Err(error),
            result = turns::run(self.boxed(), stop, readiness, checks) => result,
        };
        readiness.set(false);
        result.map_err(|error| root_cause(error, &integrity))
    }

    fn boxed(self) -> Node<P, S, Listener> {
        Node {
            protocol: self.protocol,
            me: self.me,
            store: self.store,
            service: self.service,
            hello: self.hello,
            listener: Box::new(self.listener),
            peers: self.peers,
            settings: self.settings,
            trace: self.trace,
        }
    }
}

/// Replaces an error by its cause. After one thread has met damage or an I/O error, the others see
/// only that the storage engine has stopped, and any of them may be the first to stop the node.
fn root_cause(error: Error, store: &Integrity) -> Error {
    let cause = match (store.check(), &error) {
        (Err(damage), _) => Some(damage),
        (Ok(()), Error::Storage(error)) => store.cause_of(error),
        (Ok(()), _) => None,
    };
    cause.map_or(error, Error::from)
}

/// Waits until the store is damaged, or a peer reports a different store id for this node.
fn failure(node: ProcessId, members: Option<Peers>, store: Integrity) -> BoxFuture<'static, Error> {
    let contradiction = async move {
        match members {
            Some(members) => members.until_contradicted().await,
            None => pending().await,
        }
    };
    Box::pin(async move {
        tokio::select! {
            biased;
            peer = contradiction => Contradiction::other_store(node, peer).record(&store).into(),
            error = store.failure() => error.into(),
        }
    })
}
