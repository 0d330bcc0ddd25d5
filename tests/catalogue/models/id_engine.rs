//! The engine on ids against a search of the typed model, and the scopes of properties.

use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use quorate::protocol::ProcessId;
use quorate_checker::entry::no_flags;
use quorate_checker::quotient::Quotient;
use quorate_checker::report::json_line;
use quorate_checker::{
    Answer, Claimed, Condition, End, Exploration, FingerprintBits, Property, Settings,
};
use quorate_models::catalogue::MODELS;
use quorate_models::raft::mutants::{MutatedRaft, unmutated};
use quorate_models::{paxos, raft, two_phase_commit};
use quorate_system::scoped::{self, All, Any, without_network};
use quorate_system::{Process, Searchable, SystemState, explore, orbits};

use crate::combinations::is_generated;
use crate::engines::row;
use crate::setters::OptionsSetters;

type Raft = raft::Model<MutatedRaft>;
type RaftState = SystemState<MutatedRaft, raft::application::Clients>;

fn small_raft() -> Claimed<Raft> {
    let parameters = raft::parameters::INSTANCES.parameters("election");
    raft::model(&parameters, unmutated(&parameters))
}

/// Asserts that two searches have the same counts, verdicts and witnesses.
fn assert_same<M>(one: &Exploration<M>, other: &Exploration<M>)
where
    M: Searchable<State: PartialEq>,
{
    let counts = |found: &Exploration<M>| {
        let progress = found.progress;
        (
            found.end,
            progress.unique,
            progress.generated,
            progress.depth,
            found.steps,
        )
    };
    assert_eq!(counts(one), counts(other));
    assert_eq!(one.verdicts.len(), other.verdicts.len());
    for (one, other) in one.verdicts.iter().zip(&other.verdicts) {
        assert_eq!(
            (one.answer, one.is_vacuous),
            (other.answer, other.is_vacuous),
            "{one:?}"
        );
        let [one, other] = [one, other].map(|verdict| {
            let run = verdict.witness.as_ref();
            run.map(|run| (run.states().collect::<Vec<_>>(), run.cycle))
        });
        assert_eq!(one, other);
    }
}

fn assert_both_engines_agree<M>(build: impl Fn() -> Claimed<M>)
where
    M: Searchable<State: Clone + Hash + PartialEq + Send + Sync, Action: Send> + Sync,
{
    for (threads, fingerprint_bits) in [(1, FingerprintBits::Bits64), (3, FingerprintBits::Bits128)]
    {
        let options = Settings::default()
            .with_threads(threads)
            .with_fingerprint_bits(fingerprint_bits);
        let [typed, on_ids] = [build(), build()];
        let typed =
            quorate_checker::explore(&typed.model, &typed.properties, &typed.fairness, &options);
        let (model, properties, fairness) = on_ids.parts();
        let on_ids = explore(model, properties, fairness, &options);
        assert!(
            on_ids.exhausted() && on_ids.progress.unique > 500,
            "{on_ids:?}"
        );
        assert_same(&typed, &on_ids);
    }
}

#[test]
fn the_engine_finds_the_witnesses_and_lassos_that_a_typed_search_finds() {
    let parameters = two_phase_commit::parameters::INSTANCES.parameters("one-gone-for-good");
    assert_both_engines_agree(|| {
        two_phase_commit::model(
            &parameters,
            two_phase_commit::mutants::unmutated(&parameters),
        )
    });
    assert_both_engines_agree(small_raft);
}

#[test]
fn the_engine_finds_the_orbits_that_a_typed_search_finds() {
    let interchangeable = raft::parameters::INSTANCES
        .parameters("election")
        .interchangeable();
    assert_both_engines_agree(|| orbits(small_raft(), interchangeable.clone()));
}

fn livelock() -> Claimed<paxos::liveness::Unbounded<paxos::mutants::MutatedPaxos>> {
    let parameters = paxos::parameters::INSTANCES.parameters("two-duellists");
    paxos::unbounded_model(&parameters, paxos::mutants::unmutated(&parameters))
}

#[test]
fn the_engine_finds_the_classes_of_ballots_that_a_typed_search_finds() {
    assert_both_engines_agree(livelock);
}

#[test]
fn a_quotient_by_another_function_does_not_use_the_tables_of_the_numbering() {
    // Every state has the initial state as its canonical form.
    let merged = Quotient::new(livelock().model.model, |system, _| {
        stateright::Model::init_states(system).remove(0)
    });
    assert_eq!(
        explore(&merged, &[], &[], &Settings::default())
            .progress
            .unique,
        1
    );
}

fn term(process: &Process<MutatedRaft>) -> u64 {
    process.durable.term
}

/// A condition of each scope that some state or step violates, and the same without a scope.
fn scoped_and_plain() -> Vec<(Condition<Raft>, Condition<Raft>)> {
    let plain = |holds: fn(&RaftState) -> bool| Condition::always(move |_, state| holds(state));
    vec![
        (
            scoped::views(All, |_: &Raft, view| view.leaders.len() < 2),
            plain(|state| state.view.leaders.len() < 2),
        ),
        (
            scoped::processes(All, |process| term(process) < 2),
            plain(|state| state.processes().all(|(_, process)| term(process) < 2)),
        ),
        (
            scoped::processes_with_view(All, |process, view: &raft::application::View| {
                term(process) > 0 || view.leaders.is_empty()
            }),
            plain(|state| {
                let mut processes = state.processes();
                state.view.leaders.is_empty() || processes.all(|(_, process)| term(process) > 0)
            }),
        ),
        (
            scoped::pairs(All, |one, other| term(one) + term(other) < 4),
            plain(|state| {
                state
                    .processes()
                    .filter(|(_, process)| term(process) == 2)
                    .count()
                    < 2
            }),
        ),
        (
            scoped::messages(All, |envelope, _, receiver: &Process<MutatedRaft>| {
                envelope.message.term() > 1 || receiver.id != ProcessId(2) || term(receiver) < 1
            }),
            plain(|state| {
                let mut to_last = state
                    .network
                    .in_flight()
                    .filter(|sent| sent.to == ProcessId(2));
                term(&state.processes[2]) < 1 || to_last.all(|sent| sent.message.term() > 1)
            }),
        ),
        (
            scoped::process_steps(All, |before, after| term(after) < term(before) + 2),
            Condition::every_step(|_, state: &RaftState, _, next| {
                state
                    .changed(next)
                    .all(|(before, after)| term(after) < term(before) + 2)
            }),
        ),
    ]
}

