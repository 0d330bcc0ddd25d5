//! The roster model's safety properties, liveness properties and fairness assumptions.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{Chunk, Entry, Log, Membership, Published, Purpose, Rules, Snapshot, Stage};
use quorate::roster::Update;
use quorate_checker::{Claimed, Condition, Fairness, Property};

use super::action::Action;
use super::machine::{Machine, Written};
use super::node::{Caller, Host};
use super::parameters::{IDS, is_wrong};
use super::world::{Cluster, World};
use crate::presentation::properties;

properties! {
    pub(super) NO_WRITE_LOST = "no acknowledged write is lost";
    pub(super) HAS_DATA = "a new voter has the writes from before it was added";
    pub(super) USABLE = "a majority of the voters has usable addresses";
    pub(super) KEEPS_MAJORITY = "without a fault, no change takes the majority away";
    pub(super) MOVE_IS_KNOWN = "a majority knows a new address before it is reported";
    pub(super) FEW_UPDATES = "each change takes a bounded number of updates";
    pub(super) HAS_LEADER = "a reachable majority eventually has a leader";
    pub(super) CHANGES_END = "each change completes or can be cancelled";
    pub(super) MEMBERS_START = "a member that knows its address can be started";
    IS_PREPARED = "the first write and the earlier changes were accepted",
        title "The first write and the changes of --before were accepted";
    ACCEPTS = "an operator's change is accepted";
    ACKNOWLEDGES = "a further write is acknowledged";
}

/// The maximum number of updates to the roster (the replicated list of members) that one membership
/// change needs. Adding a member takes five: record the member, make it a learner, register its
/// disk, enter joint consensus, and leave joint consensus.
const UPDATES_PER_CHANGE: usize = 5;

pub(super) fn claimed(model: Cluster) -> Claimed<Cluster> {
    let mut properties = vec![
        Property::holds(NO_WRITE_LOST, Condition::always(no_write_is_lost)),
        Property::holds(IS_PREPARED, Condition::always(is_prepared)),
        Property::holds(HAS_DATA, Condition::always(voters_have_data)),
        Property::holds(USABLE, Condition::always(addresses_are_usable)),
        Property::holds(KEEPS_MAJORITY, Condition::always(keeps_majority)),
        Property::holds(
            MOVE_IS_KNOWN,
            Condition::always(|_, world: &World| !world.has_reported_early),
        ),
        Property::holds(FEW_UPDATES, Condition::always(has_few_updates)),
        Property::holds(HAS_LEADER, Condition::eventually_always(has_leader)),
        Property::holds(
            CHANGES_END,
            Condition::eventually_always(changes_have_ended),
        ),
        Property::holds(MEMBERS_START, Condition::eventually_always(members_run)),
    ];
    if !model.scenario.operators.is_empty() {
        let accepts = Condition::sometimes(|_, world: &World| world.has_accepted);
        properties.push(Property::holds(ACCEPTS, accepts));
    }
    if model.parameters.commands > 0 {
        let writes = Condition::sometimes(|_, world: &World| world.client.acknowledged.0 > 1);
        properties.push(Property::holds(ACKNOWLEDGES, writes));
    }
    Claimed {
        model,
        properties,
        fairness: fairness(),
    }
}

fn fairness() -> Vec<Fairness<Cluster>> {
    let class = |kind: usize, node: ProcessId| Some((kind * IDS + node.index()) as u64);
    let delivery = move |_: &Cluster, action: &Action| match *action {
        Action::Deliver(from, to) => class(from.index(), to),
        _ => None,
    };
    let timer = move |_: &Cluster, action: &Action| match *action {
        Action::Heartbeat(node) => class(0, node),
        Action::Campaign(node) => class(1, node),
        _ => None,
    };
    let request = move |_: &Cluster, action: &Action| match *action {
        Action::Request(Caller::Joiner(joiner), leader) => class(joiner.index(), leader),
        Action::Request(Caller::Operator(operator), leader) => class(IDS + operator, leader),
        _ => None,
    };
    let start = move |_: &Cluster, action: &Action| match *action {
        Action::Start(node) => class(0, node),
        Action::Heal => class(1, ProcessId(0)),
        _ => None,
    };
    vec![
        Fairness::weak("messages are delivered", delivery),
        Fairness::strong("timers fire", timer),
        Fairness::strong("requests are repeated", request),
        Fairness::weak("nodes are started and reconnected", start),
    ]
}

/// The model builds its initial state by performing one write and the membership changes in
/// `--before`. Returns true if all of them succeeded. A failure would make the search start from
/// the wrong state.
fn is_prepared(model: &Cluster, world: &World) -> bool {
    world.client.acknowledged.includes(Written(1)) && world.prepared == model.scenario.before.len()
}

fn no_write_is_lost(_: &Cluster, world: &World) -> bool {
    let client = world.client;
    let leaders = world.originals().map(|(_, process)| process);
    let mut leaders = leaders.filter(|it| it.serves() && it.raft.term >= client.term);
    !client.has_forked
        && leaders.all(|it| {
            it.raft
                .applied
                .machine
                .machine
                .includes(client.acknowledged)
        })
}

/// The set of client-written values that `log` or `snapshot` contains.
fn stored(log: &Log<Result<u8, Update>>, snapshot: Option<&Snapshot<Machine>>) -> Written {
    let in_log = log.entries().filter_map(|(_, entry)| match entry {
        Entry::Command { command, .. } => command.as_ref().ok(),
        Entry::NoOp | Entry::OpenSession { .. } => None,
    });
    let chunks = snapshot.into_iter().flat_map(|snapshot| &snapshot.chunks);
    let in_snapshot = chunks.filter_map(|chunk| match chunk {
        Chunk::Machine(chunk) => chunk.as_ref().ok(),
        Chunk::Sessions(_) => None,
    });
    Written(in_log.chain(in_snapshot).fold(0, |all, value| all | value))
}

