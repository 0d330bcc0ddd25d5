//! When clients start their operations, and from which moment their latency counts.

use std::cell::RefCell;
use std::num::NonZeroU32;
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use futures_util::future::try_join_all;
use hdrhistogram::Histogram;
use quorate_node::links::precise_sleep;
use tokio::sync::Mutex;
use tokio::task::unconstrained;

/// How a [`Load`](super::Load) is paced. The default is a closed loop.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Pacing {
    /// The operations per second of an open loop, or `None` for a closed loop.
    ///
    /// An open loop schedules operations at equal intervals, and measures latency from the scheduled
    /// start. The time that an operation waits for a free client therefore counts, which avoids
    /// coordinated omission. Clients work off a backlog for at most the load's duration again.
    pub rate: Option<NonZeroU32>,
    /// The longest warm-up. A shorter load warms up for its own duration.
    pub warm_up: Duration,
}

impl Default for Pacing {
    fn default() -> Self {
        Self {
            rate: None,
            warm_up: Duration::from_secs(1),
        }
    }
}

/// One run of a load: the clients' schedule, and their latencies.
pub(super) struct Schedule {
    rate: Option<NonZeroU32>,
    begin: Instant,
    time: Duration,
    /// The number of operations that an open loop has started.
    started: Mutex<u64>,
    /// In microseconds. One histogram for each client would not fit in a cache.
    latencies: RefCell<Histogram<u64>>,
}

impl Schedule {
    /// A run that begins now.
    pub(super) fn new(pacing: Pacing, time: Duration) -> Self {
        // Up to an hour, with three digits.
        let latencies = Histogram::new_with_bounds(1, 3_600_000_000, 3);
        Self {
            rate: pacing.rate,
            latencies: RefCell::new(latencies.expect("the bounds are valid")),
            begin: Instant::now(),
            time,
            started: Mutex::new(0),
        }
    }

    /// Runs the clients until the time is over.
    pub(super) async fn run<C, E>(
        &self,
        clients: &mut [C],
        operation: &impl AsyncFn(&mut C) -> Result<(), E>,
    ) -> Result<(), E> {
        let clients = clients.iter_mut().map(|client| {
            let repeat = async {
                let mut free_since = self.begin;
                while let Some(start) = self.next_start(free_since).await {
                    operation(client).await?;
                    free_since = self.record(start);
                }
                Ok(())
            };
            // With boxes, the code that joins the clients is compiled once for all operations.
            repeat.boxed_local()
        });
        // Tokio would make this one task yield after 128 operations. Of thousands of clients, most
        // would then wait for seconds with their responses at hand.
        unconstrained(try_join_all(Vec::from_iter(clients))).await?;
        Ok(())
    }

    /// Records an operation that has ended now, and returns the time.
    fn record(&self, start: Instant) -> Instant {
        let end = Instant::now();
        (self.latencies.borrow_mut()).saturating_record((end - start).as_micros() as u64);
        end
    }

    /// The latencies in microseconds, and the time that has passed.
    pub(super) fn finish(self) -> (Histogram<u64>, Duration) {
        (
            self.latencies.into_inner(),
            self.begin.elapsed().max(self.time),
        )
    }

    /// Waits until a free client may start an operation, and returns the intended start. Returns
    /// `None` at the end of the load.
    async fn next_start(&self, free_since: Instant) -> Option<Instant> {
        let elapsed = free_since - self.begin;
        let Some(rate) = self.rate else {
            return (elapsed < self.time).then_some(free_since);
        };
        // The lock is held during the sleep, so that only one client needs a precise timer.
        let mut started = self.started.lock().await;
        let offset = Duration::from_secs(*started) / rate.get();
        if offset >= self.time || elapsed >= 2 * self.time {
            return None;
        }
        *started += 1;
        precise_sleep::until(self.begin + offset).await;
        Some(self.begin + offset)
    }
}
