//! The measuring loop and the rows of results, which `quorate bench` and
//! [`Deployment::bench`](crate::deployment::Deployment::bench) share.

use serde::{Deserialize, Serialize};

mod pacing;
mod rounds;

pub use pacing::Pacing;
#[doc(hidden)]
pub use pacing::Schedule;
pub use rounds::{Range, Ranges, Summary};

/// The result of a measurement.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Measured {
    /// The system's name.
    pub system: String,
    /// The clients' work, in words.
    pub work: String,
    /// The number of clients.
    pub clients: usize,
    /// The operations of all clients together in a second.
    pub operations_per_second: f64,
    /// The latency that half of the operations did not exceed.
    pub p50_milliseconds: f64,
    /// The latency that 99 of 100 operations did not exceed.
    pub p99_milliseconds: f64,
    /// The latency that 999 of 1000 operations did not exceed.
    pub p999_milliseconds: f64,
    /// The processor time of all processes of the cluster. NaN if it was not measured.
    pub cpu_microseconds_per_operation: f64,
    /// The processor time of the clients. NaN if it was not measured.
    pub client_cpu_microseconds_per_operation: f64,
    /// How often the nodes synced their disks; `None` if that was not counted.
    #[serde(default)]
    pub syncs_per_operation: Option<f64>,
    /// How many messages the nodes sent each other; `None` if that was not counted.
    #[serde(default)]
    pub messages_per_operation: Option<f64>,
}

/// A [`Measured`], with what its averages and percentiles can hide.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Sample {
    /// The figures.
    pub measured: Measured,
    /// The latency of the slowest operation.
    pub longest_milliseconds: f64,
    /// The attempts that overloaded nodes refused, and that the clients repeated. Zero if they were
    /// not counted.
    pub refusals: f64,
    /// The reason why syncs and messages are left out, although the nodes have metrics.
    pub uncounted: Option<String>,
}

impl Sample {
    /// A sample without refusals or gaps in its counters.
    pub fn new(measured: Measured, longest_milliseconds: f64) -> Self {
        Self {
            measured,
            longest_milliseconds,
            refusals: 0.0,
            uncounted: None,
        }
    }

    /// Leaves out the counts, because they do not cover every node for the whole measurement.
    pub fn omit_counts(&mut self, reason: String) {
        self.measured.syncs_per_operation = None;
        self.measured.messages_per_operation = None;
        self.refusals = 0.0;
        self.uncounted = Some(reason);
    }
}