/// Lists the cluster memberships that are in effect or may take effect. These are the committed
/// membership, and the newest uncommitted membership in each node's log.
fn memberships<'a>(model: &'a Cluster, world: &'a World) -> impl Iterator<Item = Membership> + 'a {
    let current = world.originals().map(|(_, process)| &process.raft);
    let version = world.roster.version;
    // Keep the nodes that hold an uncommitted roster update. A node's own commit index cannot
    // identify such updates, because that index lags after a restart. Instead, compute the roster
    // version that the node would reach by applying its whole log: each update adds one. If the
    // result exceeds the committed `version`, some update is uncommitted.
    let current = current.filter(move |raft| {
        let entries = raft.log.range(raft.commit + 1, raft.log.last().index);
        let entries = entries.flat_map(|(.., entries)| entries);
        let updates = entries.filter(|it| {
            matches!(
                it,
                Entry::Command {
                    command: Err(_),
                    ..
                }
            )
        });
        raft.applied.machine.membership.version() + updates.count() as u64 > version
    });
    let latest = current.map(|raft| raft.members(model.first.first).latest);
    latest.chain([world.roster.membership])
}

fn voters_have_data(model: &Cluster, world: &World) -> bool {
    let voters = memberships(model, world).map(|membership| membership.voting());
    let voters = voters.fold(ProcessSet::default(), ProcessSet::either);
    let added = voters.without(model.first.first).iter();
    // A wiped disk gets a new id. Check a node only if the roster lists the node's current disk id,
    // because a wiped node has lost the data on its old disk.
    let is_accepted = |node: &ProcessId| world.roster.disk(*node) == Some(&world.new_disk(*node));
    added.filter(is_accepted).all(|node| {
        let stored = match world.host(node) {
            Host::Running(it) => stored(&it.raft.log, it.raft.snapshot.as_deref()),
            Host::Stopped(it) => stored(&it.durable.log, it.durable.snapshot.as_deref()),
            Host::Empty | Host::Retired => Written::default(),
        };
        stored.includes(world.before_joining[node.index()])
    })
}

fn addresses_are_usable(_: &Cluster, world: &World) -> bool {
    let usable = world
        .roster
        .current()
        .filter(|(_, it)| !is_wrong(&it.address));
    let usable = usable.map(|(node, _)| node).collect();
    Published.has_quorum(world.roster.membership, Purpose::Election, usable)
}

/// The members that are running, have never lost their disk, and listen on the address that the
/// roster lists for them.
fn reachable(world: &World) -> ProcessSet {
    let up = world.originals();
    let up = up.filter(|(node, it)| world.roster.address(*node) == Some(&it.listens_at));
    up.map(|(node, _)| node).collect()
}

/// Whether the reachable members form a quorum. During a membership change, they must be a majority
/// of both the old and the new voters.
fn has_majority(model: &Cluster, world: &World) -> bool {
    let up = reachable(world);
    memberships(model, world).all(|it| Published.has_quorum(it, Purpose::Election, up))
}

fn keeps_majority(model: &Cluster, world: &World) -> bool {
    let faults = world.faults;
    faults.crashes > 0
        || faults.wiped.is_some()
        || faults.has_relocated
        || has_majority(model, world)
}

/// Whether the number of roster updates is within its bound. Each fault allows one extra update,
/// because a change of leader may make an operator repeat an update.
fn has_few_updates(model: &Cluster, world: &World) -> bool {
    let changes = model.scenario.operators.iter().flatten().count() + model.scenario.before.len();
    let faults = world.faults;
    let repeated = usize::from(faults.crashes + faults.drops) + usize::from(faults.has_relocated);
    world.roster.version <= (UPDATES_PER_CHANGE * changes + repeated) as u64
}

fn has_leader(model: &Cluster, world: &World) -> bool {
    let is_current = |node| reachable(world).contains(node);
    let mut leaders = world
        .originals()
        .filter(|(node, it)| it.serves() && is_current(*node));
    !has_majority(model, world) || leaders.any(|(_, it)| it.raft.commit == it.raft.log.last().index)
}

/// True if the operators have a response to every request, and no membership change is in progress.
/// There are two exceptions, in which the cluster cannot make progress:
///
/// * If no majority is reachable, nothing is required.
/// * If a learner is unreachable, a membership change may remain in progress.
fn changes_have_ended(model: &Cluster, world: &World) -> bool {
    let mut operators = model.scenario.operators.iter().zip(&world.responses);
    let membership = world.roster.membership;
    let waits_for_learner = !membership.learners().without(reachable(world)).is_empty();
    !has_majority(model, world)
        || operators.all(|(changes, responses)| changes.len() == *responses)
            && (membership.stage == Stage::Stable || waits_for_learner)
            && world.relocation.is_none()
}

fn members_run(_: &Cluster, world: &World) -> bool {
    world
        .roster
        .current()
        .all(|(node, member)| match world.host(node) {
            Host::Stopped(store) => {
                world.faults.stay_down.contains(node)
                    || !world.can_bind(node, &member.address)
                    || store.peering(node).roster().address(node) != Some(&member.address)
            }
            Host::Empty | Host::Running(_) | Host::Retired => true,
        })
}
