//! Checks that clients follow a moved leader, and that a node evicts excess connections.

use futures_util::future::join_all;
use quorate::protocol::ProcessId;
use quorate::roster::{Address, Change, Disks};
use quorate::timing::transmission;
use quorate_node::environment::{now, sleep};
use quorate_node::key_value::{Answer, Operation, Refusal};
use quorate_node::transport::{Calls, Connection, Hello, NoAnswer, Speaker};

use super::healing::write;
use super::run::Run;
use crate::cluster::CLUSTER;
use crate::events::Event;
use crate::outages::SILENCE_MAX;
use crate::outcome::Violation::{Leak, Unavailable};
use crate::outcome::{count, violate};
use crate::service::{PATIENCE, Service};
use crate::workload::eventually;
use crate::world::machine::{HARNESS, Machine};
use crate::world::network::Condition::{Broken, Throttled, Vanished};
use crate::world::network::{self, links_of, traffic};
use crate::world::pipe;

/// The most connections of operators that a node keeps.
const OPERATORS_MAX: usize = 16;
/// The size of a request, in bytes, that exceeds every lowered memory budget.
const LONG_REQUEST: usize = 300_000;

pub(super) async fn client_follows_moved_leader(run: &Run, leader: Machine) -> Option<()> {
    let (node, address) = (ProcessId(leader), run.new_address(true));
    let client = run.connect(PATIENCE);
    run.write(&client).await.ok()?;
    tracing::warn!("node {leader} moves, and its client must connect again");
    run.change(Change::SetAddress { node, address })
        .await
        .ok()?;
    let broken = network::impose(Broken, links_of(HARNESS));
    sleep(run.workload.bounds().reconnection()).await;
    drop(broken);
    run.client().transfer_leadership(Some(node)).await.ok()?;
    count(Event::MovedLeader);
    let write = async || run.write(&client).await;
    (run.workload)
        .recovers(Unavailable, "a write at a moved leader", write)
        .await
}

/// Clients take all slots of the leader, and their host vanishes while responses are on their way.
pub(super) async fn vanished_clients_yield(run: &Run, node: Machine) -> Option<()> {
    count(Event::VanishedClients);
    tracing::warn!("clients take all slots of node {node}, and vanish");
    let addresses = vec![run.roster().address(ProcessId(node))?.clone(); usize::from(node) + 1];
    let ask = async |calls: &Calls<Result<Answer, Refusal>>| {
        let deadline = now() + 3 * run.workload.bounds().round();
        calls
            .ask(ProcessId(node), Operation::Hashes, deadline.into())
            .await
    };
    let mut clients = Vec::new();
    for _ in 0..run.cluster.plan.settings.node.transport.connections_max {
        let calls = Calls::new(CLUSTER, run.handshake(), addresses.clone());
        clients.extend(ask(&calls).await.ok().and(Some(calls)));
    }
    let _responses = network::impose(Vanished, [(node, HARNESS)]);
    join_all(clients.iter().map(ask)).await;
    let _requests = network::impose(Vanished, [(HARNESS, node)]);
    let goal = "a write after clients have vanished";
    eventually(Unavailable, goal, SILENCE_MAX, async || write(run).await).await
}

pub(super) fn has_low_budget(run: &Run) -> bool {
    run.cluster.plan.settings.node.transport.clients_bytes_max < LONG_REQUEST
}

/// Exceeds the limits on operators, unfinished handshakes and clients' memory.
pub(super) async fn excess_is_evicted(run: &Run, node: Machine) -> Option<()> {
    count(Event::Eviction);
    tracing::warn!("node {node} gets more connections than it keeps");
    let settings = &run.cluster.plan.settings.node.transport;
    let address = run.roster().address(ProcessId(node))?.clone();
    if has_low_budget(run) {
        long_request_is_evicted(run, node, &address).await;
    }
    let hello = Hello {
        cluster: CLUSTER.to_owned(),
        protocol: run.handshake().to_owned(),
        speaker: Speaker::Operator,
        disks: Disks::new(),
    };
    let mut operators = Vec::new();
    for _ in 0..2 * OPERATORS_MAX {
        operators.push(Connection::dial(&address, &hello, settings, None).await);
    }
    let silent = (0..2 * settings.greetings_max).map(|_| pipe::connect(address.clone(), PATIENCE));
    let _silent = join_all(silent).await;
    sleep(run.workload.bounds().round()).await;
    let (open, max) = (
        traffic((HARNESS, node)).readers,
        OPERATORS_MAX + settings.greetings_max,
    );
    if open > max {
        violate(
            Leak,
            format!("node {node} keeps {open} connections, and the bound is {max}"),
        );
    }
    (run.workload)
        .recovers(Unavailable, "a write after evictions", async || {
            write(run).await
        })
        .await
}

/// Two clients each send two thirds of a long request. Exactly one must lose its connection.
async fn long_request_is_evicted(run: &Run, node: Machine, address: &Address) {
    let _slow = network::impose(Throttled(transmission(1)), [(HARNESS, node)]);
    let deadline = now() + transmission(LONG_REQUEST) * 2 / 3;
    let ask = async |_| {
        let calls = Calls::<()>::new(
            CLUSTER,
            run.handshake(),
            vec![address.clone(); usize::from(node) + 1],
        );
        calls
            .ask(ProcessId(node), vec![0_u8; LONG_REQUEST], deadline.into())
            .await
    };
    let results = join_all((0..2).map(ask)).await;
    if results
        .iter()
        .filter(|it| matches!(it, Err(NoAnswer::Broken)))
        .count()
        != 1
    {
        violate(
            Leak,
            format!("two requests beyond the memory budget ended with {results:?}"),
        );
    }
    sleep(transmission(LONG_REQUEST)).await;
}
