//! The errors of a deployment's nodes and clients.

use std::any::Any;
use std::io;
use std::path::PathBuf;

use quorate::protocol::ProcessId;
use thiserror::Error;

use crate::advice::Audience;
use crate::transport::{self, Address, CallError, NotAnAddress};
use crate::{panics, runtime, storage, tls};

/// An error in configuring a deployment, running a node, or sending a request.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// An address cannot be parsed.
    #[error(transparent)]
    Address(#[from] NotAnAddress),
    /// Two nodes have the same address.
    #[error("two nodes have the address {0}")]
    RepeatedAddress(Address),
    /// There is not exactly one address for each process.
    #[error("the protocol has {processes} processes, but the number of addresses is {addresses}")]
    AddressCount {
        /// The number of addresses.
        addresses: usize,
        /// The number of processes.
        processes: usize,
    },
    /// A node's id is out of range.
    #[error("there is no node {node:?}: the cluster has {nodes}, numbered from 0")]
    NoSuchNode {
        /// The id.
        node: ProcessId,
        /// The number of nodes.
        nodes: usize,
    },
    /// The directory for a new cluster is not empty.
    #[error("{} is not empty: a new cluster needs an empty directory", .0.display())]
    NotEmpty(PathBuf),
    /// A node's store is missing, or its creation was interrupted.
    #[error(
        "{} has no complete store: create the stores if the cluster is new. A node that has lost \
         its store must not rejoin, because it has forgotten what it acknowledged",
        .0.display()
    )]
    NoStore(PathBuf),
    /// A store cannot be created or opened.
    #[error("{}: {}", .directory.display(), .error.text_for(Audience::Library))]
    Store {
        /// The store's directory.
        directory: PathBuf,
        /// The cause.
        error: Box<storage::Error>,
    },
    /// The cluster has contradicted a node's store, so the node has stopped, and does not start.
    #[error("{}: {cause}. {advice}", .directory.display())]
    #[non_exhaustive]
    Contradicted {
        /// The store's directory.
        directory: PathBuf,
        /// How the store was contradicted.
        cause: storage::Contradiction,
        /// What the operator can do.
        advice: &'static str,
    },
    /// A node's address is reachable from other machines, which requires `tls` or `allow_remote`.
    #[error(
        "{0} can be reached from other machines, but traffic is neither encrypted nor \
         authenticated: listen on 127.0.0.1, call `tls`, or call `allow_remote` on a trusted \
         network"
    )]
    Remote(Address),
    /// A node cannot listen on its address.
    #[error("cannot listen on {address}: {error}")]
    Listen {
        /// The node's address.
        address: Address,
        /// The cause.
        error: transport::Error,
    },
    /// A certificate or a key cannot be used.
    #[error(transparent)]
    Tls(#[from] tls::Error),
    /// The operating system cannot provide a thread or a file descriptor for the event loop.
    #[error("cannot start an event loop: {0}")]
    EventLoop(io::Error),
    /// A running node has failed.
    #[error("the node has stopped: {0}")]
    Stopped(runtime::Error),
    /// A request was refused, or received no response.
    #[error("node {node:?} at {address}: {error}")]
    Request {
        /// The node that the request was for.
        node: ProcessId,
        /// The node's address.
        address: Address,
        /// The cause, and whether the request may take effect.
        error: CallError,
    },
    /// A benchmark's cluster has answered none of its first requests.
    #[error(
        "node {node:?} has answered no request ({error}): check that the node leads, if the \
         protocol has a leader, and that `answers` accepts its output. The last outputs were: \
         [{}]",
        .outputs.join(", ")
    )]
    #[non_exhaustive]
    NeverAnswered {
        /// The node that the last request was for.
        node: ProcessId,
        /// Why the last request has failed.
        error: CallError,
        /// The nodes' last few outputs while a request was pending, in their `Debug` form.
        outputs: Vec<String>,
    },
    /// The protocol or the state machine panicked, for example because it rejects a snapshot.
    #[error("the node has panicked: {0}")]
    Panicked(String),
    /// A node cannot join its cluster, or is no longer a member.
    #[error("node {} cannot start: {why}", .node.0)]
    NotAdmitted {
        /// The node.
        node: ProcessId,
        /// The cause.
        why: String,
    },
    /// A setting is out of range.
    #[error("invalid setting: {0}")]
    Setting(String),
    /// A part of a type has no readable layout. The text names the part, and the remedies.
    #[error("{0}")]
    UnreadableType(String),
}

impl Error {
    pub(crate) fn of_panic(panic: &(dyn Any + Send)) -> Self {
        Self::Panicked(panics::message(panic))
    }

    pub(crate) fn of_listener(address: Address, error: transport::Error) -> Self {
        match error {
            transport::Error::NotLoopback { .. } => Self::Remote(address),
            error => Self::Listen { address, error },
        }
    }
}
