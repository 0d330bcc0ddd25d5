//! The model's transitions: faults, and the steps of nodes, operators and the client.

use std::collections::BTreeMap;
use std::sync::Arc;

use quorate::protocol::{Input, ProcessId, ProcessSet};
use quorate::raft::{Published, Purpose, Request, Role, Rules as _, Timer};
use quorate::roster::{Change, Conditions, Decision, Disks, Objection, Relocation, Roster};
use stateright::Model;

use super::action::{Action, describe};
use super::machine::{Server, Written};
use super::node::{Caller, Host, Process, Store, propose};
use super::parameters::Place;
use super::world::{Client, Cluster, Faults, World, ids};

/// The step limit for `prepare`. Nodes that cannot reach each other would otherwise run forever.
const PREPARATION_MAX: usize = 1 << 12;

impl Model for Cluster {
    type State = World;
    type Action = Action;

    /// Elects node 0, completes one write, and applies the membership changes listed in `--before`.
    fn init_states(&self) -> Vec<World> {
        let mut world = World {
            hosts: [self.hosts.intern(Host::Empty); _],
            connections: BTreeMap::new(),
            roster: self.rosters.intern(Roster::clone(&self.first)),
            relocation: None,
            responses: vec![0; self.scenario.operators.len()],
            has_accepted: false,
            has_reported_early: false,
            prepared: 0,
            client: Client::default(),
            before_joining: [Written::default(); _],
            faults: Faults::default(),
        };
        world.faults.stay_down = self.scenario.down;
        for node in self.first.first.iter() {
            let store = Store::new(world.new_disk(node), Arc::clone(&self.first));
            self.set_host(&mut world, node, Host::Stopped(store));
        }
        self.prepare(&mut world, |_, _| ());
        self.prepare(&mut world, |world, leader| self.write(world, leader));
        for change in &self.scenario.before {
            self.prepare(&mut world, |world, leader| {
                self.request(world, leader, change.clone(), Caller::Preparation);
            });
        }
        if self.parameters.returns {
            world.faults.stay_down = ProcessSet::default();
        }
        vec![world]
    }

    fn actions(&self, world: &World, actions: &mut Vec<Action>) {
        self.progress(world, actions);
        let (limits, faults) = (&self.parameters, world.faults);
        let leaders = || world.processes().filter(|(_, process)| process.leads());
        for (operator, changes) in self.scenario.operators.iter().enumerate() {
            if world.responses[operator] < changes.len() {
                self.requests(world, Caller::Operator(operator), actions);
            }
        }
        if world.client.writes <= limits.commands && world.client.waits_for.is_none() {
            let trusted = leaders().filter(|(_, process)| self.client_trusts(process));
            actions.extend(trusted.map(|(node, _)| Action::Write(node)));
        }
        if faults.snapshots < limits.snapshots {
            actions.extend(leaders().map(|(node, _)| Action::Compact(node)));
        }
        for (node, _) in world.processes() {
            let may_wipe = faults.wiped.is_none() && self.scenario.wipes.contains(node);
            actions.extend((faults.crashes < limits.crashes).then_some(Action::Crash(node)));
            actions.extend(may_wipe.then_some(Action::Wipe(node)));
        }
        if faults.drops < limits.drops {
            let busy = world
                .connections
                .iter()
                .filter(|(_, it)| !it.messages.is_empty());
            actions.extend(busy.map(|((from, to), _)| Action::Drop(*from, *to)));
        }
        actions.extend(faults.isolated.map(|_| Action::Heal));
        actions.extend((limits.relocates && !faults.has_relocated).then_some(Action::Relocate));
    }

    fn next_state(&self, world: &World, action: Action) -> Option<World> {
        let mut next = world.clone();
        self.take(&mut next, action);
        self.settle(&mut next);
        (next != *world).then_some(next)
    }

    fn format_action(&self, action: &Action) -> String {
        describe(*action, "a message", "make its next change").1
    }
}

