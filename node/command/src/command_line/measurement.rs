//! The workload of a benchmark, and the parts that the loads of all services share.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Error, Result};
use bytes::Bytes;
use futures_util::future::try_join_all;
use quorate_command::load::{Load, Measured, Pacing, metric};

use super::config::Cluster;
use super::output::note;
use super::recording::Recording;
use super::zipf;

/// How long a request may take.
pub(crate) const PATIENCE: Duration = Duration::from_secs(30);
/// The number of clients that write or delete all keys outside a measurement.
const BULK_CLIENTS: usize = 256;

/// What the clients of a measurement do.
#[derive(Clone, Debug)]
pub(crate) struct Workload {
    /// How many connections the clients share.
    pub(crate) connections: usize,
    pub(crate) time: Duration,
    pub(crate) pacing: Pacing,
    pub(crate) value_bytes: usize,
    /// The number of objects. Each service has its own default.
    pub(crate) keys: Option<u64>,
    /// The exponent of Zipf's distribution over the objects. `None` is the uniform distribution.
    pub(crate) skew: Option<f64>,
    /// The share of reads in one mixed measurement. `None` measures writes and reads separately.
    pub(crate) read_percent: Option<u8>,
    /// Whether every service measures a write and a read of objects that exist.
    pub(crate) compares_services: bool,
}

impl Workload {
    /// Draws the number of one of `keys` objects.
    pub(crate) fn choose(&self, keys: u64) -> u64 {
        match self.skew {
            Some(exponent) => zipf::draw(keys, exponent),
            None => fastrand::u64(..keys),
        }
    }

    /// Whether all objects are written before the measurement.
    pub(crate) fn preloads(&self) -> bool {
        self.compares_services || self.read_percent.is_some()
    }
}

/// The parameters with which a service measures each of its operations.
#[derive(Clone, Copy)]
pub(crate) struct Bench<'a> {
    pub(crate) cluster: &'a Cluster,
    /// The nodes' processes.
    pub(crate) processes: &'a [u32],
    pub(crate) clients: usize,
    pub(crate) workload: &'a Workload,
    /// The beginning of every key of the key-value store.
    pub(crate) prefix: &'a str,
    pub(crate) recorder: Option<&'a Recording>,
}

/// A client, and the process that it is in a recorded history.
pub(crate) struct LoadClient<C> {
    pub(crate) process: u64,
    pub(crate) client: C,
}

impl Bench<'_> {
    pub(crate) fn load<'a>(&'a self, work: &'a str) -> Load<'a> {
        Load {
            system: "Quorate",
            work,
            processes: self.processes,
            metrics: &self.cluster.metrics,
            time: self.workload.time,
        }
    }

    /// Measures one operation.
    pub(crate) async fn measure<C>(
        &self,
        clients: &mut [C],
        (work, operation): (&str, impl AsyncFn(&mut C) -> Result<()>),
    ) -> Result<Measured> {
        let (load, shed_before) = (self.load(work), self.shed().await);
        let measured = (load.measure_with(self.workload.pacing, clients, operation)).await?;
        if let shed @ 1.0.. = self.shed().await - shed_before {
            note(format_args!(
                "{work}: the overloaded nodes refused {shed} attempts, which the clients repeated"
            ));
        }
        Ok(measured)
    }

    /// The requests that the nodes have refused under overload. Older releases do not count them.
    async fn shed(&self) -> f64 {
        let mut sum = 0.0;
        for node in &self.cluster.metrics {
            sum += (metric(node, "quorate_requests_shed_total").await).unwrap_or(0.0);
        }
        sum
    }

    /// Measures a write and then a read, or their mix.
    pub(crate) async fn measure_both<C>(
        &self,
        clients: &mut [C],
        write: (&str, impl AsyncFn(&mut C) -> Result<()>),
        read: (&str, impl AsyncFn(&mut C) -> Result<()>),
    ) -> Result<Vec<Measured>> {
        let Some(percent) = self.workload.read_percent else {
            let writes = self.measure(clients, write).await?;
            return Ok(vec![writes, self.measure(clients, read).await?]);
        };
        let mix = async |client: &mut C| match fastrand::u8(..100) < percent {
            true => read.1(client).await,
            false => write.1(client).await,
        };
        let work = format!("{}+{}", write.0, read.0);
        Ok(vec![self.measure(clients, (&work, mix)).await?])
    }

    /// The same parameters, with enough clients to write this number of objects quickly.
    pub(crate) fn bulk(&self, keys: u64) -> Self {
        let clients = keys.min(BULK_CLIENTS as u64) as usize;
        Self { clients, ..*self }
    }

    /// The value that clients write unless a history is recorded.
    pub(crate) fn constant_value(&self) -> Bytes {
        vec![b'x'; self.workload.value_bytes].into()
    }

    /// For each client one of the few connections.
    pub(crate) fn shared<C>(&self, connect: impl Fn() -> C) -> Vec<Arc<C>> {
        let connections = self.workload.connections;
        let connections: Vec<_> = (0..connections).map(|_| Arc::new(connect())).collect();
        let shared = connections.iter().cycle().take(self.clients);
        shared.cloned().collect()
    }

    pub(crate) fn clients<C>(&self, clients: Vec<C>) -> Vec<LoadClient<C>> {
        let clients = clients.into_iter().map(|client| LoadClient {
            process: self.recorder.map_or(0, Recording::process),
            client,
        });
        clients.collect()
    }

    pub(crate) fn value(&self, same: &Bytes) -> Bytes {
        match self.recorder {
            Some(recorder) => recorder.value(same.len()),
            None => same.clone(),
        }
    }

    /// Writes, and records that if a history is asked for.
    pub(crate) async fn write<T, E: Into<Error>>(
        &self,
        process: u64,
        key: &str,
        value: &Bytes,
        done: impl Future<Output = Result<T, E>>,
    ) -> Result<T> {
        match self.recorder {
            Some(recorder) => recorder.write(process, key, value, done).await,
            None => done.await.map_err(Into::into),
        }
    }

    /// Reads, likewise.
    pub(crate) async fn read<E: Into<Error>>(
        &self,
        process: u64,
        key: &str,
        done: impl Future<Output = Result<Option<Bytes>, E>>,
    ) -> Result<Option<Bytes>> {
        match self.recorder {
            Some(recorder) => recorder.read(process, key, done).await,
            None => done.await.map_err(Into::into),
        }
    }
}

/// Runs an operation once for each number below `keys`, on whichever client is free.
pub(crate) async fn for_each_key<C>(
    clients: &mut [C],
    keys: u64,
    operation: impl AsyncFn(&mut C, u64) -> Result<()>,
) -> Result<()> {
    let next = Cell::new(0);
    let clients = clients.iter_mut().map(async |client| {
        while next.get() < keys {
            operation(client, next.replace(next.get() + 1)).await?;
        }
        Ok(())
    });
    try_join_all(clients).await.map(drop)
}
