//! Results that would mislead: a pass that has checked nothing, messages to no actor, properties
//! that share a name, and a build that hangs.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use quorate_checker::check::{AnyModel, any_model};
use quorate_checker::report::Outcome;
use quorate_checker::{
    Beginning, Claimed, Condition, Engine, Guard, Liveness, ModelCheck, Property, Quorate, Search,
    Settings, Walks, actors, explore, simulate,
};
use quorate_test_support::{
    Text, checking_output, command_of, status_and_text, with_captured_output, words,
};
use serde_json::{Value, json};
use stateright::actor::{ActorModel, Network};
use stateright::{Checker, Expectation};

use crate::durations::{GOAL, milliseconds};
use crate::panic_of;
use crate::sampling::{from_start, settings, timed};
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripts, addressed, lossy, script};

#[path = "../../checker/build.rs"]
mod build_script;

const WALKS: Walks = Walks {
    count: 20,
    steps: 100,
};

/// A timeout of actor 0 sends a message to actor 1, which then sends the message 7 to `receiver`.
fn relay(receiver: usize) -> Scripts {
    lossy([
        script(&[
            (0, Start, &[SetFor(0, 10, 10)]),
            (0, Timer(0), &[Become(1), Send(1, 0)]),
        ]),
        script(&[(0, Message(0), &[Become(1), Send(receiver, 7)])]),
    ])
}

fn with_invariant(model: Scripts) -> Scripts {
    model.property(Expectation::Always, "true", |_, _| true)
}

fn with_goal(model: Scripts) -> Scripts {
    model.property(Expectation::Eventually, GOAL, |_, it| {
        *it.actor_states[0] == 1
    })
}

fn status_of_walks(check: ModelCheck<impl quorate_checker::Checkable>) -> ExitCode {
    check.main_with_args(words("model simulate --seeds 20"))
}

#[test]
fn a_simulation_that_has_checked_no_property_is_undecided() {
    let body = || {
        let model = || with_goal(relay(0));
        let skipped = actors(with_invariant(relay(0))).skip(["true"]);
        let statuses = [
            status_of_walks(ModelCheck::new(model())),
            status_of_walks(actors(model())),
            status_of_walks(actors(model()).partial_synchrony()),
            status_of_walks(actors(relay(0)).sometimes("never", |_, _| false)),
            status_of_walks(skipped),
        ];
        assert_eq!(statuses, [ExitCode::from(3); 5]);
    };
    checking_output(body, |text| {
        let sentence = "UNDECIDED: the walks have checked no property.";
        assert_eq!(text.matches(sentence).count(), 5, "{text}");
    });
}

#[test]
fn a_simulation_passes_with_an_invariant_a_shown_witness_or_a_reached_goal() {
    with_captured_output(|| {
        let goal = Liveness::eventually_always(GOAL, |all| *all[0].1 == 1);
        let statuses = [
            status_of_walks(ModelCheck::new(with_invariant(with_goal(relay(0))))),
            status_of_walks(actors(relay(0)).sometimes("relayed", |all, _| *all[1] == 1)),
            status_of_walks(actors(relay(0)).partial_synchrony().liveness(goal)),
        ];
        assert_eq!(statuses, [ExitCode::SUCCESS; 3]);
    });
}

#[test]
fn a_sample_that_has_checked_no_property_is_undecided() {
    let outcome_with_witness = |state: u32| {
        let check = actors(relay(0)).sometimes("witness", move |all, _| *all[1] == state);
        from_start(&check.partial_synchrony().with_durations(), [1, 2]).outcome()
    };
    assert_eq!(outcome_with_witness(1), Outcome::AsExpected);
    assert_eq!(outcome_with_witness(2), Outcome::NotExhausted);
    let only_eventually = from_start(&timed(with_goal(relay(0))), [1, 2]);
    assert_eq!(only_eventually.outcome(), Outcome::NotExhausted);
}

