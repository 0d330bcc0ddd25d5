//! The rules of primary–backup replication, with their sources.

use auto_impl::auto_impl;

use crate::replication::Ticket;

/// The rules of primary–backup replication, as pure functions. Writes are numbered from 1, in the
/// order in which the primary applies them.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// Whether the primary discards a forwarded write as a duplicate. It does if it has already
    /// applied the write (`is_applied`), or if `ticket` is below `oldest`, the sender's lowest
    /// pending ticket.
    fn is_repeated(&self, ticket: Ticket, oldest: Ticket, is_applied: bool) -> bool {
        is_applied || ticket < oldest
    }

    /// Whether the primary acknowledges the write with this `number`. It waits until every backup
    /// has the write (Alsberg, Day 1976). `everywhere` is the latest write that all backups have.
    fn acknowledges(&self, number: u64, everywhere: u64) -> bool {
        number <= everywhere
    }

    /// Whether a backup applies the write with this `number`. The backup has the writes up to
    /// `held`, and the primary requires it to have those up to `after`. The backup applies the
    /// write unless a required write is missing or the write is a duplicate.
    fn applies(&self, held: u64, after: u64, number: u64) -> bool {
        after <= held && held < number
    }

    /// Whether a backup may answer reads. The backup must first catch up with the primary. While
    /// catching up, it skips overwritten writes, and so may pass through states that the primary
    /// never had.
    ///
    /// `held` is the backup's latest write. `newest` is the primary's latest write, as far as the
    /// backup knows.
    fn may_answer(&self, held: u64, newest: u64) -> bool {
        held >= newest
    }
}

/// The published protocol: the default methods of [`Rules`].
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Published;

impl Rules for Published {}
