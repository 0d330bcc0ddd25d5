//! The rules of quorum registers, with their sources.

use auto_impl::auto_impl;

use super::Tag;
use crate::protocol::{ProcessId, ProcessSet};
use crate::replication::Ticket;

/// The rules of quorum registers, as pure functions.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// The number in a new write's tag. The writer increments `latest`, the highest number that it
    /// has found (Lynch, Shvartsman 1997).
    fn number(&self, latest: u64) -> u64 {
        latest + 1
    }

    /// Whether a received version (tag `offered`) supersedes the current one (tag `held`). Replicas
    /// and readers both use this rule. Tags are ordered by number and then by writer (Lynch,
    /// Shvartsman 1997). This implementation breaks the remaining ties by ticket.
    fn is_later(&self, offered: Tag, held: Option<Tag>) -> bool {
        Some(offered) > held
    }

    /// Whether enough replicas have responded to complete a phase.
    fn is_quorum(&self, answered: ProcessSet, size: u16) -> bool {
        answered.len() >= usize::from(size)
    }

    /// Whether a read writes back the version that it returns. The write-back keeps later reads
    /// from returning an older version (Attiya, Bar-Noy, Dolev 1995).
    ///
    /// `holders` are the replicas known to have the version. If they already form a write quorum,
    /// the read skips the write-back.
    fn writes_back(&self, holders: ProcessSet, write_quorum: u16) -> bool {
        holders.len() < usize::from(write_quorum)
    }

    /// Whether an acknowledgement clears a hint. The acknowledgement must carry the hint's ticket.
    /// A delayed acknowledgement of an earlier request does not count, because it confirms only an
    /// older version.
    fn clears_hint(&self, hinted: Ticket, acknowledged: Ticket) -> bool {
        hinted == acknowledged
    }

    /// Whether a restarted process recreates the hint for the stored version with this tag. The
    /// process does so if it coordinated the write.
    ///
    /// Hints must be recreated because they are kept only in memory. Dynamo keeps its hints on disk
    /// (DeCandia et al. 2007, section 4.6).
    fn hands_off_again(&self, me: ProcessId, tag: Tag) -> bool {
        tag.writer == me
    }
}

/// The published protocol: the default methods of [`Rules`].
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Published;

impl Rules for Published {}
