//! A cluster's membership, and the stages of a change (Raft §6; thesis chapter 4).
//!
//! Only Raft supports membership changes. These types are in the shared module because the
//! [`StateMachine`](super::StateMachine) trait refers to them.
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

use super::number;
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

    /// Returns the membership to propose in order to change the set of voters to `next`.
    ///
    /// To cancel a change in the `CatchingUp` stage, pass the current voters. If `next` equals
    /// `self.next`, the membership is returned unchanged.
    ///
    /// # Errors
    ///
    /// If `next` is empty or contains a former member, or another change is under way.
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

    /// Returns the stable membership that results once the current change has completed.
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

/// Servers are numbered from 1, as in all of Raft's `Debug` output.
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
