//! Messages between nodes, and timers.

use serde::{Deserialize, Serialize};

use super::Role;
use crate::paxos::{self, Vote};
use crate::replication::Ticket;

/// A message between nodes.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message<K, V> {
    /// A message in the Paxos instance that decides one register.
    Decree {
        /// The register.
        key: K,
        /// The role of the sender.
        from: Role,
        /// The role of the receiver.
        to: Role,
        /// The Paxos message.
        message: paxos::Message<V>,
    },
    /// Requests the latest vote of the receiver's acceptor, in order to serve a read.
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

/// A node's timer.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Timer<K> {
    /// A timer in the Paxos instance that decides one register.
    Decree {
        /// The register.
        key: K,
        /// The role that has set the timer.
        role: Role,
        /// The Paxos timer.
        timer: paxos::Timer,
    },
    /// Retries the pending reads of this register, in case messages were lost or a proposer has
    /// failed.
    Read(K),
}
