//! The part of a run between its faults and its final power cut.
//!
//! A drill puts the healed cluster into one situation, and checks its behaviour. The drills of
//! `overload` require 640 clients on congested links to reach more than half the throughput of 32.
//! In those of `raft::slow_links`, a link may carry 1.5 times the bytes that its receiver may lack,
//! plus heartbeats.
//!
//! Others check failover times, reconnection after long outages, service with nearly full disks, moved
//! leaders, evicted or stalled connections, and clients whose host vanishes. With lasting latencies, a
//! bare majority must elect seven leaders, and keep the last under load.

use bytes::Bytes;
use quorate::timing::transmission;
use quorate_node::environment::{sleep, timeout};
use quorate_node::key_value::VALUE_MAX;

use crate::events::Event;
use crate::outcome::{Violation, count};
use crate::protocol::Protocol;
use crate::service::{PATIENCE, Service};
use crate::workload::eventually;
use crate::world::disk::{self, Condition::NearlyFull};
use crate::world::machine::{HARNESS, Machine, Undo};
use crate::world::network::{self, Condition::Throttled, links_of, traffic};
use crate::{outages, overload, rest};

/// Checks the state at rest, runs one drill, and checks it again. `own` runs a drill of the protocol,
/// or returns `None` if none applies.
pub(crate) async fn run(service: &impl Service, own: impl Future<Output = Option<()>>) {
    rest::check(service).await;
    let cluster = service.cluster();
    if !cluster.is_intact() || !cluster.is_founded() {
        return;
    }
    // Lowered limits and slow links may refuse any burst.
    let settings = &cluster.plan.settings;
    let is_slow = !settings.time_of_byte.is_zero();
    let has_capacity = settings.percent_lowered == 0 && !is_slow && service.members().len() > 1;
    // With lower thresholds, hundreds of clients would mostly cause snapshots and checkpoints.
    let has_long_logs = settings
        .node
        .log_bytes_max
        .min(settings.raft.snapshot_bytes as usize)
        > 2000;
    // Few runs have the default limits, so those favour the drills that need them.
    match fastrand::u8(..32) {
        _ if settings.has_high_latency() => match service.leader() {
            Some(_) => own.await,
            None => outages::fail_over(service).await,
        },
        0 if fastrand::bool() => outages::stay_down(service).await,
        1..6 if has_capacity && has_long_logs => overload::check_throughput(service).await,
        6..12 if has_capacity => overload::check_distant_burst(service).await,
        // The election timeouts of most runs do not allow a round trip of 200 ms.
        12..18 if has_capacity && service.leader().is_none() => {
            overload::check_rising_latency(service).await
        }
        18..24 if has_capacity && service.leader().is_none() => {
            overload::check_distant_burst(service).await
        }
        24..27 if has_capacity && cluster.plan.protocol != Protocol::TwoPhaseCommit => {
            check_largest_value(service).await
        }
        27..30 if settings.node.transport.idle_max < PATIENCE => {
            keep_busy_connection(service).await
        }
        30 if fastrand::bool() => outages::stall(service).await,
        drill if (drill >= 12 || is_slow) && own.await.is_some() => Some(()),
        _ => outages::fail_over(service).await,
    };
    rest::check(service).await;
}

/// A client on the slowest supported link writes the largest value, and receives it again.
async fn check_largest_value(service: &impl Service) -> Option<()> {
    count(Event::LargestValue);
    tracing::warn!("a client on a slow link writes the largest value");
    let _slow = network::impose(Throttled(transmission(1)), links_of(HARNESS));
    let bound = 3 * transmission(VALUE_MAX) + service.workload().bounds().failover(false);
    let (client, value) = (service.connect(2 * bound), Bytes::from(vec![1; VALUE_MAX]));
    // A connection that ends within a long request must leave nothing behind.
    let quitter = service.connect(bound);
    let _ = timeout(
        transmission(VALUE_MAX / 8),
        service.write_and_read(&quitter, value.clone()),
    )
    .await;
    drop(quitter);
    let round_trip = async || match service.write_and_read(&client, value.clone()).await {
        Ok(found) if found.as_ref() == Some(&value) => Ok(()),
        Ok(_) => Err("the client has read another value".to_owned()),
        Err(error) => Err(error.to_string()),
    };
    eventually(
        Violation::Late,
        "the largest value to cross a slow link twice",
        bound,
        round_trip,
    )
    .await
}

/// Nodes whose disks are nearly full still store what their peers send, so one node with space serves.
pub(crate) async fn serve_with_full_disks(service: &impl Service, spared: Machine) -> Option<()> {
    count(Event::FullDisks);
    tracing::warn!("all disks but that of node {spared} are nearly full");
    let others = service.members().into_iter().filter(|node| *node != spared);
    let _full = Undo::all(others.map(|node| disk::impose(node, NearlyFull(99))));
    sleep(disk::LOOK).await;
    let (client, workload) = (service.connect(PATIENCE), service.workload());
    let goal = format!("a write while only node {spared} has space");
    let write = async || service.write(&client).await;
    workload
        .recovers(Violation::Unavailable, &goal, write)
        .await
}

/// A client that writes for longer than the idle timeout must not have to connect again.
async fn keep_busy_connection(service: &impl Service) -> Option<()> {
    count(Event::BusyConnection);
    tracing::warn!("a client writes for two idle timeouts");
    let (client, workload) = (service.connect(PATIENCE), service.workload());
    let idle_max = service.cluster().plan.settings.node.transport.idle_max;
    let dials = || {
        (0..HARNESS)
            .map(|node| traffic((HARNESS, node)).dials)
            .sum::<u64>()
    };
    let writes = async || {
        service.write(&client).await.map_err(|it| it.to_string())?;
        let before = dials();
        for _ in 0..8 {
            sleep(idle_max / 4).await;
            service.write(&client).await.map_err(|it| it.to_string())?;
        }
        match dials() - before {
            0 => Ok(()),
            dials => Err(format!("it has connected {dials} more times")),
        }
    };
    // A change of leader may spoil one attempt.
    let bound = workload.bounds().recovery() + 4 * idle_max;
    let goal = "a busy client to keep its connection";
    eventually(Violation::ExcessTraffic, goal, bound, writes).await
}
