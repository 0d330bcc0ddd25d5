//! Checks elections under the default timeouts, with distant peers or slow disks.

use std::time::Duration;

use quorate_node::environment::sleep;

use super::run::Run;
use crate::events::Event;
use crate::outcome::Violation::{DeposedLeader, Late, Unavailable};
use crate::outcome::{count, violate};
use crate::service::{PATIENCE, Service};
use crate::workload::eventually;
use crate::world::machine::{CROWD, Machine, Undo};
use crate::world::{clock, scheduler};

const FAILOVERS: usize = 7;
const WRITERS: usize = 8;
/// The bound on the median time from a leader's crash to the next write, with fast disks.
const MEDIAN_MAX: Duration = Duration::from_millis(1500);
/// The bound on any election. It allows for several split votes at the longest back-off.
const ELECTION_MAX: Duration = Duration::from_secs(20);

/// Kills one leader after another, so that each time only a bare majority is left.
pub(super) async fn leaders_are_elected_and_kept(run: &Run, followers: &[Machine]) -> Option<()> {
    count(Event::HighLatency);
    // Only a majority of followers can replace a leader whose heartbeats are late.
    leader_stays_under_load(run).await;
    let absent = &followers[1..followers.len() / 2];
    let _absent = Vec::from_iter(absent.iter().map(|node| run.cluster.kill(*node)));
    let (client, mut outages) = (run.connect(PATIENCE), Vec::new());
    let write = async || run.write(&client).await;
    while outages.len() < FAILOVERS {
        sleep(run.workload.bounds().reconnection()).await;
        run.workload.recovers(Unavailable, "a write", write).await?;
        let ((term, leader), began) = (run.monitor().leader, clock::time());
        tracing::warn!("node {leader} is killed, and leaves a bare majority");
        let _down = run.cluster.kill(leader);
        let is_replaced = async || {
            (run.monitor().leader.0 > term)
                .then_some(())
                .ok_or("there is none")
        };
        eventually(Late, "a new leader", ELECTION_MAX, is_replaced).await?;
        run.workload.recovers(Unavailable, "a write", write).await?;
        outages.push(clock::time() - began);
        if outages.len() == FAILOVERS {
            leader_stays_under_load(run).await;
        }
    }
    outages.sort();
    if run.cluster.plan.settings.sync_time.is_zero() && outages[FAILOVERS / 2] > MEDIAN_MAX {
        violate(
            Late,
            format!("the median of the failovers {outages:.1?} exceeds {MEDIAN_MAX:?}"),
        );
    }
    Some(())
}

async fn leader_stays_under_load(run: &Run) {
    tracing::warn!("{WRITERS} clients write");
    let (before, _crowd) = (run.monitor().leader.0, Undo::new(|| scheduler::kill(CROWD)));
    for _ in 0..WRITERS {
        let (run, client) = (run.clone(), run.connect(PATIENCE));
        // Without the pause, a planted bug that skips syncs would cause very many writes.
        let work = async move {
            loop {
                let _ = run.write(&client).await;
                sleep(Duration::from_millis(fastrand::u64(..150))).await;
            }
        };
        scheduler::spawn(CROWD, Box::pin(work));
    }
    sleep(Duration::from_secs(15)).await;
    let after = run.monitor().leader.0;
    if after != before {
        violate(
            DeposedLeader,
            format!("a steady load led from term {before} to {after}"),
        );
    }
}
