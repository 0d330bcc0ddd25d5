//! Checks that slow and nearly full disks leave the service that docs/operating/operating.md promises.

use std::time::Duration;

use quorate_node::environment::{sleep, timeout};
use quorate_node::key_value::VALUE_MAX;
use quorate_node::transport::CallError;

use super::healing::{has_caught_up, write};
use super::run::Run;
use super::slow_links::{ballast, write_ballast};
use crate::events::Event;
use crate::injection::{disable, isolate};
use crate::outcome::Violation::{LaggingFollower, Unavailable};
use crate::outcome::count;
use crate::service::{PATIENCE, Service};
use crate::world::disk::Condition::{Lags, NearlyFull};
use crate::world::machine::{Machine, Undo};
use crate::world::{disk, scheduler, triggers};

/// The deletes whose entries exceed a low snapshot threshold.
const DELETES: usize = 30;

pub(super) async fn full_disks_leave_service(
    run: &Run,
    leader: Machine,
    followers: &[Machine],
) -> Option<()> {
    count(Event::FullDisks);
    let (&follower, others) = followers.split_first()?;
    let fill = async |nodes: &[Machine], percent: u8| {
        tracing::warn!(?nodes, "disks are nearly full");
        let full = Undo::all(
            nodes
                .iter()
                .map(|it| disk::impose(*it, NearlyFull(percent))),
        );
        sleep(disk::LOOK).await;
        full
    };
    let writes = async |goal: &str| {
        run.workload
            .recovers(Unavailable, goal, async || write(run).await)
            .await
    };
    match fastrand::u8(..4) {
        3 if run.cluster.plan.settings.reserve > 4 * VALUE_MAX as u64 => {
            deletes_free_space(run).await
        }
        0 => {
            let _full = fill(&[leader], 99).await;
            writes("a write although the leader's disk is nearly full").await
        }
        1 => {
            let _full = fill(&[follower], 99).await;
            writes("a write although a follower's disk is nearly full").await?;
            // The leader then needs that follower.
            let failed = others.iter().take(followers.len() / 2);
            let _failed = Undo::all(
                failed
                    .filter_map(|it| run.cluster.node(*it))
                    .map(|it| disable(&it)),
            );
            check_deletes(run, 1).await
        }
        _ => {
            write_ballast(run, 2, 100_000).await?;
            let index = run.monitor().committed.index;
            let have_all = async || has_caught_up(run, index);
            run.workload
                .recovers(LaggingFollower, "all members to catch up", have_all)
                .await?;
            let _full = fill(&run.members(), 0).await;
            check_deletes(run, DELETES).await
        }
    }
}

/// All disks are a little below their reserves. Once the large values are deleted, the nodes must
/// return their space, and accept writes again.
async fn deletes_free_space(run: &Run) -> Option<()> {
    write_ballast(run, 2, VALUE_MAX as u64).await?;
    tracing::warn!("the disks stay nearly full until large values are deleted");
    let free = run.cluster.plan.settings.reserve - VALUE_MAX as u64 / 4;
    let _full = Vec::from_iter(
        run.members()
            .into_iter()
            .map(|it| disk::space::leave_free(it, free)),
    );
    sleep(disk::LOOK).await;
    let delete_and_write = async || {
        let mut session = run.client().session().await?;
        for number in 0..2 {
            session.delete(ballast(number)).await?;
        }
        write(run).await
    };
    run.workload
        .recovers(Unavailable, "a write after deletes", delete_and_write)
        .await
}

async fn check_deletes(run: &Run, count: usize) -> Option<()> {
    let delete_and_read = async || -> Result<(), CallError> {
        let mut session = run.client().session().await?;
        for _ in 0..count {
            session.delete("absent".into()).await?;
        }
        session.client().get("absent".into()).await.map(drop)
    };
    let goal = "deletes and a read on nearly full disks";
    run.workload
        .recovers(Unavailable, goal, delete_and_read)
        .await
}

/// A follower gets the leader's snapshot while it still writes its own, and may stop meanwhile.
pub(super) async fn slow_installation_ends(run: &Run, follower: Machine) -> Option<()> {
    count(Event::SlowInstallation);
    tracing::warn!("node {follower} writes snapshots slowly, and falls behind");
    let (node, settings) = (run.cluster.node(follower)?, &run.cluster.plan.settings);
    let lag = disk::impose(
        follower,
        Lags(disk::BLOBS, Duration::from_secs(fastrand::u64(1..4))),
    );
    // Two such values exceed any threshold that a node draws.
    let bytes = settings.raft.snapshot_bytes;
    write_ballast(run, 2, bytes).await?;
    // A mere partition would deliver the entries afterwards.
    let apart = isolate(follower);
    write_ballast(run, 6, bytes).await?;
    drop(apart);
    let _ = timeout(PATIENCE, triggers::next(Event::SnapshotChunk)).await;
    sleep(run.workload.bounds().request() * fastrand::u32(..4)).await;
    match fastrand::u8(..8) {
        0 | 1 => node.request_stop(),
        2 => scheduler::kill(follower),
        3 => disk::cut_power(follower),
        _ => {}
    }
    drop(lag);
    write_ballast(run, 2, bytes).await
}
