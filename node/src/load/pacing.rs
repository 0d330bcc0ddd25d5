//! When clients start their operations, and from which moment their latency counts.

use std::cell::{Cell, RefCell};
use std::num::NonZeroU32;
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use futures_util::future::try_join_all;
use hdrhistogram::Histogram;
use tokio::sync::Mutex;
use tokio::task::unconstrained;

use super::{Measured, Sample};
use crate::links::precise_sleep;

/// How a load is paced. The default is a closed loop.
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
#[derive(Debug)]
pub struct Schedule {
    rate: Option<NonZeroU32>,
    begin: Instant,
    time: Duration,
    /// The time from the beginning to the last answer.
    answered_after: Cell<Duration>,
    /// The number of operations that an open loop has started.
    started: Mutex<u64>,
    /// In microseconds. One histogram for each client would not fit in a cache.
    latencies: RefCell<Histogram<u64>>,
}

impl Schedule {
    /// A run that begins now.
    pub fn new(pacing: Pacing, time: Duration) -> Self {
        // Up to an hour, with three digits.
        let latencies = Histogram::new_with_bounds(1, 3_600_000_000, 3);
        Self {
            rate: pacing.rate,
            latencies: RefCell::new(latencies.expect("the bounds are valid")),
            begin: Instant::now(),
            time,
            answered_after: Cell::default(),
            started: Mutex::new(0),
        }
    }

    /// Runs the clients until the time is over. A failed operation has no latency, and ends the
    /// run unless `on_error` accepts it.
    pub async fn run<C, E>(
        &self,
        clients: &mut [C],
        operation: &impl AsyncFn(&mut C) -> Result<(), E>,
        on_error: &dyn Fn(E) -> Result<(), E>,
    ) -> Result<(), E> {
        let clients = clients.iter_mut().map(|client| {
            let repeat = async {
                let mut free_since = self.begin;
                while let Some(start) = self.next_start(free_since).await {
                    free_since = match operation(client).await {
                        Ok(()) => self.record(start),
                        Err(error) => on_error(error).map(|()| Instant::now())?,
                    };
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
        self.answered_after.set(end - self.begin);
        end
    }

    /// The number of operations that have succeeded.
    pub fn operations(&self) -> u64 {
        self.latencies.borrow().len()
    }

    /// The planned duration, or the time until the last answer if that is longer.
    pub fn elapsed(&self) -> Duration {
        self.answered_after.get().max(self.time)
    }

    /// The throughput and the latencies, without processor times and counts.
    pub fn sample(&self, system: &str, work: &str, clients: usize) -> Sample {
        let latencies = self.latencies.borrow();
        let milliseconds = |quantile| latencies.value_at_quantile(quantile) as f64 / 1e3;
        let measured = Measured {
            system: system.to_owned(),
            work: work.to_owned(),
            clients,
            operations_per_second: latencies.len() as f64 / self.elapsed().as_secs_f64(),
            p50_milliseconds: milliseconds(0.5),
            p99_milliseconds: milliseconds(0.99),
            p999_milliseconds: milliseconds(0.999),
            cpu_microseconds_per_operation: f64::NAN,
            client_cpu_microseconds_per_operation: f64::NAN,
            syncs_per_operation: None,
            messages_per_operation: None,
        };
        Sample::new(measured, milliseconds(1.0))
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
