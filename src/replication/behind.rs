//! Tracks the changes that other processes have not acknowledged.

use alloc::collections::{BTreeMap, BTreeSet};
use core::fmt::{self, Debug};

use derive_where::derive_where;

use crate::protocol::ProcessId;

/// The maximum number of objects resent to one process at a time.
const RESENT_MAX: usize = 1024;

/// Maps each process to the objects whose latest change it has not yet acknowledged. A process that
/// is up to date has no entry.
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
    /// Whether `process` has yet to acknowledge the latest change to `key`.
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

    /// Records that `process` has acknowledged the latest change to `key`.
    pub(super) fn remove(&mut self, process: ProcessId, key: &K) {
        if let Some(its) = self.0.get_mut(&process) {
            its.remove(key);
            if its.is_empty() {
                self.0.remove(&process);
            }
        }
    }

    /// Yields each object to resend, paired with its recipient. Each recipient gets at most
    /// [`RESENT_MAX`] objects, so that a crashed process's backlog does not delay the others.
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
