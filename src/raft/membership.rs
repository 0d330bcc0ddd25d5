//! The memberships that a server derives from its log (§6; thesis chapter 4).

use super::{Entry, Index, Log, Membership, State, StateMachine};
use crate::protocol::ProcessSet;

/// One server's view of the cluster's membership, including uncommitted changes.
///
/// The view is derived from the log and the state machine whenever it is needed, so it cannot
/// become stale when the server truncates its log, restarts or installs a snapshot.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct Members {
    /// The last membership in the log, committed or not.
    pub latest: Membership,
    /// The membership before `latest`, or `latest` itself if `is_committed` is true.
    pub previous: Membership,
    /// The last membership that is known to be committed.
    pub committed: Membership,
    /// Whether `latest` is known to be committed.
    pub is_committed: bool,
}

impl Members {
    /// Derives the memberships from the log and from `machine`, which has applied the entries up to
    /// `commit`.
    #[inline]
    pub(super) fn of<M: StateMachine>(
        first_voters: ProcessSet,
        log: &Log<M::Command>,
        commit: Index,
        machine: &M,
    ) -> Self {
        let committed = (machine.membership()).unwrap_or(Membership::new(first_voters));
        let mut members = Self {
            latest: committed,
            previous: committed,
            committed,
            is_committed: true,
        };
        if !M::CHANGES_MEMBERS {
            return members;
        }
        for (_, _, entries) in log.range(commit + 1, log.last().index) {
            for entry in entries {
                if let Entry::Command { command, .. } = entry
                    && let Some(membership) = M::membership_in(command)
                {
                    members.previous = core::mem::replace(&mut members.latest, membership);
                    members.is_committed = false;
                }
            }
        }
        members
    }

    /// The servers to which a leader replicates. A removed server is included until its removal
    /// is committed, so that it usually learns of the removal.
    pub fn replicas(&self) -> ProcessSet {
        self.latest.servers().either(self.previous.servers())
    }
}

impl<M: StateMachine> State<M> {
    /// This server's view of the membership. `first_voters` are the cluster's initial voters. Takes
    /// time proportional to the number of uncommitted entries.
    pub fn members(&self, first_voters: ProcessSet) -> Members {
        Members::of(first_voters, &self.log, self.commit, &self.applied.machine)
    }
}
