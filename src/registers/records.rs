//! The registers' log records, and the durable state that replaying them restores.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use crate::paxos;
use crate::protocol::{Data, DiskState};

/// A record that a node writes to its disk.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Record<K, V> {
    /// A record from the Paxos instance that decides one register.
    Decree {
        /// The register.
        key: K,
        /// The Paxos record.
        record: paxos::Record<V>,
    },
    /// The chosen value, which replaces all other records of the decree. Written lazily.
    Chosen {
        /// The register.
        key: K,
        /// The value.
        value: V,
    },
}

/// The state that a node recovers after a crash, by register.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Durable<K, V>(pub BTreeMap<K, Kept<V>>);

/// The durable state of one register.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub enum Kept<V> {
    /// The Paxos state, which is kept until the node learns the chosen value.
    Decree(paxos::Durable<V>),
    /// The chosen value.
    Chosen(V),
}

impl<K: Data, V: Data> DiskState for Durable<K, V> {
    type Record = Record<K, V>;

    fn apply(&mut self, record: &Record<K, V>) {
        match record {
            Record::Decree { key, record } => {
                let kept = self.0.entry(key.clone());
                let kept = kept.or_insert_with(|| Kept::Decree(paxos::Durable::default()));
                if let Kept::Decree(durable) = kept {
                    durable.apply(record);
                }
            }
            Record::Chosen { key, value } => {
                self.0.insert(key.clone(), Kept::Chosen(value.clone()));
            }
        }
    }

    fn records(&self) -> Vec<Record<K, V>> {
        let mut all = Vec::new();
        for (key, kept) in &self.0 {
            match kept {
                Kept::Decree(durable) => {
                    let records = durable.records().into_iter();
                    all.extend(records.map(|record| Record::Decree {
                        key: key.clone(),
                        record,
                    }));
                }
                Kept::Chosen(value) => all.push(Record::Chosen {
                    key: key.clone(),
                    value: value.clone(),
                }),
            }
        }
        all
    }

    /// No record makes most of the log obsolete. Even `Chosen` supersedes only one register's
    /// records.
    fn sums_up(_: &Record<K, V>) -> bool {
        false
    }
}
