//! Checks that one impaired node does not disturb an otherwise healthy cluster.

use std::time::Duration;

use quorate_node::environment::{sleep, timeout};
use quorate_node::transport::CallError;

use super::healing::{has_caught_up, write};
use super::run::Run;
use super::{connections, disks, latency, slow_links};
use crate::cluster::until;
use crate::events::Event;
use crate::injection::peer_links;
use crate::outcome::Violation::{DeafLeaderStays, DeposedLeader, LaggingFollower, Unavailable};
use crate::outcome::{count, violate};
use crate::protocol::Protocol;
use crate::service::Service;
use crate::workload::eventually;
use crate::world::machine::Machine;
use crate::world::network::Condition::{Delayed, Partitioned};
use crate::world::{network, scheduler};

/// Runs one of the checks. Returns `None` if the cluster cannot spare a node.
pub(super) async fn check(run: &Run) -> Option<()> {
    let (settings, leader) = (&run.cluster.plan.settings, run.monitor().leader.1);
    let mut followers = run.spare();
    followers.retain(|node| *node != leader);
    fastrand::shuffle(&mut followers);
    let follower = *followers.first()?;
    let has_bandwidth = settings.percent_lowered == 0;
    let has_low_threshold = settings.raft.snapshot_bytes <= 10_000;
    match fastrand::u8(..14) {
        _ if settings.has_high_latency() => {
            latency::leaders_are_elected_and_kept(run, &followers).await
        }
        12 if run.cluster.plan.protocol == Protocol::Raft => {
            connections::client_follows_moved_leader(run, leader).await
        }
        12 if has_bandwidth => slow_links::restart_sends_no_values(run, follower).await,
        13 if fastrand::bool() => connections::vanished_clients_yield(run, leader).await,
        12 | 13 => connections::excess_is_evicted(run, leader).await,
        4 | 5 | 10 if connections::has_low_budget(run) => {
            connections::excess_is_evicted(run, leader).await
        }
        0..3 | 10 | 11 if has_bandwidth && followers.len() >= 4 => {
            slow_links::lagging_candidate_delays_nobody(run, leader, follower).await
        }
        0 | 3 if has_bandwidth => slow_links::restart_sends_no_values(run, follower).await,
        2 | 6 | 7 if has_bandwidth && !has_low_threshold => {
            slow_links::restart_sends_no_values(run, follower).await
        }
        1 | 4 | 5 if has_bandwidth => slow_links::data_crosses_once(run, leader, follower).await,
        2 | 6 if has_bandwidth && has_low_threshold => {
            slow_follower_catches_up(run, follower).await
        }
        0..3 | 7 if has_low_threshold => disks::slow_installation_ends(run, follower).await,
        0..6 | 8 => disks::full_disks_leave_service(run, leader, &followers).await,
        6 | 9 => deaf_leader_is_replaced(run, leader).await,
        _ => absent_follower_deposes_nobody(run, follower).await,
    };
    Some(())
}

async fn deaf_leader_is_replaced(run: &Run, leader: Machine) -> Option<()> {
    count(Event::DeafLeader);
    tracing::warn!("node {leader} receives nothing from its peers");
    let _deaf = network::impose(
        Partitioned,
        peer_links(leader).filter(|(_, to)| *to == leader),
    );
    // After this time, the connections break, which ends any leadership.
    let limit = run.cluster.plan.settings.node.transport.stall_timeout;
    if timeout(limit, until(|| run.monitor().leader.1 != leader))
        .await
        .is_err()
    {
        violate(
            DeafLeaderStays,
            format!("node {leader} has no successor after {limit:?}"),
        );
    }
    Some(())
}

async fn absent_follower_deposes_nobody(run: &Run, follower: Machine) -> Option<()> {
    count(Event::AbsentFollower);
    tracing::warn!("node {follower} is absent for three election timeouts");
    let (election, before) = (
        run.cluster.plan.settings.raft.election,
        run.monitor().leader.0,
    );
    let absence = match fastrand::bool() {
        true => network::impose(Partitioned, peer_links(follower)),
        false => scheduler::pause(follower),
    };
    sleep(3 * election).await;
    drop(absence);
    sleep(election).await;
    run.workload
        .recovers(
            Unavailable,
            "a write after a follower's return",
            async || write(run).await,
        )
        .await?;
    let after = run.monitor().leader.0;
    if after != before {
        violate(
            DeposedLeader,
            format!("the return of node {follower} led from term {before} to {after}"),
        );
    }
    Some(())
}

/// The transfer of a snapshot takes longer than the leader needs to make the next one.
async fn slow_follower_catches_up(run: &Run, follower: Machine) -> Option<()> {
    count(Event::SlowFollower);
    tracing::warn!("node {follower} catches up on slow links");
    let down = run.cluster.node(follower)?.kill();
    let _slow = network::impose(Delayed(Duration::from_millis(200)), peer_links(follower));
    let load = async || -> Result<(), CallError> {
        let mut session = run.client().session().await?;
        // The leader keeps a tail of its log only up to the size of its snapshot.
        session
            .put("ballast".into(), vec![0; 40_000].into())
            .await?;
        loop {
            session.put("load".into(), vec![0; 1000].into()).await?;
            sleep(Duration::from_millis(60)).await;
        }
    };
    let load = async {
        loop {
            let result = load().await;
            tracing::info!(?result, "the load restarts");
        }
    };
    let catch_up = async {
        sleep(Duration::from_secs(2)).await;
        drop(down);
        let is_in_log = async || {
            let index = run.monitor().committed.index;
            sleep(Duration::from_millis(300)).await;
            has_caught_up(run, index)
        };
        eventually(
            LaggingFollower,
            "a slow follower to catch up under load",
            // The transfer takes a few round trips of 400 ms.
            Duration::from_secs(20),
            is_in_log,
        )
        .await
    };
    tokio::select! {
        biased;
        result = catch_up => result,
        never = load => never,
    }
}
