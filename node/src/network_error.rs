//! Transport errors.

use std::fmt::Display;
use std::io;

use quorate::protocol::ProcessId;
use quorate::roster::Address;
use thiserror::Error;

use crate::advice::Audience;
use crate::compatibility::{DENIED, VERSION};

/// What is wrong with two nodes of a user's cluster that expect different stores.
pub(crate) const UNRELATED_STORES: &str = "refuse each other, because their stores were created \
    separately. For a new cluster, delete the stores, call `create` only once, and move each \
    `node-N` directory to its machine";

/// An error in listening, connecting, sending or receiving.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// An I/O operation on a socket failed.
    #[error("{0}")]
    Network(io::Error),
    /// The listen address is reachable from other machines, but remote access is not allowed.
    #[error("{}", not_loopback(address, Audience::Command))]
    NotLoopback {
        /// The address.
        address: Address,
    },
    /// The host name resolves only to loopback addresses, which other machines cannot reach.
    #[error(
        "{address} resolves to a loopback address on this machine, so other machines cannot reach \
         it: correct the name in /etc/hosts, or use the IP address"
    )]
    OnlyHere {
        /// The address.
        address: Address,
    },
    /// The other side did not respond in time.
    #[error("timed out waiting for the remote side")]
    Silent,
    /// The connection is closed.
    #[error("the connection is closed")]
    Closed,
    /// The send queue is full.
    #[error("the send queue is full")]
    Full,
    /// The buffers for clients exceeded their memory budget, so the node disconnected this client,
    /// which was the slowest.
    #[error(
        "the client buffers are full, and this client is the slowest: read responses sooner, or \
         raise `bytes` in [clients]"
    )]
    Evicted,
    /// All client slots were taken, so the node gave this silent client's slot to a new connection.
    #[error("this client was silent for {seconds} s, so a new connection has taken its slot")]
    Displaced {
        /// How long the client had neither sent nor read anything.
        seconds: u64,
    },
    /// The peer has stopped reading, although the connection is still open.
    #[error(
        "the peer has read nothing for {seconds} s: it hangs, or a proxy or firewall has stalled"
    )]
    Stalled {
        /// How long sent bytes have stayed unread.
        seconds: u64,
    },
    /// A frame exceeds the size limit.
    #[error("a frame exceeds the limit of {max} bytes")]
    TooLong {
        /// The limit, in bytes.
        max: usize,
    },
    /// A frame cannot be decoded.
    #[error("a frame cannot be decoded: {0}")]
    Malformed(&'static str),
    /// A frame has trailing bytes after its message.
    #[error("a frame has {bytes} trailing bytes")]
    Trailing {
        /// How many bytes come after the message.
        bytes: usize,
    },
    /// A message cannot be encoded.
    #[error("a message cannot be encoded: {0}")]
    NotEncoded(&'static str),
    /// The other side is not a Quorate node or client.
    #[error("the remote side is not a Quorate node or client")]
    Foreign,
    /// The other side uses a different wire version.
    #[error(
        "wire version mismatch: received {found}, expected {VERSION}; run the same version on \
         both sides"
    )]
    Version {
        /// The version that the other side speaks.
        found: u16,
    },
    /// The other side belongs to a different cluster.
    #[error(
        "cluster name mismatch: received {found:?}, expected {expected:?}; check that all \
         addresses belong to one cluster"
    )]
    OtherCluster {
        /// The other side's cluster name.
        found: String,
        /// This side's cluster name.
        expected: String,
    },
    /// A caller without a certificate has named another cluster. It is not told this one's name.
    #[error("the node belongs to another cluster, which requires TLS: check the addresses")]
    NotThisCluster,
    /// The other side runs a different protocol.
    #[error(
        "protocol mismatch: received {found:?}, expected {expected:?}; check that all addresses \
         belong to one cluster"
    )]
    OtherProtocol {
        /// The protocol of the other side.
        found: String,
        /// The protocol of this side.
        expected: String,
    },
    /// The two sides have recorded different store ids (incarnations) for the same node, for
    /// example because its disk was replaced.
    #[error("{}", other_disk(*node, Audience::Command))]
    OtherDisk {
        /// The node whose store id differs.
        node: ProcessId,
    },
    /// A node reports different store ids (incarnations) than the client expects, so it belongs to
    /// another cluster with the same name.
    #[error("{}", wrong_store(*node, Audience::Command))]
    WrongStore {
        /// The node.
        node: ProcessId,
    },
    /// The two nodes' settings differ in a way that is unsafe.
    #[error("unsafe difference from the settings of node {}: {why}", .node.0)]
    OtherSettings {
        /// The other node.
        node: ProcessId,
        /// The difference, and how to resolve it.
        why: String,
    },
    /// The two sides disagree on the number of nodes in the cluster.
    #[error("{}", other_size(*found, *expected, Audience::Command))]
    OtherSize {
        /// The number of nodes according to the other side.
        found: usize,
        /// The number of nodes according to this side.
        expected: usize,
    },
    /// The other side is a new node that is still waiting for the rest of its cluster.
    #[error("the node is new and is waiting for the rest of its cluster: start all nodes")]
    New,
    /// The other side is a new node that has not completed a handshake with one of its peers.
    #[error("the node is new and has not completed a handshake with node {}: {why}", .peer.0)]
    NotMet {
        /// The peer.
        peer: ProcessId,
        /// The reason why the handshake has not completed.
        why: String,
    },
    /// The node is not a known peer.
    #[error("node {node:?} is not a known peer: use the same addresses on all nodes")]
    Stranger {
        /// The unknown id.
        node: ProcessId,
    },
    /// The other side was removed from the cluster.
    #[error("node {} was removed from the cluster: stop it", .node.0)]
    Removed {
        /// The removed node.
        node: ProcessId,
    },
    /// The peer has sent the handshake of a release that cannot share a cluster with this one.
    #[error(
        "the peer uses the handshake of a release before 0.3.0: to upgrade such a cluster, stop \
         all nodes, and then start the new program"
    )]
    TooOld,
    /// The node's cluster does not support membership changes.
    #[error("node {} belongs to a cluster with fixed members", .node.0)]
    FixedMembers {
        /// The node.
        node: ProcessId,
    },
    /// The responder is not the node that was dialled.
    #[error("{} responded instead of node {expected:?}: use the same addresses on all nodes", other(.found))]
    OtherNode {
        /// The node that answered; `None` for a client.
        found: Option<ProcessId>,
        /// The node that was dialled.
        expected: ProcessId,
    },
    /// There are too many connections.
    #[error("there are {max} connections already: no connection slot is free")]
    TooManyConnections {
        /// The maximum number of connections.
        max: usize,
    },
    /// A client identity has reached its connection limit.
    #[error("{identity} has {max} connections already: raise `connections` in [clients]")]
    TooManyOfIdentity {
        /// The holder of the certificate.
        identity: String,
        /// The maximum number of connections per identity.
        max: usize,
    },
    /// One side has refused the other's credentials. A retry would be refused too.
    #[error("{DENIED}{}", .why.replace(char::is_control, " "))]
    Denied {
        /// The cause.
        why: String,
    },
    /// The node has answered a TLS handshake in plain text. This is a denial too.
    #[error("{}", no_tls(Audience::Command))]
    NoTls,
    /// Writes to the node's disk no longer complete.
    #[error("its disk is hung: no write has finished for {seconds} s")]
    HungDisk {
        /// How long the oldest unfinished write has been waiting.
        seconds: u64,
    },
    /// The other side refused the handshake.
    #[error("the node refused the connection: {}", .why.replace(char::is_control, " "))]
    Refused {
        /// The reason that the other side gives.
        why: String,
    },
    /// The two sides run incompatible versions of their application.
    #[error(
        "versions {one} and {other} of the application are not compatible: run the same version, \
         or list the older as compatible if both encode and apply commands alike"
    )]
    OtherApplication {
        /// The lower version.
        one: u32,
        /// The higher version.
        other: u32,
    },
    /// A value would mean something else to the other side, because a type has changed.
    #[error("{0}")]
    OtherLayout(String),
    /// The node refuses a request because of its contents. A retry would be refused too.
    #[error("{}", .why.replace(char::is_control, " "))]
    Rejected {
        /// The cause.
        why: String,
    },
    /// Decoding a request or a response would overflow the stack.
    #[error("a value is nested too deeply")]
    TooDeep,
    /// The node has served the request, but cannot send the response.
    #[error("the node cannot send its response: {}", .why.replace(char::is_control, " "))]
    Unsendable {
        /// The cause.
        why: String,
    },
}

