//! A delay between the nodes of a local cluster. Clients reach the nodes without it.

use std::net::Ipv4Addr;
use std::thread;
use std::time::Duration;

use anyhow::Result;
use quorate_command::links::{Condition, Link};
use tokio::runtime::Handle;
use tokio::sync::oneshot;

use crate::command_line::config::Cluster;
use crate::command_line::single_threaded;

/// The longest delay for which the default timeouts leave room for two round trips.
const TOLERATED: Duration = Duration::from_millis(20);

/// A proxy in front of each node. The proxies have their own thread, so that busy clients do not
/// lengthen the delay.
pub(super) struct DelayedNetwork {
    links: Vec<Link>,
    /// The thread ends when this is dropped.
    _stop: oneshot::Sender<()>,
}

impl DelayedNetwork {
    pub(super) async fn new(cluster: &Cluster, delay: Duration) -> Result<Self> {
        let runtime = single_threaded()?;
        let (stop, stopped) = oneshot::channel();
        let (send_handle, handle) = oneshot::channel();
        thread::spawn(move || {
            runtime.block_on(async {
                let _ = send_handle.send(Handle::current());
                let _ = stopped.await;
            });
        });
        let (handle, mut links) = (handle.await?, Vec::new());
        for node in &cluster.nodes {
            let link = Link::to((Ipv4Addr::LOCALHOST, node.port()).into());
            let link = handle.spawn(link).await??;
            link.set(Condition::Slow(delay));
            links.push(link);
        }
        Ok(Self { links, _stop: stop })
    }

    /// The cluster in which this node dials all others through their proxies.
    pub(super) fn seen_by(&self, node: u16, cluster: &Cluster) -> Cluster {
        let mut seen = cluster.clone();
        for (peer, link) in self.links.iter().enumerate() {
            if peer != usize::from(node) {
                seen.nodes[peer] = link.address.into();
            }
        }
        seen
    }
}

/// Lengthens the timeouts as an operator would, so that a delay causes no resends or elections.
pub(super) fn stretch_timeouts(cluster: &mut Cluster, delay: Duration) {
    let factor = delay.div_duration_f64(TOLERATED).ceil() as u64;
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
