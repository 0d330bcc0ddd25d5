//! Every decision about members, each under its name and with its reason.

use auto_impl::auto_impl;

use super::{Disks, Incarnation, Roster, Route};
use crate::protocol::{ProcessId, ProcessSet};
use crate::raft::{Configuration, Membership};

/// The decisions about members. Nodes use the default methods. The model checker overrides one at
/// a time, to show that it would notice.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// Whether a node may start on `disk`, given the roster file beside its cluster file: unless
    /// that has another disk for it. A founder on an empty disk could start a second cluster.
    fn starts(&self, in_file: Option<&Incarnation>, disk: Option<&Incarnation>) -> bool {
        in_file.is_none() || in_file == disk
    }

    /// Whether a starting node takes its address from its store rather than from its files: unless
    /// the files have a higher version. The node may have been down when it was moved.
    fn prefers_store(&self, stored: u64, in_files: u64) -> bool {
        stored >= in_files
    }

    /// Whether a node stops when a running peer names another disk for it: if the node has no
    /// evidence of its own that it is the original. That is true while it is new, and as long as it
    /// is the only member that its cluster has ever had.
    fn yields(&self, roster: &Roster, is_new: bool) -> bool {
        roster.version == 0 && (is_new || roster.first.len() == 1)
    }

    /// Whether two nodes, or a client and a node, belong to one cluster: unless they name different
    /// disks for a founder. The names of clusters are not unique.
    fn trusts(&self, own: &Disks, other: &Disks) -> bool {
        (own.iter()).all(|(node, disk)| other.get(node).is_none_or(|it| it == disk))
    }

    /// Whether a node adopts the roster in a peer's greeting: if it is newer. A member that has
    /// missed changes could otherwise neither admit the leader nor respond to it.
    fn adopts(&self, known: u64, greeted: u64) -> bool {
        greeted > known
    }

    /// Whether a node dials a peer: if that is a member that has joined. This includes a voter
    /// whose address was given to its replacement, because its vote counts until it is removed.
    fn dials(&self, roster: &Roster, peer: ProcessId) -> bool {
        roster.member(peer).is_some_and(|it| it.disk.is_some())
    }

    /// Whether a member may connect from `disk`: only from the one with which it joined. On any
    /// other it has forgotten its votes and acknowledgements.
    fn admits(&self, joined_with: Option<&Incarnation>, disk: &Incarnation) -> bool {
        joined_with == Some(disk)
    }

    /// Whether a connection that was made on one route stays open: while neither end has moved.
    /// An old connection would make a node appear to be reachable at a wrong address.
    fn keeps(&self, made: &Route, now: &Route) -> bool {
        made == now
    }

    /// Whether a peer counts as up: if each of the two nodes has reached the other at its current
    /// address.
    fn is_up(&self, has_outbound: bool, has_inbound: bool) -> bool {
        has_outbound && has_inbound
    }

    /// Whether a leader finishes one request before it takes another. Otherwise two operators can
    /// overwrite each other's updates forever.
    fn finishes_request(&self) -> bool {
        true
    }

    /// Whether a leader begins a change to these voters: if a majority of them is up. A change that
    /// has reached joint consensus cannot be cancelled.
    fn may_change_to(&self, voters: ProcessSet, up: ProcessSet) -> bool {
        is_majority(voters, up)
    }

    /// Whether a member's address may change, if the `remaining` members are up without it: if they
    /// are a majority both before and after the change under way, and so can correct a mistake.
    fn may_move(&self, membership: Membership, remaining: ProcessSet) -> bool {
        is_majority(membership.voters, remaining) && is_majority(membership.next, remaining)
    }

    /// Whether a member may register a new disk: only if it has never had one.
    fn may_join(&self, joined_with: Option<&Incarnation>) -> bool {
        joined_with.is_none()
    }
}

fn is_majority(voters: ProcessSet, servers: ProcessSet) -> bool {
    Configuration { voters }.is_quorum(servers)
}

/// The rules of Quorate's nodes: the default of each.
#[derive(Clone, Copy, Debug, Default)]
pub struct Standard;

impl Rules for Standard {}
