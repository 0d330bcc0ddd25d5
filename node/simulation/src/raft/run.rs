//! The state that the parts of the scenario share.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::roster::{Address, Disks, Roster};
use quorate_node::key_value::{Client, MULTI_PAXOS, PROTOCOL};

use super::monitor::Monitor;
use crate::cluster::{CLUSTER, Cluster};
use crate::protocol::Protocol;
use crate::service::PATIENCE;
use crate::workload::Workload;
use crate::world::machine::{Machine, Undo};
use crate::world::pipe::{self, lock};

#[derive(Default)]
pub(super) struct Shared {
    pub(super) monitor: Arc<Mutex<Monitor>>,
    /// The contents of `cluster.members.json` on each machine.
    pub(super) roster_files: RefCell<BTreeMap<Machine, Arc<Roster>>>,
    /// The addresses that members have left, and that no machine has any longer.
    pub(super) withdrawn: RefCell<BTreeMap<Address, Undo>>,
    addresses: Cell<u16>,
}

#[derive(Clone)]
pub(super) struct Run {
    pub(super) cluster: Rc<Cluster>,
    pub(super) workload: Rc<Workload>,
    pub(super) shared: Rc<Shared>,
}

impl Run {
    pub(super) fn monitor(&self) -> MutexGuard<'_, Monitor> {
        lock(&self.shared.monitor)
    }

    /// The latest committed roster.
    pub(super) fn roster(&self) -> Arc<Roster> {
        let listed = || Arc::new(Roster::new(&self.cluster.addresses, &Disks::new()));
        self.monitor().roster.clone().unwrap_or_else(listed)
    }

    pub(super) fn handshake(&self) -> &'static str {
        match self.cluster.plan.protocol {
            Protocol::MultiPaxos => MULTI_PAXOS,
            _ => PROTOCOL,
        }
    }

    /// A client that has only the cluster file.
    pub(super) fn client_by_file(&self, patience: Duration) -> Client {
        let nodes = self.cluster.addresses.clone();
        let client = match self.cluster.plan.protocol {
            Protocol::MultiPaxos => Client::of_multi_paxos(CLUSTER, nodes, patience),
            _ => Client::new(CLUSTER, nodes, patience),
        };
        match self.cluster.plan.settings.clients_know_disks {
            true => client.with_disks(self.roster().first_disks()),
            false => client,
        }
    }

    /// A client that also has a current roster file.
    pub(super) fn client(&self) -> Arc<Client> {
        Arc::new(self.client_by_file(PATIENCE).with_roster(&self.roster()))
    }

    pub(super) fn new_address(&self, exists: bool) -> Address {
        self.shared.addresses.update(|count| count + 1);
        pipe::address(100 + self.shared.addresses.get(), exists)
    }
}

/// The members that were started, and have their data and an address that exists.
pub(super) fn usable(run: &Run) -> ProcessSet {
    let roster = run.roster();
    let nodes = run
        .cluster
        .nodes()
        .into_iter()
        .map(|node| ProcessId(node.id));
    nodes
        .filter(|node| {
            roster
                .member(*node)
                .is_some_and(|it| pipe::exists(&it.address))
        })
        .collect()
}
