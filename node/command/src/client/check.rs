//! The command that compares the keys and values of all nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::Result;
use quorate::protocol::ProcessId;
use quorate::raft::Index;
use quorate_node::key_value::{Client, Role, Status};
use quorate_node::transport::CallError;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use super::ClientArguments;
use crate::output::{Exit, Format, Rows, note};
use crate::recovery::backup::hex;
use crate::services::keys::ask;

/// The pause before nodes that cannot be compared yet are asked again.
const PAUSE: Duration = Duration::from_millis(50);

/// Compares the nodes at one index, which covers all writes that were acknowledged before.
pub(crate) fn run(arguments: &ClientArguments) -> Result<Exit> {
    let deadline = Instant::now() + arguments.timeout;
    ask(arguments, async |client| {
        let mut needed = None;
        loop {
            let began = Instant::now();
            let nodes = replicas(&client).await;
            let has_time = Instant::now() + PAUSE + began.elapsed() < deadline;
            let are_all = nodes.values().all(Result::is_ok);
            let index = common(nodes.values().flatten().map(|it| &it.hashes));
            // Keep the lowest, because a log grows under load, and a later leader's may be shorter.
            needed = needed.into_iter().chain(end_of_leaders_log(&nodes)).min();
            let is_current = needed.is_some() && index >= needed;
            // A node that is down, or lags, may still answer.
            let mut errors = nodes.values().filter_map(|node| node.as_ref().err());
            let may_change = !errors.any(CallError::is_denied);
            if !(are_all && is_current) && may_change && has_time {
                sleep(PAUSE).await;
                continue;
            }
            return report(arguments.format, index, needed, nodes);
        }
    })
}

/// The responses of a node.
struct Replica {
    status: Status,
    /// The hash of the node's map at each of the latest indices.
    hashes: BTreeMap<Index, u64>,
}

type Replicas = BTreeMap<ProcessId, Result<Replica, CallError>>;

async fn replicas(client: &Client) -> Replicas {
    let all = client.ask_members(async |node| {
        Ok(Replica {
            status: client.status(node).await?,
            hashes: client.hashes(node).await?.into_iter().collect(),
        })
    });
    let all = all.await.into_iter();
    all.map(|(node, _, replica)| (node, replica)).collect()
}

/// The last index of the current leader, whose log has all acknowledged writes. Commit indices are
/// no substitute, because they are stale after a restart.
fn end_of_leaders_log(nodes: &Replicas) -> Option<Index> {
    let statuses = || nodes.values().flatten().map(|node| &node.status);
    let term = statuses().map(|status| status.term).max()?;
    let leader = statuses().find(|status| status.role == Role::Leader && status.term == term);
    leader.map(|leader| leader.last)
}

/// The highest index that all have. Index 0 counts only if no node has a later one, because every
/// node is empty there.
fn common<'a>(nodes: impl IntoIterator<Item = &'a BTreeMap<Index, u64>>) -> Option<Index> {
    let indices = nodes.into_iter().map(|hashes| {
        let indices = hashes.keys().copied();
        (indices.filter(|index| *index > 0 || hashes.len() == 1)).collect()
    });
    let common = indices.reduce(|one: BTreeSet<Index>, other| &one & &other);
    common?.pop_last()
}

fn report(
    format: Format,
    common: Option<Index>,
    needed: Option<Index>,
    nodes: Replicas,
) -> Result<Exit> {
    let mut rows = Rows::new(&["node", "index", "hash"]);
    let failure = Exit::unanswered(nodes.values().filter_map(|node| node.as_ref().err()));
    let (mut found, mut are_all) = (BTreeSet::new(), true);
    for (node, replica) in nodes {
        are_all &= replica.is_ok();
        // Without a common index, each node's own latest one.
        let cells = replica.map(|Replica { hashes, .. }| {
            let latest = hashes.last_key_value().map(|(index, _)| *index);
            let index = common.or(latest);
            let hash = index.map(|index| hashes[&index]);
            found.extend(hash);
            [Value::from(index), hash.map(hex).into()]
        });
        rows.add(
            [node.0.into()],
            cells.map_err(|error| error.why().to_owned()),
        );
    }
    rows.print(format)?;
    if common.is_none() {
        note("quorate: the nodes have no index in common: a node is down, lagging or starting");
        return Ok(failure);
    }
    if found.len() > 1 {
        note("quorate: the nodes differ: stop the minority, and keep its disks for diagnosis");
        return Ok(Exit::NotMet);
    }
    let Some(needed) = needed else {
        note("quorate: the newest writes were not compared, because there is no leader");
        return Ok(failure);
    };
    if common < Some(needed) {
        note(format_args!(
            "quorate: the newest writes were not compared, because a node has not applied index \
             {needed}: see `quorate status`, or raise --timeout"
        ));
        return Ok(failure);
    }
    Ok(Exit::done_if(are_all, failure))
}
