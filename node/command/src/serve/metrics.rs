//! The metrics of a node: their descriptions, and consistent reports of their values.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use anyhow::Result;
use metrics::{counter, describe_counter, describe_gauge, describe_histogram, gauge};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio::task::spawn_blocking;

/// Two values of this gauge can confirm a guess of what was written between them.
const MAP_HASH: &str = "quorate_map_hash";

const COUNTERS: &[(&str, &str)] = &[
    (
        "quorate_log_lines_dropped_total",
        "Log lines dropped because standard error was slow or closed.",
    ),
    (
        "quorate_messages_dropped_total",
        "Messages to peers that were dropped before sending.",
    ),
    (
        "quorate_messages_ignored_total",
        "Messages from peers ignored because of a disk backlog.",
    ),
    (
        "quorate_messages_received_total",
        "Messages received from peers.",
    ),
    ("quorate_messages_sent_total", "Messages sent to peers."),
    (
        "quorate_peer_connections_total",
        "Connections to peers that this node has established.",
    ),
    (
        "quorate_requests_denied_total",
        "Requests denied because the client's certificate lacks a role.",
    ),
    (
        "quorate_requests_shed_total",
        "Requests refused because the node is overloaded.",
    ),
    ("quorate_requests_total", "Requests received from clients."),
    (
        "quorate_slow_steps_total",
        "Iterations of the event loop that took more than half an election timeout.",
    ),
    (
        "quorate_snapshots_refused_total",
        "Snapshots and checkpoints that could not replace the log.",
    ),
    (
        "quorate_snapshots_total",
        "Snapshots that have replaced the replicated log.",
    ),
    ("quorate_syncs_total", "Syncs of the log."),
    ("quorate_turns_total", "Iterations of the event loop."),
];

const GAUGES: &[(&str, &str)] = &[
    (
        "quorate_certificate_expiry_timestamp_seconds",
        "Unix time at which this node's certificate or an intermediate authority expires.",
    ),
    (
        "quorate_disk_missing_bytes",
        "Bytes that must be freed on the disk before the node accepts writes again.",
    ),
    (
        MAP_HASH,
        "Upper 53 bits of the hash of all keys and values at the commit index.",
    ),
    ("quorate_multi_paxos_ballot", "The highest promised ballot."),
    (
        "quorate_multi_paxos_commit_index",
        "The last slot that is chosen and applied.",
    ),
    (
        "quorate_multi_paxos_last_index",
        "The last slot in the log.",
    ),
    (
        "quorate_multi_paxos_leads",
        "Whether this node is the leader (1) or not (0).",
    ),
    (
        "quorate_raft_commit_index",
        "Index of the last committed and applied entry.",
    ),
    (
        "quorate_raft_last_index",
        "Index of the last entry in the log.",
    ),
    (
        "quorate_raft_leads",
        "Whether this node is the leader (1) or not (0).",
    ),
    ("quorate_raft_term", "The current term."),
    (
        "quorate_records_pending",
        "Records that are not yet durable.",
    ),
    ("quorate_registers", "Paxos registers stored on this node."),
    (
        "quorate_requests_waiting",
        "Client requests awaiting a response.",
    ),
    (
        "quorate_start_timestamp_seconds",
        "Unix time at which this node's counters began at zero.",
    ),
    (
        "quorate_transactions_in_doubt",
        "Prepared transactions whose decision this node does not know.",
    ),
    (
        "quorate_transactions_remembered",
        "Transactions that the commit protocol remembers.",
    ),
];

const SUMMARIES: &[(&str, &str)] = &[
    (
        "quorate_batch_records",
        "Records per batch written to disk.",
    ),
    (
        "quorate_request_seconds",
        "Time from a client request to its response.",
    ),
    ("quorate_sync_seconds", "Time until a batch is durable."),
    (
        "quorate_turn_seconds",
        "Duration of an iteration of the event loop.",
    ),
];

/// The recorded metrics of this process.
#[derive(Clone)]
pub(crate) struct Metrics {
    handle: Arc<Mutex<PrometheusHandle>>,
    may_reveal_data: bool,
}

impl Metrics {
    /// Starts recording. A process can do this only once. Unless `may_reveal_data`, reports omit
    /// the hash of the keys and values.
    pub(crate) fn install(may_reveal_data: bool) -> Result<Self> {
        let handle = PrometheusBuilder::new().install_recorder()?;
        for &(name, help) in COUNTERS {
            describe_counter!(name, help);
        }
        for &(name, help) in GAUGES {
            describe_gauge!(name, help);
        }
        for &(name, help) in SUMMARIES {
            describe_histogram!(name, help);
        }
        let start = UNIX_EPOCH.elapsed().unwrap_or_default();
        gauge!("quorate_start_timestamp_seconds").set(start.as_secs_f64());
        counter!("quorate_log_lines_dropped_total").increment(0);
        Ok(Self {
            handle: Arc::new(Mutex::new(handle)),
            may_reveal_data,
        })
    }

    /// Folds recent samples into their summaries. Under load this takes tens of milliseconds, so
    /// another thread does it. Returns `None` if that thread has panicked.
    pub(crate) async fn summarise(&self) -> Option<OwnedMutexGuard<PrometheusHandle>> {
        let handle = Arc::clone(&self.handle).lock_owned().await;
        let summarised = spawn_blocking(move || {
            handle.run_upkeep();
            handle
        });
        summarised.await.ok()
    }

    /// All metrics in Prometheus's text format. They are read on the node's thread, between two
    /// iterations of its event loop, so that all counters and gauges describe the same moment.
    pub(crate) async fn report(&self) -> Option<String> {
        let rendered = self.summarise().await?.render();
        // The exporter ends each metric with an empty line.
        let metrics = rendered.split_inclusive("\n\n");
        let shown = metrics.filter(|metric| self.may_reveal_data || !metric.contains(MAP_HASH));
        Some(shown.map(with_unknown_quantiles).collect())
    }
}

/// The exporter reports each quantile of a summary without recent samples as 0, so a hung disk would
/// look fast. Prometheus's convention is NaN.
fn with_unknown_quantiles(metric: &str) -> String {
    if metric.contains("{quantile=\"1\"} 0\n") {
        metric.replace("} 0\n", "} NaN\n")
    } else {
        metric.to_owned()
    }
}
