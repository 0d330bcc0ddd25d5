//! Load on a cluster, and what comes of it: what benchmarks of Quorate, and of others beside it, have in common.
//!
//! By default, clients run in a *closed loop*: each has one outstanding request, and sends the next
//! one after the response. [`Pacing`] also offers an *open loop*, which has a fixed rate.

use std::io;
use std::time::Duration;

use comfy_table::{CellAlignment, Table};
use futures_util::future::BoxFuture;
use quorate_node::load::Schedule;
pub use quorate_node::load::{Measured, Pacing, Range, Ranges, Sample, Summary};
use quorate_node::transport::Address;

mod counted;
mod machine;
mod plot;

pub use counted::{Counted, metric};
use machine::cpu_time;
pub use machine::{Disk, free_ports, has_proc, memory};
pub use plot::{Access, colour, plot, plot_to_string};
#[doc(hidden)]
pub use plot::{Tick, plot_against};

use counted::Readings;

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
        warm_up.run(clients, &operation, &Err).await?;
        let before = self.usage().await?;
        let schedule = Schedule::new(pacing, self.time);
        schedule.run(clients, &operation, &Err).await?;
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
        let count = schedule.operations() as f64;
        let mut sample = schedule.sample(self.system, self.work, clients);
        Box::pin(async move {
            let after = self.usage().await?;
            let microseconds = |seconds: f64| seconds.clamp(0.0, f64::MAX) * 1e6 / count;
            let measured = &mut sample.measured;
            measured.cpu_microseconds_per_operation =
                microseconds(after.node_seconds - before.node_seconds);
            measured.client_cpu_microseconds_per_operation =
                microseconds(after.own_seconds - before.own_seconds);
            match after.readings.since(&before.readings) {
                Ok(_) if self.metrics.is_empty() => {}
                Ok((counted, refusals)) => {
                    measured.syncs_per_operation = Some(counted.syncs / count);
                    measured.messages_per_operation = Some(counted.messages / count);
                    sample.refusals = refusals;
                }
                Err(reason) => sample.uncounted = Some(reason),
            }
            Ok(sample)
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
