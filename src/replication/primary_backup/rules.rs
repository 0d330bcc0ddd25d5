//! The rules of primary–backup replication, with their sources.

use auto_impl::auto_impl;

use crate::replication::Ticket;

/// The rules of primary–backup replication, as pure functions. Writes are numbered from 1, in the
/// order in which the primary applies them.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// Whether the primary discards a forwarded write as a duplicate. It does if the write
    /// `is_applied`, or if its ticket is below `oldest`, the sender's lowest pending ticket.
    fn is_repeated(&self, ticket: Ticket, oldest: Ticket, is_applied: bool) -> bool {
        is_applied || ticket < oldest
    }

    /// Whether the primary acknowledges write `number`, given that every backup has the writes up
    /// to `everywhere`. A request is acknowledged once the backup has it (Alsberg, Day 1976).
    fn acknowledges(&self, number: u64, everywhere: u64) -> bool {
        number <= everywhere
    }

    /// Whether a backup with the writes up to `held` applies write `number`. The write must be new,
    /// and the backup must already have the writes up to `after`.
    fn applies(&self, held: u64, after: u64, number: u64) -> bool {
        after <= held && held < number
    }

    /// Whether a backup with the writes up to `held` answers reads. It must have reached `newest`,
    /// the primary's latest known write, because catching up skips overwritten writes.
    fn may_answer(&self, held: u64, newest: u64) -> bool {
        held >= newest
    }
}

/// The published protocol: the default methods of [`Rules`].
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Published;

impl Rules for Published {}
