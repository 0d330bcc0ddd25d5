//! Messages between nodes, and timers.

use serde::{Deserialize, Serialize};

use super::Role;
use crate::paxos::{self, Vote};
use crate::replication::Ticket;

/// A message between nodes.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message<K, V> {
    /// A message of a decree.
    Decree {
        /// The register.
        key: K,
        /// The role of the sender.
        from: Role,
        /// The role of the receiver.
        to: Role,
        /// The message of Paxos.
        message: paxos::Message<V>,
    },
    /// A node that reads a register requests the latest vote of the receiver's acceptor.
    Poll {
        /// The register.
        key: K,
        /// The ticket of the read.
        ticket: Ticket,
    },
    /// The response to [`Message::Poll`].
    Vote {
        /// The register.
        key: K,
        /// The ticket of the read.
        ticket: Ticket,
        /// The acceptor's latest vote, if it has accepted any value.
        accepted: Option<Vote<V>>,
    },
}

/// A timer of a node.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Timer<K> {
    /// A timer of a decree.
    Decree {
        /// The register.
        key: K,
        /// The role that has set the timer.
        role: Role,
        /// The timer of Paxos.
        timer: paxos::Timer,
    },
    /// A read of this register is pending: messages may have been lost, or the proposer of a value
    /// may have failed.
    Read(K),
}