impl Cluster {
    /// The actions that nodes take by themselves.
    fn progress(&self, world: &World, actions: &mut Vec<Action>) {
        let busy = world
            .connections
            .iter()
            .filter(|(_, it)| !it.messages.is_empty());
        actions.extend(busy.map(|((from, to), _)| Action::Deliver(*from, *to)));
        for node in ids().filter(|node| !world.faults.stay_down.contains(*node)) {
            match world.host(node) {
                Host::Stopped(_) => actions.push(Action::Start(node)),
                Host::Empty if world.roster.member(node).is_none() => {}
                Host::Empty if self.starts_unasked(world, node) => {
                    actions.push(Action::Start(node))
                }
                Host::Empty if self.parameters.joins && !self.first.first.contains(node) => {
                    self.requests(world, Caller::Joiner(node), actions);
                }
                Host::Empty | Host::Running(_) | Host::Retired => {}
            }
        }
        for (node, process) in world.processes().filter(|_| world.is_quiet()) {
            match process.leads() {
                true if self.needs_heartbeat(world, node) => actions.push(Action::Heartbeat(node)),
                false if !self.is_led(world, node) => actions.push(Action::Campaign(node)),
                true | false => {}
            }
        }
    }

    /// Whether `node` has lost its disk and may restart without the leader's consent.
    ///
    /// The cluster's other initial members normally prevent such a restart. The model therefore
    /// allows it only with `--forced`, or if `node` was the only initial member.
    fn starts_unasked(&self, world: &World, node: ProcessId) -> bool {
        let is_sole_founder = self.parameters.nodes == 1 && node.0 == 0;
        world.faults.wiped == Some(node) && (is_sole_founder || self.parameters.forced)
    }

    fn requests(&self, world: &World, caller: Caller, actions: &mut Vec<Action>) {
        if (world.processes()).all(|(_, it)| it.coordinator.caller() != Some(&caller)) {
            let leaders = world.originals().filter(|(_, process)| process.leads());
            actions.extend(leaders.map(|(leader, _)| Action::Request(caller, leader)));
        }
    }

    /// Whether `node` can receive some leader's heartbeats.
    fn is_led(&self, world: &World, node: ProcessId) -> bool {
        let term = world.process(node).map_or(0, |process| process.raft.term);
        world.processes().any(|(leader, it)| {
            it.leads()
                && it.raft.term >= term
                && world.is_connected(leader, node)
                && it.raft.members(self.first.first).replicas().contains(node)
        })
    }

    /// Whether a heartbeat from the leader `node` could have an effect. That is the case if a
    /// reachable follower lags behind, or if the leader is cut off from a quorum.
    fn needs_heartbeat(&self, world: &World, node: ProcessId) -> bool {
        let Some((raft, Role::Leader(leader))) =
            world.process(node).map(|it| (&it.raft, &it.raft.role))
        else {
            return false;
        };
        let members = raft.members(self.first.first);
        let reached = || {
            world
                .processes()
                .filter(|(peer, _)| world.is_connected(node, *peer))
        };
        let heard = reached().map(|(peer, _)| peer);
        let heard = heard.filter(|peer| world.is_connected(*peer, node));
        let lags = |(peer, process): (ProcessId, &Process)| {
            members.replicas().contains(peer)
                && (leader.progress[peer].matched != raft.log.last().index
                    || process.raft.commit != raft.commit
                    || process.raft.leader(peer) != Some(node))
        };
        let heard = heard.chain([node]).collect();
        !Published.has_quorum(members.latest, Purpose::Leading, heard) || reached().any(lags)
    }

    fn client_trusts(&self, process: &Process) -> bool {
        let disks = |roster: &Roster| roster.first_disks();
        !self.parameters.client_roster
            || (self.rules).trusts(&disks(&self.first), &disks(process.peering.roster()))
    }

    pub(super) fn change_of(&self, world: &World, caller: Caller) -> Change {
        match caller {
            Caller::Preparation => self.scenario.before[world.prepared].clone(),
            Caller::Operator(it) => self.scenario.operators[it][world.responses[it]].clone(),
            Caller::Joiner(node) => Change::Join {
                node,
                disk: world.new_disk(node),
            },
        }
    }

    /// Runs `at_leader` on the leader, if any, and then runs the nodes until they are idle.
    fn prepare(&self, world: &mut World, at_leader: impl FnOnce(&mut World, ProcessId)) {
        let leader = world.processes().find(|(_, process)| process.leads());
        if let Some((leader, _)) = leader {
            at_leader(world, leader);
            self.settle(world);
        }
        for _ in 0..PREPARATION_MAX {
            let mut actions = Vec::new();
            self.progress(world, &mut actions);
            match actions
                .into_iter()
                .find_map(|it| self.next_state(world, it))
            {
                Some(next) => *world = next,
                None => return,
            }
        }
    }

