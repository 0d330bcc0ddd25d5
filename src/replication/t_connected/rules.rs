//! The rules of t-connected registers.

use auto_impl::auto_impl;

use crate::replication::VectorClock;

/// The rules of t-connected registers, as pure functions.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// Whether the centre applies the write with this `number`. `applied` is the highest number
    /// that it has applied from the same process. Any write up to that number is a duplicate or has
    /// been overwritten.
    fn applies(&self, number: u64, applied: u64) -> bool {
        number > applied
    }

    /// Whether `version` is newer than the stored version, `held`. A version is newer if it
    /// includes a write that `held` lacks.
    fn is_newer(&self, held: &VectorClock, version: &VectorClock) -> bool {
        !held.includes(version)
    }

    /// Whether a version from the centre confirms this process's write `number`. The version
    /// includes the process's writes up to `included`.
    ///
    /// The process keeps resending an unconfirmed write. If a read times out meanwhile, the read
    /// returns the unconfirmed value.
    fn is_included(&self, number: u64, included: u64) -> bool {
        number <= included
    }
}

/// The standard rules: the default methods of [`Rules`].
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Published;

impl Rules for Published {}
