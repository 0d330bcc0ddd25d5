//! Durable writes per second of Raft, Multi-Paxos, Paxos and two-phase commit, each on three local
//! processes. `quorate bench` takes the samples, and Criterion analyses them.
//!
//! With a flag that only `quorate bench` has, such as `cargo bench --bench cluster -- --clients 8`,
//! this runs that command instead, and writes its plot to `target/cluster.svg`.

use std::iter::repeat_with;
use std::process::{Command, ExitCode};
use std::time::Duration;

use criterion::{Criterion, SamplingMode, Throughput};
use quorate_command::load::Disk;
use quorate_test_support::{json_rows, succeeds, words};

mod profile;

const QUORATE: &str = env!("CARGO_BIN_EXE_quorate");
const TEMPORARY: &str = env!("CARGO_TARGET_TMPDIR");
/// The flags that Criterion and `quorate bench` both have. Alone, they go to Criterion.
const SHARED_FLAGS: [&str; 4] = ["--baseline", "--save-baseline", "--format", "--help"];
const SAMPLES: usize = 20;

fn main() -> ExitCode {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    if has_flag_of_quorate(&arguments) {
        return quorate_bench(arguments);
    }
    let mut criterion = profile::criterion()
        .sample_size(SAMPLES)
        // `quorate bench` has its own warm-up and duration.
        .warm_up_time(Duration::from_nanos(1))
        .measurement_time(Duration::from_millis(10))
        .configure_from_args();
    measure(&mut criterion, "raft", "put");
    measure(&mut criterion, "multi-paxos", "put");
    measure(&mut criterion, "paxos", "write");
    measure(&mut criterion, "two-phase-commit", "transaction");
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

/// In one iteration, the clients together do as many writes as there are clients.
fn measure(criterion: &mut Criterion, protocol: &str, operation: &str) {
    let mut group = criterion.benchmark_group(format!("3 durable nodes, {protocol}"));
    group.sampling_mode(SamplingMode::Flat);
    for (clients, name) in [(1, "1 client"), (64, "64 clients")] {
        let (run, mut rates) = (|| writes_per_second(protocol, clients), None);
        group.throughput(Throughput::Elements(clients));
        group.bench_function(format!("{operation}, {name}"), |bencher| {
            // Nothing starts for a benchmark that is only listed, or that the filter excludes.
            let rates =
                rates.get_or_insert_with(|| run().into_iter().chain(repeat_with(run).flatten()));
            bencher.iter_custom(|iterations| {
                let writes = (iterations * clients) as f64;
                Duration::from_secs_f64(writes / rates.next().expect("the runs never end"))
            });
        });
    }
    group.finish();
}

/// Measures one cluster once for Criterion's warm-up or test, and once for each sample.
fn writes_per_second(protocol: &str, clients: u64) -> Vec<f64> {
    let is_measured = std::env::args().any(|argument| argument == "--bench");
    let count = if is_measured { 1 + SAMPLES } else { 1 };
    let clients = vec![clients.to_string(); count].join(",");
    let directory = tempfile::tempdir_in(TEMPORARY).expect("a temporary directory");
    eprintln!("\n{}", Disk::measure(directory.path()).expect("a disk"));
    let mut bench = Command::new(QUORATE);
    bench.args(words("bench --json --read-percent 0 --seconds 0.2"));
    bench.args(["--protocol", protocol, "--clients", &clients]);
    let rows = json_rows(succeeds(bench.current_dir(&directory)));
    assert_eq!(rows.len(), count);
    let rates = rows.iter().map(|row| row["operations_per_second"].as_f64());
    rates.map(|rate| rate.expect("a number")).collect()
}
