//! The replicated state from which rosters are derived.

use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Member, Roster};
use crate::protocol::{ProcessId, ProcessSet};
use crate::raft::{MemberState, Membership};

/// A log entry that changes the roster. It is stored on disk, so its encoding must stay compatible.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Update {
    /// A Raft configuration entry.
    Membership(Membership),
    /// The addresses and disks of all members. A new member is recorded here before a configuration
    /// entry adds it.
    Members(BTreeMap<ProcessId, Member>),
}

impl From<Membership> for Update {
    fn from(membership: Membership) -> Self {
        Self::Membership(membership)
    }
}

/// The result of all updates so far. It is stored on disk, so its encoding must stay compatible.
#[derive(Clone, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Changes {
    count: u64,
    membership: Option<Membership>,
    members: BTreeMap<ProcessId, Member>,
}

impl Changes {
    /// The roster's version, which is the number of updates applied so far.
    pub fn version(&self) -> u64 {
        self.count
    }

    /// Builds the roster. `first` is the set of founding nodes. At version 0 the result has no
    /// addresses, because the initial addresses are only in the cluster file.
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
