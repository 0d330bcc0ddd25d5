//! The differences between the settings of two nodes that are unsafe: those by which one node
//! breaks the guarantee that the other's cluster file promises.

use quorate::protocol::ProcessId;
use quorate_node::storage::FixedSettings;
use quorate_node::transport::Agreement;

use crate::config::{Cluster, Protocol};

/// The node that is the primary of primary-backup replication.
const PRIMARY: ProcessId = ProcessId(0);

/// `None` if the handshake already compares everything that the protocol's safety depends on.
pub(crate) fn of(cluster: &Cluster, me: ProcessId) -> Option<Agreement> {
    let has_settings = matches!(
        cluster.protocol,
        Protocol::PrimaryBackup | Protocol::Quorum | Protocol::Abd
    );
    has_settings.then(|| Agreement::new(me, cluster.fixed_settings(), conflict))
}

type Side<'a> = (ProcessId, &'a FixedSettings);

fn conflict([one, other]: [Side<'_>; 2]) -> Option<String> {
    let why = breaks(one, other).or_else(|| breaks(other, one))?;
    Some(format!(
        "{why}. Use the same cluster file on all nodes, and restart a node that has run with other \
         settings with --accept-settings"
    ))
}

/// How the first node breaks the guarantee of the second.
fn breaks((node, its): Side<'_>, (victim, theirs): Side<'_>) -> Option<String> {
    let values = |name: &str| Some((its.get(name)?.as_str(), theirs.get(name)?.as_str()));
    let (id, other) = (node.0, victim.0);
    if let Some((its, theirs)) = values("protocol").filter(|(its, theirs)| its != theirs) {
        return Some(format!(
            "node {id} runs {its}, and node {other} runs {theirs}"
        ));
    }
    if victim == PRIMARY && values("objects.reads") == Some(("any", "primary")) {
        return Some(format!(
            "node {id} serves reads, which the primary reserves for itself"
        ));
    }
    if node == PRIMARY && values("objects.replication") == Some(("asynchronous", "synchronous")) {
        return Some(format!(
            "the primary does not wait for node {other}, which expects that"
        ));
    }
    let numbers = |name: &str| -> Option<(usize, usize)> {
        let (its, theirs) = values(name)?;
        Some((its.parse().ok()?, theirs.parse().ok()?))
    };
    let (read, their_read) = numbers("objects.read-quorum")?;
    let (write, their_write) = numbers("objects.write-quorum")?;
    let (_, nodes) = numbers("nodes")?;
    let may_miss = read + their_write <= nodes || their_read + write <= nodes;
    (their_read + their_write > nodes && may_miss).then(|| {
        format!(
            "the quorums {read},{write} of node {id} need not intersect the quorums \
             {their_read},{their_write} of node {other}"
        )
    })
}
