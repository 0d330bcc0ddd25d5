//! Records appended and synced, read back, and dropped: by Quorate's store, beside fjall, TiKV's engine for logs of Raft, and a bare file.
//!
//! Syncs are what takes the time. What they take differs by the minute: compare what stands in one group.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};

use criterion::{BatchSize, Criterion, Throughput, criterion_group, criterion_main};
use fjall::{Keyspace, KeyspaceCreateOptions, PersistMode};
use quorate::paxos::{Ballot, Paxos, Record};
use quorate::protocol::ProcessId;
use quorate_node::storage::{Batch, Identity, Store};
use raft::eraftpb::Entry;
use tempfile::TempDir;

type Protocol = Paxos<Vec<u8>>;

const ME: ProcessId = ProcessId(0);
const VALUE_BYTES: usize = 256;
/// How many records are read back.
const LOG: u64 = 100_000;

fn record() -> Record<Vec<u8>> {
    Record::Accepted {
        ballot: Ballot {
            round: 1,
            proposer: ME,
        },
        value: vec![7; VALUE_BYTES],
    }
}

fn batch(records: u64) -> Batch {
    let mut batch = Batch::new();
    for _ in 0..records {
        let appended = batch.append::<Protocol>(ME, &record());
        appended.expect("it can be encoded");
    }
    batch
}

fn identity() -> Identity {
    Identity {
        cluster: "bench".to_owned(),
        node: 1,
        protocol: "paxos".to_owned(),
    }
}

/// On the disk that this is built on: a directory in memory would measure nothing.
fn directory() -> TempDir {
    TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).expect("a directory")
}

/// fjall, used likewise: records by number, a batch and a sync at a time.
struct Fjall {
    database: fjall::Database,
    records: Keyspace,
    next: u64,
}

impl Fjall {
    fn open(path: &Path) -> Self {
        let database = fjall::Database::builder(path).open().expect("a database");
        let records = database.keyspace("records", KeyspaceCreateOptions::default);
        Self {
            records: records.expect("a keyspace"),
            database,
            next: 0,
        }
    }

    fn append(&mut self, records: u64) {
        let mut batch = self.database.batch();
        for _ in 0..records {
            batch.insert(&self.records, self.next.to_be_bytes(), [7; VALUE_BYTES]);
            self.next += 1;
        }
        self.commit(batch);
    }

    fn drop_all(&mut self) {
        let mut batch = self.database.batch();
        for number in 0..self.next {
            batch.remove(&self.records, number.to_be_bytes());
        }
        self.commit(batch);
    }

    fn commit(&self, batch: fjall::OwnedWriteBatch) {
        batch.commit().expect("there is room");
        let synced = self.database.persist(PersistMode::SyncData);
        synced.expect("there is room");
    }

    fn count(&self) -> usize {
        let values = self.records.iter().map(|entry| entry.value());
        let lengths = values.map(|value| value.expect("it can be read").len());
        lengths.filter(|length| *length == VALUE_BYTES).count()
    }
}

/// raft-engine, used likewise: a log, a batch and a sync at a time.
struct RaftEngine {
    engine: raft_engine::Engine,
    next: u64,
}

/// The entries that it keeps.
#[derive(Clone)]
struct Entries;

impl raft_engine::MessageExt for Entries {
    type Entry = Entry;

    fn index(entry: &Entry) -> u64 {
        entry.index
    }
}

impl RaftEngine {
    /// The number of the log.
    const LOG: u64 = 1;

    fn open(path: &Path) -> Self {
        let config = raft_engine::Config {
            dir: path.display().to_string(),
            // What is written here is always the same, and would take no room.
            batch_compression_threshold: raft_engine::ReadableSize(0),
            ..raft_engine::Config::default()
        };
        let engine = raft_engine::Engine::open(config).expect("an engine");
        let next = engine.last_index(Self::LOG).map_or(1, |last| last + 1);
        Self { engine, next }
    }

    fn append(&mut self, records: u64) {
        let entries: Vec<Entry> = (self.next..self.next + records)
            .map(|index| Entry {
                index,
                data: vec![7; VALUE_BYTES].into(),
                ..Entry::default()
            })
            .collect();
        let mut batch = raft_engine::LogBatch::default();
        let added = batch.add_entries::<Entries>(Self::LOG, &entries);
        added.expect("they follow each other");
        let written = self.engine.write(&mut batch, true);
        written.expect("there is room");
        self.next += records;
    }

    fn count(&self) -> usize {
        let mut entries = Vec::new();
        let (log, first) = (Self::LOG, 1);
        let read =
            self.engine
                .fetch_entries_to::<Entries>(log, first, self.next, None, &mut entries);
        read.expect("they can be read")
    }

