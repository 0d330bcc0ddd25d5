//! The durable state of a process that stores one copy of each object.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::fmt::{self, Debug};

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use crate::protocol::{Data, DiskState};

/// Records that a process changed its copy of an object. The record is forced: later messages and
/// responses wait until it is durable.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Record<K, C> {
    /// The object's name.
    pub key: K,
    /// The object's new state.
    pub copy: C,
}

/// A process's durable state: its latest copy of each object.
#[derive(Clone, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Durable<K, C>(pub BTreeMap<K, C>);

impl<K: Data, C: Data> DiskState for Durable<K, C> {
    type Record = Record<K, C>;

    fn apply(&mut self, Record { key, copy }: &Record<K, C>) {
        self.0.insert(key.clone(), copy.clone());
    }

    fn records(&self) -> Vec<Record<K, C>> {
        let copies = self.0.clone().into_iter();
        copies.map(|(key, copy)| Record { key, copy }).collect()
    }

    fn sums_up(_: &Record<K, C>) -> bool {
        false
    }
}

impl<K: Debug, C: Debug> Debug for Record<K, C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {:?}", self.key, self.copy)
    }
}

impl<K: Debug, C: Debug> Debug for Durable<K, C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
