//! Compares disks with the records that their nodes have reported as durable.

use std::collections::VecDeque;
use std::path::Path;
use std::sync::{Arc, Mutex};

use quorate::protocol::{DiskState, ProcessId, Protocol};
use quorate_node::storage::{self, Identity, Store};

use crate::outcome::{Violation, violate};
use crate::world::disk::{DIRECTORY, copies};
use crate::world::machine::{self, Machine};
use crate::world::pipe::lock;

/// The records of a node, across its restarts. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Records<D: DiskState>(Arc<Mutex<Option<Known<D>>>>);

struct Known<D: DiskState> {
    /// The fold of the records that are reported as durable, or were recovered.
    durable: D,
    /// The later records. A disk may have any prefix of them.
    written: VecDeque<D::Record>,
}

impl<D: DiskState> Records<D> {
    /// The records that belong to the disk of the running node.
    pub(crate) fn of<P: Protocol<Durable = D>>(identity: Identity) -> Self {
        let new = || Expected {
            records: Self::default(),
            read: |store, process| store.read::<P>(process),
            identity,
        };
        copies::expected(machine::current(), new).records.clone()
    }

    pub(crate) fn on_recovered(&self, durable: &D) {
        self.check(durable, machine::current(), "has restarted with");
        let (durable, written) = (durable.clone(), VecDeque::new());
        *lock(&self.0) = Some(Known { durable, written });
    }

    pub(crate) fn on_written(&self, record: &D::Record) {
        if let Some(known) = &mut *lock(&self.0) {
            known.written.push_back(record.clone());
        }
    }

    pub(crate) fn on_durable(&self, count: usize) {
        if let Some(Known { durable, written }) = &mut *lock(&self.0) {
            written.drain(..count).for_each(|it| durable.apply(&it));
        }
    }

    fn check(&self, found: &D, node: Machine, verb: &str) {
        let known = lock(&self.0);
        let Some(Known { durable, written }) = known.as_ref().filter(|it| it.durable != *found)
        else {
            return;
        };
        let mut prefix = durable.clone();
        let completes = |record: &D::Record| {
            prefix.apply(record);
            prefix == *found
        };
        if !written.iter().any(completes) {
            tracing::debug!(?durable, ?written, ?found);
            violate(
                Violation::LostRecord,
                format!("node {node} {verb} other records than it has reported as durable"),
            );
        }
    }
}

type Read<R> = fn(&Store, ProcessId) -> Result<Vec<R>, storage::Error>;

struct Expected<D: DiskState> {
    records: Records<D>,
    read: Read<D::Record>,
    identity: Identity,
}

impl<D: DiskState> copies::Expected for Expected<D> {
    fn check_copy(&self, node: Machine) {
        let store = Store::open_read_only(Path::new(DIRECTORY), &self.identity);
        match store.and_then(|(store, _)| (self.read)(&store, ProcessId(node))) {
            Ok(records) => {
                let mut found = D::default();
                records.iter().for_each(|record| found.apply(record));
                (self.records).check(&found, node, "would restart after a power cut with");
            }
            Err(error) => violate(
                Violation::LostRecord,
                format!("node {node} would not start after a power cut: {error}"),
            ),
        }
    }
}
