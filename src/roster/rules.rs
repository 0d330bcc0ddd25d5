//! The rules for cluster membership, each documented with the reason why it is needed.

use auto_impl::auto_impl;

use super::{Disks, Incarnation, Roster, Route};
use crate::protocol::{ProcessId, ProcessSet};
use crate::raft::{Configuration, Membership};

/// The membership rules. Nodes use the default methods. Mutation tests override one at a time, to
/// plant bugs that the model checker must detect.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// A node refuses to start if the roster file lists a disk for the node other than `disk`.
    /// Without this rule, a founding node could restart on an empty disk and found a second
    /// cluster.
    fn starts(&self, in_file: Option<&Incarnation>, disk: Option<&Incarnation>) -> bool {
        in_file.is_none() || in_file == disk
    }

    /// Whether a starting node takes its address from its store instead of a file (the roster file
    /// or the cluster file). Both arguments are roster versions.
    ///
    /// The node uses the file only if the file is newer. That can happen if the node's address
    /// changed while the node was down.
    fn prefers_store(&self, stored: u64, in_files: u64) -> bool {
        stored >= in_files
    }

    /// Whether a node stops when a peer expects it to have a different disk. The node stops if it
    /// has no evidence that its own disk is the original. That is the case if both conditions hold:
    ///
    /// - The roster has never changed.
    /// - The node is new, or is the only founding member.
    fn yields(&self, roster: &Roster, is_new: bool) -> bool {
        roster.version == 0 && (is_new || roster.first.len() == 1)
    }

    /// Two nodes, or a client and a node, belong to the same cluster unless they report different
    /// disks for a founding node. Cluster names cannot decide this, because they are not unique.
    fn trusts(&self, own: &Disks, other: &Disks) -> bool {
        (own.iter()).all(|(node, disk)| other.get(node).is_none_or(|it| it == disk))
    }

    /// A node adopts a peer's roster if that roster is newer than its own. Without this rule, a
    /// node that has missed changes might not know the current leader, and so could not communicate
    /// with the leader.
    fn adopts(&self, known: u64, greeted: u64) -> bool {
        greeted > known
    }

    /// A node connects to every member that has joined. It even dials a voter that has given up its
    /// address to a replacement, because that voter counts towards quorums until its removal.
    fn dials(&self, roster: &Roster, peer: ProcessId) -> bool {
        roster.member(peer).is_some_and(|it| it.disk.is_some())
    }

    /// A member may connect only if it still has the disk that it joined with. With any other disk,
    /// it has forgotten the votes that it cast and the entries that it acknowledged.
    fn admits(&self, joined_with: Option<&Incarnation>, disk: &Incarnation) -> bool {
        joined_with == Some(disk)
    }

    /// A connection stays open only while both ends keep their addresses. Otherwise an old
    /// connection would make a node appear reachable even if its new address is wrong.
    fn keeps(&self, made: &Route, now: &Route) -> bool {
        made == now
    }

    /// A peer counts as up only if it is connected in both directions. A connection to an outdated
    /// address does not count.
    fn is_up(&self, has_outbound: bool, has_inbound: bool) -> bool {
        has_outbound && has_inbound
    }

    /// A leader finishes one request before it accepts another. Otherwise two operators could
    /// overwrite each other's updates forever.
    fn finishes_request(&self) -> bool {
        true
    }

    /// A leader begins a change only if a majority of the new voters is up, because a change that
    /// has reached joint consensus cannot be cancelled.
    fn may_change_to(&self, voters: ProcessSet, up: ProcessSet) -> bool {
        is_majority(voters, up)
    }

    /// A member's address may change only if the other members form a quorum, so that they can
    /// correct a wrong address. `remaining` holds the other available members. It must include a
    /// majority of the old voters and a majority of the new voters.
    fn may_move(&self, membership: Membership, remaining: ProcessSet) -> bool {
        is_majority(membership.voters, remaining) && is_majority(membership.next, remaining)
    }

    /// A leader reports a new address only after it has committed one more update. Followers dial
    /// the address once they know that it is committed, and the second update tells a quorum so.
    /// If only the leader knew, its failure could leave the moved member unreachable.
    fn confirms_move(&self) -> bool {
        true
    }

    /// A member may join, and thereby register its disk, only once.
    fn may_join(&self, joined_with: Option<&Incarnation>) -> bool {
        joined_with.is_none()
    }
}

fn is_majority(voters: ProcessSet, servers: ProcessSet) -> bool {
    Configuration { voters }.is_quorum(servers)
}

/// The rules that Quorate's nodes use. No method is overridden.
#[derive(Clone, Copy, Debug, Default)]
pub struct Standard;

impl Rules for Standard {}
