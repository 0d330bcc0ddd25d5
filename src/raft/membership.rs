//! A cluster's membership, and the stages of a change (§6; thesis chapter 4).
//!
//! Each stage is one entry of the log. To replace server 3 by server 4:
//!
//! ```text
//! stage        voters    next      a quorum is
//! Stable       1 2 3     1 2 3     a majority of 1 2 3
//! CatchingUp   1 2 3     1 2 4     a majority of 1 2 3; server 4 is a learner
//! Joint        1 2 3     1 2 4     a majority of 1 2 3, and a majority of 1 2 4
//! Stable       1 2 4     1 2 4     a majority of 1 2 4
//! ```

use core::fmt::{self, Debug};

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::{Entry, Index, Log, State, StateMachine, number};
use crate::protocol::{ProcessId, ProcessSet};

/// The stage of a membership change.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Stage {
    /// No change is under way.
    Stable,
    /// The new servers receive the log as learners, and do not count for quorums (thesis §4.2.1).
    CatchingUp,
    /// Joint consensus: decisions need majorities of both the old and the new voters (§6).
    Joint,
}

/// The contents of a configuration entry.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Membership {
    /// The stage of the change from `voters` to `next`.
    pub stage: Stage,
    /// The voters before the change: C_old.
    pub voters: ProcessSet,
    /// The voters after the change: C_new. Equal to `voters` if no change is under way.
    pub next: ProcessSet,
    /// Every server that is or was a member. An id is never used again, because a server that
    /// returned with an empty disk would have forgotten its votes and acknowledgements.
    pub used: ProcessSet,
}

/// Why a membership change is refused.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Error)]
#[non_exhaustive]
pub enum ChangeError {
    /// The change would remove the last voter.
    #[error("a cluster needs at least one voter")]
    NoVoters,
    /// Another change has not finished.
    #[error("another membership change is under way")]
    UnderWay,
    /// The change adds a server that was a member before.
    #[error("id {0:?} belonged to an earlier member, and ids are never reused")]
    UsedId(ProcessId),
}

impl Membership {
    /// The membership of a new cluster.
    pub fn new(voters: ProcessSet) -> Self {
        Self {
            stage: Stage::Stable,
            voters,
            next: voters,
            used: voters,
        }
    }

    /// The membership to propose so that `next` become the voters.
    ///
    /// While learners catch up, a change back to the current voters cancels the change. If `next`
    /// is the goal already, the result is this membership.
    ///
    /// # Errors
    ///
    /// If `next` is empty or has a former member, or another change is under way.
    pub fn change_to(self, next: ProcessSet) -> Result<Self, ChangeError> {
        if next.is_empty() {
            return Err(ChangeError::NoVoters);
        }
        match self.stage {
            _ if next == self.next => Ok(self),
            Stage::CatchingUp if next == self.voters => Ok(Self { next, ..self }.finished()),
            Stage::CatchingUp | Stage::Joint => Err(ChangeError::UnderWay),
            Stage::Stable => match next.without(self.voters).both(self.used).iter().next() {
                Some(former) => Err(ChangeError::UsedId(former)),
                None => Ok(Self {
                    stage: Stage::CatchingUp,
                    next,
                    used: self.used.either(next),
                    ..self
                }),
            },
        }
    }

    /// The membership at the end of this change.
    #[must_use]
    pub fn finished(self) -> Self {
        Self {
            stage: Stage::Stable,
            voters: self.next,
            ..self
        }
    }

    /// The voters and the learners.
    pub fn servers(&self) -> ProcessSet {
        self.voters.either(self.next)
    }

    /// The servers that count for quorums.
    pub fn voting(&self) -> ProcessSet {
        match self.stage {
            Stage::Stable | Stage::CatchingUp => self.voters,
            Stage::Joint => self.servers(),
        }
    }

    /// The servers that receive the log but do not count for quorums.
    pub fn learners(&self) -> ProcessSet {
        self.servers().without(self.voting())
    }
}

/// The memberships that one server knows.
///
/// They are derived from the log and the state machine whenever they are needed. Truncation, a
/// restart and the installation of a snapshot therefore cannot leave a stale one behind.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct Members {
    /// The last membership in the log, committed or not.
    pub latest: Membership,
    /// The membership before `latest`, until that is known to be committed. Then `latest` itself.
    pub previous: Membership,
    /// The last membership that is known to be committed.
    pub committed: Membership,
    /// Whether `latest` is known to be committed.
    pub is_committed: bool,
}

impl Members {
    /// The memberships in a log that is applied to `machine` through `commit`.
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
    /// The memberships that this server knows, in a cluster that began with `first_voters`.
    /// Takes time in proportion to the number of uncommitted entries.
    pub fn members(&self, first_voters: ProcessSet) -> Members {
        Members::of(first_voters, &self.log, self.commit, &self.applied.machine)
    }
}

/// Numbers servers from 1, like the other texts of Raft.
impl Debug for Membership {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let write_set = |f: &mut fmt::Formatter<'_>, name: &str, servers: ProcessSet| {
            write!(f, "{name}")?;
            f.debug_set().entries(servers.iter().map(number)).finish()
        };
        match self.stage {
            Stage::Stable => write_set(f, "voters", self.voters),
            Stage::CatchingUp => {
                write_set(f, "voters", self.voters)?;
                write_set(f, "+next", self.next)
            }
            Stage::Joint => {
                write_set(f, "joint", self.voters)?;
                write_set(f, "+", self.next)
            }
        }
    }
}
