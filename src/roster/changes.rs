//! The replicated state from which rosters are derived.

use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Member, Roster};
use crate::protocol::{ProcessId, ProcessSet};
use crate::raft::{MemberState, Membership};

/// An entry of the log that changes the roster. Its encoding is a stored format.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Update {
    /// A configuration entry of Raft.
    Membership(Membership),
    /// The addresses and disks of all members. It is committed before a membership needs it.
    Members(BTreeMap<ProcessId, Member>),
}

impl From<Membership> for Update {
    fn from(membership: Membership) -> Self {
        Self::Membership(membership)
    }
}

/// The result of all updates so far. Its encoding is a stored format.
#[derive(Clone, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Changes {
    count: u64,
    membership: Option<Membership>,
    members: BTreeMap<ProcessId, Member>,
}

impl Changes {
    /// The number of updates, which is the version of their roster.
    pub fn version(&self) -> u64 {
        self.count
    }

    /// The roster of a cluster that was created with the nodes `first`. At version 0 it has no
    /// addresses, because those come from the cluster file.
    pub fn roster(&self, first: ProcessSet) -> Roster {
        Roster {
            version: self.count,
            first,
            membership: self.membership.unwrap_or(Membership::new(first)),
            members: self.members.clone(),
        }
    }
}

impl MemberState for Changes {
    type Update = Update;

    fn apply(&mut self, update: Update) {
        self.count += 1;
        match update {
            Update::Membership(membership) => self.membership.apply(membership),
            Update::Members(members) => self.members = members,
        }
    }

    fn membership(&self) -> Option<Membership> {
        self.membership
    }

    fn membership_in(update: &Update) -> Option<Membership> {
        match update {
            Update::Membership(membership) => Some(*membership),
            Update::Members(_) => None,
        }
    }
}