    /// Drops all but the last, and has that on disk.
    fn drop_all(&mut self) {
        self.engine.compact_to(Self::LOG, self.next - 1);
        self.engine.sync().expect("there is room");
    }
}

fn append(criterion: &mut Criterion) {
    for records in [1, 16, 256] {
        let name = format!("{records} records of {VALUE_BYTES} bytes appended and synced");
        let mut group = criterion.benchmark_group(name);
        group.throughput(Throughput::Elements(records));
        let directory = directory();
        let mut file = File::create(directory.path().join("file")).expect("a file");
        let bytes = vec![7; VALUE_BYTES * records as usize];
        group.bench_function("a bare file", |bencher| {
            bencher.iter(|| {
                file.write_all(&bytes).expect("there is room");
                file.sync_data().expect("there is room");
            });
        });
        let mut store = Store::create(&directory.path().join("store"), &identity(), 0);
        group.bench_function("Quorate", |bencher| {
            let store = store.as_mut().expect("a new store");
            bencher.iter(|| store.write(batch(records)).expect("there is room"));
        });
        let mut fjall = Fjall::open(&directory.path().join("fjall"));
        group.bench_function("fjall", |bencher| bencher.iter(|| fjall.append(records)));
        let mut engine = RaftEngine::open(&directory.path().join("raft-engine"));
        group.bench_function("raft-engine", |bencher| {
            bencher.iter(|| engine.append(records));
        });
        group.finish();
    }
}

/// The stores of all engines, with a log each.
fn logs(directory: &Path) -> [PathBuf; 3] {
    let paths = ["store", "fjall", "raft-engine"].map(|name| directory.join(name));
    let mut store = Store::create(&paths[0], &identity(), 0).expect("a new store");
    let mut fjall = Fjall::open(&paths[1]);
    let mut engine = RaftEngine::open(&paths[2]);
    for _ in 0..LOG / 1000 {
        store.write(batch(1000)).expect("there is room");
        fjall.append(1000);
        engine.append(1000);
    }
    store.close().expect("there is room");
    paths
}

fn recover(criterion: &mut Criterion) {
    let directory = directory();
    let [store, fjall, engine] = logs(directory.path());
    let mut group = criterion.benchmark_group(format!("{LOG} records opened and read"));
    group.sample_size(10);
    group.bench_function("Quorate", |bencher| {
        bencher.iter(|| {
            let (store, _) = Store::open(&store, &identity()).expect("its own");
            let records = store.read::<Protocol>(ME).expect("they can be read");
            assert_eq!(records.len(), LOG as usize);
            store.close().expect("there is room");
        });
    });
    group.bench_function("fjall", |bencher| {
        bencher.iter(|| assert_eq!(Fjall::open(&fjall).count(), LOG as usize));
    });
    group.bench_function("raft-engine", |bencher| {
        bencher.iter(|| assert_eq!(RaftEngine::open(&engine).count(), LOG as usize));
    });
    group.finish();
}

fn truncate(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("10000 records dropped and synced");
    group.sample_size(10);
    let directory = directory();
    let mut store = Store::create(&directory.path().join("store"), &identity(), 0).expect("new");
    group.bench_function("Quorate", |bencher| {
        let prepare = |store: &mut Store| {
            store.write(batch(10_000)).expect("there is room");
            let mut replaced = Batch::new();
            let nothing = replaced.replace::<Protocol>(ME, &Default::default());
            nothing.expect("it can be encoded");
            replaced
        };
        let store = std::cell::RefCell::new(&mut store);
        bencher.iter_batched(
            || prepare(&mut store.borrow_mut()),
            |replaced| store.borrow_mut().write(replaced).expect("there is room"),
            BatchSize::PerIteration,
        );
    });
    let fjall = std::cell::RefCell::new(Fjall::open(&directory.path().join("fjall")));
    group.bench_function("fjall", |bencher| {
        bencher.iter_batched(
            || {
                let mut fjall = fjall.borrow_mut();
                fjall.next = 0;
                fjall.append(10_000);
            },
            |()| fjall.borrow_mut().drop_all(),
            BatchSize::PerIteration,
        );
    });
    let engine = std::cell::RefCell::new(RaftEngine::open(&directory.path().join("raft-engine")));
    group.bench_function("raft-engine", |bencher| {
        bencher.iter_batched(
            || engine.borrow_mut().append(10_000),
            |()| engine.borrow_mut().drop_all(),
            BatchSize::PerIteration,
        );
    });
    group.finish();
}

criterion_group!(benches, append, recover, truncate);
criterion_main!(benches);