    fn take(&self, world: &mut World, action: Action) {
        match action {
            Action::Deliver(from, to) => {
                let message = self.change_messages(world, (from, to), |all| all.remove(0));
                let message = message.expect("the connection is open");
                self.step(world, to, Input::Receive { from, message });
            }
            Action::Heartbeat(node) => self.step(world, node, Input::Timeout(Timer::Heartbeat)),
            Action::Campaign(node) => self.campaign(world, node),
            Action::Request(caller, leader) => {
                self.request(world, leader, self.change_of(world, caller), caller);
            }
            Action::Start(node) => self.start(world, node),
            Action::Heal => world.faults.isolated = None,
            Action::Write(leader) => self.write(world, leader),
            Action::Compact(leader) => {
                world.faults.snapshots += 1;
                self.step(world, leader, Input::Submit(Request::Compact));
            }
            Action::Crash(node) => {
                world.faults.crashes += 1;
                if !self.parameters.recovery {
                    world.faults.stay_down.insert(node);
                }
                self.stop(world, node);
            }
            Action::Drop(from, to) => {
                world.faults.drops += 1;
                world.connections.remove(&(from, to));
            }
            Action::Wipe(node) => {
                world.faults.wiped = Some(node);
                world.faults.isolated = self.parameters.isolated.then_some(node);
                self.set_host(world, node, Host::Empty);
            }
            Action::Relocate => self.relocate(world),
        }
    }

    fn step(&self, world: &mut World, node: ProcessId, input: Input<Server>) {
        let sent = self.update(world, node, |it| it.step(&self.server, node, input));
        self.send(world, node, sent.unwrap_or_default());
    }

    /// Starts an election at `candidate`.
    ///
    /// A follower refuses to vote until the minimum election timeout has passed since it heard from
    /// its leader. This function therefore first fires that timer at
    /// every follower that has lost its leader.
    fn campaign(&self, world: &mut World, candidate: ProcessId) {
        for node in ids() {
            let has_leader = |it: &Process| !it.leads() && it.raft.leader(node).is_some();
            if world.process(node).is_some_and(has_leader) && !self.is_led(world, node) {
                self.step(world, node, Input::Timeout(Timer::Silence));
            }
        }
        self.step(world, candidate, Input::Timeout(Timer::Election));
    }

    /// Submits `change` to the leader. A busy leader drops the request, and the caller retries.
    fn request(&self, world: &mut World, leader: ProcessId, change: Change, caller: Caller) {
        self.update(world, leader, |process| {
            (process.coordinator).on_request(&self.rules, change, caller)
        });
    }

    fn write(&self, world: &mut World, leader: ProcessId) {
        let term = world.process(leader).map_or(0, |it| it.raft.term);
        let value = 1 << world.client.writes;
        world.client.writes += 1;
        world.client.waits_for = Some((leader, term));
        self.step(world, leader, propose(Ok(value)));
    }

    fn stop(&self, world: &mut World, node: ProcessId) {
        if let Some(store) = world.process(node).map(|it| it.store(&self.server)) {
            self.set_host(world, node, Host::Stopped(store));
        }
    }

    fn start(&self, world: &mut World, node: ProcessId) {
        let has_file = self.parameters.roster_file && world.roster.version > 0;
        let file = has_file.then_some(world.roster);
        let store = match world.host(node) {
            Host::Stopped(store) => store.clone(),
            _ if self.parameters.forced => {
                Store::new(world.new_disk(node), Arc::new(Roster::clone(&world.roster)))
            }
            _ if !(self.rules).starts(file.as_ref().and_then(|it| it.disk(node)), None) => {
                return self.set_host(world, node, Host::Retired);
            }
            _ => {
                let disks = Disks::from([(node, world.new_disk(node))]);
                let roster = Roster::new(&[Place::First.address(node.0)], &disks);
                Store::new(world.new_disk(node), Arc::new(roster))
            }
        };
        let (peering, in_files) = (store.peering(node), file.as_deref().unwrap_or(&self.first));
        let address = peering.address_at_start(&self.rules, in_files);
        if let Some(address) = address.filter(|address| world.can_bind(node, address)) {
            let mut process = Process::start(&self.server, node, &store, address.clone());
            process.peering.on_start(in_files);
            self.set_host(world, node, Host::Running(process));
        }
    }

