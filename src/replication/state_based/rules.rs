//! The rules of state-based CRDTs, with their sources.

use auto_impl::auto_impl;

use crate::replication::Tag;

/// The rules of state-based CRDTs, as pure functions. The data types follow Shapiro, Preguiça,
/// Baquero, Zawirski: *A Comprehensive Study of Convergent and Commutative Replicated Data Types*,
/// INRIA 7506, 2011.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// Whether a peer is up to date. `merged` is the version that the peer has acknowledged, and
    /// `current` is the version of the local copy.
    fn is_current(&self, merged: u64, current: u64) -> bool {
        merged == current
    }

    /// Merges two copies of one process's sum in a PN-counter. The larger copy is the newer one,
    /// because only that process changes the sum, and never decreases it.
    fn sum(&self, own: i128, other: i128) -> i128 {
        own.max(other)
    }

    /// Whether an LWW register replaces its value (tag `held`) with a received one (tag `offered`).
    fn is_later(&self, offered: Tag, held: Tag) -> bool {
        offered > held
    }

    /// Whether an OR-set merge keeps an addition that only one replica holds. `has_known` is true
    /// if the other replica has observed the addition. That replica must then have removed the
    /// element, so the merge drops the addition.
    ///
    /// This rule needs no tombstones (A. Bieniusa et al.: *An Optimized Conflict-free Replicated
    /// Set*, INRIA 8083, 2012).
    fn keeps(&self, has_known: bool) -> bool {
        !has_known
    }
}

/// The published protocol: the default methods of [`Rules`].
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Published;

impl Rules for Published {}
