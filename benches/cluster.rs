//! Durable writes per second of Raft, Multi-Paxos, Paxos and two-phase commit, each on three local
//! processes.
//!
//! With a flag that only `quorate bench` has, such as `cargo bench --bench cluster -- --clients 8`,
//! this runs that command instead, and writes its plot to `target/cluster.svg`.

use std::cell::{Cell, LazyCell};
use std::io::{BufRead, BufReader, read_to_string};
use std::process::{Child, Command, ExitCode, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use criterion::{Criterion, SamplingMode, Throughput};
use futures_util::future::join_all;
use quorate::ledger::Change;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_command::load::Disk;
use quorate_node::ledger::Timed;
use quorate_node::transport::Address;
use quorate_node::{key_value, ledger, registers};
use rustix::process::{Pid, Signal, kill_process};
use serde::Deserialize;
use tempfile::TempDir;

const QUORATE: &str = env!("CARGO_BIN_EXE_quorate");
const TEMPORARY: &str = env!("CARGO_TARGET_TMPDIR");
/// The flags that Criterion and `quorate bench` both have. Alone, they go to Criterion.
const SHARED_FLAGS: [&str; 4] = ["--baseline", "--save-baseline", "--format", "--help"];
const PATIENCE: Duration = Duration::from_secs(30);
/// The workload has the defaults of `quorate bench`.
const VALUE: Bytes = Bytes::from_static(&[b'x'; 256]);
const KEYS: u32 = 10_000;
const CONNECTIONS: usize = 8;

fn main() -> ExitCode {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    if has_flag_of_quorate(&arguments) {
        return quorate_bench(arguments);
    }
    let mut criterion = Criterion::default()
        .sample_size(20)
        .warm_up_time(Duration::from_secs(1))
        .measurement_time(Duration::from_secs(4))
        .configure_from_args();
    measure::<Putter<false>>(&mut criterion);
    measure::<Putter<true>>(&mut criterion);
    measure::<Arc<registers::Client>>(&mut criterion);
    measure::<Teller>(&mut criterion);
    criterion.final_summary();
    ExitCode::SUCCESS
}

fn flag_of(argument: &str) -> &str {
    argument.split_once('=').map_or(argument, |(flag, _)| flag)
}

fn has_flag_of_quorate(arguments: &[String]) -> bool {
    let help = Command::new(QUORATE).args(["bench", "--help"]).output();
    let help = String::from_utf8(help.expect("quorate starts").stdout).expect("help is text");
    let first_words = help
        .lines()
        .filter_map(|line| line.split_whitespace().next());
    let mut flags =
        first_words.filter(|word| word.starts_with("--") && !SHARED_FLAGS.contains(word));
    flags.any(|flag| arguments.iter().any(|argument| flag_of(argument) == flag))
}

/// Runs `quorate bench`. Under `cargo test`, the run is short.
fn quorate_bench(arguments: Vec<String>) -> ExitCode {
    let is_of_cargo = |argument: &String| argument == "--bench" || argument == "--test";
    let (cargo, flags): (Vec<_>, Vec<_>) = arguments.into_iter().partition(is_of_cargo);
    let mut command = Command::new(QUORATE);
    command.arg("bench").args(&flags);
    let mut add = |flag: &str, value: &str, conflicts: &[&str]| {
        let mut given = flags.iter().map(|it| flag_of(it));
        if !given.any(|it| it == flag || conflicts.contains(&it)) {
            command.args([flag, value]);
        }
    };
    add(
        "--directory",
        &format!("{TEMPORARY}/cluster"),
        &["--config"],
    );
    if cargo == ["--bench"] {
        let conflicts = [
            "--json",
            "--format",
            "--kinds",
            "--failover",
            "--snapshots",
            "--replacement",
        ];
        add("--plot", &format!("{TEMPORARY}/../cluster.svg"), &conflicts);
    } else {
        add("--clients", "1,8", &[]);
        add("--seconds", "0.5", &["--failover"]);
    }
    match command.status().expect("quorate starts").success() {
        true => ExitCode::SUCCESS,
        false => ExitCode::FAILURE,
    }
}

/// What `quorate cluster --format json` prints when the cluster serves.
#[derive(Deserialize)]
struct Announcement {
    cluster: String,
    nodes: Vec<Address>,
}

/// A `quorate cluster` that stops when this is dropped.
struct Cluster {
    process: Child,
    announced: Announcement,
    _directory: TempDir,
}

impl Cluster {
    fn start(protocol: &str) -> Self {
        let directory = tempfile::tempdir_in(TEMPORARY).expect("a temporary directory");
        let disk = Disk::measure(directory.path()).unwrap_or_else(|error| panic!("{error}"));
        eprintln!("\n{disk}");
        let mut command = Command::new(QUORATE);
        command.args([
            "cluster",
            "--protocol",
            protocol,
            "--port",
            "0",
            "--format",
            "json",
        ]);
        command.arg("--directory").arg(directory.path());
        // Nobody reads the pipe while the nodes run, so they must not fill it.
        command.env("RUST_LOG", "error").stderr(Stdio::piped());
        let mut process = command
            .stdout(Stdio::piped())
            .spawn()
            .expect("quorate starts");
        let line = BufReader::new(process.stdout.as_mut().expect("it is piped"))
            .lines()
            .next();
        let Some(Ok(line)) = line else {
            let errors = read_to_string(process.stderr.as_mut().expect("it is piped"));
            let status = process.wait();
            panic!(
                "quorate cluster failed ({status:?}): {}",
                errors.unwrap_or_default()
            );
        };
        Self {
            process,
            announced: serde_json::from_str(&line).expect("the cluster's addresses"),
            _directory: directory,
        }
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // The process may already have exited.
        let _ = kill_process(Pid::from_child(&self.process), Signal::TERM);
        let _ = self.process.wait();
    }
}

/// A client with one outstanding write.
trait Writer: Sized {
    const PROTOCOL: &str;
    const OPERATION: &str;
    type Connection;

    fn connect(cluster: &Announcement) -> Self::Connection;
    async fn new(connection: Arc<Self::Connection>, number: usize) -> Self;
    async fn write(&mut self);
}

/// A client of the key-value store.
struct Putter<const ON_PAXOS: bool>(key_value::Session);

impl<const ON_PAXOS: bool> Writer for Putter<ON_PAXOS> {
    const PROTOCOL: &str = if ON_PAXOS { "multi-paxos" } else { "raft" };
    const OPERATION: &str = "put";
    type Connection = key_value::Client;

    fn connect(it: &Announcement) -> Self::Connection {
        match ON_PAXOS {
            true => key_value::Client::of_multi_paxos(&it.cluster, it.nodes.clone(), PATIENCE),
            false => key_value::Client::new(&it.cluster, it.nodes.clone(), PATIENCE),
        }
    }

    async fn new(connection: Arc<Self::Connection>, _: usize) -> Self {
        Self(connection.session().await.expect("a session opens"))
    }

    async fn write(&mut self) {
        let key = format!("key-{:08}", fastrand::u32(..KEYS));
        self.0.put(key.into(), VALUE).await.expect("a put succeeds");
    }
}

impl Writer for Arc<registers::Client> {
    const PROTOCOL: &str = "paxos";
    const OPERATION: &str = "write";
    type Connection = registers::Client;

    fn connect(it: &Announcement) -> Self::Connection {
        registers::Client::new(&it.cluster, it.nodes.clone(), PATIENCE)
    }

    async fn new(connection: Arc<Self::Connection>, _: usize) -> Self {
        connection
    }

    async fn write(&mut self) {
        let name = format!("{:016x}", fastrand::u64(..));
        let chosen = registers::Client::write(self, name, VALUE).await;
        assert_eq!(chosen.expect("a value is chosen"), VALUE);
    }
}

/// A client of a ledger that deposits in its own account on every shard.
struct Teller {
    client: Arc<ledger::Client>,
    changes: Vec<Change>,
}

impl Writer for Teller {
    const PROTOCOL: &str = "two-phase-commit";
    const OPERATION: &str = "transaction";
    type Connection = ledger::Client;

    fn connect(it: &Announcement) -> Self::Connection {
        ledger::Client::new(
            &it.cluster,
            <TwoPhaseCommit>::NAME,
            it.nodes.clone(),
            PATIENCE,
        )
    }

    async fn new(client: Arc<Self::Connection>, number: usize) -> Self {
        let changes = client.nodes().skip(1).map(|(shard, _)| {
            let mut names = (0..).map(|suffix| format!("{number}.{suffix}"));
            let account = names.find(|name| client.shard(name) == shard);
            let account = account.expect("the names never end");
            Change { account, by: 1 }
        });
        let changes = changes.collect();
        Self { client, changes }
    }

    async fn write(&mut self) {
        let committed = self.client.transfer(self.changes.clone()).await;
        committed.expect("a transaction commits");
    }
}

/// In one iteration, the clients together do as many writes as there are clients.
fn measure<W: Writer>(criterion: &mut Criterion) {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().build().expect("a runtime");
    let mut group = criterion.benchmark_group(format!("3 durable nodes, {}", W::PROTOCOL));
    group.sampling_mode(SamplingMode::Flat);
    for (clients, name) in [(1, "1 client"), (64, "64 clients")] {
        // Nothing starts for a benchmark that is only listed, or that the filter excludes.
        let cluster = LazyCell::new(|| Cluster::start(W::PROTOCOL));
        let mut writers = None;
        group.throughput(Throughput::Elements(clients as u64));
        group.bench_function(format!("{}, {name}", W::OPERATION), |bencher| {
            let connected = || runtime.block_on(connect::<W>(&cluster.announced, clients));
            let writers = writers.get_or_insert_with(connected);
            bencher.iter_custom(|iterations| {
                runtime.block_on(time(writers, iterations * clients as u64))
            });
        });
    }
    group.finish();
}

async fn connect<W: Writer>(cluster: &Announcement, clients: usize) -> Vec<W> {
    let connections = [(); CONNECTIONS].map(|()| Arc::new(W::connect(cluster)));
    let shared = connections.iter().cycle().zip(0..clients);
    join_all(shared.map(|(connection, number)| W::new(Arc::clone(connection), number))).await
}

/// The time that the clients need for this number of writes, in a closed loop.
async fn time(writers: &mut [impl Writer], writes: u64) -> Duration {
    let (begin, left) = (Instant::now(), Cell::new(writes));
    let clients = writers.iter_mut().map(async |writer| {
        while left.replace(left.get().saturating_sub(1)) > 0 {
            writer.write().await;
        }
    });
    join_all(clients).await;
    begin.elapsed()
}
