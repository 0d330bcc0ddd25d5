//! How fast states are checked: distinct states a second.
//!
//! The group `large` times Quorate's search and Stateright's two searches on Gray and Lamport's
//! abstract two-phase commit with 8 resource managers, a model that knows nothing of Quorate. Each
//! search evaluates all properties of states. Quorate's search is also timed with properties of
//! steps and with liveness, which Stateright's searches do not have.
//!
//! The group `two-phase-commit` times TLC, and two groups compare the searches of an `ActorModel`.
//! The group `switch` compares `quorate()` with `checker()`, and `walks` counts the steps of
//! random walks through each log with clients.
//!
//! All searches share one allocator: the system's.

use std::cell::LazyCell;
use std::fmt::Debug;
use std::hash::Hash;
use std::hint::black_box;
use std::process::Command;
use std::time::Duration;

use criterion::measurement::WallTime;
use criterion::{
    BenchmarkGroup, BenchmarkId, Criterion, SamplingMode, Throughput, criterion_group,
    criterion_main,
};
use quorate_actors::multi_paxos::MultiPaxosFamily;
use quorate_actors::mutants::Code;
use quorate_actors::raft::{self, RaftFamily};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Entry, Purpose};
use quorate_checker::report::Outcome;
use quorate_checker::{
    Claimed, Condition, Engine, Exploration, Property, Quorate, Settings, Walks,
    check_with_stateright, explore,
};
use stateright::{Checker, Model as StaterightModel};

mod actors;
mod gray_lamport;
mod paxos_register;
#[path = "../profile.rs"]
mod profile;
mod selection;

use gray_lamport::TwoPhase;

fn gray_lamport(resource_managers: usize) -> Claimed<TwoPhase> {
    Claimed {
        model: TwoPhase { resource_managers },
        properties: gray_lamport::claims(),
        fairness: gray_lamport::fairness().into(),
    }
}

fn over_states<M: StaterightModel>(property: &Property<M>) -> bool {
    let condition = &property.condition;
    matches!(condition, Condition::Always(_) | Condition::Sometimes(_))
}

/// Prints the size of a state space, and returns the number of its states.
fn count<M: StaterightModel>(name: &str, exploration: &Exploration<M>) -> usize {
    let (unique, kept) = (exploration.progress.unique, exploration.memory);
    println!(
        "{name}: {unique} states, {} bytes each; {} steps, {} bytes each",
        kept.states / unique,
        exploration.steps,
        kept.steps / exploration.steps.max(1),
    );
    unique
}

/// Times each search of one model with these numbers of threads.
fn searches<M>(
    (group, group_name): (&mut BenchmarkGroup<'_, WallTime>, &str),
    name: &str,
    threads: &[usize],
    build: impl Fn() -> Claimed<M>,
) where
    M: StaterightModel + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
    let Claimed {
        model,
        properties,
        fairness,
    } = build();
    let unique = LazyCell::new(|| {
        count(
            name,
            &explore(&model, &properties, &fairness, &Settings::default()),
        )
    });
    // Criterion needs the throughput in advance, but only a search that runs is worth a count.
    let mut bench = |which: &str, threads: usize, search: &dyn Fn() -> usize| {
        let id = format!("{name}, {which}");
        if !selection::is_listing() && selection::matches(&format!("{group_name}/{id}/{threads}")) {
            group.throughput(Throughput::Elements(*unique as u64));
        }
        group.bench_function(BenchmarkId::new(id, threads), |bencher| {
            bencher.iter(|| assert_eq!(search(), *unique));
        });
    };
    let is_safety = |property: &&Property<M>| !property.condition.is_liveness();
    let is_over_states = |property: &&Property<M>| over_states(property);
    let states: Vec<_> = properties.iter().filter(is_over_states).cloned().collect();
    let safety: Vec<_> = properties.iter().filter(is_safety).cloned().collect();
    for &threads in threads {
        let options = Settings {
            threads,
            ..Settings::default()
        };
        let mut quorate = |which: &str, properties: &[Property<M>]| {
            bench(which, threads, &|| {
                let model = black_box(build().model);
                explore(&model, properties, &fairness, &options)
                    .progress
                    .unique
            });
        };
        quorate("quorate, state properties", &states);
        if safety.len() > states.len() {
            quorate("quorate, state and step properties", &safety);
        }
        if properties.len() > safety.len() {
            quorate("quorate, safety and liveness", &properties);
        }
        for (which, engine) in [
            ("stateright-bfs", Engine::StaterightBfs),
            ("stateright-dfs", Engine::StaterightDfs),
        ] {
            let settings = Settings {
                engine,
                ..options.clone()
            };
            bench(which, threads, &|| {
                check_with_stateright(build().model, &states, &settings)
                    .progress
                    .unique
            });
        }
    }
}

