//! A delay between the nodes of a local cluster. Clients reach the nodes without it.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use anyhow::Result;
use quorate_node::links::DelayedNetwork;

use crate::config::Cluster;

/// The longest delay for which the default timeouts leave room for two round trips.
const TOLERATED: Duration = Duration::from_millis(20);

/// Puts the same delay on every link of a cluster.
pub(super) fn network(cluster: &Cluster, delay: Duration) -> Result<DelayedNetwork> {
    let ports = cluster.nodes.iter().map(|node| node.port());
    let addresses = Vec::from_iter(ports.map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port))));
    Ok(DelayedNetwork::new(&addresses, |_, _| delay)?)
}

/// The cluster in which this node dials all others through their proxies.
pub(super) fn seen_by(node: u16, cluster: &Cluster, network: &DelayedNetwork) -> Cluster {
    let mut seen = cluster.clone();
    for (peer, address) in network.seen_by(node.into()).iter().enumerate() {
        if peer != usize::from(node) {
            seen.nodes[peer] = (*address).into();
        }
    }
    seen
}

/// Lengthens the timeouts as an operator would, so that a delay causes no resends or elections.
pub(super) fn stretch_timeouts(cluster: &mut Cluster, delay: Duration) {
    let factor = delay.div_duration_f64(TOLERATED).ceil().max(1.0) as u64;
    for milliseconds in [
        &mut cluster.raft.heartbeat_milliseconds,
        &mut cluster.raft.election_milliseconds,
        &mut cluster.paxos.campaign_milliseconds,
        &mut cluster.paxos.resend_milliseconds,
        &mut cluster.commit.deadline_milliseconds,
        &mut cluster.commit.resend_milliseconds,
        &mut cluster.commit.suspect_milliseconds,
        &mut cluster.objects.resend_milliseconds,
    ] {
        *milliseconds *= factor;
    }
}
