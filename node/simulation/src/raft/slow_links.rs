//! Checks that slow links carry each value about once, and delay only the nodes behind them.

use std::time::Duration;

use bytes::Bytes;
use quorate::protocol::ProcessId;
use quorate_node::environment::{sleep, timeout};

use super::healing::{has_applied, has_caught_up, write};
use super::run::Run;
use crate::events::Event;
use crate::injection::{all_peer_links, peer_links};
use crate::outages::bytes_among;
use crate::outcome::Violation::{DeposedLeader, ExcessTraffic, LaggingFollower, Late, Unavailable};
use crate::outcome::{count, counted, violate};
use crate::service::{PATIENCE, Service};
use crate::workload::eventually;
use crate::world::disk::{self, Condition::Lags};
use crate::world::machine::Machine;
use crate::world::network::Condition::{Delayed, Partitioned, Throttled};
use crate::world::{clock, defects, inspection, network, triggers};

/// The time for each byte on the slowest supported link, which has 2 Mbit/s.
const SLOWEST: Duration = Duration::from_micros(4);
/// On that link, a value of this size outlasts the longest election timeout.
const VALUE_BYTES: u64 = 200_000;
/// The bytes of handshakes, heartbeats and probes that a link may carry in each second.
const OVERHEAD: f64 = 4000.0;

pub(super) fn ballast(number: u64) -> Bytes {
    format!("ballast {number}").into()
}

/// The values overwrite two keys. If they are many, a snapshot is smaller than the log and replaces it.
pub(super) async fn write_ballast(run: &Run, values: u64, bytes: u64) -> Option<()> {
    for number in (0..values).map(|it| it % 2) {
        let put = async || {
            let (key, value) = (ballast(number), vec![0; bytes as usize]);
            run.client().session().await?.put(key, value.into()).await
        };
        run.workload
            .recovers(Unavailable, "a long write", put)
            .await?;
    }
    Some(())
}

fn check_traffic(receiver: &str, bytes: u64, lacked: u64, link_time: Duration) {
    let bound = lacked * 3 / 2 + (OVERHEAD * (1.0 + link_time.as_secs_f64())) as u64;
    if bytes > bound {
        let evidence = format!(
            "{receiver} lacked {lacked} bytes but received {bytes}, and the bound is {bound}"
        );
        violate(ExcessTraffic, evidence);
    }
}

pub(super) async fn data_crosses_once(run: &Run, leader: Machine, follower: Machine) -> Option<()> {
    count(Event::SlowCatchUp);
    tracing::warn!("node {follower} misses long values, and catches up on slow links");
    let down = run.cluster.node(follower)?.kill();
    let values = [2, 5, 12][fastrand::usize(..3)];
    write_ballast(run, values, VALUE_BYTES).await?;
    let _slow = [Throttled(SLOWEST), Delayed(Duration::from_millis(20))]
        .map(|condition| network::impose(condition, peer_links(follower)));
    inspection::levels(leader).await;
    // The follower gets either those values, or the leader's snapshot and all entries behind it.
    let (lacked, term, index) = {
        let monitor = run.monitor();
        (
            monitor.stored_bytes.max(values * VALUE_BYTES),
            monitor.leader.0,
            monitor.committed.index,
        )
    };
    let received = || bytes_among(&run.members(), Some(follower));
    let (before, began) = (received(), clock::time());
    drop(down);
    let bounds = run.workload.bounds();
    let bound = bounds.reconnection() + bounds.installation() + SLOWEST * 2 * lacked as u32;
    let goal = format!("node {follower} to get {lacked} bytes at 2 Mbit/s");
    eventually(LaggingFollower, &goal, bound, async || {
        has_caught_up(run, index)
    })
    .await;
    // Copies may still be on their way.
    sleep(clock::aftermath()).await;
    let node = format!("node {follower}");
    check_traffic(&node, received() - before, lacked, clock::time() - began);
    let after = run.monitor().leader.0;
    if after != term {
        violate(
            DeposedLeader,
            format!("the download of {node} led from term {term} to {after}"),
        );
    }
    Some(())
}

/// Writes short values until a node has stored a snapshot.
async fn write_until_snapshot(run: &Run) -> Option<()> {
    let before = counted(Event::LogReplaced);
    let mut session = run.client().session().await.ok()?;
    for _ in (0..300).take_while(|_| counted(Event::LogReplaced) == before) {
        session
            .put("load".into(), vec![0; 4000].into())
            .await
            .ok()?;
    }
    Some(())
}

