//! Durable writes per second of an application's plain `BTreeMap` on the `state_machine` service,
//! and of the key-value store. Each has three nodes on threads of this process, and 64 clients that
//! share one more thread. Keys have 16 bytes, and values 100.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use criterion::{Criterion, SamplingMode, Throughput};
use futures_util::future::join_all;
use quorate_command::load::Disk;
use quorate_node::key_value::{self, MemberSettings, Session};
use quorate_node::runtime::{Readiness, Site};
use quorate_node::state_machine::{Client, Cluster, ProcessId, StateMachine};
use quorate_node::storage::{Identity, Store};
use quorate_node::transport::{Address, bind};
use quorate_test_support::{PATIENCE, free_addresses};
use tokio::runtime::{Builder, Runtime};
use tokio_util::sync::CancellationToken;

mod profile;

const CLUSTER: &str = "benchmark";
const NODES: u16 = 3;
const CLIENTS: usize = 64;
const KEYS: u32 = 10_000;
const VALUE_BYTES: usize = 100;
/// The bytes that `quorate cluster` preallocates for each node. The service preallocates none.
const ROOM: u64 = 128 << 20;

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct PlainMap(BTreeMap<String, String>);

impl StateMachine for PlainMap {
    type Command = (String, String);
    type Query = String;
    type Reply = Option<String>;
    type Chunk = Vec<(String, String)>;

    fn apply(&mut self, (key, value): &(String, String)) -> Option<String> {
        self.0.insert(key.clone(), value.clone());
        None
    }

    fn query(&self, key: &String) -> Option<String> {
        self.0.get(key).cloned()
    }

    fn snapshot(&self) -> Vec<Self::Chunk> {
        vec![self.0.clone().into_iter().collect()]
    }

    fn restore(chunks: &[Self::Chunk]) -> Option<Self> {
        Some(Self(chunks.iter().flatten().cloned().collect()))
    }
}

enum Writer {
    PlainMap(Client<PlainMap>),
    KeyValue(Session),
}

impl Writer {
    async fn put(&mut self, count: u64) {
        for _ in 0..count {
            let key = format!("{:016}", fastrand::u32(..KEYS));
            let value = "v".repeat(VALUE_BYTES);
            let result = match self {
                Self::PlainMap(client) => client.execute(&(key, value)).await.map(drop),
                Self::KeyValue(session) => session.put(key.into(), value.into()).await,
            };
            result.expect("the cluster serves");
        }
    }
}

/// A running cluster with its clients.
struct Contender<N> {
    writers: Vec<Writer>,
    _nodes: Vec<N>,
}

impl<N> Contender<N> {
    async fn put(&mut self, count: u64) -> Duration {
        let began = Instant::now();
        join_all(self.writers.iter_mut().map(|writer| writer.put(count))).await;
        began.elapsed()
    }
}

fn event_loop() -> Runtime {
    Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("an event loop")
}

async fn start_plain_map(directory: &Path) -> Contender<impl Sized + use<>> {
    let cluster = Cluster::raft(CLUSTER, free_addresses(NODES)).expect("valid addresses");
    cluster.create(directory).expect("new stores");
    let mut nodes = Vec::new();
    for node in (0..NODES).map(ProcessId) {
        nodes.push(cluster.start(node, directory).await.expect("a node"));
    }
    let client = cluster.timeout(PATIENCE).client().expect("a client");
    let writers = (0..CLIENTS)
        .map(|_| Writer::PlainMap(client.clone()))
        .collect();
    Contender {
        writers,
        _nodes: nodes,
    }
}

/// Stops when it is dropped.
struct KeyValueNode {
    stop: CancellationToken,
    thread: Option<JoinHandle<()>>,
}

impl KeyValueNode {
    fn start(me: ProcessId, addresses: Vec<Address>, store: Store) -> Self {
        let stop = CancellationToken::new();
        let signal = stop.clone();
        let serve = async move || {
            let listener = bind(&addresses[me.index()], false)
                .await
                .expect("a free port");
            let site = Site::new(CLUSTER, key_value::PROTOCOL, me, addresses, store, listener);
            let node = key_value::assemble(site, MemberSettings::default()).await?;
            node.run(signal, &Readiness::default()).await
        };
        let thread =
            thread::spawn(move || event_loop().block_on(serve()).expect("the node serves"));
        Self {
            stop,
            thread: Some(thread),
        }
    }
}

impl Drop for KeyValueNode {
    fn drop(&mut self) {
        self.stop.cancel();
        if let Some(thread) = self.thread.take() {
            thread.join().expect("the node stops");
        }
    }
}

async fn start_key_value(directory: &Path, room: u64) -> Contender<KeyValueNode> {
    let addresses = free_addresses(NODES).into_iter();
    let addresses: Vec<Address> = addresses
        .map(|it| it.parse().expect("an address"))
        .collect();
    let mut nodes = Vec::new();
    for node in 0..NODES {
        let identity = Identity {
            cluster: CLUSTER.to_owned(),
            node: node.into(),
            protocol: key_value::PROTOCOL.to_owned(),
        };
        let store = Store::create(&directory.join(node.to_string()), &identity, room);
        nodes.push(KeyValueNode::start(
            ProcessId(node),
            addresses.clone(),
            store.expect("a new store"),
        ));
    }
    let client = Arc::new(key_value::Client::new(CLUSTER, addresses, PATIENCE));
    let mut writers = Vec::new();
    for _ in 0..CLIENTS {
        writers.push(Writer::KeyValue(client.session().await.expect("a session")));
    }
    Contender {
        writers,
        _nodes: nodes,
    }
}

/// In one iteration, each client does one write.
fn measure<N>(criterion: &mut Criterion, name: &str, start: impl AsyncFn(&Path) -> Contender<N>) {
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a directory");
    let (event_loop, mut contender) = (event_loop(), None);
    let mut group = criterion.benchmark_group("3 durable Raft nodes, 64 clients");
    group.sampling_mode(SamplingMode::Flat).sample_size(20);
    group.throughput(Throughput::Elements(CLIENTS as u64));
    group.bench_function(name, |bencher| {
        // Nothing starts for a benchmark that is only listed, or that the filter excludes.
        let contender = contender.get_or_insert_with(|| {
            eprintln!("\n{}", Disk::measure(directory.path()).expect("a disk"));
            let mut contender = event_loop.block_on(start(directory.path()));
            // The first writes wait for the election.
            event_loop.block_on(contender.put(1));
            contender
        });
        bencher.iter_custom(|iterations| event_loop.block_on(contender.put(iterations)));
    });
    group.finish();
}

fn compare(criterion: &mut Criterion) {
    measure(criterion, "plain map", async |directory| {
        start_plain_map(directory).await
    });
    for (name, room) in [
        ("key-value store", ROOM),
        ("key-value store, no preallocation", 0),
    ] {
        measure(criterion, name, async |directory| {
            start_key_value(directory, room).await
        });
    }
}

fn main() {
    let mut criterion = profile::criterion().configure_from_args();
    compare(&mut criterion);
    criterion.final_summary();
}
