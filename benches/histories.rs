//! The time and memory needed to read and check histories.
//!
//! * 1,000,000 operations of 100 sessions on a register with unique values, with and without a
//!   violation near the end.
//! * 100,000 and 1,000,000 such operations in each format, to show that the cost is linear.
//! * A set with 100,000 adds, half of which have an unknown outcome.
//! * The public histories of etcd, if they are available (see `tests/catalogue/histories`).
//! * A history that is short enough for Stateright's tester, for comparison.
//!
//! The allocator counts the peak memory while a history is read and checked.

use std::cell::LazyCell;
use std::fmt::Write as _;
use std::fs;
use std::hint::black_box;
use std::path::{Path, PathBuf};

use criterion::measurement::WallTime;
use criterion::{BenchmarkGroup, Criterion, Throughput};
use itertools::Itertools;
use peak_alloc::PeakAlloc;
use quorate::consistency::{
    Budget, Call, Consistency, History, Register, RegisterRequest, RegisterResponse, satisfies,
};
use quorate_histories::{Finding, Reading, read};
use stateright::semantics::register::{Register as Sequential, RegisterOp, RegisterRet};
use stateright::semantics::{ConsistencyTester, LinearizabilityTester};

mod profile;

#[global_allocator]
static ALLOCATOR: PeakAlloc = PeakAlloc;

const BUDGET: Budget = Budget { steps: 10_000_000 };
const SESSIONS: u32 = 100;
const OPERATIONS: usize = 1_000_000;

/// Something that happens at a session.
enum Event {
    Invoke(RegisterRequest<u32>),
    Return(RegisterRequest<u32>, RegisterResponse<u32>),
}

/// Calls `then` with the events of a register's history, in which each value is written once. An operation takes effect when it
/// is invoked or when it returns. With a violation, a read near the end returns the value of the first write.
fn history(sessions: u32, operations: usize, is_wrong: bool, mut then: impl FnMut(u32, Event)) {
    let mut random = fastrand::Rng::with_seed(22);
    let mut pending = vec![None; sessions as usize];
    let (mut invoked, mut returned, mut holds) = (0, 0, 0);
    let mut violations = usize::from(is_wrong);
    while returned < operations {
        let session = random.u32(..sessions);
        match pending[session as usize].take() {
            None if invoked < operations => {
                invoked += 1;
                let request = match random.bool() {
                    true => RegisterRequest::Write(invoked as u32),
                    false => RegisterRequest::Read,
                };
                let effect = random.bool().then(|| effect(&request, &mut holds));
                then(session, Event::Invoke(request.clone()));
                pending[session as usize] = Some((request, effect));
            }
            None => {}
            Some((request, response)) => {
                returned += 1;
                let mut response = response.unwrap_or_else(|| effect(&request, &mut holds));
                let is_near_the_end = returned > operations - operations / 100;
                if let RegisterResponse::Value(value) = &mut response
                    && is_near_the_end
                    && violations > 0
                {
                    violations -= 1;
                    *value = FIRST;
                }
                then(session, Event::Return(request, response));
            }
        }
    }
}

/// The value that is written first.
const FIRST: u32 = 1;

fn effect(request: &RegisterRequest<u32>, holds: &mut u32) -> RegisterResponse<u32> {
    match request {
        RegisterRequest::Write(value) => {
            *holds = *value;
            RegisterResponse::Written
        }
        _ => RegisterResponse::Value(*holds),
    }
}

#[derive(Clone, Copy, Debug)]
enum Format {
    JsonLines,
    JsonArray,
    Edn,
    Table,
    Log,
}

/// The history as a file.
fn file(format: Format, operations: usize, is_wrong: bool) -> String {
    let mut text = String::new();
    history(SESSIONS, operations, is_wrong, |session, event| {
        let (kind, request, value) = match &event {
            Event::Invoke(request) => ("invoke", request, None),
            Event::Return(request, RegisterResponse::Value(value)) => ("ok", request, Some(value)),
            Event::Return(request, _) => ("ok", request, None),
        };
        let (function, value) = match request {
            RegisterRequest::Write(value) => ("write", Some(value)),
            _ => ("read", value),
        };
        // The initial value is no value.
        let value = value.filter(|value| **value > 0);
        let is_json = matches!(format, Format::JsonLines | Format::JsonArray);
        let nothing = if is_json { "null" } else { "nil" };
        let value = value.map_or(nothing.into(), ToString::to_string);
        let json = format_args!(
            r#"{{"process":{session},"type":"{kind}","f":"{function}","value":{value}}}"#
        );
        let columns = format_args!("{session}\t:{kind}\t:{function}\t{value}");
        let written = match format {
            Format::JsonLines => writeln!(text, "{json}"),
            Format::JsonArray => write!(text, ",{json}"),
            Format::Edn => writeln!(
                text,
                "{{:process {session}, :type :{kind}, :f :{function}, :value {value}}}"
            ),
            Format::Table => writeln!(text, "{columns}"),
            Format::Log => writeln!(text, "INFO  jepsen.util - {columns}"),
        };
        written.expect("it is a string");
    });
    match format {
        Format::JsonArray => format!("[{}]", &text[1..]),
        _ => text,
    }
}

/// Whether a history of a file is linearizable, with its reason.
fn judged(text: &[u8]) -> bool {
    let history = read(text, &Reading::default()).expect("it is a history");
    let judged = history.judge(Consistency::Linearizable, BUDGET);
    let judged = judged.expect("of all objects");
    assert!(judged.iter().all(|j| j.finding != Finding::Undecided));
    judged
        .iter()
        .all(|j| matches!(j.finding, Finding::Holds(_)))
}

