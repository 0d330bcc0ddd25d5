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
    /// because the sender will not resend those requests.
    pub(super) fn note(
        &mut self,
        ticket: Ticket,
        oldest: Ticket,
        outcome: T,
    ) -> impl Iterator<Item = T> + use<T> {
        // Ignore an `oldest` above `ticket`, which would make later writes look like duplicates.
        // Such a value must be forged, because `ticket` itself was pending when it was sent.
        if oldest <= ticket {
            self.oldest = self.oldest.max(oldest);
        }
        self.outcomes.insert(ticket, outcome);
        let kept = self.outcomes.split_off(&self.oldest);
        core::mem::replace(&mut self.outcomes, kept).into_values()
    }
}
