//! The metrics of the service.

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};

use super::{Machine, View};

#[derive(Debug)]
pub(super) struct Metrics {
    /// The protocol's [gauges](super::Log::GAUGES), or `None` before the first update.
    of_log: Option<[Gauge; 4]>,
    waiting: Gauge,
    pub(super) latency: Histogram,
    pub(super) snapshots: Counter,
}

impl Metrics {
    pub(super) fn new() -> Self {
        Self {
            of_log: None,
            waiting: gauge!("quorate_requests_waiting"),
            latency: histogram!("quorate_request_seconds"),
            snapshots: counter!("quorate_snapshots_total"),
        }
    }

    pub(super) fn update(
        &mut self,
        names: [&'static str; 4],
        state: &View<'_, impl Machine>,
        waiting: usize,
    ) {
        let gauges = (self.of_log).get_or_insert_with(|| names.map(|name| gauge!(name)));
        let leads = state.leadership.is_some().into();
        for (gauge, value) in gauges
            .iter()
            .zip([leads, state.epoch, state.commit, state.last])
        {
            gauge.set(value as f64);
        }
        self.waiting.set(waiting as f64);
    }
}
