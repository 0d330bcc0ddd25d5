//! When a write is acknowledged: not before the disks of a majority have synced it. Each disk is asked, and one may stall.

use std::collections::HashSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::sleep;
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_node::key_value::{Client, PROTOCOL};
use quorate_node::runtime::{NodeSettings, Readiness};
use quorate_node::storage::Store;
use quorate_node::transport::CallError;
use quorate_test_support::Cluster;
use redb::backends::InMemoryBackend;
use redb::{BackendError, StorageBackend};
use tokio::task::LocalSet;
use tokio_util::sync::CancellationToken;

use crate::failure::{Failure, Violation};
use crate::faults::NODES;
use crate::node::{Arguments, Bug, assemble};
use crate::place::{CLUSTER, Place, identity};

/// Values are found on a disk by what they begin with; their number follows.
const MARK: &[u8] = b"value number ";
/// Digits of that number.
const DIGITS: usize = 8;
/// Clients, which write at the same time.
const CLIENTS: u64 = 16;
/// How many values each writes.
const VALUES: u64 = 50;
/// How long a sync takes: what leaves before it has ended is seen.
const SYNC: Duration = Duration::from_millis(2);

/// A disk that knows which values it has synced.
#[derive(Clone, Debug, Default)]
struct Watched {
    disk: Arc<InMemoryBackend>,
    values: Arc<Mutex<Values>>,
    /// Whether syncs do not end.
    is_stalled: Arc<AtomicBool>,
}

#[derive(Debug, Default)]
struct Values {
    written: Vec<u64>,
    synced: HashSet<u64>,
}

impl Watched {
    fn values(&self) -> MutexGuard<'_, Values> {
        self.values.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The numbers of the values in what is written.
fn numbers(data: &[u8]) -> impl Iterator<Item = u64> {
    let marked = data.windows(MARK.len() + DIGITS);
    let marked = marked.filter_map(|bytes| bytes.strip_prefix(MARK));
    marked.filter_map(|digits| std::str::from_utf8(digits).ok()?.parse().ok())
}

impl StorageBackend for Watched {
    fn len(&self) -> Result<u64, BackendError> {
        self.disk.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.disk.read(offset, out)
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.disk.set_len(length)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        let written = std::mem::take(&mut self.values().written);
        sleep(SYNC);
        while self.is_stalled.load(Ordering::Relaxed) {
            sleep(SYNC);
        }
        self.disk.sync_data()?;
        self.values().synced.extend(written);
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.values().written.extend(numbers(data));
        self.disk.write(offset, data)
    }
}

/// Many clients write: how many writes were acknowledged, or one that was too early.
pub fn check(bug: Bug) -> Result<u64, Failure> {
    let backlog_max = NodeSettings::default().backlog_max;
    block_on(with_nodes(bug, backlog_max, async |addresses, disks| {
        let clients = (0..CLIENTS).map(|client| write(client, addresses, disks));
        let written = futures_util::future::try_join_all(clients).await?;
        Ok(written.into_iter().sum())
    }))
}

/// The disk of the leader stalls while a client writes values of 4 KiB, which all succeed: how many entries that node has taken meanwhile.
pub fn entries_behind_a_stalled_disk(backlog_max: usize) -> Result<u64, Failure> {
    block_on(with_nodes(
        Bug::None,
        backlog_max,
        async |addresses, disks| {
            let patience = Duration::from_secs(30);
            let client = Arc::new(Client::new(CLUSTER, addresses.to_vec(), patience));
            let operator = Client::new(CLUSTER, addresses.to_vec(), patience).with_turn(patience);
            let taken = async {
                let mut session = client.session().await?;
                let leader = loop {
                    if let Some(leader) = operator.status(ProcessId(0)).await?.leader {
                        break leader;
                    }
                };
                let before = operator.status(leader).await?.last;
                disks[leader.index()]
                    .is_stalled
                    .store(true, Ordering::Relaxed);
                for _ in 0..VALUES {
                    session.put("key".into(), vec![0; 4 << 10].into()).await?;
                }
                Ok(operator.status(leader).await?.last - before)
            };
            taken
                .await
                .map_err(|error: CallError| error.to_string().into())
        },
    ))
}

fn block_on(nodes: impl Future<Output = Result<u64, Failure>>) -> Result<u64, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| error.to_string())?;
    LocalSet::new().block_on(&runtime, nodes)
}

/// Runs three nodes in this process, on such disks, while clients use them.
async fn with_nodes(
    bug: Bug,
    backlog_max: usize,
    clients: impl AsyncFnOnce(&[SocketAddr], &[Watched]) -> Result<u64, Failure>,
) -> Result<u64, Failure> {
    let site = Cluster::new();
    let addresses = site.addresses();
    let disks = [(); NODES as usize].map(|()| Watched::default());
    let stop = CancellationToken::new();
    let mut nodes = Vec::new();
    for (node, disk) in (0..NODES).zip(&disks) {
        let others = (0..NODES).filter(|other| *other != node);
        let arguments = Arguments {
            place: Place {
                node,
                address: addresses[usize::from(node)],
                peers: others
                    .map(|other| (other, addresses[usize::from(other)]))
                    .collect(),
                directory: PathBuf::new(),
                trace: PathBuf::new(),
                tls: None,
            },
            bug,
            heartbeat: Duration::from_millis(30),
            election: Duration::from_millis(250),
            snapshot_bytes: 1 << 20,
        };
        let store =
            Store::create_on(disk.clone(), &identity(node, PROTOCOL), 0).expect("a new store");
        let stop = stop.clone();
        nodes.push(tokio::task::spawn_local(async move {
            let mut assembly = assemble(arguments, store, None).await;
            assembly.node.settings.backlog_max = backlog_max;
            assembly.run(stop, &Readiness::default()).await
        }));
    }
    let outcome = clients(&addresses, &disks).await;
    for disk in &disks {
        disk.is_stalled.store(false, Ordering::Relaxed);
    }
    stop.cancel();
    for node in nodes {
        node.await
            .expect("no panic")
            .map_err(|error| error.to_string())?;
    }
    outcome
}

/// What one client does: how many writes were acknowledged.
async fn write(client: u64, nodes: &[SocketAddr], disks: &[Watched]) -> Result<u64, Failure> {
    let patience = Duration::from_secs(30);
    let connection = Arc::new(Client::new(CLUSTER, nodes.to_vec(), patience));
    let session = connection.session().await;
    let mut session = session.map_err(|error| error.to_string())?;
    for number in client * VALUES..(client + 1) * VALUES {
        let mut value = MARK.to_vec();
        value.extend(format!("{number:0DIGITS$}").bytes());
        let done = session.put(format!("key {client}").into(), value.into());
        done.await.map_err(|error| error.to_string())?;
        let synced = |disk: &&Watched| disk.values().synced.contains(&number);
        let count = disks.iter().filter(synced).count();
        if count <= disks.len() / 2 {
            return Err(Violation::EarlyAcknowledgement.shown_by(format!(
                "value {number} is acknowledged when {count} of {} disks have synced it",
                disks.len()
            )));
        }
    }
    Ok(VALUES)
}
