//! Load on a cluster, and what comes of it: what benchmarks of Quorate, and of others beside it, have in common.
//!
//! By default, clients run in a *closed loop*: each has one outstanding request, and sends the next
//! one after the response. [`Pacing`] also offers an *open loop*, which has a fixed rate.

use std::io;
use std::time::Duration;

use comfy_table::{CellAlignment, Table};
use futures_util::future::BoxFuture;
use quorate_node::transport::Address;
use serde::{Deserialize, Serialize};

mod counted;
mod machine;
mod pacing;
mod plot;

pub use counted::{Counted, metric};
use machine::cpu_time;
pub use machine::{Disk, free_ports, has_proc, memory};
pub use pacing::Pacing;
#[doc(hidden)]
pub use plot::plot_against;
pub use plot::{Access, colour, plot, plot_to_string};

use counted::Readings;
use pacing::Schedule;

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
    /// The processor time of all processes of the cluster. NaN without [`has_proc`].
    pub cpu_microseconds_per_operation: f64,
    /// The processor time of the clients. NaN without [`has_proc`].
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
    /// The reason why syncs and messages are left out, although the load has [`Load::metrics`].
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

/// Whether the longest wait shows a stall: it is at least 100 ms, and ten times the median. A closed
/// loop starts no operations during a stall, so its percentiles hardly change.
pub fn is_stall(longest_milliseconds: f64, p50_milliseconds: f64) -> bool {
    longest_milliseconds >= (10.0 * p50_milliseconds).max(100.0)
}

/// Whether the lowest and the highest figure of several rounds differ by more than half.
pub fn disagree(lowest: f64, highest: f64) -> bool {
    highest > 1.5 * lowest
}

/// A load, and how long it is measured.
#[derive(Clone, Debug)]
pub struct Load<'a> {
    /// The system's name.
    pub system: &'a str,
    /// The clients' work, in words.
    pub work: &'a str,
    /// The processes of the cluster.
    pub processes: &'a [u32],
    /// Where its nodes tell Prometheus what they have done, if that is to be counted.
    pub metrics: &'a [Address],
    /// How long the load is measured. Before that it warms up for as long, but for a second at most.
    pub time: Duration,
}

impl Load<'_> {
    /// Lets each client repeat `operation`, first for the warm-up and then for the measurement.
    ///
    /// # Errors
    ///
    /// If an operation fails, or the times of the processes cannot be read.
    pub async fn measure<C, E>(
        &self,
        pacing: Pacing,
        clients: &mut [C],
        operation: impl AsyncFn(&mut C) -> Result<(), E>,
    ) -> Result<Sample, E>
    where
        E: From<std::io::Error>,
    {
        let warm_up = Schedule::new(pacing, self.time.min(pacing.warm_up));
        warm_up.run(clients, &operation).await?;
        let before = self.usage().await?;
        let schedule = Schedule::new(pacing, self.time);
        schedule.run(clients, &operation).await?;
        Ok(self.summarise(clients.len(), schedule, before).await?)
    }

    fn usage(&self) -> BoxFuture<'_, io::Result<Usage<'_>>> {
        Box::pin(async {
            Ok(Usage {
                node_seconds: cpu_seconds(self.processes)?,
                own_seconds: cpu_seconds(&[std::process::id()])?,
                readings: Readings::of(self.metrics).await,
            })
        })
    }

    fn summarise<'a>(
        &'a self,
        clients: usize,
        schedule: Schedule,
        before: Usage<'a>,
    ) -> BoxFuture<'a, io::Result<Sample>> {
        let (latencies, elapsed) = schedule.finish();
        Box::pin(async move {
            let after = self.usage().await?;
            let count = latencies.len() as f64;
            let milliseconds = |quantile| latencies.value_at_quantile(quantile) as f64 / 1e3;
            let microseconds = |seconds: f64| seconds.clamp(0.0, f64::MAX) * 1e6 / count;
            let counts = after.readings.since(&before.readings);
            let counted = counts.as_ref().ok().filter(|_| !self.metrics.is_empty());
            let measured = Measured {
                system: self.system.to_owned(),
                work: self.work.to_owned(),
                clients,
                operations_per_second: count / elapsed.as_secs_f64(),
                p50_milliseconds: milliseconds(0.5),
                p99_milliseconds: milliseconds(0.99),
                p999_milliseconds: milliseconds(0.999),
                cpu_microseconds_per_operation: microseconds(
                    after.node_seconds - before.node_seconds,
                ),
                client_cpu_microseconds_per_operation: microseconds(
                    after.own_seconds - before.own_seconds,
                ),
                syncs_per_operation: counted.map(|(it, _)| it.syncs / count),
                messages_per_operation: counted.map(|(it, _)| it.messages / count),
            };
            Ok(Sample {
                measured,
                longest_milliseconds: milliseconds(1.0),
                refusals: counted.map_or(0.0, |(_, refusals)| *refusals),
                uncounted: counts.err(),
            })
        })
    }
}

/// The processor time of the nodes and the clients at one moment, and the nodes' counters.
struct Usage<'a> {
    node_seconds: f64,
    own_seconds: f64,
    readings: Readings<'a>,
}

/// The processor time of these processes. NaN if the system does not report it.
fn cpu_seconds(processes: &[u32]) -> std::io::Result<f64> {
    match has_proc() {
        true => Ok(cpu_time(processes)?.as_secs_f64()),
        false => Ok(f64::NAN),
    }
}

/// A number of messages or syncs per operation, for a table. Only zero is shown as zero.
pub fn count_cell(count: f64) -> String {
    match count {
        0.0 => "0".to_owned(),
        ..0.01 => "<0.01".to_owned(),
        ..0.1 => format!("{count:.3}"),
        ..10.0 => format!("{count:.2}"),
        _ => format!("{count:.1}"),
    }
}

/// The results as a table for people.
pub fn table(measured: &[Measured]) -> Table {
    let mut table = Table::new();
    table.load_style(comfy_table::presets::UTF8_FULL_CONDENSED);
    let is_counted = measured.iter().any(|row| row.syncs_per_operation.is_some());
    let counted: &[&str] = match is_counted {
        true => &["syncs per op", "messages per op"],
        false => &[],
    };
    let header = [
        "protocol",
        "operation",
        "clients",
        "ops/s",
        "p50 ms",
        "p99 ms",
        "p99.9 ms",
        "node CPU µs/op",
        "client CPU µs/op",
    ];
    table.set_header(header.iter().chain(counted));
    for row in measured {
        let mut cells = vec![
            row.system.clone(),
            row.work.clone(),
            row.clients.to_string(),
            format!("{:.0}", row.operations_per_second),
            format!("{:.2}", row.p50_milliseconds),
            format!("{:.2}", row.p99_milliseconds),
            format!("{:.2}", row.p999_milliseconds),
            format!("{:.1}", row.cpu_microseconds_per_operation),
            format!("{:.1}", row.client_cpu_microseconds_per_operation),
        ];
        let counts = [row.syncs_per_operation, row.messages_per_operation];
        let cell = |count: Option<f64>| count.map_or("-".to_owned(), count_cell);
        cells.extend(counts.map(cell).into_iter().take(counted.len()));
        table.add_row(cells);
    }
    table
        .column_iter_mut()
        .skip(2)
        .for_each(|column| column.set_cell_alignment(CellAlignment::Right));
    table
}
