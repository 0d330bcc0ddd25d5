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
    let has_capacity = settings.percent_lowered == 0 && settings.time_of_byte.is_zero();
    let has_peers = service.members().len() > 1;
    // With lower thresholds, hundreds of clients would mostly cause snapshots and checkpoints.
    let has_long_logs = settings
        .node
        .log_bytes_max
        .min(settings.raft.snapshot_bytes as usize)
        > 2000;
    match fastrand::u8(..32) {
        0 => outages::stay_down(service).await,
        1..7 if has_capacity && has_peers && has_long_logs => {
            overload::check_throughput(service).await
        }
        7..12 if has_capacity && has_peers => overload::check_distant_burst(service).await,
        12..26 if own.await.is_some() => Some(()),
        _ => outages::fail_over(service).await,
    };
    rest::check(service).await;
}
