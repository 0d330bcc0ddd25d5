//! Changing the addresses of any number of members while the cluster is stopped.

use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Address, Roster};
use crate::protocol::ProcessId;

/// New addresses for members of a stopped cluster. An operator gives the list to each node. The
/// list overrides the node's roster until a leader commits all the new addresses in one update.
#[derive(Clone, Debug, Eq, Hash, PartialEq, Serialize, Deserialize)]
pub struct Relocation {
    /// The addresses before the move, as far as this node knew them.
    from: BTreeMap<ProcessId, Address>,
    to: BTreeMap<ProcessId, Address>,
}

impl Relocation {
    /// Creates a relocation. `to` holds the new addresses. `from` holds the old ones, and may be
    /// incomplete or out of date.
    pub fn new(from: BTreeMap<ProcessId, Address>, to: BTreeMap<ProcessId, Address>) -> Self {
        Self { from, to }
    }

    /// Whether the committed `roster` predates this relocation. The initial roster always does. Any
    /// other roster does if a relocated member still has its old address there.
    ///
    /// If a member has neither its old nor its new address, the member is assumed to have moved
    /// again after the relocation. If its old address is unknown, every address but the new one
    /// counts as old.
    pub fn is_pending(&self, roster: &Roster) -> bool {
        let has_stayed = |(node, to): (&ProcessId, &Address)| {
            let now = roster.member(*node).map(|member| &member.address);
            now.is_some_and(|now| now != to && self.from.get(node).is_none_or(|from| from == now))
        };
        roster.version == 0 || self.to.iter().any(has_stayed)
    }

    /// Returns a copy of `roster` with the new addresses. Its version is unchanged.
    pub fn applied_to(&self, roster: &Roster) -> Roster {
        let mut roster = roster.clone();
        for (node, member) in &mut roster.members {
            if let Some(to) = self.to.get(node) {
                member.address = to.clone();
            }
        }
        roster
    }
}
