//! The members of a cluster, with their addresses and disks.

use alloc::collections::BTreeMap;
use alloc::string::String;

use auto_impl::auto_impl;
use serde::{Deserialize, Serialize};

use super::Address;
use crate::protocol::{ProcessId, ProcessSet};
use crate::raft::Membership;

/// The unique id of a node's store, also called its *disk*. It is chosen at random when the store
/// is created, so that a replacement disk cannot be mistaken for the original.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Incarnation(String);

impl Incarnation {
    /// Creates an incarnation. `name` must be unique among all stores that the cluster ever has.
    pub fn new(name: String) -> Self {
        Self(name)
    }

    /// Returns the id as a string.
    pub fn name(&self) -> &str {
        &self.0
    }
}

/// The unique id (incarnation) of each node's store.
pub type Disks = BTreeMap<ProcessId, Incarnation>;

/// A store that keeps the latest roster of its node.
#[auto_impl(&, &mut, Box, Rc, Arc)]
pub trait RosterStore {
    /// The error returned when the store cannot be read.
    type Error;

    /// The roster that was written last.
    ///
    /// # Errors
    ///
    /// If the store cannot be read.
    fn last_roster(&self) -> Result<Option<Roster>, Self::Error>;
}

/// A node that is or was a member of a cluster.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Member {
    /// The address that peers and clients dial.
    pub address: Address,
    /// The id of the only store that the node may run on. `None` until a new member has joined.
    pub disk: Option<Incarnation>,
    /// If this member was added as a replacement, the id of the member that it replaces.
    pub replaces: Option<ProcessId>,
}

/// The members of a cluster at one committed index of its log.
///
/// Committed states are totally ordered, so a node or client may adopt a roster with a higher
/// version, whichever node it comes from. Rosters decide only who connects to whom. Raft takes its
/// quorums from the log.
#[derive(Clone, Debug, Eq, Hash, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Roster {
    /// The number of entries that have changed the roster. Version 0 comes from the cluster file.
    pub version: u64,
    /// The nodes with which the cluster was created.
    pub first: ProcessSet,
    /// The voters and the learners.
    pub membership: Membership,
    /// All members, including removed ones.
    pub members: BTreeMap<ProcessId, Member>,
}

impl Roster {
    /// Creates a cluster's initial roster. `addresses` is indexed by node id.
    ///
    /// # Panics
    ///
    /// If there are more than [`ProcessSet::PROCESSES_MAX`] addresses.
    pub fn new(addresses: &[Address], disks: &Disks) -> Self {
        let member = |(node, address): (ProcessId, &Address)| {
            let member = Member {
                address: address.clone(),
                disk: disks.get(&node).cloned(),
                replaces: None,
            };
            (node, member)
        };
        let nodes = (0..).map(ProcessId).zip(addresses);
        let members: BTreeMap<_, _> = nodes.map(member).collect();
        let first = members.keys().copied().collect();
        Self {
            version: 0,
            first,
            membership: Membership::new(first),
            members,
        }
    }

    /// Reads the latest roster from `store`. Returns `None` if the store has no roster, or only the
    /// initial roster.
    ///
    /// # Errors
    ///
    /// If the store cannot be read.
    pub fn stored<S: RosterStore>(store: &S) -> Result<Option<Self>, S::Error> {
        Ok(store.last_roster()?.filter(|roster| roster.version > 0))
    }

    /// The voters and the learners, in the order of their ids.
    pub fn current(&self) -> impl Iterator<Item = (ProcessId, &Member)> {
        let servers = self.membership.servers().iter();
        servers.filter_map(|node| Some((node, self.members.get(&node)?)))
    }

    /// The voter or learner with this id.
    pub fn member(&self, node: ProcessId) -> Option<&Member> {
        let is_current = self.membership.servers().contains(node);
        self.members.get(&node).filter(|_| is_current)
    }

    /// The address of a current or former member.
    pub fn address(&self, node: ProcessId) -> Option<&Address> {
        Some(&self.members.get(&node)?.address)
    }

    /// The store id of a current or former member, or `None` if the member has not joined.
    pub fn disk(&self, node: ProcessId) -> Option<&Incarnation> {
        self.members.get(&node)?.disk.as_ref()
    }

    /// Whether the node has been removed. A removed id can never be a member again.
    pub fn is_removed(&self, node: ProcessId) -> bool {
        self.membership.used.contains(node) && !self.membership.servers().contains(node)
    }

    /// Whether a member that is being replaced has given up its address to its replacement.
    pub fn is_displaced(&self, node: ProcessId) -> bool {
        self.member(node).is_some_and(|old| {
            (self.current())
                .any(|(other, new)| other > node && new.address.collides_with(&old.address))
        })
    }

    /// The store ids of the founding nodes. Every member sends these in its connection handshake.
    pub fn first_disks(&self) -> Disks {
        let disk = |node| Some((node, self.disk(node)?.clone()));
        self.first.iter().filter_map(disk).collect()
    }
}
