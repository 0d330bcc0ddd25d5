//! Limits on concurrent requests that follow their latency, so that they suit any machine.
//!
//! A window grows by half with each round of timely responses, and shrinks by half with each round
//! of late ones. A response is late if other requests have delayed it. The latency without them
//! depends on the network and the disk, and is measured.

use std::time::{Duration, Instant};

use metrics::counter;

use crate::environment::{Milestone, Tunable, elapsed, now, reach};

/// Raises the unloaded latency for each late response in the smallest window. One request that was
/// answered without a round trip would otherwise keep the window there.
const CORRECTION: Duration = Duration::from_micros(100);

/// The bounds of a [`Window`].
#[derive(Debug)]
pub(crate) struct Bounds {
    least: Tunable,
    most: Tunable,
    /// The delay by other requests that is still timely.
    delay_max: Duration,
    /// Whether the window is open wide until responses are late. Otherwise it grows only while it
    /// is in use.
    absorbs_bursts: bool,
}

/// The requests that a node accepts. They are answered before their clients try another node.
pub(crate) static ACCEPTED: Bounds = Bounds {
    least: Tunable::new("fewest accepted requests", 2, 1 << 8),
    most: Tunable::new("most accepted requests", 2, 1 << 13),
    delay_max: Duration::from_millis(200),
    absorbs_bursts: true,
};

/// The requests on which a protocol works, if it has a timer for each. They are answered before
/// those timers resend their messages, which would delay them further.
pub(crate) static STARTED: Bounds = Bounds {
    least: Tunable::new("fewest started requests", 1, 1 << 5),
    most: Tunable::new("most started requests", 1, 1 << 12),
    delay_max: Duration::from_millis(40),
    absorbs_bursts: false,
};

#[derive(Debug)]
pub(crate) struct Window {
    bounds: &'static Bounds,
    /// Twice the limit.
    halves: usize,
    /// About the lowest latency since a request last had the window to itself.
    unloaded: Duration,
}

/// When a request entered a window, and how many others were there.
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
        }
    }

    /// Whether another request fits beside this many.
    pub(crate) fn has_room(&self, requests: usize) -> bool {
        requests < self.halves / 2
    }

    pub(crate) fn on_response(&mut self, Arrival { since, others }: Arrival) {
        let (latency, bounds) = (elapsed(since), self.bounds);
        self.unloaded = match others {
            0 => latency,
            _ => latency.min(self.unloaded),
        };
        // Group commit alone can double the latency, and some requests take more rounds than others.
        if latency > 3 * self.unloaded + bounds.delay_max {
            self.halves -= 1;
            if self.halves < 2 * bounds.least.get() {
                self.unloaded += CORRECTION;
            }
        } else if bounds.absorbs_bursts || !self.has_room(2 * (others + 1)) {
            self.halves += 1;
        }
        self.halves = (self.halves.max(2 * bounds.least.get())).min(2 * bounds.most.get());
    }
}

/// Counts a request that is refused because the node is overloaded.
pub(crate) fn count_shed() {
    counter!("quorate_requests_shed_total").increment(1);
    reach(Milestone::Overloaded);
}