/// Writes short values until no member's log extends beyond the committed entries.
///
/// A deposed Multi-Paxos leader keeps its uncommitted votes until new entries replace them. Its
/// peers may lack those values, so the next election could rightly transfer them.
async fn overwrite_stale_votes(run: &Run) -> Option<()> {
    let last = |node: Machine| Some(run.monitor().views.get(&ProcessId(node))?.last);
    let end = run.members().into_iter().filter_map(last).max();
    while Some(run.monitor().committed.index) < end {
        run.workload
            .recovers(Unavailable, "a short write", async || write(run).await)
            .await?;
    }
    Some(())
}

pub(super) async fn restart_sends_no_values(run: &Run, follower: Machine) -> Option<()> {
    count(Event::SlowRestart);
    tracing::warn!("all nodes get long values, and restart on slow links");
    // Multi-Paxos records the commit of a long value at once, but not that of shorter ones.
    let (values, bytes) = [(2, VALUE_BYTES), (12, 4000)][fastrand::usize(..2)];
    write_ballast(run, values, bytes).await?;
    // The follower then has the values of its peers' snapshots, but has not recorded their commit.
    let lag = (bytes == VALUE_BYTES && fastrand::u8(..4) > 0)
        .then(|| disk::impose(follower, Lags(disk::BLOBS, PATIENCE)));
    if lag.is_some() {
        sleep(run.workload.bounds().installation()).await;
        write_until_snapshot(run).await?;
    }
    if !defects().keeps_stale_votes {
        overwrite_stale_votes(run).await?;
    }
    let (members, index) = (run.members(), run.monitor().committed.index);
    let have_all = async || has_caught_up(run, index);
    run.workload
        .recovers(LaggingFollower, "all members to catch up", have_all)
        .await?;
    sleep(run.workload.bounds().request()).await;
    let _slow = network::impose(Throttled(SLOWEST), all_peer_links());
    let (before, began) = (bytes_among(&members, None), clock::time());
    run.cluster
        .nodes()
        .iter()
        .for_each(|node| drop(node.kill()));
    drop(lag);
    let bounds = run.workload.bounds();
    // A founder that is still on probation waits as long as a reconnection may take.
    let bound = 2 * bounds.reconnection() + bounds.failover(false);
    eventually(Late, "a write after a restart", bound, async || {
        write(run).await
    })
    .await;
    sleep(clock::aftermath()).await;
    let links = (members.len() * (members.len() - 1)) as u32;
    let time = (clock::time() - began + Duration::from_secs(1)) * links;
    check_traffic(
        "the restarted nodes",
        bytes_among(&members, None) - before,
        0,
        time,
    );
    Some(())
}

/// The lagging node campaigns first after the leader's crash. A majority does not need it.
pub(super) async fn lagging_candidate_delays_nobody(
    run: &Run,
    leader: Machine,
    follower: Machine,
) -> Option<()> {
    count(Event::LaggingCandidate);
    tracing::warn!(
        "node {follower} misses long values, and has slow links when the leader crashes"
    );
    let _apart = network::impose(Partitioned, [(leader, follower), (follower, leader)]);
    write_ballast(run, 2, VALUE_BYTES).await?;
    let index = run.monitor().committed.index;
    let others_have_all = async || {
        let mut others = run.members().into_iter().filter(|node| *node != follower);
        others.try_for_each(|node| has_applied(run, ProcessId(node), index))
    };
    run.workload
        .recovers(LaggingFollower, "the others to catch up", others_have_all)
        .await?;
    let _slow = network::impose(Throttled(SLOWEST), peer_links(follower));
    let hasty = clock::drift(follower, 1600);
    let _down = run.cluster.node(leader)?.kill();
    let (term, began) = (run.monitor().leader.0, clock::time());
    // With a fast clock, the candidate would also give up at once.
    let _ = timeout(PATIENCE, triggers::next(Event::Vote)).await;
    drop(hasty);
    let serves = async || write(run).await;
    run.workload
        .recovers(Unavailable, "a write after a crash", serves)
        .await?;
    // The others support any candidate once their own campaigns have failed.
    let (monitor, waited) = (run.monitor(), clock::time() - began);
    if monitor.leader.1 == follower && monitor.candidates_after(term).all(|it| it.0 == follower) {
        let evidence = format!(
            "clients have waited {waited:.1?} for the download of node {follower}, which no majority needs"
        );
        violate(Late, evidence);
    }
    Some(())
}
