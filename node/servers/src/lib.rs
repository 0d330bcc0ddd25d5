//! The nodes of the `quorate` program, behind one type.
//!
//! Generic code is compiled in the package that instantiates it. This package instantiates the event
//! loop for the main protocols, so that a release build optimises them for speed, and the much larger
//! command line for size. Its items may change in any release.
//!
//! ```no_run
//! use quorate_node::key_value::{MemberService, Protocol};
//! use quorate_node::runtime::{Assembly, Readiness};
//! use quorate_servers::{Run, Server};
//! use tokio_util::sync::CancellationToken;
//!
//! fn serve(node: Assembly<Protocol, MemberService>, readiness: Readiness) -> Run {
//!     Server::raft(node).run(CancellationToken::new(), readiness)
//! }
//! ```

use std::fmt::{self, Debug};
use std::pin::Pin;

use bytes::Bytes;
use quorate::ledger::Ledger;
use quorate::protocol::Protocol;
use quorate::registers::Registers;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_node::key_value::{self, KeyValue, MemberService};
use quorate_node::ledger::Accounts;
use quorate_node::registers;
use quorate_node::runtime::{Assembly, Error, Readiness, Service};
use quorate_node::transport::Peers;
use tokio_util::sync::CancellationToken;

/// A running node. The result is that of [`Assembly::run`].
pub type Run = Pin<Box<dyn Future<Output = Result<(), Error>> + Send>>;

/// A node of any protocol that is ready to run.
pub struct Server {
    members: Option<Peers>,
    run: Box<dyn FnOnce(CancellationToken, Readiness) -> Run>,
}

impl Server {
    /// Wraps any node. The caller's package compiles its event loop.
    pub fn new<P, S>(node: Assembly<P, S>) -> Self
    where
        P: Protocol<State: Send> + Send + 'static,
        S: Service<P>,
    {
        Self {
            members: node.members().cloned(),
            run: Box::new(|stop, readiness| {
                Box::pin(async move { node.run(stop, &readiness).await })
            }),
        }
    }

    /// Wraps a node of the key-value store on Raft.
    pub fn raft(node: Assembly<key_value::Protocol, MemberService>) -> Self {
        Self::new(node)
    }

    /// Wraps a node of the key-value store on Multi-Paxos.
    pub fn multi_paxos(node: Assembly<key_value::MultiPaxosProtocol, KeyValue>) -> Self {
        Self::new(node)
    }

    /// Wraps a node of write-once registers.
    pub fn paxos(node: Assembly<Registers<String, Bytes>, registers::Service>) -> Self {
        Self::new(node)
    }

    /// Wraps a node of the ledger on two-phase commit.
    pub fn two_phase_commit(node: Assembly<Ledger<TwoPhaseCommit>, Accounts>) -> Self {
        Self::new(node)
    }

    /// The node's view of the members. `None` if they are fixed.
    pub fn members(&self) -> Option<&Peers> {
        self.members.as_ref()
    }

    /// Runs the node until it is stopped, and keeps `readiness` up to date.
    pub fn run(self, stop: CancellationToken, readiness: Readiness) -> Run {
        (self.run)(stop, readiness)
    }
}

impl Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}
