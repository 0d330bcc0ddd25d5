//! The result of a deployment's benchmark.

use std::fmt::{self, Display};
use std::time::Duration;

use serde::Serialize;

use super::{Error, Throughput};
use crate::load::{Sample, Summary};

/// The result of [`Deployment::bench`](super::Deployment::bench). It serialises as a row of
/// `quorate bench --json`, without processor times.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Measurement {
    /// The medians and ranges of the rounds.
    #[serde(flatten)]
    pub summary: Summary,
    /// The requests and the time of all rounds together, with the medians of their latencies.
    #[serde(skip)]
    pub throughput: Throughput,
    /// The messages between nodes for each request, including heartbeats.
    #[serde(skip)]
    pub messages_per_request: f64,
    /// The syncs of all nodes for each request.
    #[serde(skip)]
    pub syncs_per_request: f64,
    /// The requests that failed or timed out, also in the warm-ups. No other figure includes them.
    pub errors: u64,
    /// The cause of the first such error.
    pub first_error: Option<String>,
    /// Whether most requests waited for neither a message nor a sync. The throughput then says
    /// nothing about agreement. Single-decree Paxos, for example, only repeats its decision.
    pub is_answered_from_memory: bool,
    batches_requests: bool,
}

/// The rounds that have finished, and the errors so far.
#[derive(Default)]
pub(super) struct Tally {
    pub(super) samples: Vec<Sample>,
    pub(super) requests: u64,
    pub(super) elapsed: Duration,
    pub(super) errors: u64,
    pub(super) first_error: Option<Error>,
}

impl Measurement {
    pub(super) fn new(tally: Tally) -> Self {
        let summary = Summary::of(&tally.samples);
        let median = &summary.median;
        let messages_per_request = median.messages_per_operation.unwrap_or_default();
        let syncs_per_request = median.syncs_per_operation.unwrap_or_default();
        // A sync or a packet serves at most one request of each client, so this bounds the share of
        // requests that have waited for one.
        let waiting_share_max = (messages_per_request + syncs_per_request) * median.clients as f64;
        Self {
            throughput: Throughput::new(tally.requests, tally.elapsed, median),
            summary,
            messages_per_request,
            syncs_per_request,
            errors: tally.errors,
            first_error: tally.first_error.map(|error| error.to_string()),
            is_answered_from_memory: waiting_share_max < 0.5,
            batches_requests: false,
        }
    }

    /// One line of JSON.
    pub fn json(&self) -> String {
        serde_json::to_string(self).expect("all keys are text")
    }
}

impl Display for Measurement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}; {} messages and {} syncs for each request.",
            self.throughput,
            significant(self.messages_per_request),
            significant(self.syncs_per_request)
        )?;
        let ranges = self.summary.ranges;
        if ranges.rounds > 1 {
            let range = ranges.operations_per_second_range;
            write!(
                f,
                "\n  The {} rounds reached {:.0} to {:.0} requests per second.",
                ranges.rounds, range.min, range.max
            )?;
        }
        if let Some(first) = &self.first_error {
            write!(
                f,
                "\n  Failed requests: {}. The first: {first}",
                self.errors
            )?;
        }
        if self.is_answered_from_memory {
            f.write_str(
                "\n  This measures no agreement: the nodes answer most requests from memory, as \
                 when they repeat an earlier decision.",
            )?;
        }
        f.write_str("\n  A Deployment does not batch requests, unlike the logs of `quorate bench`.")
    }
}

/// A count with at least two significant digits.
fn significant(count: f64) -> String {
    if count == 0.0 {
        return "0".to_owned();
    }
    let decimals = (1.0 - count.log10().floor()).max(1.0) as usize;
    format!("{count:.decimals$}")
}
