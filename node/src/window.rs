//! Concurrency limits that adapt to the measured latency, so that they suit any machine.
//!
//! A *window* limits the number of concurrent requests. A *round* is one full window of responses.
//! The window grows by half with each round of timely responses, and shrinks by half with each
//! round of late ones.
//!
//! A response is late if it takes much longer than the *baseline*: the average latency without
//! load. The minimum latency would be a poor baseline. Some requests need no round trip, and would
//! make all others seem late.

use std::time::{Duration, Instant};

use metrics::counter;

use crate::environment::{Milestone, Tunable, now, reach};

/// The minimum number of responses that one latency measurement averages.
const SAMPLE_MIN: u32 = 16;
/// A latency measurement that has enough responses waits at most this long for slower ones.
const SAMPLE_WAIT_MAX: Duration = Duration::from_secs(1);
/// A response is still timely at `TOLERANCE` times the baseline latency. The margin is needed
/// because group commit can double the latency, and some requests need extra round trips.
const TOLERANCE: u32 = 3;

/// The bounds of a [`Window`].
#[derive(Debug)]
pub(crate) struct Bounds {
    least: Tunable,
    most: Tunable,
    /// The queueing delay that is tolerated before a response counts as late.
    delay_max: Duration,
    /// - `true`: the window starts at its maximum, and grows with every timely response.
    /// - `false`: the window starts at its minimum, and grows only under load.
    absorbs_bursts: bool,
}

/// Limits accepted requests, so that the node responds before its clients time out and try another
/// node.
pub(crate) static ACCEPTED: Bounds = Bounds {
    least: Tunable::new("fewest accepted requests", 2, 1 << 8),
    most: Tunable::new("most accepted requests", 2, 1 << 13),
    delay_max: Duration::from_millis(200),
    absorbs_bursts: true,
};

/// Limits the requests in progress, so that they finish before they are retransmitted. Used by
/// protocols that have a retransmission timer for each request.
pub(crate) static STARTED: Bounds = Bounds {
    least: Tunable::new("fewest started requests", 1, 1 << 5),
    most: Tunable::new("most started requests", 1, 1 << 12),
    delay_max: Duration::from_millis(40),
    absorbs_bursts: false,
};

#[derive(Debug)]
pub(crate) struct Window {
    bounds: &'static Bounds,
    /// Twice the limit, so that each response can adjust the limit by half a request.
    halves: usize,
    /// The baseline: the estimated latency without load. It falls when a measurement has a lower
    /// average. It rises when the network or the disk becomes slower.
    unloaded: Duration,
    sample: Option<Sample>,
}

/// A measurement in progress: the sum and the number of the latencies observed after `since`.
#[derive(Debug)]
struct Sample {
    since: Instant,
    sum: Duration,
    count: u32,
}

/// The time at which a request entered a window, and the number of requests already in it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    pub(crate) since: Instant,
    others: usize,
}

impl Arrival {
    pub(crate) fn beside(others: usize) -> Self {
        let since = now();
        Self { since, others }
    }

    /// Sets the arrival time to the later of its current value and `since`.
    pub(crate) fn not_before(self, since: Instant) -> Self {
        let since = self.since.max(since);
        Self { since, ..self }
    }
}

impl Window {
    pub(crate) fn new(bounds: &'static Bounds) -> Self {
        let first = match bounds.absorbs_bursts {
            true => bounds.most.get(),
            false => bounds.least.get().min(bounds.most.get()),
        };
        Self {
            bounds,
            halves: 2 * first,
            unloaded: Duration::MAX,
            sample: None,
        }
    }

    /// The current limit on concurrent requests.
    pub(crate) fn limit(&self) -> usize {
        self.halves / 2
    }

    /// Whether the window admits another request. `requests` is the number already in progress.
    pub(crate) fn has_room(&self, requests: usize) -> bool {
        requests < self.limit()
    }

    /// Adjusts the window to the latency of a finished request. `has_queue` says whether further
    /// requests are waiting to enter the window.
    pub(crate) fn on_response(&mut self, Arrival { since, others }: Arrival, has_queue: bool) {
        let (now, bounds) = (now(), self.bounds);
        let latency = now.saturating_duration_since(since);
        self.measure(now, latency, others == 0);
        if latency > self.timely() {
            self.halves -= 1;
            if self.halves < 2 * bounds.least.get() {
                // Responses are late even with the smallest window, so overload is not the cause.
                // Assume that the network or the disk has become slower, and raise the estimate.
                self.unloaded = latency / TOLERANCE;
            }
        } else if bounds.absorbs_bursts || has_queue || !self.has_room(2 * (others + 1)) {
            self.halves += 1;
        }
        self.halves = (self.halves.max(2 * bounds.least.get())).min(2 * bounds.most.get());
    }

    /// The longest latency at which a response still counts as timely.
    fn timely(&self) -> Duration {
        (self.unloaded.saturating_mul(TOLERANCE)).saturating_add(self.bounds.delay_max)
    }

    fn measure(&mut self, now: Instant, latency: Duration, was_alone: bool) {
        // Measure for about one round, so that the average includes the slower responses. The first
        // measurement cannot wait, because the duration of a round is still unknown.
        let wait = match self.unloaded {
            Duration::MAX => Duration::ZERO,
            _ => self.timely().min(SAMPLE_WAIT_MAX),
        };
        let sample = self.sample.get_or_insert(Sample {
            since: now,
            sum: Duration::ZERO,
            count: 0,
        });
        sample.sum += latency;
        sample.count += 1;
        if sample.count >= SAMPLE_MIN && now - sample.since >= wait {
            self.unloaded = self.unloaded.min(sample.sum / sample.count);
            self.sample = None;
        }
        if was_alone {
            // This request entered an empty window, so it shows the latency without load. If it was
            // far slower than the sample's average, the sample is stale. Discard the sample, so
            // that it cannot lower the baseline again.
            let delay_max = self.bounds.delay_max;
            self.sample
                .take_if(|it| latency > it.sum / it.count * TOLERANCE + delay_max);
            self.unloaded = self.unloaded.max(latency);
        }
    }
}

/// Counts a request that is refused because the node is overloaded.
pub(crate) fn count_shed() {
    counter!("quorate_requests_shed_total").increment(1);
    reach(Milestone::Overloaded);
}
