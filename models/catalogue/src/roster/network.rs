//! Models a server's transport (its listeners and connections) without I/O.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::Message;
use quorate::roster::{Address, Route};

use super::machine::Machine;
use super::node::{Host, Process, Sent};
use super::parameters::is_wrong;
use super::world::{Cluster, Connection, World, ids};

impl World {
    pub(super) fn is_connected(&self, from: ProcessId, to: ProcessId) -> bool {
        self.connections.contains_key(&(from, to))
    }

    pub(super) fn is_quiet(&self) -> bool {
        self.connections.values().all(|it| it.messages.is_empty())
    }

    fn listener(&self, address: &Address) -> Option<(ProcessId, &Process)> {
        self.processes().find(|(_, it)| it.listens_at == *address)
    }

    pub(super) fn can_bind(&self, node: ProcessId, address: &Address) -> bool {
        self.roster.address(node) == Some(address)
            && !is_wrong(address)
            && self.listener(address).is_none()
    }
}

impl Cluster {
    /// A message is lost if there is no connection to its receiver.
    pub(super) fn send(&self, world: &mut World, from: ProcessId, sent: Sent) {
        for (to, message) in sent.0 {
            self.change_messages(world, (from, to), |messages| messages.push(message));
        }
    }

    pub(super) fn change_messages<T>(
        &self,
        world: &mut World,
        ends: (ProcessId, ProcessId),
        change: impl FnOnce(&mut Vec<Message<Machine>>) -> T,
    ) -> Option<T> {
        let known = world.connections.get_mut(&ends)?;
        let mut connection = Connection::clone(known);
        let result = change(&mut connection.messages);
        *known = self.connections.intern(connection);
        Some(result)
    }

    /// The members that `node` believes to be up, based on its open connections.
    pub(super) fn up(&self, world: &World, node: ProcessId, process: &Process) -> ProcessSet {
        let connections = || world.connections.iter();
        let outbound = connections().filter(|((from, _), _)| *from == node);
        let inbound = connections().filter(|((_, to), _)| *to == node);
        let outbound = outbound.map(|(_, connection)| &connection.outbound);
        let inbound = inbound.map(|(_, connection)| &connection.inbound);
        process.peering.up(&self.rules, outbound, inbound)
    }

    /// Updates the nodes' listening addresses and connections until nothing changes.
    pub(super) fn reconnect(&self, world: &mut World) {
        loop {
            let hosts = world.hosts;
            self.close(world);
            for node in ids() {
                self.follow_roster(world, node);
                for peer in ids() {
                    self.dial(world, node, peer);
                }
            }
            if world.hosts == hosts {
                return;
            }
        }
    }

    fn close(&self, world: &mut World) {
        let mut connections = std::mem::take(&mut world.connections);
        connections.retain(|(from, to), connection| {
            let keeps = |node: ProcessId, route: &Route| {
                world.process(node).is_some_and(|Process { peering, .. }| {
                    // If the peer was removed, close the connection only once it has drained.
                    let is_over = connection.messages.is_empty();
                    peering.keeps(&self.rules, route)
                        && !(is_over && peering.roster().is_removed(route.peer))
                })
            };
            keeps(*from, &connection.outbound) && keeps(*to, &connection.inbound)
        });
        world.connections = connections;
    }

    /// Makes `node` act on its own copy of the roster (the membership list).
    ///
    /// If the roster gives the node a new address, the node listens there as soon as it can bind
    /// that address. If the roster says that the node was removed, the node stops once all its
    /// outgoing messages are delivered.
    fn follow_roster(&self, world: &mut World, node: ProcessId) -> Option<()> {
        let roster = world.process(node)?.peering.roster();
        if roster.is_removed(node) {
            let mut own = world.connections.iter().filter(|(ends, _)| ends.0 == node);
            if own.all(|(_, connection)| connection.messages.is_empty()) {
                self.set_host(world, node, Host::Retired);
            }
            return None;
        }
        let address = roster
            .address(node)
            .filter(|it| world.can_bind(node, it))?
            .clone();
        self.update(world, node, |process| process.listens_at = address)
    }

    /// Tries to open a connection from node `from` to node `to`, including the handshake.
    fn dial(&self, world: &mut World, from: ProcessId, to: ProcessId) -> Option<()> {
        let rules = &self.rules;
        let caller = &world
            .process(from)
            .filter(|_| !world.is_connected(from, to))?
            .peering;
        let (found, listener) = world.listener(caller.address_to_dial(rules, to)?)?;
        if world
            .faults
            .isolated
            .is_some_and(|it| it == from || it == found)
        {
            return None;
        }
        let (theirs, own) = (caller.roster().first_disks(), listener.peering.roster());
        if !rules.trusts(&own.first_disks(), &theirs) {
            let is_contradicted = theirs.get(&found) != own.disk(found);
            if is_contradicted && rules.yields(own, false) {
                self.set_host(world, found, Host::Retired);
            }
            return None;
        }
        if found != to {
            return None;
        }
        let (mut caller, mut listener) = (caller.clone(), listener.peering.clone());
        let outbound = caller.route(to);
        let accepted = listener.admit(rules, from, caller.greeting());
        let inbound = listener.route(from);
        let admitted = caller.admit(rules, to, listener.greeting());
        if accepted.and(admitted).is_ok() && caller.keeps(rules, &outbound) {
            let connection = self.connections.intern(Connection {
                outbound,
                inbound,
                messages: Vec::new(),
            });
            world.connections.insert((from, to), connection);
        }
        for (node, peering) in [(from, caller), (to, listener)] {
            if world.process(node)?.peering != peering {
                self.update(world, node, |process| process.peering = peering);
            }
        }
        Some(())
    }
}
