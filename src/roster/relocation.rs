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
    /// A move to the addresses `to`. `from` may lack members, and may be out of date.
    pub fn new(from: BTreeMap<ProcessId, Address>, to: BTreeMap<ProcessId, Address>) -> Self {
        Self { from, to }
    }

    /// Whether a committed roster precedes the move: some member is still at its old address. A
    /// member that is at a third address was moved again later.
    pub fn is_pending(&self, roster: &Roster) -> bool {
        let has_stayed = |(node, to): (&ProcessId, &Address)| {
            let now = roster.member(*node).map(|member| &member.address);
            now.is_some_and(|now| now != to && self.from.get(node).is_none_or(|from| from == now))
        };
        roster.version == 0 || self.to.iter().any(has_stayed)
    }

    /// The roster with the new addresses, under the same version.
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
