//! Load on a cluster, and what comes of it: what benchmarks of Quorate, and of others beside it, have in common.
//!
//! By default, clients run in a *closed loop*: each has one outstanding request, and sends the next
//! one after the response. [`Pacing`] also offers an *open loop*, which has a fixed rate.

use std::time::Duration;

use comfy_table::{CellAlignment, Table};
use quorate_node::transport::Address;
use serde::{Deserialize, Serialize};

mod counted;
mod machine;
mod pacing;
mod plot;

pub use counted::{Counted, metric};
pub use machine::{Disk, cpu_time, free_ports, has_proc, memory};
pub use pacing::Pacing;
pub use plot::{plot, plot_to_string};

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
    /// Has these clients do this again and again.
    ///
    /// # Errors
    ///
    /// The first of the operation's, and if the times of the processes cannot be read.
    pub async fn measure<C, E>(
        &self,
        clients: &mut [C],
        operation: impl AsyncFn(&mut C) -> Result<(), E>,
    ) -> Result<Measured, E>
    where
        E: From<std::io::Error>,
    {
        self.measure_with(Pacing::default(), clients, operation)
            .await
    }

    /// Like [`Load::measure`], with another warm-up or an open loop.
    ///
    /// # Errors
    ///
    /// See [`Load::measure`].
    pub async fn measure_with<C, E>(
        &self,
        pacing: Pacing,
        clients: &mut [C],
        operation: impl AsyncFn(&mut C) -> Result<(), E>,
    ) -> Result<Measured, E>
    where
        E: From<std::io::Error>,
    {
        let warm_up = self.time.min(pacing.warm_up);
        pacing.run(clients, warm_up, &operation).await?;
        let own_process = [std::process::id()];
        let cpu = cpu_seconds(self.processes)?;
        let own = cpu_seconds(&own_process)?;
        let counted = Counted::of_all(self.metrics).await?;
        let (latencies, elapsed) = pacing.run(clients, self.time, &operation).await?;
        let cpu = (cpu_seconds(self.processes)? - cpu).clamp(0.0, f64::MAX);
        let own = (cpu_seconds(&own_process)? - own).clamp(0.0, f64::MAX);
        let counted = Counted::of_all(self.metrics).await? - counted;
        let count = latencies.len() as f64;
        let per_operation = |number: f64| (!self.metrics.is_empty()).then_some(number / count);
        let milliseconds = |quantile| latencies.value_at_quantile(quantile) as f64 / 1e3;
        Ok(Measured {
            system: self.system.to_owned(),
            work: self.work.to_owned(),
            clients: clients.len(),
            operations_per_second: count / elapsed.as_secs_f64(),
            p50_milliseconds: milliseconds(0.5),
            p99_milliseconds: milliseconds(0.99),
            p999_milliseconds: milliseconds(0.999),
            cpu_microseconds_per_operation: cpu * 1e6 / count,
            client_cpu_microseconds_per_operation: own * 1e6 / count,
            syncs_per_operation: per_operation(counted.syncs),
            messages_per_operation: per_operation(counted.messages),
        })
    }
}

/// The processor time of these processes. NaN if the system does not report it.
fn cpu_seconds(processes: &[u32]) -> std::io::Result<f64> {
    match has_proc() {
        true => Ok(cpu_time(processes)?.as_secs_f64()),
        false => Ok(f64::NAN),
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
        let counted = [row.syncs_per_operation, row.messages_per_operation];
        cells.extend(
            counted
                .into_iter()
                .flatten()
                .map(|count| format!("{count:.2}")),
        );
        table.add_row(cells);
    }
    table
        .column_iter_mut()
        .skip(2)
        .for_each(|column| column.set_cell_alignment(CellAlignment::Right));
    table
}