impl Error {
    /// The message, with advice that the audience can follow.
    pub(crate) fn text_for(&self, audience: Audience) -> String {
        match self {
            Self::NotLoopback { address } => not_loopback(address, audience),
            Self::OtherDisk { node } => other_disk(*node, audience),
            Self::WrongStore { node } => wrong_store(*node, audience),
            Self::OtherSize { found, expected } => other_size(*found, *expected, audience),
            Self::NoTls => no_tls(audience),
            other => other.to_string(),
        }
    }

    pub(crate) fn denied(why: impl Display) -> Self {
        let why = why.to_string();
        Self::Denied { why }
    }

    /// Converts a node's reason for refusing a connection into `Denied` or `Refused`.
    pub(crate) fn refusal(why: String) -> Self {
        match why.strip_prefix(DENIED) {
            Some(why) => Self::denied(why),
            None => Self::Refused { why },
        }
    }
}

fn not_loopback(address: &Address, audience: Audience) -> String {
    format!(
        "{address} can be reached from other machines, but traffic is neither encrypted nor \
         authenticated: listen on 127.0.0.1, require TLS, or {} on a trusted network",
        audience.allow_remote()
    )
}

fn other_disk(node: ProcessId, audience: Audience) -> String {
    format!(
        "node {} previously had a different store: if its disk was replaced, leave the node out, \
         because it could help elect a leader that lacks acknowledged writes (with Raft, {}); \
         otherwise {}",
        node.0,
        audience.replace(node),
        audience.same_description()
    )
}

fn wrong_store(node: ProcessId, audience: Audience) -> String {
    format!(
        "wrong store: node {} belongs to another cluster of the same name. If it was started on an \
         empty directory, stop it and {}. If the whole cluster was created again, {}",
        node.0,
        audience.replace(node),
        audience.follow_new_cluster()
    )
}

fn other_size(found: usize, expected: usize, audience: Audience) -> String {
    let advice = audience.same_description();
    format!("the peer's cluster has {found} nodes, not {expected}: {advice}")
}

fn no_tls(audience: Audience) -> String {
    let advice = audience.tls_for_node();
    format!("{DENIED}the node does not use TLS: {advice}")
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
