//! Makes processes take turns at starting elections (campaigning), without breaking symmetry.
//!
//! In [`crate::ids::time`], processes take turns in id order, and a process that cannot campaign is
//! skipped. A fixed order breaks symmetry. This module therefore lets the processes campaign in any
//! order, but only once each per [`Round`]. That allows every run of a fixed order, and some more.

use quorate::protocol::{Permute, ProcessId, ProcessSet};

/// A period in which each process gets one turn to campaign for leadership.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Permute)]
pub struct Round {
    campaigned: ProcessSet,
    /// The processes that were unable to campaign at some point in this round. They may have missed
    /// their turn, so the round can end without them.
    excused: ProcessSet,
}

impl Round {
    /// Lists the possible values of `self` after `process` campaigns. `able` holds the processes
    /// that can campaign now.
    ///
    /// The current round can continue if `process` has not campaigned in it yet. A new round can
    /// start if no process in `able` is still owed a turn. If neither holds, the list is empty and
    /// `process` must wait.
    pub fn after(self, process: ProcessId, able: ProcessSet, all: ProcessSet) -> Vec<Self> {
        let continued = |round: Self| {
            let campaigned = round.campaigned.iter().chain([process]).collect();
            Self {
                campaigned,
                excused: round.excused.either(all.without(able)).without(campaigned),
            }
        };
        let mut rounds = Vec::new();
        if !self.campaigned.contains(process) {
            rounds.push(continued(self));
        }
        if able
            .without(self.campaigned.either(self.excused))
            .is_empty()
        {
            rounds.push(continued(Self::default()));
        }
        rounds.dedup();
        rounds
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use itertools::Itertools;

    use super::*;

    const ALL: [ProcessId; 3] = [ProcessId(0), ProcessId(1), ProcessId(2)];

    #[test]
    fn every_sequence_of_campaigns_in_the_order_of_ids_has_rounds() {
        let all: ProcessSet = ALL.into_iter().collect();
        let sets = ALL.into_iter().powerset().skip(1).collect_vec();
        for sequence in std::iter::repeat_n(&sets, 5).multi_cartesian_product() {
            let (mut last, mut rounds) = (None, BTreeSet::from([Round::default()]));
            for able in &sequence {
                last = able
                    .iter()
                    .copied()
                    .min_by_key(|id| (Some(*id) <= last, *id));
                let able = able.iter().copied().collect();
                let next = rounds.iter().map(|it| it.after(last.unwrap(), able, all));
                rounds = next.flatten().collect();
                assert!(!rounds.is_empty(), "{sequence:?}");
            }
        }
    }

    #[test]
    fn a_process_does_not_campaign_twice_while_another_always_could() {
        let all: ProcessSet = ALL.into_iter().collect();
        let [round] = Round::default().after(ALL[0], all, all)[..] else {
            panic!("there is one round");
        };
        assert!(round.after(ALL[0], all, all).is_empty());
    }
}
