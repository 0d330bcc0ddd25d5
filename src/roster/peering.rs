//! A node's view of the members, and the connections that it makes and accepts.
//!
//! When two nodes connect, each sends a [`Greeting`], and both keep the newer roster. A follower
//! that has missed any number of changes therefore accepts the current leader, and can dial it. In
//! the same way, a node learns that it was removed or given a new address.

use alloc::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Address, Changes, Incarnation, Relocation, Roster, Rules};
use crate::protocol::{ProcessId, ProcessSet};

/// The first message in each direction between two members: the sender's store id and roster.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Greeting {
    disk: Incarnation,
    roster: Arc<Roster>,
}

/// Why a node refuses a peer.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Rejection {
    /// The peer was removed.
    Removed,
    /// The peer has never been a member.
    Stranger,
    /// The peer runs on a different disk from the one that it joined with.
    OtherDisk,
}

/// The addresses of both ends of a connection, according to one end's roster.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub struct Route {
    /// The other end.
    pub peer: ProcessId,
    /// The peer's address.
    pub peer_address: Option<Address>,
    /// This node's address.
    pub own_address: Option<Address>,
}

/// One node's view of the members.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Peering {
    me: ProcessId,
    disk: Incarnation,
    committed: Arc<Roster>,
    /// `None` unless a relocation is pending.
    relocation: Option<Relocation>,
    /// The `committed` roster, with the addresses from any pending relocation applied.
    roster: Arc<Roster>,
}

impl Peering {
    /// Creates the view of the node `me`, given the id of its store and the roster saved there.
    pub fn new(
        me: ProcessId,
        disk: Incarnation,
        committed: Arc<Roster>,
        relocation: Option<Relocation>,
    ) -> Self {
        let mut peering = Self {
            me,
            disk,
            roster: Arc::clone(&committed),
            committed: Arc::clone(&committed),
            relocation,
        };
        peering.adopt(committed);
        peering
    }

    /// The unique id of this node's store.
    pub fn disk(&self) -> &Incarnation {
        &self.disk
    }

    /// The roster that the node stores, and passes on to its peers.
    pub fn committed(&self) -> &Arc<Roster> {
        &self.committed
    }

    /// The roster in effect: the committed one, with the addresses of a pending relocation.
    pub fn roster(&self) -> &Arc<Roster> {
        &self.roster
    }

    /// The pending relocation, if any. The node clears it on learning that the new addresses are
    /// committed.
    pub fn relocation(&self) -> Option<&Relocation> {
        self.relocation.as_ref()
    }

    /// The address that the node listens on at startup. The caller reads `in_files` from the roster
    /// file if one exists, and otherwise from the cluster file.
    pub fn address_at_start<'a>(
        &'a self,
        rules: &impl Rules,
        in_files: &'a Roster,
    ) -> Option<&'a Address> {
        let prefers_store = rules.prefers_store(self.roster.version, in_files.version);
        let is_stored = prefers_store || self.relocation.is_some();
        let in_files = in_files.address(self.me).filter(|_| !is_stored);
        in_files.or(self.roster.address(self.me))
    }

    /// At startup, applies an address change that this node missed. Adopts the roster `found` if
    /// that roster is newer, and lists this node with the same disk but a different address. The
    /// node's greetings then carry the new address to its peers.
    ///
    /// Does nothing during a relocation, because the roster file may then contain uncommitted
    /// addresses.
    pub fn on_start(&mut self, found: &Roster) {
        if self.relocation.is_none()
            && found.version > self.committed.version
            && found.disk(self.me) == Some(&self.disk)
            && found.address(self.me) != self.committed.address(self.me)
        {
            self.adopt(Arc::new(found.clone()));
        }
    }

    /// Adopts the roster that results from the applied log entries, if it is newer.
    pub fn on_applied(&mut self, changes: &Changes) {
        if changes.version() > self.committed.version {
            self.adopt(Arc::new(changes.roster(self.committed.first)));
        }
    }

    /// Returns this node's greeting. It is sent even to a refused peer, which can tell from the
    /// roster why it was refused.
    pub fn greeting(&self) -> Greeting {
        Greeting {
            disk: self.disk.clone(),
            roster: Arc::clone(&self.committed),
        }
    }

    /// Adopts the roster in the greeting if it is newer, and checks that the peer is a member.
    ///
    /// # Errors
    ///
    /// If the peer is refused. The caller must close the connection.
    pub fn admit(
        &mut self,
        rules: &impl Rules,
        peer: ProcessId,
        greeting: Greeting,
    ) -> Result<(), Rejection> {
        // Check for removal before adopting the peer's roster. A removed node may still hold a
        // valid certificate, and could otherwise readmit itself by sending a forged roster.
        if self.roster.is_removed(peer) {
            return Err(Rejection::Removed);
        }
        let Greeting { disk, roster } = greeting;
        if rules.adopts(self.committed.version, roster.version) {
            self.adopt(roster);
        }
        match self.roster.member(peer) {
            None if self.roster.is_removed(peer) => Err(Rejection::Removed),
            None => Err(Rejection::Stranger),
            Some(member) if rules.admits(member.disk.as_ref(), &disk) => Ok(()),
            Some(_) => Err(Rejection::OtherDisk),
        }
    }

    /// The address at which to dial `peer`, or `None` if this node should not connect to it.
    pub fn address_to_dial(&self, rules: &impl Rules, peer: ProcessId) -> Option<&Address> {
        let dials = peer != self.me && rules.dials(&self.roster, peer);
        self.roster.address(peer).filter(|_| dials)
    }

    /// The route for a new connection with `peer`, according to the current roster.
    ///
    /// Two rules make both ends agree on the address that was dialled:
    ///
    /// - The dialling node records the route before it dials. After the greetings, it sends
    ///   messages only if the route is [still valid](Self::keeps).
    /// - The listening node records the route when it sends its greeting. It treats the connection
    ///   as open only once a message arrives.
    pub fn route(&self, peer: ProcessId) -> Route {
        Route {
            peer,
            peer_address: self.roster.address(peer).cloned(),
            own_address: self.roster.address(self.me).cloned(),
        }
    }

    /// Whether a connection made on `route` may stay open under the current roster.
    pub fn keeps(&self, rules: &impl Rules, route: &Route) -> bool {
        rules.keeps(route, &self.route(route.peer))
    }

    /// Returns the nodes that count as up, including this one, given the routes of its open
    /// connections. Connections whose routes are out of date do not count.
    pub fn up<'a>(
        &self,
        rules: &impl Rules,
        outbound: impl IntoIterator<Item = &'a Route>,
        inbound: impl IntoIterator<Item = &'a Route>,
    ) -> ProcessSet {
        let peer = |route: &Route| self.keeps(rules, route).then_some(route.peer);
        let outbound: ProcessSet = outbound.into_iter().filter_map(peer).collect();
        let inbound: ProcessSet = inbound.into_iter().filter_map(peer).collect();
        let peers = outbound.either(inbound).iter();
        let up = peers.filter(|it| rules.is_up(outbound.contains(*it), inbound.contains(*it)));
        up.chain([self.me]).collect()
    }

    fn adopt(&mut self, committed: Arc<Roster>) {
        self.relocation.take_if(|it| !it.is_pending(&committed));
        self.roster = match &self.relocation {
            Some(relocation) => Arc::new(relocation.applied_to(&committed)),
            None => Arc::clone(&committed),
        };
        self.committed = committed;
    }
}
