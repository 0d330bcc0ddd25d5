//! Deduplication of forwarded requests, so that a resent request does not take effect twice.

use alloc::collections::BTreeMap;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::Ticket;
use crate::protocol::ProcessId;

/// Identifies a forwarded write, so that the receiver can detect duplicates.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Origin {
    /// The process that forwarded the write.
    pub process: ProcessId,
    /// The write's ticket.
    pub ticket: Ticket,
    /// The process's lowest pending ticket when it sent the write.
    pub oldest: Ticket,
}

/// The requests that one process may still resend, with their outcomes.
#[derive_where(Default)]
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Repeatable<T> {
    /// The lowest pending ticket, as last reported by the process. It never resends a lower one.
    pub oldest: Ticket,
    /// The outcome of each request, by ticket.
    pub outcomes: BTreeMap<Ticket, T>,
}

impl<T> Repeatable<T> {
    /// Records a request's outcome. Removes and returns the outcomes of the tickets below `oldest`,
    /// which the process will not resend.
    pub(super) fn note(
        &mut self,
        ticket: Ticket,
        oldest: Ticket,
        outcome: T,
    ) -> impl Iterator<Item = T> + use<T> {
        // The request was pending when it was sent, so a genuine `oldest` cannot exceed `ticket`.
        // Ignore a forged value, which would make the process's later writes look like duplicates.
        if oldest <= ticket {
            self.oldest = self.oldest.max(oldest);
        }
        self.outcomes.insert(ticket, outcome);
        let kept = self.outcomes.split_off(&self.oldest);
        core::mem::replace(&mut self.outcomes, kept).into_values()
    }
}
