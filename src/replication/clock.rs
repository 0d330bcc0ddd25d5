//! Tags and vector clocks. A tag identifies and orders a write. A vector clock summarises a set of
//! writes.

use alloc::collections::BTreeMap;
use core::fmt::{self, Debug};

use serde::{Deserialize, Serialize};

use crate::protocol::ProcessId;

/// A logical timestamp that is unique among the writes to an object. A new write gets a higher tag
/// than every write that its writer has observed.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Tag {
    /// The logical time, starting at 1.
    pub number: u64,
    /// The process that has made the write.
    pub writer: ProcessId,
}

/// A value, paired with the tag (logical timestamp) of the write that produced it.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Tagged<V> {
    /// The tag.
    pub tag: Tag,
    /// The value.
    pub value: V,
}

/// A vector clock, with one counter per process. A counter of `n` stands for the first `n` writes
/// by that process.
#[derive(Clone, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct VectorClock(BTreeMap<ProcessId, u64>);

impl VectorClock {
    /// Returns how many writes by `process` the clock includes.
    pub fn number(&self, process: ProcessId) -> u64 {
        self.0.get(&process).copied().unwrap_or(0)
    }

    /// Raises the entry of `process` to at least `number`.
    pub fn advance(&mut self, process: ProcessId, number: u64) {
        if number > self.number(process) {
            self.0.insert(process, number);
        }
    }

    /// Takes the pointwise maximum of the two clocks.
    pub fn merge(&mut self, other: &Self) {
        for (&process, &number) in &other.0 {
            self.advance(process, number);
        }
    }

    /// Whether every entry is at least the corresponding entry of `other`.
    pub fn includes(&self, other: &Self) -> bool {
        let mut others = other.0.iter();
        others.all(|(process, number)| self.number(*process) >= *number)
    }

    /// The sum of the entries, saturating at `u64::MAX`.
    pub fn total(&self) -> u64 {
        self.0.values().copied().fold(0, u64::saturating_add)
    }

    /// The largest entry, or 0 if the clock is empty.
    pub fn highest(&self) -> u64 {
        self.0.values().copied().max().unwrap_or(0)
    }
}

impl Debug for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:?}", self.number, self.writer)
    }
}

impl<V: Debug> Debug for Tagged<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} tagged {:?}", self.value, self.tag)
    }
}

impl Debug for VectorClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