/// Times TLC on `TwoPhaseCommit.two.cfg`, start-up included, if TLC is installed.
fn tlc(criterion: &mut Criterion) {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../../specs/tlc");
    let run = |configuration: &str| {
        let output = Command::new(script).arg(configuration).output().ok()?;
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        output.status.success().then_some(text)
    };
    if run("--find").is_none() {
        return println!("TLC: not run, because TLC is missing: see tools/install");
    }
    let mut group = group(criterion, "two-phase-commit");
    group.bench_function(BenchmarkId::new("two participants, TLC", 2), |bencher| {
        bencher.iter(|| {
            let output = run("TwoPhaseCommit.two.cfg").expect("TLC succeeds");
            assert!(output.contains("5203 distinct states"), "{output}");
        });
    });
    group.finish();
}

fn group<'a>(criterion: &'a mut Criterion, name: &str) -> BenchmarkGroup<'a, WallTime> {
    let mut group = criterion.benchmark_group(name);
    group.sample_size(10);
    group.sampling_mode(SamplingMode::Flat);
    group.warm_up_time(Duration::from_secs(1));
    group
}

fn large(criterion: &mut Criterion) {
    let name = "large";
    let mut group = group(criterion, name);
    searches((&mut group, name), "Gray and Lamport, 8", &[2], || {
        gray_lamport(8)
    });
    group.finish();
}

/// A plain model whose states live on the heap, as a Stateright user's test checks it.
fn switch(criterion: &mut Criterion) {
    const MODEL: TwoPhase = TwoPhase {
        resource_managers: 7,
    };
    fn states(checker: impl Checker<TwoPhase>) -> usize {
        checker.join().unique_state_count()
    }
    let mut group = group(criterion, "switch");
    for threads in [1, 2] {
        let mut bench = |name: &str, search: &dyn Fn() -> usize| {
            group.bench_function(BenchmarkId::new(name, threads), |bencher| {
                bencher.iter(|| assert_eq!(search(), 296_448));
            });
        };
        let ours = || MODEL.quorate().threads(threads);
        bench("checker", &|| {
            states(MODEL.checker().threads(threads).spawn_bfs())
        });
        bench("quorate", &|| states(ours().spawn_bfs()));
        bench("trust_hash", &|| states(ours().trust_hash().spawn_bfs()));
    }
    group.finish();
}

fn actor_model_of_a_user(criterion: &mut Criterion) {
    let (mut group, mut states) = (group(criterion, "paxos register"), None);
    for (name, search) in actors::SEARCHES {
        group.bench_function(name, |bencher| {
            bencher.iter(|| {
                let found = search();
                assert_eq!(found, *states.get_or_insert(found));
            });
        });
    }
    group.finish();
}

/// The time to decide the properties of states of Raft's actor model, with two servers and no command.
fn raft_actors(criterion: &mut Criterion) {
    let mut group = group(criterion, "raft actors");
    let mut size = raft::Size::default();
    (size.servers, size.commands, size.early_safety) = (2, 0, true);
    let check = || raft::check(size, Code::default());
    let claims = check().exhibit(None).claims();
    let of_states = claims
        .iter()
        .filter(|it| ["always", "sometimes"].contains(&it.kind));
    let names = Vec::from_iter(of_states.map(|it| it.name));
    for (name, engine, check) in [
        ("subsumption with symmetry", Engine::Quorate, check()),
        ("subsumption", Engine::Quorate, check().without_symmetry()),
        ("stateright-dfs", Engine::StaterightDfs, check()),
    ] {
        let settings = Settings {
            threads: 2,
            properties: Some(&names[..]),
            ..Settings::default()
        };
        group.bench_function(name, |bencher| {
            bencher.iter(|| {
                let report = check.check_instance(
                    ("raft", String::new(), ().into()),
                    &Settings {
                        engine,
                        ..settings.clone()
                    },
                );
                assert!(report.exhausted && report.outcome() == Outcome::AsExpected);
            });
        });
    }
    group.finish();
}

/// Takes the walk that `simulate` takes for `seed`, and returns the number of its steps.
fn steps_of_walk(model: &dyn Entry, seed: u64, steps: usize) -> u64 {
    let settings = Settings {
        threads: 1,
        walks: Some(Walks { count: 1, steps }),
        first_seed: seed,
        ..Settings::default()
    };
    let drawn = model.selection().with(&format!("--walk {seed}"));
    let built = model.build(&drawn, Purpose::Simulate);
    let report = built.expect("the model is valid").report(&settings);
    assert_ne!(report.outcome(), Outcome::NotAsExpected);
    report.states.generated as u64
}

/// Steps per second on one thread. The longer walks show whether the cost of a step grows.
fn walks(criterion: &mut Criterion) {
    let mut group = group(criterion, "walks");
    let logs: [&dyn Entry; 2] = [&RaftFamily::NEW, &MultiPaxosFamily::NEW];
    for model in logs {
        for steps in [1_000, 10_000] {
            let walk = || (0..8).map(|seed| steps_of_walk(model, seed, steps)).sum();
            group.throughput(Throughput::Elements(walk()));
            group.bench_function(BenchmarkId::new(model.name(), steps), |bencher| {
                bencher.iter(walk)
            });
        }
    }
    group.finish();
}

criterion_group! {
    name = benches;
    config = profile::criterion();
    targets = tlc, large, switch, actor_model_of_a_user, raft_actors, walks
}
criterion_main!(benches);
