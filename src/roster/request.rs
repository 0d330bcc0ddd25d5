//! The membership changes that an operator can request, and the reasons why a leader refuses them.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::{Address, Incarnation};
use crate::protocol::{ProcessId, ProcessSet};

/// A membership change. Requests are idempotent.
#[derive(Clone, Debug, Eq, Hash, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Change {
    /// Adds a learner, which becomes a voter once it has joined and caught up.
    Add {
        /// The address of the new member.
        address: Address,
    },
    /// Removes a member. If the member is still a learner, this cancels the change that added it.
    Remove {
        /// The member to remove.
        node: ProcessId,
    },
    /// Replaces a voter with a new learner. The voter is removed when the learner is promoted.
    Replace {
        /// The voter to replace.
        node: ProcessId,
        /// The address of the new member. `None` reuses the voter's address.
        address: Option<Address>,
    },
    /// Changes the address of a member.
    SetAddress {
        /// The member.
        node: ProcessId,
        /// Its new address.
        address: Address,
    },
    /// Permanently registers a new member's store. The member must not start until this change is
    /// committed.
    Join {
        /// The learner that is joining.
        node: ProcessId,
        /// The random id of the learner's store, which distinguishes its disk from a replacement.
        disk: Incarnation,
    },
}

/// Why a leader refuses a change. Every `u16` in a variant is a node id.
#[derive(Clone, Debug, Eq, PartialEq, Error)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the text of each error explains it")]
pub enum Objection {
    #[error("node {0} is not a member: see `quorate member list`")]
    Unknown(u16),
    #[error("node {0} was removed from the cluster, and ids are never reused")]
    Removed(u16),
    #[error("node {0} is the last voter, and a cluster needs at least one")]
    LastVoter(u16),
    #[error(
        "node {0} is still catching up, and only one change runs at a time: wait for it, or \
         cancel it with `quorate member remove {0}`"
    )]
    UnderWay(u16),
    #[error(
        "the change would leave no live quorum: {up} of {voters} voters would be up, and \
         {} are needed. Start, replace or remove the members that are down first: {down:?}",
        voters / 2 + 1
    )]
    NoQuorum {
        up: usize,
        voters: usize,
        down: Vec<u16>,
    },
    #[error(
        "{0} is the address of node {1}: choose another address, or run `quorate member replace \
         {1}` if that node has lost its data"
    )]
    AddressInUse(Address, u16),
    #[error("{0} has port 0, which peers cannot dial: choose a port")]
    NoPort(Address),
    #[error(
        "node {0} cannot move, because without it no majority is up that could correct a wrong \
         address: start the members that are down, finish or cancel the change that is under way, \
         or run `quorate member replace {0} --address ADDRESS` instead"
    )]
    Indispensable(u16),
    #[error("node {0} is still up at {1}: stop it, or give its replacement another --address")]
    StillUp(u16, Address),
    #[error(
        "{0} can be reached from other machines, but traffic is neither encrypted nor \
         authenticated: use a loopback address, or require TLS or set allow-remote = true on all \
         nodes"
    )]
    Remote(Address),
    #[error(
        "the cluster has used all {} node ids, and ids are never reused: stop it, and create a \
         new cluster from one data directory with `quorate recover`",
        ProcessSet::PROCESSES_MAX
    )]
    NoIds,
    #[error(
        "node {0} has run on a different store, and may have forgotten votes and writes: use its \
         original directory, or run `quorate member replace {0}`"
    )]
    OtherDisk(u16),
}

impl Objection {
    /// Whether a later retry may succeed, because the objection depends on which members are up.
    pub fn is_transient(&self) -> bool {
        matches!(
            self,
            Self::NoQuorum { .. } | Self::StillUp(..) | Self::Indispensable(_)
        )
    }
}