/// The settings of each kind of search.
fn searches() -> [Settings<'static>; 5] {
    let mut all = std::array::from_fn(|_| Settings::default());
    all[0].search = Search::Automatic;
    all[1].search = Search::Full;
    all[2].engine = Engine::StaterightBfs;
    all[3].engine = Engine::StaterightDfs;
    all[4].walks = Some(WALKS);
    all
}

fn stray_messages(check: &dyn AnyModel, settings: &Settings<'_>) -> Value {
    let named = ("model", String::new(), json!({}));
    json!(check.check_instance(named, settings))["stray_messages"].take()
}

fn message_to_id_2() -> Value {
    json!([{ "from": 1, "to": 2, "message": "7" }])
}

#[test]
fn every_search_names_a_message_to_an_id_that_no_actor_has() {
    let model = || with_invariant(relay(2));
    let scoped = || actors(relay(2)).invariant("true", |it| it.history(|_| true));
    let phased = || scoped().partial_synchrony();
    let goal = Liveness::eventually_always(GOAL, |all| *all[0].1 == 1);
    let checks: [&dyn AnyModel; _] = [
        &ModelCheck::new(model()),
        &ModelCheck::erased(model()),
        &actors(model()),
        &actors(model()).symmetry_fn(Clone::clone),
        &actors(model()).every_change("any change", |_, _| true),
        &scoped(),
        &phased(),
        &phased().liveness(goal),
        &phased().rounds(|_| 0, |_| ()).by_rounds(),
    ];
    for (number, check) in checks.into_iter().enumerate() {
        for settings in searches() {
            let found = stray_messages(check, &settings);
            assert_eq!(found, message_to_id_2(), "check {number}, {settings:?}");
        }
    }
    let with_clocks = json!(phased().timed_from_start().check());
    assert_eq!(with_clocks["stray_messages"], message_to_id_2());
    let confirmed = json!(phased().assert_with_stateright());
    assert_eq!(confirmed["stray_messages"], message_to_id_2());
    let sampled = json!(from_start(&phased().with_durations(), [1, 2]));
    assert_eq!(sampled["stray_messages"], message_to_id_2());
}

#[test]
fn a_stray_message_is_named_on_every_network() {
    for network in [
        Network::new_ordered([]),
        Network::new_unordered_duplicating([]),
        Network::new_unordered_nonduplicating([]),
    ] {
        let model = || with_invariant(relay(2)).init_network(network.clone());
        for check in [ModelCheck::new(model()), actors(model())] {
            assert_eq!(json!(check.check())["stray_messages"], message_to_id_2());
        }
        let timed = actors(model()).partial_synchrony().timed_from_start();
        assert_eq!(json!(timed.check())["stray_messages"], message_to_id_2());
    }
}

#[test]
fn a_stray_message_is_named_although_thousands_of_states_precede_it() {
    let counter = script(&[
        (0, Start, &[Set(0)]),
        (80, Timer(0), &[Send(2, 7), Increment, Set(0)]),
        (120, Timer(0), &[]),
        (ANY, Timer(0), &[Increment, Set(0)]),
    ]);
    let silent = script(&[
        (0, Start, &[Set(0)]),
        (120, Timer(0), &[]),
        (ANY, Timer(0), &[Increment, Set(0)]),
    ]);
    let model = ActorModel::new((), BTreeSet::new()).actors([silent, counter]);
    let report = ModelCheck::new(with_invariant(model)).check();
    assert_eq!(json!(report)["stray_messages"], message_to_id_2());
}

