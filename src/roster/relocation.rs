//! Changing the addresses of any number of members while the cluster is stopped.

use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Address, Roster};
use crate::protocol::ProcessId;

/// New addresses that an operator has given to each stopped node. They override the addresses in
/// the node's roster until a leader has committed them, in one update.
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

    /// Whether the committed `roster` predates this relocation, that is, it is the initial roster
    /// or still has some member's old address. An address that is neither the old nor the new one
    /// is assumed to come from a later change.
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
