//! The rules of t-connected registers.

use auto_impl::auto_impl;

use crate::replication::VectorClock;

/// The rules of t-connected registers, as pure functions.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// Whether the centre applies a process's write `number`, having applied its writes up to
    /// `applied`. A lower or equal number marks a duplicate or an overwritten write.
    fn applies(&self, number: u64, applied: u64) -> bool {
        number > applied
    }

    /// Whether `version` is newer than `held`, which means that it includes a write that `held`
    /// lacks.
    fn is_newer(&self, held: &VectorClock, version: &VectorClock) -> bool {
        !held.includes(version)
    }

    /// Whether a version with a process's writes up to `included` confirms its write `number`. The
    /// process resends an unconfirmed write, and returns it to reads that time out.
    fn is_included(&self, number: u64, included: u64) -> bool {
        number <= included
    }
}

/// The standard rules: the default methods of [`Rules`].
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Published;

impl Rules for Published {}
