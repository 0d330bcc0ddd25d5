//! The runtime's Prometheus metrics. They use the `metrics` facade, which does nothing unless a
//! recorder is installed.

use std::sync::atomic::Ordering;

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};

use crate::transport::Counters;

pub(super) struct Metrics {
    pub(super) turns: Counter,
    pub(super) turn_seconds: Histogram,
    pub(super) messages_received: Counter,
    pub(super) messages_ignored: Counter,
    pub(super) requests: Counter,
    pub(super) records: Histogram,
    pub(super) sync_seconds: Histogram,
    pub(super) pending: Gauge,
    messages_sent: Counter,
    messages_dropped: Counter,
}

impl Metrics {
    pub(super) fn new() -> Self {
        // Other modules increment these counters. Register them at zero, so that an alert can see
        // their first increase.
        for name in [
            "quorate_peer_connections_total",
            "quorate_requests_denied_total",
            "quorate_requests_shed_total",
            "quorate_slow_steps_total",
            "quorate_snapshots_refused_total",
        ] {
            counter!(name).increment(0);
        }
        Self {
            turns: counter!("quorate_turns_total"),
            turn_seconds: histogram!("quorate_turn_seconds"),
            messages_received: counter!("quorate_messages_received_total"),
            messages_ignored: counter!("quorate_messages_ignored_total"),
            requests: counter!("quorate_requests_total"),
            records: histogram!("quorate_batch_records"),
            sync_seconds: histogram!("quorate_sync_seconds"),
            pending: gauge!("quorate_records_pending"),
            messages_sent: counter!("quorate_messages_sent_total"),
            messages_dropped: counter!("quorate_messages_dropped_total"),
        }
    }

    /// Updates the metrics for sent and dropped messages from the transport's counters.
    pub(super) fn count_messages(&self, counters: &Counters) {
        self.messages_sent
            .absolute(counters.sent.load(Ordering::Relaxed));
        self.messages_dropped
            .absolute(counters.dropped.load(Ordering::Relaxed));
    }
}
