//! The records on a process's disk, and the state that is recovered from them.

use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Ballot, Vote};
use crate::protocol::{Data, DiskState, Permute};

/// A record on a process's disk. Each is durable before the process sends any further message.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize)]
pub enum Record<V> {
    /// Written by a proposer before it sends Prepare, so that it never reuses the ballot.
    Campaign {
        /// The ballot.
        ballot: Ballot,
        /// The value that the application proposed. The proposer retries with it after a restart.
        proposal: V,
    },
    /// Written by an acceptor before it sends Promise.
    Promised {
        /// The acceptor will accept nothing below this ballot.
        ballot: Ballot,
    },
    /// Written by an acceptor before it sends Accepted.
    Accepted {
        /// The ballot of the vote. The record also counts as a promise for this ballot.
        ballot: Ballot,
        /// The value.
        value: V,
    },
}

/// The state that a process recovers after a crash. A process has one role: the fields of other
/// roles are `None`.
#[derive(Clone, Eq, Hash, PartialEq, Permute)]
#[derive_where(Default)]
pub struct Durable<V> {
    /// Proposer: its latest ballot, and the value that the application proposed.
    pub campaign: Option<Vote<V>>,
    /// Acceptor: the highest ballot that it has promised.
    pub promised: Option<Ballot>,
    /// Acceptor: its latest vote.
    pub accepted: Option<Vote<V>>,
}

impl<V: Data> DiskState for Durable<V> {
    type Record = Record<V>;

    fn apply(&mut self, record: &Record<V>) {
        match record {
            Record::Campaign { ballot, proposal } => {
                self.campaign = Some((*ballot, proposal.clone()));
            }
            Record::Promised { ballot } => self.promised = Some(*ballot),
            Record::Accepted { ballot, value } => {
                self.promised = self.promised.max(Some(*ballot));
                self.accepted = Some((*ballot, value.clone()));
            }
        }
    }

    fn records(&self) -> Vec<Record<V>> {
        let campaign = self.campaign.clone();
        let campaign = campaign.map(|(ballot, proposal)| Record::Campaign { ballot, proposal });
        let accepted = self.accepted.clone();
        let accepted = accepted.map(|(ballot, value)| Record::Accepted { ballot, value });
        let promised = self.promised.map(|ballot| Record::Promised { ballot });
        campaign
            .into_iter()
            .chain(accepted)
            .chain(promised)
            .collect()
    }

    fn sums_up(_: &Record<V>) -> bool {
        false
    }
}
