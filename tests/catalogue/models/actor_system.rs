//! The protocols in Stateright's `ActorModel`, compared with the same instances in `System`.

use std::cell::Cell;
use std::collections::HashSet;

use quorate_checker::entry::{ActorMutant, Entry, Subject, parsed_flags};
use quorate_checker::report::{Outcome, Report};
use quorate_checker::{Engine, Settings};
use quorate_models::catalogue::model;
use quorate_models::raft::properties::ANSWERS_ARE_DURABLE;
use quorate_models::two_phase_commit;
use quorate_system::entry::in_actor_system;
use quorate_system::{ActorSystem, Environment, NetworkKind, OfSystem};

use crate::named;
use crate::setters::{EnvironmentSetters, TwoPhaseCommitSetters};

const PROTOCOLS: [&str; 4] = ["two-phase-commit", "three-phase-commit", "paxos", "raft"];

fn entry(name: &str) -> &'static dyn Entry {
    model(name).expect("a model")
}

fn check(name: &str, instance: &str, flags: &str) -> Report {
    check_by(Engine::Quorate, name, instance, flags)
}

fn check_by(engine: Engine, name: &str, instance: &str, flags: &str) -> Report {
    let settings = Settings {
        engine,
        ..Settings::default()
    };
    named::check(name, instance, flags, &settings).expect("valid parameters")
}

/// The numbers of states and steps, and each verdict with the length of its counterexample. Names are
/// left out, because three-phase commit names agreement differently in the two frameworks.
fn results(report: &Report) -> impl PartialEq + std::fmt::Debug + use<> {
    let own = report
        .properties
        .iter()
        .filter(|p| !p.name.starts_with("the ActorModel") || p.holds != Some(true));
    let verdicts = own.map(|p| {
        let safety_run = p.counterexample.as_ref().filter(|run| run.cycle.is_none());
        (p.kind, p.holds, safety_run.map(|run| run.steps.len()))
    });
    (
        report.states.unique,
        report.states.generated,
        verdicts.collect::<Vec<_>>(),
    )
}

/// Stateright's search steps the `ActorModel` itself, without Quorate's tables.
fn assert_stateright_confirms(ours: &Report, instance: &str, flags: &str) {
    let theirs = check_by(Engine::StaterightDfs, ours.model, instance, flags);
    let counts = |it: &Report| (it.states.unique, it.states.generated);
    assert!(ours.exhausted && theirs.exhausted, "{instance} {flags}");
    assert_eq!(
        counts(ours),
        counts(&theirs),
        "{} {instance} {flags}",
        ours.model
    );
    for verdict in &theirs.properties {
        let own = ours.properties.iter().find(|it| it.name == verdict.name);
        assert_eq!(own.unwrap().holds, verdict.holds, "{}", verdict.name);
    }
}

fn assert_frameworks_agree(name: &str, instance: &str, flags: &str) {
    let [system, actors] = ["system", "actor-model"]
        .map(|framework| check(name, instance, &format!("--framework {framework} {flags}")));
    assert_stateright_confirms(
        &actors,
        instance,
        &format!("--framework actor-model {flags}"),
    );
    assert_eq!(
        results(&system),
        results(&actors),
        "{name} {instance} {flags}"
    );
}

#[test]
fn both_frameworks_have_the_same_counts_and_verdicts_with_each_kind_of_fault_and_bound() {
    for (name, instance, flags) in [
        ("2pc", "actor-ordered", ""),
        ("2pc", "actor-blocking", "--network set --drops 1"),
        (
            "2pc",
            "actor-crash",
            "--participants 1 --network bag --copies-max 2",
        ),
        (
            "2pc",
            "actor-crash",
            "--participants 1 --network fifo --copies-max 2 --link-max 1 --full-links hold-up",
        ),
        ("2pc", "actor-crash", "--participants 1 --stabilises"),
        ("3pc", "actor-crash", "--aborts false"),
        ("3pc", "partition", ""),
        ("paxos", "actor-progress", ""),
        ("paxos", "actor-crash", "--acceptors 1 --reads 1"),
        ("raft", "actor-crash", ""),
        ("raft", "actor-ordered", "--commands 0"),
        ("raft", "one-way", ""),
    ] {
        assert_frameworks_agree(name, instance, flags);
    }
}

