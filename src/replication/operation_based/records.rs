//! The log records, and the durable state that is rebuilt from them.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{DataType, Update};
use crate::protocol::{Data, DiskState, ProcessId};
use crate::replication::VectorClock;

/// A log record. Every record is forced: later messages and responses wait until it is durable.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Record<K, E, S> {
    /// This process has made an update for one of its clients.
    Written {
        /// This process's id.
        writer: ProcessId,
        /// The update.
        update: Update<K, E>,
        /// All processes have acknowledged the writer's updates up to this number, so the writer
        /// can discard them.
        everywhere: u64,
    },
    /// This process has applied an update from another process.
    Delivered {
        /// The process that made the update.
        writer: ProcessId,
        /// The update.
        update: Update<K, E>,
    },
    /// The vector clock that counts the applied updates. Written by compaction.
    Clock(VectorClock),
    /// An object's state. Written by compaction.
    Object(K, S),
    /// The sequence number and contents of a local update that another process may lack. Written by
    /// compaction.
    Unconfirmed(u64, Update<K, E>),
}

/// The contents of a process's disk.
#[derive_where(Clone, Default, Eq, Hash, PartialEq)]
pub struct Durable<K: Data, T: DataType> {
    /// The updates that the process has applied.
    pub clock: VectorClock,
    /// The current state of each object.
    pub objects: BTreeMap<K, T::State>,
    /// This process's updates that may need resending, by sequence number. Updates that all
    /// processes have acknowledged are removed at the next local write.
    pub unconfirmed: BTreeMap<u64, Update<K, T::Effect>>,
}

impl<K: Data, T: DataType> Durable<K, T> {
    /// Applies a record, both in normal operation and during recovery.
    pub(super) fn fold(&mut self, record: &Record<K, T::Effect, T::State>) {
        match record {
            Record::Written {
                writer,
                update,
                everywhere,
            } => {
                let number = self.apply_update(*writer, update);
                self.unconfirmed = self.unconfirmed.split_off(&everywhere.saturating_add(1));
                self.unconfirmed.insert(number, update.clone());
            }
            Record::Delivered { writer, update } => {
                self.apply_update(*writer, update);
            }

            Record::Clock(clock) => self.clock = clock.clone(),
            Record::Object(key, object) => {
                self.objects.insert(key.clone(), object.clone());
            }
            Record::Unconfirmed(number, update) => {
                self.unconfirmed.insert(*number, update.clone());
            }
        }
    }

    /// Applies an update, and returns its number.
    fn apply_update(&mut self, writer: ProcessId, update: &Update<K, T::Effect>) -> u64 {
        let number = update.number(writer);
        self.clock.advance(writer, number);
        let object = self.objects.entry(update.key.clone()).or_default();
        T::apply(object, &update.effect);
        number
    }
}

impl<K: Data, T: DataType> DiskState for Durable<K, T> {
    type Record = Record<K, T::Effect, T::State>;

    fn apply(&mut self, record: &Self::Record) {
        self.fold(record);
    }

    /// Returns a separate record for each object, to keep the records small.
    fn records(&self) -> Vec<Self::Record> {
        let clock =
            (self.clock != VectorClock::default()).then(|| Record::Clock(self.clock.clone()));
        let objects = self.objects.iter();
        let objects = objects.map(|(key, object)| Record::Object(key.clone(), object.clone()));
        let unconfirmed = self.unconfirmed.iter();
        let unconfirmed =
            unconfirmed.map(|(number, update)| Record::Unconfirmed(*number, update.clone()));
        clock
            .into_iter()
            .chain(objects)
            .chain(unconfirmed)
            .collect()
    }

    fn sums_up(_: &Self::Record) -> bool {
        false
    }
}
