//! The workload of a benchmark, and the parts that the loads of all services share.

use std::cell::Cell;
use std::ops::{Range, RangeInclusive};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Error, Result, bail};
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::try_join_all;
use quorate_command::load::{Load, Pacing, Sample};

use super::recording::Recording;
use super::zipf;
use crate::config::{Cluster, Protocol};
use crate::output::note;

/// How long a request may take.
pub(crate) const PATIENCE: Duration = Duration::from_secs(30);
/// The number of clients that write or delete all keys outside a measurement.
const BULK_CLIENTS: usize = 256;
/// The most bytes of values that those clients have outstanding. A node drops the responses that
/// exceed a connection's outbox.
const BULK_BYTES: usize = 8 << 20;
/// The most bytes that are written in advance only so that a measurement of reads finds them.
const PRELOADED_BYTES: usize = 64 << 20;
/// About the size of an object without its value, in bytes.
const OBJECT_BYTES: usize = 64;

/// What the clients of a measurement do.
#[derive(Clone, Debug)]
pub(crate) struct Workload {
    /// How many connections the clients share.
    pub(crate) connections: usize,
    pub(crate) time: Duration,
    pub(crate) pacing: Pacing,
    pub(crate) value_bytes: usize,
    /// The number of objects. [`Workload::keys_of`] has the defaults.
    pub(crate) keys: Option<u64>,
    /// The exponent of Zipf's distribution over the objects. `None` is the uniform distribution.
    pub(crate) skew: Option<f64>,
    /// The share of reads in one mixed measurement. `None` measures writes and reads separately.
    pub(crate) read_percent: Option<u8>,
    /// Whether every service measures a write and a read.
    pub(crate) compares_services: bool,
}

impl Workload {
    /// The number of keys, of registers that are written in advance, or of shared accounts.
    pub(crate) fn keys_of(&self, protocol: Protocol) -> u64 {
        let default = if protocol.has_keys() { 10_000 } else { 1000 };
        self.keys.unwrap_or(default)
    }

    /// Draws the number of one of `keys` objects.
    pub(crate) fn choose(&self, keys: u64) -> u64 {
        match self.skew {
            Some(exponent) => zipf::draw(keys, exponent),
            None => fastrand::u64(..keys),
        }
    }

    /// Whether the flags ask for reads of all objects: in a mix, or in a comparison of services.
    pub(crate) fn reads_all(&self) -> bool {
        self.compares_services || self.read_percent.is_some()
    }

    /// About the size of an object with its value.
    pub(crate) fn object_bytes(&self) -> usize {
        self.value_bytes + OBJECT_BYTES
    }

    /// The number of the `keys` objects that are written in advance. Only those are read.
    fn preloaded(&self, keys: u64) -> u64 {
        if self.reads_all() {
            keys
        } else {
            keys.min(self.preloadable())
        }
    }

    /// The number of objects that are written quickly.
    pub(super) fn preloadable(&self) -> u64 {
        (PRELOADED_BYTES / self.object_bytes()).max(1) as u64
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
    pub(super) recorder: Option<&'a Recording>,
    /// Whether an earlier measurement on this cluster has written all objects.
    pub(crate) is_preloaded: bool,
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

    /// Measures a write and then a read, or their mix.
    pub(crate) async fn measure_both<C>(
        &self,
        clients: &mut [C],
        write: (&str, impl AsyncFn(&mut C) -> Result<()>),
        read: (&str, impl AsyncFn(&mut C) -> Result<()>),
    ) -> Result<Vec<Sample>> {
        let mixes = match self.workload.read_percent {
            Some(0) => vec![(write.0.to_owned(), 0)],
            Some(100) => vec![(read.0.to_owned(), 100)],
            Some(percent) => vec![(format!("{}+{}", write.0, read.0), percent)],
            None => vec![(write.0.to_owned(), 0), (read.0.to_owned(), 100)],
        };
        let mut samples = Vec::new();
        for (work, read_percent) in mixes {
            let mix = async |client: &mut C| match fastrand::u8(..100) < read_percent {
                true => read.1(client).await,
                false => write.1(client).await,
            };
            samples.push((self.load(&work).measure(self.workload.pacing, clients, mix)).await?);
        }
        Ok(samples)
    }

    /// The same parameters, with enough clients to write this number of objects quickly.
    pub(crate) fn bulk(&self, keys: u64) -> Self {
        let most = (BULK_BYTES / self.workload.value_bytes.max(1)).clamp(1, BULK_CLIENTS);
        let clients = keys.min(most as u64) as usize;
        Self { clients, ..*self }
    }

    /// Like [`Workload::preloaded`]. The first measurement tells the user if that is not all objects.
    pub(crate) fn readable(&self, keys: u64) -> u64 {
        let readable = self.workload.preloaded(keys);
        if readable < keys && !self.is_preloaded {
            note(format_args!(
                "reads use only the first {readable} of {keys} keys, which are written first"
            ));
        }
        readable
    }

    pub(crate) fn values(&self) -> Values<'_> {
        let length = self.workload.value_bytes;
        let letters = LETTERS.cycle().take(length + LETTERS.len());
        Values {
            letters: letters.collect(),
            length,
            recorder: self.recorder,
        }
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

/// The bytes of values: all printable characters of ASCII.
const LETTERS: RangeInclusive<u8> = b'!'..=b'~';

/// The values that clients write. An object's number determines its value, so that a read can be
/// verified. In a recorded history each write has a value of its own instead.
pub(crate) struct Values<'a> {
    /// Each value is a slice of these.
    letters: Bytes,
    length: usize,
    recorder: Option<&'a Recording>,
}

impl Values<'_> {
    fn range(&self, number: u64) -> Range<usize> {
        let start = (number % LETTERS.len() as u64) as usize;
        start..start + self.length
    }

    /// The value for a write of the object with this number.
    pub(crate) fn of(&self, number: u64) -> Bytes {
        match self.recorder {
            Some(recorder) => recorder.value(self.length),
            None => self.letters.slice(self.range(number)),
        }
    }

    /// Fails unless a read of the object has returned its value.
    pub(crate) fn verify(&self, name: &str, number: u64, read: Option<Bytes>) -> Result<()> {
        match read {
            None => {
                bail!("a read of {name} found no value, although the benchmark has written one")
            }
            Some(value) if self.recorder.is_none() && value != self.letters[self.range(number)] => {
                bail!("a read of {name} returned a value that the benchmark has not written there")
            }
            Some(_) => Ok(()),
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
    let work = async |client: &mut C| {
        while next.get() < keys {
            operation(client, next.replace(next.get() + 1)).await?;
        }
        Ok(())
    };
    let clients = clients.iter_mut().map(|client| work(client).boxed_local());
    try_join_all(Vec::from_iter(clients)).await.map(drop)
}
