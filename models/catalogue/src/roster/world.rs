//! The state of the whole cluster, and the model that explores it.

use std::collections::BTreeMap;
use std::num::NonZeroU16;
use std::sync::Arc;

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{self, ENTRY_BYTES, Extensions, Limits, Message, Raft, Term};
use quorate::roster::{Address, Disks, Incarnation, Relocation, Roster, Route, Rules};

use super::interned::{Interned, Interner};
use super::machine::{Machine, Server, Written};
use super::node::{Host, Process};
use super::parameters::{IDS, Parameters, Place, Scenario};

/// The number of entries that a learner may lack when it is promoted. Real nodes use the same
/// limit. The model's logs never get this long.
const LAG_MAX: u64 = 1 << 10;

pub(super) fn ids() -> impl Iterator<Item = ProcessId> {
    (0..).map(ProcessId).take(IDS)
}

/// The model of a cluster, including operators, faults and one client.
pub(super) struct Cluster {
    pub(super) parameters: Parameters,
    pub(super) scenario: Scenario,
    pub(super) server: Server,
    pub(super) rules: &'static dyn Rules,
    /// The initial members and their addresses, as listed in the cluster's configuration file.
    pub(super) first: Arc<Roster>,
    pub(super) hosts: Interner<Host>,
    pub(super) connections: Interner<Connection>,
    pub(super) rosters: Interner<Roster>,
}

/// A state of the model.
#[derive(Clone, Eq, Hash, PartialEq)]
pub(super) struct World {
    pub(super) hosts: [Interned<Host>; IDS],
    /// The open connections. Each key is the dialling node followed by the listening node.
    pub(super) connections: BTreeMap<(ProcessId, ProcessId), Interned<Connection>>,
    /// The last committed list of members and their addresses, with one exception. When an operator
    /// moves the cluster (`relocation`), the new addresses appear here even before they commit.
    pub(super) roster: Interned<Roster>,
    pub(super) relocation: Option<Arc<Relocation>>,
    /// For each operator, the number of its changes that have received a response.
    pub(super) responses: Vec<usize>,
    pub(super) has_accepted: bool,
    /// Whether an operator's address change was acknowledged before a majority had stored it.
    pub(super) has_reported_early: bool,
    /// `--before` lists membership changes to make before the search begins. This field counts
    /// those that have succeeded.
    pub(super) prepared: usize,
    pub(super) client: Client,
    /// For each node, the writes that were acknowledged before it joined.
    pub(super) before_joining: [Written; IDS],
    pub(super) faults: Faults,
}

/// A one-way connection from the dialling node to the listening node.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub(super) struct Connection {
    /// The addresses of both ends, according to the dialling node.
    pub(super) outbound: Route,
    /// The addresses of both ends, according to the listening node.
    pub(super) inbound: Route,
    pub(super) messages: Vec<Message<Machine>>,
}

#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub(super) struct Client {
    pub(super) writes: u8,
    /// The id and term of the leader that has yet to answer the client's last write.
    pub(super) waits_for: Option<(ProcessId, Term)>,
    pub(super) acknowledged: Written,
    /// The term of the leader that last acknowledged a write.
    pub(super) term: Term,
    /// Whether a leader has acknowledged a write while lacking an earlier acknowledged write.
    pub(super) has_forked: bool,
}

/// The faults, snapshots and address changes so far. The model bounds each of them.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub(super) struct Faults {
    pub(super) crashes: u8,
    pub(super) drops: u8,
    pub(super) snapshots: u8,
    pub(super) has_relocated: bool,
    pub(super) wiped: Option<ProcessId>,
    pub(super) isolated: Option<ProcessId>,
    /// The nodes that never start again.
    pub(super) stay_down: ProcessSet,
}

impl World {
    pub(super) fn host(&self, node: ProcessId) -> &Host {
        &self.hosts[node.index()]
    }

    pub(super) fn process(&self, node: ProcessId) -> Option<&Process> {
        match self.host(node) {
            Host::Running(process) => Some(process),
            Host::Empty | Host::Stopped(_) | Host::Retired => None,
        }
    }

    pub(super) fn processes(&self) -> impl Iterator<Item = (ProcessId, &Process)> {
        ids().filter_map(|node| Some((node, self.process(node)?)))
    }

    /// The running processes whose disks have never been wiped.
    pub(super) fn originals(&self) -> impl Iterator<Item = (ProcessId, &Process)> {
        self.processes()
            .filter(|(node, _)| self.faults.wiped != Some(*node))
    }

    pub(super) fn nodes_that_know(&self, member: ProcessId, address: &Address) -> ProcessSet {
        let knows = |node: &ProcessId| match self.host(*node) {
            Host::Running(it) => it.peering.committed().address(member) == Some(address),
            Host::Stopped(it) => it.roster.address(member) == Some(address),
            Host::Empty | Host::Retired => false,
        };
        ids().filter(knows).collect()
    }

    /// The id that `node` would give its disk if it initialised the disk now. A node whose disk was
    /// wiped uses a different id the second time.
    pub(super) fn new_disk(&self, node: ProcessId) -> Incarnation {
        disk(node, self.faults.wiped == Some(node))
    }
}

fn disk(node: ProcessId, is_second: bool) -> Incarnation {
    let letter = if is_second { 'b' } else { 'a' };
    Incarnation::new(format!("{}{letter}", node.0))
}

impl Cluster {
    pub(super) fn new(
        parameters: &Parameters,
        raft_rules: &'static dyn raft::Rules,
        rules: &'static dyn Rules,
    ) -> Self {
        let nodes = || (0..parameters.nodes).map(ProcessId);
        let addresses = Vec::from_iter(nodes().map(|node| Place::First.address(node.0)));
        let disks: Disks = nodes().map(|node| (node, disk(node, false))).collect();
        let mut limits = Limits {
            in_flight_messages_max: 1,
            ..Limits::default()
        };
        if parameters.slow {
            limits.message_bytes_max = ENTRY_BYTES;
        }
        let server = Raft::with_rules(IDS, limits, raft_rules);
        let server = server.and_then(|server| server.with_voters(nodes().collect()));
        let server = server.expect("the parameters are valid");
        let server = server.with_extensions(Extensions {
            minimum_timeout: true,
            ..Extensions::standard(NonZeroU16::MIN)
        });
        Self {
            parameters: parameters.clone(),
            scenario: parameters.scenario().expect("the parameters are valid"),
            server: server.with_lag_max(LAG_MAX),
            rules,
            first: Arc::new(Roster::new(&addresses, &disks)),
            hosts: Interner::default(),
            connections: Interner::default(),
            rosters: Interner::default(),
        }
    }

    pub(super) fn set_host(&self, world: &mut World, node: ProcessId, host: Host) {
        world.hosts[node.index()] = self.hosts.intern(host);
    }

    pub(super) fn update<T>(
        &self,
        world: &mut World,
        node: ProcessId,
        change: impl FnOnce(&mut Process) -> T,
    ) -> Option<T> {
        let mut process = world.process(node)?.clone();
        let result = change(&mut process);
        self.set_host(world, node, Host::Running(process));
        Some(result)
    }
}
