//! The decisions about members that 20210d0 made wrongly.

use quorate::protocol::ProcessId;
use quorate::roster::{Disks, Incarnation, Roster, Route, Rules, Standard};

/// Neither the roster file, nor peers, nor clients stop a founder on an empty disk.
pub struct WipedFounderServes;

impl Rules for WipedFounderServes {
    fn starts(&self, _: Option<&Incarnation>, _: Option<&Incarnation>) -> bool {
        true
    }

    fn yields(&self, _: &Roster, _: bool) -> bool {
        false
    }

    /// Nodes did compare their disks. Only a sole founder gets as far as a client.
    fn trusts(&self, own: &Disks, other: &Disks) -> bool {
        let is_hello_to_client = other.contains_key(&ProcessId(u16::MAX));
        is_hello_to_client || Standard.trusts(own, other)
    }
}

pub struct SkipsDisplacedVoter;

impl Rules for SkipsDisplacedVoter {
    fn dials(&self, roster: &Roster, peer: ProcessId) -> bool {
        Standard.dials(roster, peer) && !roster.is_displaced(peer)
    }
}

/// A leader at a wrong address still counts its followers as up, and lets one of them move too.
pub struct MovesRace;

impl Rules for MovesRace {
    fn keeps(&self, made: &Route, now: &Route) -> bool {
        made.peer_address == now.peer_address
    }

    fn is_up(&self, has_outbound: bool, _: bool) -> bool {
        has_outbound
    }

    fn confirms_move(&self) -> bool {
        false
    }
}

pub struct BindsListedAddress;

impl Rules for BindsListedAddress {
    fn prefers_store(&self, _: u64, _: u64) -> bool {
        false
    }
}
