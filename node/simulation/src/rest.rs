//! Checks that a healed cluster responds promptly, and that nothing is left once its clients stop.
//!
//! No node is restarted for this, because a restart would reset its leaks and stuck jobs.
//!
//! Each node's buffers, timers, waiting requests and obsolete data on disk must return to their idle
//! levels. An idle node must write nothing, and send only heartbeats and the occasional probe of a
//! connection. Obsolete data may remain after a disk error, and a follower of Multi-Paxos may keep
//! votes of old ballots in slots beyond the end of the leader's log.

use std::fmt::{self, Display};
use std::time::Duration;

use quorate_node::environment::{Level, sleep, timeout};

use crate::cluster::POLL;
use crate::events::Event;
use crate::outcome::Violation::{Late, Leak};
use crate::outcome::count;
use crate::protocol::Protocol;
use crate::service::{PATIENCE, Service};
use crate::workload::eventually;
use crate::world::machine::{self, HARNESS, MACHINES, Machine};
use crate::world::network::{Link, traffic};
use crate::world::{clock, disk, inspection, scheduler};

/// The time for which a node at rest is watched. It is longer than any resend timeout.
const QUIET: Duration = Duration::from_millis(250);
/// A link must be quiet in one of this many consecutive periods of [`QUIET`]. The probe of an idle
/// connection may fall into one period, and the receipt for the opposite probe into another.
const QUIET_PERIODS: usize = 3;
/// The number of writes in a row that must be prompt.
const PROMPT_WRITES: usize = 6;
/// The most bytes of a heartbeat or its response.
const HEARTBEAT_BYTES: u64 = 64;
/// The most tasks of a node, apart from those of its peers and connections.
const TASKS_MAX: usize = 8;
/// The levels that a deletion leaves after a disk error. The node warns that they stay until a restart.
const OBSOLETE: [&str; 2] = ["bytes of replaced records", "blobs on disk"];

/// Why a cluster is not at rest.
struct Activity {
    why: String,
    /// Whether the latest decree that a node has timed took too long.
    has_long_decree: bool,
}

impl From<String> for Activity {
    fn from(why: String) -> Self {
        Self {
            why,
            has_long_decree: false,
        }
    }
}

impl Display for Activity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.why)
    }
}

/// The run's clients must have stopped.
pub(crate) async fn check(service: &impl Service) {
    count(Event::AtRest);
    let (client, bounds) = (service.connect(PATIENCE), service.workload().bounds());
    let writes = async || write_promptly(service, &client).await;
    eventually(Late, "prompt writes", bounds.recovery(), writes).await;
    if !bounds.installation().is_zero() {
        // A checkpoint that is due waits for the previous one, and then for a write.
        sleep(bounds.installation()).await;
        eventually(Late, "prompt writes", bounds.recovery(), writes).await;
    }
    drop(client);
    service.visit_all().await;
    tracing::warn!("all clients have stopped");
    eventually(Leak, "rest", bounds.rest(), async || {
        let result = is_at_rest(service).await;
        // A visit may need a resend, if it is the first to use a broken connection.
        if result.as_ref().is_err_and(|it| it.has_long_decree) {
            service.visit_all().await;
        }
        result
    })
    .await;
}

/// The client may still have to find the leader for its first write.
pub(crate) async fn write_promptly<S: Service>(
    service: &S,
    client: &S::Client,
) -> Result<(), String> {
    let bound = service.workload().bounds().request();
    for number in 0..=PROMPT_WRITES {
        let began = clock::time();
        service.write(client).await.map_err(|it| it.to_string())?;
        let took = clock::time() - began;
        if number > 0 && took > bound {
            return Err(format!(
                "a write has taken {took:.1?}, and the bound is {bound:.1?}"
            ));
        }
    }
    Ok(())
}

/// The directed links between these nodes.
pub(crate) fn links_among(nodes: &[Machine]) -> Vec<Link> {
    let all = (nodes.iter()).flat_map(|from| nodes.iter().map(move |to| (*from, *to)));
    all.filter(|(from, to)| from != to).collect()
}

