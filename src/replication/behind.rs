//! Tracks the changes that other processes have not acknowledged.

use alloc::collections::{BTreeMap, BTreeSet};
use core::fmt::{self, Debug};

use derive_where::derive_where;

use crate::protocol::ProcessId;

/// The most objects that a process resends to another one at a time.
const RESENT_MAX: usize = 1024;

/// For each process, the objects whose latest change it has not acknowledged. No set is empty.
#[derive(Clone, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Behind<K>(BTreeMap<ProcessId, BTreeSet<K>>);

impl<K> Behind<K> {
    /// Whether all processes have acknowledged everything.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<K: Ord> Behind<K> {
    /// Whether a process may lack the last change of an object.
    pub fn contains(&self, process: ProcessId, key: &K) -> bool {
        let its = self.0.get(&process);
        its.is_some_and(|its| its.contains(key))
    }

    /// Each lagging process, with the objects that it has not acknowledged.
    pub fn iter(&self) -> impl Iterator<Item = (ProcessId, &BTreeSet<K>)> {
        self.0.iter().map(|(process, keys)| (*process, keys))
    }

    /// Records that `process` may lack the latest change to `key`.
    pub(super) fn insert(&mut self, process: ProcessId, key: K) {
        self.0.entry(process).or_default().insert(key);
    }

    /// A process has acknowledged the last change of an object.
    pub(super) fn remove(&mut self, process: ProcessId, key: &K) {
        if let Some(its) = self.0.get_mut(&process) {
            its.remove(key);
            if its.is_empty() {
                self.0.remove(&process);
            }
        }
    }

    /// The objects to resend, each with the process that may lack it. There are at most
    /// [`RESENT_MAX`] for each process, so that one that is down does not delay the others.
    pub(super) fn to_resend(&self) -> impl Iterator<Item = (ProcessId, &K)> {
        self.iter().flat_map(|(process, keys)| {
            let some = keys.iter().take(RESENT_MAX);
            some.map(move |key| (process, key))
        })
    }
}

impl<K: Debug> Debug for Behind<K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
