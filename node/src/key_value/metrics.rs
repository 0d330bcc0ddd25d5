//! The metrics of the key-value service.

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};
use quorate::raft::{Role, State};

use super::Map;

#[derive(Debug)]
pub(super) struct Metrics {
    leads: Gauge,
    term: Gauge,
    commit: Gauge,
    last: Gauge,
    waiting: Gauge,
    hash: Gauge,
    pub(super) latency: Histogram,
    pub(super) snapshots: Counter,
}

impl Metrics {
    pub(super) fn new() -> Self {
        Self {
            leads: gauge!("quorate_raft_leads"),
            term: gauge!("quorate_raft_term"),
            commit: gauge!("quorate_raft_commit_index"),
            last: gauge!("quorate_raft_last_index"),
            waiting: gauge!("quorate_requests_waiting"),
            hash: gauge!("quorate_map_hash"),
            latency: histogram!("quorate_request_seconds"),
            snapshots: counter!("quorate_snapshots_total"),
        }
    }

    pub(super) fn update(&self, state: &State<Map>, waiting: usize) {
        let leads = matches!(state.role, Role::Leader(_));
        self.leads.set(f64::from(u8::from(leads)));
        self.term.set(state.term as f64);
        self.commit.set(state.commit as f64);
        self.last.set(state.log.last().index as f64);
        self.waiting.set(waiting as f64);
        // A gauge represents 53 bits exactly.
        (self.hash).set((state.applied.machine.pairs_hash() >> 11) as f64);
    }
}