#[test]
fn one_campaigner_is_a_difference_between_the_frameworks() {
    let flags = |framework| format!("--servers 2 --crashes 0 --framework {framework}");
    let [system, actors] =
        ["system", "actor-model"].map(|it| check("raft", "actor-progress", &flags(it)));
    assert!(actors.states.unique < system.states.unique);
}

#[test]
fn one_campaigner_raises_no_false_alarm_with_features_that_need_the_timers_of_followers() {
    for feature in ["--pre-vote", "--ignores-candidates"] {
        let report = check(
            "raft",
            "actor-progress-ordered",
            &format!("--servers 2 --network set {feature}"),
        );
        assert_eq!(report.outcome(), Outcome::AsExpected, "{feature}");
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn staterights_search_confirms_the_default_parameters_and_every_actor_instance() {
    for name in PROTOCOLS {
        assert_frameworks_agree(name, "default", "");
        for listed in entry(name).instances() {
            match listed.instance {
                other if !other.starts_with("actor-") => {}
                own if listed.parameters["campaigns"] == "leader" => {
                    assert_stateright_confirms(&check(name, own, ""), own, "");
                }
                shared => assert_frameworks_agree(name, shared, ""),
            }
        }
    }
}

#[test]
fn every_protocol_accepts_the_actor_model_with_its_default_parameters() {
    for name in PROTOCOLS {
        let flags = parsed_flags(entry(name), "--framework actor-model").expect("valid flags");
        let opened = entry(name)
            .open(Subject::Instance("default"), &flags)
            .expect("valid parameters");
        let run = opened
            .exhibit
            .run(&"0/0/0".parse().expect("numbers"))
            .expect("a run");
        assert_eq!(run.states.len(), 3);
    }
}

/// The states of a model, and its steps, as the properties see them.
fn graph<M: OfSystem<State: Clone>>(model: &M) -> HashSet<String> {
    let text = |state: &M::State| format!("{:?}", M::of_system(state));
    let (mut open, mut graph) = (model.init_states(), HashSet::new());
    while let Some(state) = open.pop() {
        if graph.insert(text(&state)) {
            for (action, next) in model.next_steps(&state) {
                graph.insert(format!("{} {action:?} {}", text(&state), text(&next)));
                open.push(next);
            }
        }
    }
    graph
}

#[test]
fn both_frameworks_have_the_same_states_and_steps_across_crashes_on_each_network() {
    for network in [NetworkKind::Set, NetworkKind::Bag, NetworkKind::Fifo] {
        let parameters = two_phase_commit::parameters::Parameters::default()
            .with_participants(1)
            .with_environment(Environment::default().with_network(network).with_crashes(1));
        let protocol = || two_phase_commit::mutants::unmutated(&parameters);
        let system = || two_phase_commit::model(&parameters, protocol()).model;
        let (ours, actors) = (graph(&system()), graph(&ActorSystem::new(system())));
        assert!(ours.len() > 500, "{}", ours.len());
        assert_eq!(
            ours.symmetric_difference(&actors).next(),
            None,
            "{network:?}"
        );
    }
}

#[test]
fn both_frameworks_allow_a_second_crash_if_restarts_are_unlimited() {
    fn crashes_twice(model: &impl OfSystem<State: Clone>) -> bool {
        let step = |state, kind: &str| {
            let mut steps = model.next_steps(&state).into_iter();
            Some(steps.find(|it| format!("{:?}", it.0).starts_with(kind))?.1)
        };
        let first = model.init_states().remove(0);
        ["Crash", "Recover", "Crash"]
            .into_iter()
            .try_fold(first, step)
            .is_some()
    }
    let parameters = two_phase_commit::parameters::Parameters::default()
        .with_environment(Environment::default().with_crashes(1));
    for is_unlimited in [false, true] {
        let system = || {
            let protocol = two_phase_commit::mutants::unmutated(&parameters);
            let mut system = two_phase_commit::model(&parameters, protocol).model;
            if is_unlimited {
                system.allow_any_restarts();
            }
            system
        };
        assert_eq!(crashes_twice(&system()), is_unlimited);
        assert_eq!(crashes_twice(&ActorSystem::new(system())), is_unlimited);
    }
}

#[test]
fn two_phase_commit_blocks_in_an_infinite_run_after_the_coordinator_crashes() {
    let report = check("2pc", "actor-blocking", "");
    assert_eq!(report.outcome(), Outcome::AsExpected);
    let blocking = report
        .properties
        .iter()
        .find(|p| p.name == two_phase_commit::liveness::NON_BLOCKING);
    let run = blocking
        .and_then(|p| p.counterexample.as_ref())
        .expect("it is violated");
    assert!(run.cycle.is_some());
    assert!(
        run.steps
            .iter()
            .any(|step| step.action.starts_with("coordinator crashes")),
        "{run:#?}"
    );
}

/// Looks for the chosen mutants in the `ActorModel`, and returns how many it looked for.
fn assert_found(is_chosen: impl Fn(&str, &str) -> bool) -> usize {
    let mut found = 0;
    for name in PROTOCOLS {
        for mutant in entry(name).actor_mutants() {
            if let ActorMutant::Exposed(mutant, flags) = mutant
                && is_chosen(name, mutant.instance)
            {
                let report = entry(name).check_mutant_in(&mutant, &flags, &Settings::default());
                assert!(
                    report.expect("valid parameters").found,
                    "{name} {}",
                    mutant.mutant
                );
                found += 1;
            }
        }
    }
    found
}

#[test]
fn the_actor_instances_detect_mutants_of_safety_and_of_liveness() {
    let small = [
        "small",
        "lone-participant",
        "successive",
        "election-two",
        "actor-crash",
    ];
    let found = assert_found(|name, instance| {
        small.contains(&instance) || (name, instance) == ("paxos", "actor-progress-ordered")
    });
    assert!(found >= 10, "{found}");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_actor_model_detects_every_mutant_that_needs_no_buffered_disk() {
    let mut needing = 0;
    for name in PROTOCOLS {
        for (own, mutant) in entry(name)
            .mutants()
            .iter()
            .zip(entry(name).actor_mutants())
        {
            if let ActorMutant::Needs(..) = mutant {
                // With an atomic disk, Raft has this property only if the network keeps messages.
                let flags = match own.breaks {
                    ANSWERS_ARE_DURABLE => "--disk atomic --network set --link-max 0 --drops 0",
                    _ => "--disk atomic",
                };
                let report = entry(name).check_mutant_in(own, flags, &Settings::default());
                let report = report.expect("valid parameters");
                assert!(report.complete && !report.found, "{name} {}", own.mutant);
                needing += 1;
            }
        }
    }
    let all: usize = PROTOCOLS
        .iter()
        .map(|name| entry(name).mutants().len())
        .sum();
    assert_eq!(assert_found(|_, _| true) + needing, all);
}

#[test]
fn tables_that_differ_from_the_actor_model_fail_the_comparison() {
    // The first build is for the tables, and the later ones are for the `ActorModel`.
    let violated = |mutant: &'static str, crashes: u8| {
        let is_first = Cell::new(true);
        let model = in_actor_system(move || {
            let mut parameters =
                two_phase_commit::parameters::Parameters::default().with_participants(2);
            let is_first = is_first.replace(false);
            parameters.environment.crashes = if is_first { crashes } else { 1 };
            let mut mutants = two_phase_commit::mutants::MUTANTS.iter();
            let protocol = match mutants.find(|it| is_first && it.name == mutant) {
                Some(mutant) => mutant.protocol(&parameters),
                None => two_phase_commit::mutants::unmutated(&parameters),
            };
            two_phase_commit::model(&parameters, protocol)
        });
        let named = ("2pc", String::new(), serde_json::Value::Null);
        let report = model.check_instance(named, &Settings::default());
        let violated = report
            .properties
            .iter()
            .filter(|it| it.holds == Some(false));
        Vec::from_iter(violated.filter_map(|it| it.name.strip_prefix("the ActorModel ")))
    };
    assert_eq!(violated("", 1), [""; 0]);
    assert_eq!(violated("", 2), ["has the same transitions"]);
    assert_eq!(
        violated("any-yes-commits", 1)[0],
        "takes each step of a process"
    );
}