#[test]
fn a_message_to_an_actor_a_client_or_a_named_id_is_not_stray() {
    let model = || with_invariant(relay(2));
    let request = addressed(2, 0, 9);
    let with_request = || model().init_network(Network::new_unordered_duplicating([request]));
    let goal = Liveness::eventually_always(GOAL, |all| *all[0].1 == 1);
    let goal = goal.with_client(milliseconds(100), [request]);
    let names = ["sender", "relay", "observer"];
    let checks: [&dyn AnyModel; _] = [
        &ModelCheck::new(with_invariant(relay(0))),
        &ModelCheck::new(model()).actor_names(names),
        &ModelCheck::new(with_request()),
        &actors(model()).actor_names(names),
        &actors(with_request()),
        &actors(with_request()).partial_synchrony(),
        &actors(model()).partial_synchrony().liveness(goal),
        &actors(model()).guarded(Guard::new(2)),
    ];
    for (number, check) in checks.into_iter().enumerate() {
        for settings in searches() {
            let found = stray_messages(check, &settings);
            assert_eq!(found, Value::Null, "check {number}, {settings:?}");
        }
    }
    let sampled = timed(model()).actor_names(names);
    let sampled = sampled.sample(&settings([1, 2], &[Beginning::Start]));
    assert_eq!(json!(sampled.unwrap())["stray_messages"], Value::Null);
}

#[test]
fn each_command_and_each_passing_assertion_prints_a_stray_message() {
    let body = || {
        let model = || with_invariant(relay(2));
        for command in ["model check", "model simulate", "model sample --runs 5"] {
            let status = timed(model()).main_with_args(words(command));
            assert_eq!(status, ExitCode::SUCCESS);
        }
        actors(model()).assert_properties();
        model().quorate().spawn_bfs().join().assert_properties();
    };
    checking_output(body, |text| {
        let sentence = "actor 1 sends 7 to Id(2), which is no actor";
        assert_eq!(text.matches(sentence).count(), 5, "{text}");
    });
}

const SHARED_NAME: &str = "two properties are named \"true\"";

#[test]
fn two_properties_of_a_stateright_model_may_not_share_a_name() {
    let model = || {
        let mut model = with_invariant(relay(0));
        let second = stateright::Property::always("true", |_, _| false);
        model.properties.push(second);
        model
    };
    let messages = [
        panic_of(|| quorate_checker::assert_properties(model())),
        panic_of(|| actors(model())),
        panic_of(|| ModelCheck::erased(model())),
        panic_of(|| model().quorate()),
    ];
    assert_eq!(messages, [SHARED_NAME; 4]);
}

#[test]
fn two_properties_in_a_list_may_not_share_a_name() {
    let claimed = || Claimed {
        model: relay(0),
        properties: Vec::from(
            [true, false]
                .map(|holds| Property::holds("true", Condition::always(move |_, _| holds))),
        ),
        fairness: Vec::new(),
    };
    let Claimed {
        model, properties, ..
    } = claimed();
    let settings = Settings::default();
    let messages = [
        panic_of(|| explore(&model, &properties, &[], &settings)),
        panic_of(|| simulate(&model, &properties, WALKS, &settings)),
        panic_of(|| quorate_checker::check_with_stateright(relay(0), &properties, &settings)),
        panic_of(|| stray_messages(&*any_model(claimed), &settings)),
        panic_of(|| any_model(claimed).exhibit(None)),
    ];
    assert_eq!(messages, [SHARED_NAME; 5]);
}

#[test]
#[ignore = "needs root: .ci/nightly runs it"]
fn the_build_finishes_without_loopback_and_says_why_the_page_is_missing() {
    const IS_ISOLATED: &str = "QUORATE_TEST_IS_ISOLATED";
    if std::env::var_os(IS_ISOLATED).is_some() {
        return build_script::main().unwrap();
    }
    let directory = tempfile::tempdir().unwrap();
    let mut command = command_of("unshare", words("--net timeout 20"));
    command.arg(std::env::current_exe().unwrap());
    command.args([std::thread::current().name().unwrap(), "--exact"]);
    command.args(["--ignored", "--nocapture"]);
    command
        .env(IS_ISOLATED, "1")
        .env("OUT_DIR", directory.path());
    let start = Instant::now();
    let (status, text) = status_and_text(&mut command);
    assert_eq!(status, 0, "{text}");
    assert!(start.elapsed() < Duration::from_secs(10));
    text.assert_contains("cargo::rustc-env=STATERIGHT_PAGE_ERROR=");
    assert!(directory.path().join("index.html").exists());
}
