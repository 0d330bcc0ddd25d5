//! Collects the metrics that a benchmark needs: connections, messages and syncs.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use metrics::atomics::AtomicU64;
use metrics::{Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit};

/// The recorder of one node's thread. Its clones share the counters.
#[derive(Clone, Debug, Default)]
pub(super) struct Counts {
    connections: Arc<AtomicU64>,
    messages: Arc<AtomicU64>,
    syncs: Arc<AtomicU64>,
}

impl Counts {
    /// How often the node has connected to a peer.
    pub(super) fn connections(&self) -> u64 {
        self.connections.load(Ordering::Relaxed)
    }

    /// The messages that the node has sent to its peers.
    pub(super) fn messages(&self) -> u64 {
        self.messages.load(Ordering::Relaxed)
    }

    /// How often the node has synced its log.
    pub(super) fn syncs(&self) -> u64 {
        self.syncs.load(Ordering::Relaxed)
    }
}

impl Recorder for Counts {
    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        match key.name() {
            "quorate_peer_connections_total" => Counter::from_arc(self.connections.clone()),
            "quorate_messages_sent_total" => Counter::from_arc(self.messages.clone()),
            "quorate_syncs_total" => Counter::from_arc(self.syncs.clone()),
            _ => Counter::noop(),
        }
    }

    fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::noop()
    }

    fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
        Histogram::noop()
    }

    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
}
