//! A node, its settings, and the ways to run it.

use std::collections::BTreeMap;
use std::future::pending;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::{Error, Readiness, Service, Trace, turns};
use crate::environment::{Accept, Listener, rarely};
use crate::storage::{Integrity, Store};
use crate::tls::Tls;
use crate::transport::{Address, Checks, Hello, Peers, TransportSettings};
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::ConfigurationError;

/// How a node is run.
#[derive(Clone, Debug)]
pub struct NodeSettings {
    /// How it speaks.
    pub transport: TransportSettings,
    /// Messages, and requests, that wait for a turn. When there are so many, no more are read.
    pub inbox_max: usize,
    /// Messages, and requests, of one turn.
    pub turn_max: usize,
    /// Bytes of records after which a log is replaced by a [checkpoint](crate::storage::Blobs::checkpoint), if no record has summed it up before;
    /// or, if it has then grown to less than three times the last one, later.
    pub log_bytes_max: usize,
    /// How long records for which nothing waits may wait themselves, to be written together with others: a sync less. A crash
    /// loses them, as it may lose any lazy record.
    pub lazy_max: Duration,
    /// Bytes of records that may wait for the disk. With more, the node ignores its peers, as if their messages were lost: a majority with quicker
    /// disks would otherwise fill its memory. It still answers clients, whose pending requests have limits of their own.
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
    /// Refuses a limit under which the node could receive nothing.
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

/// A process, and what it runs on.
#[derive(Debug)]
pub struct Node<P: Protocol, S, L = TcpListener> {
    /// The protocol.
    pub protocol: P,
    /// The process that this node runs.
    pub me: ProcessId,
    /// Where its records are.
    pub store: Store,
    /// The service for clients.
    pub service: S,
    /// The identity of this node in handshakes.
    pub hello: Hello,
    /// Where others find it.
    pub listener: L,
    /// Where it finds others.
    pub peers: BTreeMap<ProcessId, Address>,
    /// How it is run.
    pub settings: NodeSettings,
    /// Where its steps are written to.
    pub trace: Option<Trace>,
}

impl<P, S> Node<P, S>
where
    P: Protocol,
    S: Service<P>,
{
    /// Runs it until it is stopped: then what it has written is synced, and its store is closed.
    ///
    /// # Errors
    ///
    /// If its disk fails: then it stops by itself.
    pub async fn run(self, stop: CancellationToken) -> Result<(), Error> {
        self.run_reporting(stop, &Readiness::default()).await
    }

    /// Like [`Node::run`], and keeps `readiness` up to date.
    ///
    /// # Errors
    ///
    /// If the disk fails, or the store is damaged or removed.
    pub async fn run_reporting(
        self,
        stop: CancellationToken,
        readiness: &Readiness,
    ) -> Result<(), Error> {
        self.run_with_peers(stop, readiness, None, None).await
    }

    /// Like [`Node::run_reporting`]. If there are `peers`, the node connects to the members in
    /// their roster instead of [`Node::peers`], and stores the roster whenever it changes. With
    /// `tls`, the node authenticates its peers and clients.
    ///
    /// # Errors
    ///
    /// If the disk fails, or the store is damaged or removed.
    pub async fn run_with_peers(
        self,
        stop: CancellationToken,
        readiness: &Readiness,
        peers: Option<Peers>,
        tls: Option<Tls>,
    ) -> Result<(), Error> {
        let checks = Checks {
            members: peers,
            tls,
            ..Checks::default()
        };
        self.run_with(stop, readiness, checks).await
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
        // After one thread has found damage, the others see only that the engine has stopped.
        result.map_err(|error| integrity.check().err().map_or(error, Error::from))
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

/// Waits until a peer contradicts the node, or its store is damaged.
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
            peer = contradiction => Error::Contradicted { node, peer },
            error = store.failure() => error.into(),
        }
    })
}