    fn relocate(&self, world: &mut World) {
        let addresses = |roster: &Roster| {
            let members = roster.current();
            BTreeMap::from_iter(members.map(|(node, it)| (node, it.address.clone())))
        };
        let members = world.roster.current();
        let to = BTreeMap::from_iter(members.map(|(it, _)| (it, Place::Relocated.address(it.0))));
        for node in ids() {
            self.stop(world, node);
            if let Host::Stopped(store) = world.host(node) {
                let mut store = store.clone();
                store.relocation = Some(Relocation::new(addresses(&store.roster), to.clone()));
                self.set_host(world, node, Host::Stopped(store));
            }
        }
        let relocation = Relocation::new(addresses(&world.roster), to);
        world.roster = self.rosters.intern(relocation.applied_to(&world.roster));
        world.relocation = Some(Arc::new(relocation));
        world.faults.has_relocated = true;
    }

    /// Applies all deterministic consequences of a step.
    fn settle(&self, world: &mut World) {
        // Let the nodes act on pending membership requests until no node's state changes.
        //
        // Raft may refuse an update that a node proposes here. A refusal changes no state, so it
        // cannot keep the loop running. The node proposes the update again after the next step.
        loop {
            self.note_roster(world);
            self.reconnect(world);
            let hosts = world.hosts;
            ids().for_each(|node| self.coordinate(world, node));
            if world.hosts == hosts {
                return acknowledge(world);
            }
        }
    }

    fn note_roster(&self, world: &mut World) {
        let rosters = world.originals().map(|(_, it)| it.peering.committed());
        let newest = rosters.max_by_key(|roster| roster.version).cloned();
        if let Some(roster) = newest.filter(|roster| roster.version > world.roster.version) {
            world.relocation.take_if(|it| !it.is_pending(&roster));
            world.roster = self.rosters.intern(match &world.relocation {
                Some(relocation) => relocation.applied_to(&roster),
                None => Roster::clone(&roster),
            });
        }
    }

    fn coordinate(&self, world: &mut World, node: ProcessId) {
        let Some(process) = world.process(node) else {
            return;
        };
        let mut coordinator = process.coordinator.clone();
        let decision = coordinator.decide(&self.rules, &process.raft, &process.peering, || {
            let mut conditions = Conditions::default();
            conditions.up = self.up(world, node, process);
            conditions
        });
        let Some(decision) = decision else {
            return;
        };
        let roster = Arc::clone(process.peering.roster());
        self.update(world, node, |process| process.coordinator = coordinator);
        match decision {
            Decision::Propose(update) => self.step(world, node, propose(Err(update))),
            Decision::Respond(caller, result) => self.respond(world, caller, &result, roster),
            // Any other decision leaves the caller without a response, so the caller retries.
            _ => {}
        }
    }

    fn respond(
        &self,
        world: &mut World,
        caller: Caller,
        result: &Result<ProcessId, Objection>,
        roster: Arc<Roster>,
    ) {
        match caller {
            Caller::Preparation => world.prepared += usize::from(result.is_ok()),
            Caller::Operator(operator) => {
                if let (Ok(_), Change::SetAddress { node, address }) =
                    (result, self.change_of(world, caller))
                {
                    // Check that a majority has stored the new address. Skip the check if a node
                    // has lost its disk or moved, because those faults can erase a stored address.
                    let is_intact = world.faults.wiped.is_none() && !world.faults.has_relocated;
                    let informed = world.nodes_that_know(node, &address);
                    world.has_reported_early |= is_intact
                        && !Published.has_quorum(roster.membership, Purpose::Commitment, informed);
                }
                world.responses[operator] += 1;
                world.has_accepted |= result.is_ok();
            }
            Caller::Joiner(node) if result.is_ok() => {
                let store = Store::new(world.new_disk(node), roster);
                self.set_host(world, node, Host::Stopped(store));
            }
            Caller::Joiner(node) => self.set_host(world, node, Host::Retired),
        }
    }
}

/// Acknowledges the client's write once the leader has applied it. Also updates `before_joining`,
/// which records the writes that were acknowledged before each node joined.
fn acknowledge(world: &mut World) {
    if let Some((leader, term)) = world.client.waits_for {
        let leader = world
            .process(leader)
            .filter(|it| it.leads() && it.raft.term == term);
        let value = Written(1 << (world.client.writes - 1));
        match leader.map(|leader| leader.raft.applied.machine.machine) {
            Some(written) if written.includes(value) => {
                let client = &mut world.client;
                client.has_forked |= !written.includes(client.acknowledged);
                client.acknowledged.0 |= value.0;
                (client.term, client.waits_for) = (term, None);
            }
            Some(_) => {}
            None => world.client.waits_for = None,
        }
    }
    for node in ids().filter(|node| !world.roster.membership.used.contains(*node)) {
        world.before_joining[node.index()] = world.client.acknowledged;
    }
}
