//! The rules of operation-based replication, with their sources.

use auto_impl::auto_impl;

use crate::replication::VectorClock;

/// The rules of operation-based replication, as pure functions.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// Whether update `number` is a duplicate, given that the process has applied `delivered`
    /// updates from the same writer.
    fn is_delivered(&self, number: u64, delivered: u64) -> bool {
        number <= delivered
    }

    /// Whether an update may be applied. `applied` must include all its dependencies, `needs`
    /// (Ahamad et al. 1995, section 3).
    fn is_ready(&self, needs: &VectorClock, applied: &VectorClock) -> bool {
        applied.includes(needs)
    }

    /// The number in a new write's tag. It exceeds the tag numbers of all `applied` updates.
    fn number(&self, applied: &VectorClock) -> u64 {
        applied.total().saturating_add(1)
    }
}

/// The published protocol: the default methods of [`Rules`].
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Published;

impl Rules for Published {}
