//! The rules of operation-based replication, with their sources.

use auto_impl::auto_impl;

use crate::replication::VectorClock;

/// The rules of operation-based replication, as pure functions.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// Whether the update with sequence number `number` is a duplicate. `delivered` is how many
    /// updates the process has already applied from the same writer.
    fn is_delivered(&self, number: u64, delivered: u64) -> bool {
        number <= delivered
    }

    /// Whether an update may be applied. Its dependencies (`needs`) must all be among the updates
    /// that the process has already `applied` (Ahamad et al. 1995, section 3).
    fn is_ready(&self, needs: &VectorClock, applied: &VectorClock) -> bool {
        applied.includes(needs)
    }

    /// Returns the logical time for a new write's tag. The new write is ordered after every update
    /// that the writer has already applied.
    fn number(&self, applied: &VectorClock) -> u64 {
        applied.total().saturating_add(1)
    }
}

/// The published protocol: the default methods of [`Rules`].
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Published;

impl Rules for Published {}