pub(crate) fn are_connected(nodes: &[Machine]) -> Result<(), String> {
    match (links_among(nodes).into_iter()).find(|link| traffic(*link).dialled == 0) {
        Some((from, to)) => Err(format!("node {from} has no connection to node {to}")),
        None => Ok(()),
    }
}

async fn is_at_rest(service: &impl Service) -> Result<(), Activity> {
    let (members, plan) = (service.members(), &service.cluster().plan);
    let writes = Vec::from_iter(members.iter().map(|node| disk::count_writes(*node)));
    sleep(QUIET).await;
    for (&node, before) in members.iter().zip(writes) {
        let levels = timeout(POLL, inspection::levels(node)).await.ok().flatten();
        let levels = levels.ok_or(format!("node {node} does not run"))?;
        let excess = levels
            .excess()
            .filter(|it| !(OBSOLETE.contains(&it.name) && disk::has_failed(node)))
            // With a lasting latency, a long decree is a correct measurement.
            .filter(|it| !(it.name == Level::TIMED_DECREE && plan.settings.has_high_latency()));
        let excess = Vec::from_iter(excess);
        if !excess.is_empty() {
            let limits = excess
                .iter()
                .map(|it| limit(node, it.name, it.amount, it.at_rest));
            return Err(Activity {
                why: Vec::from_iter(limits.filter_map(Result::err)).join("; "),
                has_long_decree: excess.iter().any(|it| it.name == Level::TIMED_DECREE),
            });
        }
        limit(
            node,
            "new disk writes",
            disk::count_writes(node) - before,
            0,
        )?;
        check_connections(node, plan.protocol, service.cluster().addresses.len())?;
    }
    are_connected(&members)?;
    let heartbeats = match plan.protocol {
        Protocol::Raft | Protocol::MultiPaxos => {
            QUIET.div_duration_f64(plan.settings.raft.heartbeat) as u64 + 2
        }
        Protocol::Paxos | Protocol::TwoPhaseCommit => 0,
    };
    check_traffic(links_among(&members), heartbeats * HEARTBEAT_BYTES).await?;
    Ok(())
}

/// Checks that each link carries at most `bytes_max` in some period of [`QUIET`].
async fn check_traffic(mut links: Vec<Link>, bytes_max: u64) -> Result<(), String> {
    let mut result = Ok(());
    for _ in 0..QUIET_PERIODS {
        let before = Vec::from_iter(links.iter().map(|link| traffic(*link).bytes));
        sleep(QUIET).await;
        let mut busy = Vec::new();
        for ((from, to), before) in links.into_iter().zip(before) {
            let bytes = traffic((from, to)).bytes - before;
            if bytes > bytes_max {
                result = limit(from, &format!("new bytes for node {to}"), bytes, bytes_max);
                busy.push((from, to));
            }
        }
        if busy.is_empty() {
            return Ok(());
        }
        links = busy;
    }
    result
}

/// Finds leaks of sockets and tasks from outside the node.
fn check_connections(node: Machine, protocol: Protocol, first_nodes: usize) -> Result<(), String> {
    let mut connections = 0;
    for other in 0..MACHINES {
        let (inbound, outbound) = (traffic((other, node)), traffic((node, other)));
        let open = inbound.readers.max(outbound.writers);
        if open > 0 {
            // One for messages and one for forwarded requests, in each direction.
            let name = format!("connections with {}", machine::name(other));
            limit(node, &name, open, inbound.writers.min(4))?;
        }
        connections += open;
    }
    // Raft has a task for each possible member.
    let peers = match protocol {
        Protocol::Raft => HARNESS.into(),
        _ => first_nodes,
    };
    limit(
        node,
        "tasks",
        scheduler::count_tasks(node),
        TASKS_MAX + peers + connections,
    )
}

fn limit<T: Ord + std::fmt::Display>(
    node: Machine,
    name: &str,
    amount: T,
    max: T,
) -> Result<(), String> {
    match amount <= max {
        true => Ok(()),
        false => Err(format!(
            "node {node} has {amount} {name}, and the bound is {max}"
        )),
    }
}
