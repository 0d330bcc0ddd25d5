//! The part of a run between its faults and its final power cut.

use crate::service::Service;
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
        drill if (drill >= 16 || is_slow) && own.await.is_some() => Some(()),
        _ => outages::fail_over(service).await,
    };
    rest::check(service).await;
}
