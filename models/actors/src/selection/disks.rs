//! Chooses the disks of a check.

use super::{Flags, Model};
use crate::faults::{Disks, LostWrites};
use crate::{paxos, two_phase_commit};

impl Model {
    /// The value of `--lost-writes`.
    pub(super) fn disks(&self) -> Disks {
        match self {
            Self::TwoPhaseCommit(flags) => flags.size.lost_writes,
            Self::Paxos(flags) => flags.size.lost_writes,
            Self::Raft(flags) => flags.size.faults.lost_writes,
            Self::MultiPaxos(flags) => flags.size.faults.lost_writes,
        }
    }

    /// The model with the disks that `check` uses unless the user chooses them.
    ///
    /// Two-phase commit and Paxos lose lazy writes, so that a forgotten sync shows. Such disks
    /// disable the symmetry and `spent`, which larger sizes need. The mutants' counterexamples are
    /// easier to read without syncs.
    #[must_use]
    pub fn with_default_disks(mut self) -> Self {
        match &mut self {
            Self::TwoPhaseCommit(Flags {
                size, mutant: None, ..
            }) if is_small_commit(size) => size.lost_writes = Some(LostWrites::Lazy),
            Self::Paxos(Flags {
                size, mutant: None, ..
            }) if is_small_paxos(size) => size.lost_writes = Some(LostWrites::Lazy),
            _ => {}
        }
        self
    }
}

fn is_small_commit(size: &two_phase_commit::Size) -> bool {
    let usual = two_phase_commit::Size::default();
    size.participants <= usual.participants
        && size.restarts <= usual.restarts
        && size.transactions <= usual.transactions
        && !size.cooperative
}

fn is_small_paxos(size: &paxos::Size) -> bool {
    let usual = paxos::Size::default();
    size.proposers <= usual.proposers
        && size.acceptors <= usual.acceptors
        && size.ballots <= usual.ballots
        && !size.early_timers
}
