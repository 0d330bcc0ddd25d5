//! An in-memory summary of the log file: the latest roster, and where each process's log begins.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::storage::entry::{Begin, Entry};

#[derive(Clone, Debug, Default)]
pub(in crate::storage) struct Summary {
    /// Where each process's log now begins. This overrides the value recorded in the tables.
    pub(in crate::storage) begins: BTreeMap<u16, Begin>,
    pub(super) roster: Option<Bytes>,
    /// The process whose log was replaced last.
    pub(super) replaced: Option<u16>,
}

impl Summary {
    pub(super) fn apply(&mut self, entries: Vec<Entry>) {
        for entry in entries {
            match entry {
                Entry::Record { .. } => {}
                Entry::Begin { process, begin } => {
                    self.begins.insert(process, begin);
                    self.replaced = Some(process);
                }
                Entry::Roster(roster) => self.roster = Some(roster),
            }
        }
    }

    /// Returns the process that wrote `entry`, or `None` if the entry is not a record or has been
    /// replaced.
    pub(super) fn live_process(&self, entry: &Entry) -> Option<u16> {
        let Entry::Record {
            process, number, ..
        } = entry
        else {
            return None;
        };
        let first = self.begins.get(process).map_or(0, Begin::after_head);
        (*number >= first).then_some(*process)
    }

    pub(super) fn entries(&self) -> impl Iterator<Item = Entry> {
        let begins = self.begins.clone().into_iter();
        let begins = begins.map(|(process, begin)| Entry::Begin { process, begin });
        begins.chain(self.roster.clone().map(Entry::Roster))
    }
}
