//! The metrics of the key-value service.

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};

use super::Replica;

#[derive(Debug)]
pub(super) struct Metrics {
    /// The protocol's [gauges](super::ReplicatedLog::GAUGES), or `None` before the first update.
    of_log: Option<[Gauge; 4]>,
    waiting: Gauge,
    hash: Gauge,
    pub(super) latency: Histogram,
    pub(super) snapshots: Counter,
}

impl Metrics {
    pub(super) fn new() -> Self {
        Self {
            of_log: None,
            waiting: gauge!("quorate_requests_waiting"),
            hash: gauge!("quorate_map_hash"),
            latency: histogram!("quorate_request_seconds"),
            snapshots: counter!("quorate_snapshots_total"),
        }
    }

    pub(super) fn update(&mut self, names: [&'static str; 4], state: &Replica<'_>, waiting: usize) {
        let gauges = (self.of_log).get_or_insert_with(|| names.map(|name| gauge!(name)));
        let leads = state.leadership.is_some().into();
        for (gauge, value) in gauges
            .iter()
            .zip([leads, state.epoch, state.commit, state.last])
        {
            gauge.set(value as f64);
        }
        self.waiting.set(waiting as f64);
        // Export only the top 53 bits of the hash, because an `f64` has 53 bits of precision.
        (self.hash).set((state.applied.machine.pairs_hash() >> 11) as f64);
    }
}
