//! Why a connection is closed, or nothing is sent by it.

use std::io;

use super::{Address, VERSION};
use quorate::protocol::ProcessId;
use thiserror::Error;

/// Why a connection is closed, or nothing is sent by it.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// The network, or the other side's machine.
    #[error("{0}")]
    Network(io::Error),
    /// This address can be reached from elsewhere, and nobody has allowed that.
    #[error(
        "{address} can be reached from other machines, and what is said is neither encrypted nor authenticated: \
                 listen on 127.0.0.1, or set allow-remote = true if all who can reach it may be trusted"
    )]
    NotLoopback {
        /// The address.
        address: Address,
    },
    /// The machine's name is, on the machine itself, an address that others do not reach.
    #[error(
        "{address} is a loopback address on this machine, so that no other machine would reach it: \
                 correct the name in /etc/hosts, or give the machine's number"
    )]
    OnlyHere {
        /// The address.
        address: Address,
    },
    /// The other side has said nothing for too long.
    #[error("it says nothing")]
    Silent,
    /// It is closed.
    #[error("the connection is closed")]
    Closed,
    /// As much waits to be sent as may.
    #[error("too much waits to be sent")]
    Full,
    /// Clients have more bytes under way than they may, and this one was the slowest.
    #[error(
        "the memory for clients is full, and this one is the slowest: let it read its answers, or allow clients more bytes"
    )]
    Evicted,
    /// A frame is longer than frames may be.
    #[error("a frame has more than {max} bytes")]
    TooLong {
        /// Bytes that are allowed.
        max: usize,
    },
    /// A frame is not what one can decode.
    #[error("a frame cannot be decoded: {0}")]
    Malformed(postcard::Error),
    /// A frame is longer than what is in it.
    #[error("a frame has {bytes} bytes more than what is in it")]
    Trailing {
        /// How many bytes come after the message.
        bytes: usize,
    },
    /// A message has no encoding.
    #[error("a message cannot be encoded: {0}")]
    NotEncoded(postcard::Error),
    /// The other side speaks something else.
    #[error("it does not speak as a node or client of Quorate")]
    Foreign,
    /// The other side is of another version.
    #[error(
        "it speaks version {found}, and this program only {VERSION}: run the same version on both sides"
    )]
    Version {
        /// The version that the other side speaks.
        found: u16,
    },
    /// The other side is of another cluster.
    #[error("it is of cluster {found:?}, not {expected:?}: give the addresses of one cluster only")]
    OtherCluster {
        /// The cluster of the other side.
        found: String,
        /// The cluster of this side.
        expected: String,
    },
    /// The other side runs another protocol.
    #[error("it runs {found:?}, not {expected:?}: give the addresses of one cluster only")]
    OtherProtocol {
        /// The protocol of the other side.
        found: String,
        /// The protocol of this side.
        expected: String,
    },
    /// The other side knows another disk of a node.
    #[error(
        "node {} has had other data: if its disk was replaced, leave the node out, for without what it has acknowledged it could elect a leader that \
         lacks writes; otherwise give all nodes of a cluster the same file",
        .node.0
    )]
    OtherDisk {
        /// The node.
        node: ProcessId,
    },
    /// The other side belongs to a cluster with another number of nodes.
    #[error("its cluster has {found} nodes, not {expected}: give all nodes the same file")]
    OtherSize {
        /// The number of nodes that the other side knows.
        found: usize,
        /// The number of nodes that this side knows.
        expected: usize,
    },
    /// The other side is a new node.
    #[error("the node is new, and waits until all nodes of its cluster are up: start them all")]
    New,
    /// The other side is a new node that has not met one of its peers.
    #[error("the node is new, and has not met node {}: {why}", .peer.0)]
    NotMet {
        /// The peer.
        peer: ProcessId,
        /// The reason.
        why: String,
    },
    /// The other side is no node that is known here.
    #[error(
        "node {node:?} is none of the peers here: give all nodes of a cluster the same addresses"
    )]
    Stranger {
        /// The node that the other side says it is.
        node: ProcessId,
    },
    /// Somebody else has answered.
    #[error("{} has answered, not node {expected:?}: give all nodes of a cluster the same addresses", other(.found))]
    OtherNode {
        /// The node that answered; `None` for a client.
        found: Option<ProcessId>,
        /// The node that was called.
        expected: ProcessId,
    },
    /// There are too many connections.
    #[error("there are {max} connections already: no connection slot is free")]
    TooManyConnections {
        /// The highest number of connections.
        max: usize,
    },
    /// The other side does not want to speak.
    #[error("it refuses: {}", .why.replace(char::is_control, " "))]
    Refused {
        /// The reason that the other side gives.
        why: String,
    },
}

fn other(found: &Option<ProcessId>) -> String {
    match found {
        Some(node) => format!("node {node:?}"),
        None => "a client".to_owned(),
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        Self::Network(error)
    }
}
