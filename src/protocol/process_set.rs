//! Sets of processes.

use core::fmt::{self, Debug};

use serde::{Deserialize, Serialize};

use super::ProcessId;

/// A set of processes whose ids are below [`PROCESSES_MAX`](Self::PROCESSES_MAX), stored as a
/// 64-bit mask.
#[derive(Clone, Copy, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct ProcessSet(u64);

impl ProcessSet {
    /// The exclusive upper bound on the ids in a set.
    pub const PROCESSES_MAX: usize = u64::BITS as usize;

    /// Adds a process.
    ///
    /// # Panics
    ///
    /// If its id is not below [`PROCESSES_MAX`](Self::PROCESSES_MAX).
    #[inline]
    pub fn insert(&mut self, process: ProcessId) {
        assert!(process.index() < Self::PROCESSES_MAX, "process {process:?}");
        self.0 |= 1 << process.0;
    }

    /// Removes a process.
    #[inline]
    pub fn remove(&mut self, process: ProcessId) {
        if process.index() < Self::PROCESSES_MAX {
            self.0 &= !(1 << process.0);
        }
    }

    /// Whether the set contains `process`.
    #[inline]
    pub fn contains(self, process: ProcessId) -> bool {
        process.index() < Self::PROCESSES_MAX && self.0 >> process.0 & 1 == 1
    }

    /// The number of processes.
    #[inline]
    pub fn len(self) -> usize {
        self.0.count_ones() as usize
    }

    /// Whether the set is empty.
    #[inline]
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// The intersection of two sets.
    #[must_use]
    #[inline]
    pub fn both(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    /// The union of two sets.
    #[must_use]
    #[inline]
    pub fn either(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// The processes that are in `self` but not in `other`.
    #[must_use]
    #[inline]
    pub fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    /// The processes, in the order of their ids.
    #[inline]
    pub fn iter(self) -> impl Iterator<Item = ProcessId> {
        let mut rest = self.0;
        core::iter::from_fn(move || {
            let first = u16::try_from(rest.trailing_zeros()).ok()?;
            rest &= rest.checked_sub(1)?;
            Some(ProcessId(first))
        })
    }
}

impl FromIterator<ProcessId> for ProcessSet {
    fn from_iter<I: IntoIterator<Item = ProcessId>>(processes: I) -> Self {
        let mut set = Self::default();
        processes
            .into_iter()
            .for_each(|process| set.insert(process));
        set
    }
}

impl Debug for ProcessSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}