fn large(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("register history with unique values");
    group.sample_size(10);
    group.throughput(Throughput::Elements(OPERATIONS as u64));
    for (name, is_wrong) in [("linearizable", false), ("a violation near the end", true)] {
        let text = || file(Format::JsonLines, OPERATIONS, is_wrong);
        measure(&mut group, name, text, !is_wrong);
    }
    group.finish();
}

/// Prints the peak memory, and measures the time. The text is built only if the benchmark runs.
fn measure(
    group: &mut BenchmarkGroup<'_, WallTime>,
    name: &str,
    text: impl FnOnce() -> String,
    holds: bool,
) {
    let text = LazyCell::new(|| {
        let text = text();
        print_memory(name, &text, holds);
        text
    });
    group.bench_function(name, |bencher| {
        let text = text.as_bytes();
        bencher.iter(|| black_box(judged(black_box(text))));
    });
}

fn print_memory(name: &str, text: &str, holds: bool) {
    ALLOCATOR.reset_peak_usage();
    let before = ALLOCATOR.current_usage();
    assert_eq!(judged(text.as_bytes()), holds);
    let peak = (ALLOCATOR.peak_usage() - before) >> 20;
    let megabytes = text.len() / 1_000_000;
    println!("{name}: {megabytes} MB of text, peak memory {peak} MiB");
}

fn formats(criterion: &mut Criterion) {
    use Format::{Edn, JsonArray, JsonLines, Log, Table};
    let mut group = criterion.benchmark_group("formats");
    group.sample_size(10);
    for format in [JsonLines, JsonArray, Edn, Table, Log] {
        for operations in [OPERATIONS / 10, OPERATIONS] {
            let name = format!("{format:?}, {operations} operations");
            measure(&mut group, &name, || file(format, operations, false), true);
        }
    }
    group.finish();
}

fn set(criterion: &mut Criterion) {
    const ADDS: usize = 100_000;
    let mut group = criterion.benchmark_group("set");
    group.sample_size(10);
    for (name, first_read) in [("linearizable", 0), ("one lost element", 1)] {
        let mut text = String::new();
        for element in 0..ADDS {
            let outcome = ["ok", "info"][element % 2];
            text += &format!("{element} :invoke :add {element}\n");
            text += &format!("{element} :{outcome} :add {element}\n");
        }
        let elements = (first_read..ADDS).join(" ");
        text += &format!("0 :invoke :read nil\n0 :ok :read [{elements}]\n");
        measure(&mut group, name, || text, first_read == 0);
    }
    group.finish();
}

/// Where public histories are, if they are there.
fn public() -> Option<PathBuf> {
    let directory = match std::env::var_os("QUORATE_HISTORIES") {
        Some(directory) => PathBuf::from(directory),
        None => Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared/histories"),
    };
    Some(directory.join("etcd")).filter(|directory| directory.is_dir())
}

fn etcd(criterion: &mut Criterion) {
    let Some(directory) = public() else {
        eprintln!("Skipping public histories: set QUORATE_HISTORIES to their directory.");
        return;
    };
    let files = fs::read_dir(directory).expect("it can be read");
    let paths: Vec<PathBuf> = files.map(|file| file.expect("a file").path()).collect();
    let name = format!("{} etcd logs, including file reads", paths.len());
    criterion.bench_function(&name, |bencher| {
        bencher.iter(|| {
            let texts = paths.iter().map(|path| fs::read(path).expect("a file"));
            texts.filter(|text| judged(text)).count()
        });
    });
}

/// A history that Stateright's tester finishes: it has no memo table.
fn beside_stateright(criterion: &mut Criterion) {
    const SESSIONS: u32 = 4;
    const OPERATIONS: usize = 100;
    let mut ours = History::new();
    let mut theirs = LinearizabilityTester::new(Sequential(0));
    history(SESSIONS, OPERATIONS, false, |session, event| match event {
        Event::Invoke(request) => {
            ours.invoke(session, 0, request.clone())
                .expect("it is idle");
            let operation = match request {
                RegisterRequest::Write(value) => RegisterOp::Write(value),
                _ => RegisterOp::Read,
            };
            theirs.on_invoke(session, operation).expect("it is idle");
        }
        Event::Return(_, response) => {
            let returned = match &response {
                RegisterResponse::Value(value) => RegisterRet::ReadOk(*value),
                _ => RegisterRet::WriteOk,
            };
            ours.respond(session, response).expect("it is pending");
            theirs.on_return(session, returned).expect("it is pending");
        }
    });
    let operations: &[Call<Register<u32>>] = ours.operations();
    let name = format!("{OPERATIONS} operations in {SESSIONS} sessions");
    let mut group = criterion.benchmark_group(name);
    group.bench_function("Quorate", |bencher| {
        let register = Register { initial: 0 };
        bencher.iter(|| {
            let holds = satisfies(Consistency::Linearizable, &register, operations, BUDGET);
            assert_eq!(holds, Ok(Some(true)));
        });
    });
    group.bench_function("Stateright's tester", |bencher| {
        bencher.iter(|| assert!(theirs.is_consistent()));
    });
    group.finish();
}

criterion::criterion_group! {
    name = benches;
    config = profile::criterion();
    targets = large, formats, set, etcd, beside_stateright
}
criterion::criterion_main!(benches);