#[test]
fn a_scoped_property_has_the_counterexample_of_the_same_property_without_a_scope() {
    let search = |condition| {
        let property = [Property::holds("it holds", condition)];
        explore(&small_raft().model, &property, &[], &Settings::default())
    };
    for (scoped, plain) in scoped_and_plain() {
        let (scoped, plain) = (search(scoped), search(plain));
        assert_eq!(scoped.verdicts[0].answer, Answer::Fails);
        assert_same(&scoped, &plain);
    }
}

#[test]
fn a_scoped_predicate_keeps_its_meaning_in_another_kind_of_condition() {
    let model = small_raft().model;
    let is_old = |it: &Process<MutatedRaft>| term(it) != 1;
    let conditions: [(_, Condition<Raft>); _] = [
        ("running", scoped::running_eventually_always(|_| false)),
        ("any process", scoped::processes(Any, is_old)),
        ("all processes", scoped::processes(All, |it| term(it) == 1)),
        ("any message", scoped::messages(Any, |_, _, _| true)),
        ("any step", scoped::process_steps(Any, |_, _| true)),
        ("all steps", scoped::process_steps(All, |_, _| false)),
    ];
    let differing = conditions.into_iter().filter_map(|(name, condition)| {
        let moved = match condition {
            Condition::Always(holds) => Condition::Sometimes(holds),
            Condition::Sometimes(it) | Condition::EventuallyAlways(it) => Condition::Always(it),
            Condition::EveryStep(holds) => Condition::SomeStep(holds),
            Condition::SomeStep(holds) => Condition::EveryStep(holds),
            _ => unreachable!("`scoped` builds no other kind"),
        };
        let (property, options) = ([Property::holds(name, moved)], Settings::default());
        let typed = quorate_checker::explore(&model, &property, &[], &options);
        assert!(typed.verdicts[0].witness.is_some(), "{name}");
        let found = explore(&model, &property, &[], &options);
        (found.verdicts[0].answer != typed.verdicts[0].answer).then_some(name)
    });
    assert_eq!(Vec::from_iter(differing), [""; 0]);
}

#[test]
fn a_scoped_property_is_evaluated_for_few_states_and_a_wrapper_of_it_for_all() {
    let calls = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&calls);
    let scoped = scoped::views(Any, move |_: &Raft, _| {
        counter.fetch_add(1, Ordering::Relaxed);
        false
    });
    let Condition::Sometimes(inner) = scoped.clone() else {
        unreachable!("`Any` is `sometimes`");
    };
    let wrapped = Condition::sometimes(move |model, state| inner(model, state));
    let count = |condition| {
        let property = [Property::fails("never", condition)];
        let found = explore(&small_raft().model, &property, &[], &Settings::default());
        (calls.swap(0, Ordering::Relaxed), found.progress.unique)
    };
    let (evaluated, states) = count(scoped);
    assert!(evaluated < states / 4, "{evaluated} of {states}");
    // The search also asks it once for its scope.
    assert_eq!(count(wrapped), (states + 1, states));
}

#[test]
fn a_property_without_network_that_reads_the_network_is_reported_as_a_panic() {
    let reads = Condition::always(|_, state: &RaftState| state.network.in_flight().count() < 99);
    let property = [without_network(Property::holds("few messages", reads))];
    let found = explore(&small_raft().model, &property, &[], &Settings::default());
    assert_eq!(found.end, End::Panicked);
    assert!(found.panic.unwrap().message.contains("reads the network"));
}

/// Compares the written default instances of at most so many states with and without the property cache.
fn compare_caches(states_max: usize) -> usize {
    let mut compared = 0;
    for model in MODELS {
        for listed in model.instances().iter().filter(|listed| listed.by_default) {
            if row(listed.model, listed.instance).states > states_max
                || is_generated(listed.instance)
            {
                continue;
            }
            let [cached, plain] = [true, false].map(|caches| {
                let settings = Settings {
                    caches_properties: caches,
                    ..Settings::default()
                };
                let report = model.check(listed.instance, &no_flags(*model), &settings);
                let mut report = report.unwrap();
                report.seconds = 0.0;
                json_line(&report)
            });
            assert_eq!(cached, plain, "{} {}", listed.model, listed.instance);
            compared += 1;
        }
    }
    compared
}

#[test]
fn the_property_cache_changes_no_report() {
    assert!(compare_caches(10_000) > 50);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_property_cache_changes_no_report_of_a_larger_instance() {
    assert!(compare_caches(100_000) > 100);
}

#[test]
fn memory_that_was_resident_before_a_search_does_not_count_towards_its_limit() {
    let resident = std::hint::black_box(vec![1_u8; 400 << 20]);
    let options = Settings::default().with_memory_max(300 << 20);
    assert!(explore(&small_raft().model, &[], &[], &options).exhausted());
    drop(resident);
}
