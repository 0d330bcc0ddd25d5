//! The text and the sequence diagram of an `ActorModel`'s runs.

use std::fmt::{self, Debug};
use std::process::ExitCode;
use std::sync::Arc;

use quorate_checker::report::{Outcome, RunReport};
use quorate_checker::sequence::{Beat, Sequence, TurningPoint};
use quorate_checker::shown::Colours;
use quorate_checker::{Checkable, Condition, ModelCheck, Property};
use quorate_test_support::Text;
use stateright::Expectation::Eventually;
use stateright::Model;
use stateright::actor::{ActorModel, ActorModelState, LossyNetwork, Network};

use crate::actors::*;
use crate::scripted::addressed;
use crate::{panic_of, property};

/// A shortest run to some state.
struct Shown {
    run: RunReport,
    svg: String,
}

impl Shown {
    fn of<M: Checkable>(
        check: ModelCheck<M>,
        is_goal: impl Fn(&M::State) -> bool + Send + Sync + 'static,
    ) -> Self {
        let never = Condition::always(move |_, state| !is_goal(state));
        let check = check.property(Property::holds("never", never));
        let report = check.clone().check();
        let found = property(&report, "never");
        let address = found.address.as_ref().expect("the state is reachable");
        let (_, run) = address.split_once("/steps/").unwrap();
        let file = tempfile::NamedTempFile::new().unwrap();
        let path = file.path().to_str().unwrap();
        let status = check.main_with_args(["model", "draw", "--run", run, "--svg", path]);
        assert_eq!(status, ExitCode::SUCCESS);
        Self {
            run: found.counterexample.clone().unwrap(),
            svg: std::fs::read_to_string(path).unwrap(),
        }
    }

    fn last_state(&self) -> &[String] {
        &self.run.steps.last().unwrap().state
    }

    fn text(&self) -> String {
        self.run.narrated().join("\n")
    }

    /// Each arrow of this class: its message, and the heights of its start and its end.
    fn arrows(&self, class: &str) -> Vec<(String, i32, i32)> {
        let document = roxmltree::Document::parse(&self.svg).expect("well-formed SVG");
        let titles = document.descendants().filter(|n| n.has_tag_name("title"));
        let arrows = titles.filter_map(|title| {
            let line = title.next_sibling_element()?;
            let y = |name| line.attribute(name).unwrap().parse().unwrap();
            let message = title.text().unwrap_or_default().to_owned();
            (line.attribute("class") == Some(class)).then(|| (message, y("y1"), y("y2")))
        });
        arrows.collect()
    }

    fn messages(&self, class: &str) -> Vec<String> {
        let arrows = self.arrows(class).into_iter();
        arrows.map(|(message, ..)| message).collect()
    }
}

const DELIVERED: &str = "quorate-message";
const HELLO: Raw = Raw("hello");

#[test]
fn a_state_has_a_line_for_each_actor_and_each_link() {
    for network in NETWORKS {
        let check = ModelCheck::new(upload(network, true).max_crashes(1));
        let shown = Shown::of(check, |s| s.crashed[1] && s.actor_storages[1].is_some());
        let mut expected = vec![
            "client     no",
            "server     down; on disk: 7",
            "in flight  server → client Ack",
        ];
        if network == DUPLICATING {
            expected.insert(2, "in flight  client → server Write");
        }
        assert_eq!(shown.last_state(), expected);
        let delivery = &shown.run.steps[0];
        assert_eq!(delivery.action, "server receives Write from client");
        let events = [
            "server's state becomes 7",
            "server saves 7",
            "server sends Ack to client",
        ];
        assert_eq!(delivery.events, events);
        assert_eq!(shown.messages(DELIVERED), ["Write"]);
        shown
            .svg
            .assert_contains_all(&["Ack ⇢ client", ">crashes<"]);
    }
}

#[test]
fn a_counterexample_has_the_memory_of_a_crashed_actor_if_the_property_can_read_it() {
    let model = upload(ORDERED, false).max_crashes(1);
    let initial = Arc::clone(&model.init_states()[0].actor_states[1]);
    let own = Arc::clone(&initial);
    let invariant = Condition::always(move |_, it: &ActorModelState<Peer>| {
        !it.crashed[1] || it.actor_states[1] == own
    });
    let report = ModelCheck::new(model)
        .property(Property::holds("invariant", invariant))
        .every_change("step", move |_, new| *new != *initial)
        .check();
    let memory = "The property sees the state that server had before its crash: 7.";
    for name in ["invariant", "step"] {
        let reason = &property(&report, name).reason;
        assert_eq!(reason.last().map(String::as_str), Some(memory), "{name}");
    }
}

#[test]
fn draw_takes_a_run_with_the_property_and_the_step_of_a_pages_url() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let (run, path) = ("0/0?property=1&at=0", file.path().to_str().unwrap());
    let check = ModelCheck::new(upload(ORDERED, true));
    let status = check.main_with_args(["model", "draw", "--run", run, "--svg", path]);
    assert_eq!(status, ExitCode::SUCCESS);
}

#[test]
fn actors_with_the_same_name_are_numbered_and_given_names_take_precedence() {
    let check = ModelCheck::new(register(ORDERED, 1, true)).actor_names(["primary"]);
    let shown = Shown::of(check, |s| s.history.serialized_history().is_none());
    let parts = [
        "primary receives Put(2, 'A') from Client",
        "Server 1 sends GetOk(4, '-') to Client",
        "history    LinearizabilityTester(",
    ];
    shown.text().assert_contains_all(&parts);
    shown
        .svg
        .assert_contains_all(&[">primary<", ">Server 1<", ">Client<"]);
}

#[test]
fn a_random_choice_is_shown_with_its_key_and_its_sends() {
    let shown = Shown::of(ModelCheck::new(dice(ORDERED)), |s| {
        s.actor_states[1][1] == 2
    });
    assert_eq!(shown.run.steps[0].action, "actor 0 chooses 2 for die");
    assert_eq!(shown.messages(DELIVERED), ["2"]);
}

#[test]
fn a_drop_is_drawn_as_a_lost_message() {
    for network in NETWORKS {
        let model = greeting(network, &[(1, HELLO)]).lossy_network(LossyNetwork::Yes);
        let shown = Shown::of(ModelCheck::new(model), |s| {
            s.network.len() == 0 && *s.actor_states[1] == IDLE
        });
        let action = "the network loses hello from actor 0 to actor 1";
        assert_eq!(shown.run.steps[0].action, action);
        assert_eq!(shown.messages("quorate-drop"), ["hello"]);
        assert_eq!(shown.messages(DELIVERED), [""; 0]);
    }
}

#[test]
fn the_arrow_of_a_send_on_recovery_starts_at_the_recovery() {
    // The history counts deliveries. A second delivery needs a restart of the sender.
    for network_name in [ORDERED, UNORDERED] {
        let model = ActorModel::new((), 0)
            .actors([Greeter(vec![(1, HELLO)]), Greeter(vec![])])
            .init_network(network(network_name))
            .max_crashes(1)
            .record_msg_in(|_, count, _| Some(count + 1))
            .within_boundary(|_, s| s.history <= 2 && s.network.len() <= 1);
        let shown = Shown::of(ModelCheck::new(model), |s| s.history == 2);
        let recovery = "3. actor 0 recovers\n       actor 0 sends hello to actor 1";
        shown.text().assert_contains(recovery);
        let [(_, _, first_end), (_, second_start, _)] = shown.arrows(DELIVERED)[..] else {
            panic!("there are two arrows: {}", shown.svg);
        };
        assert!(first_end < second_start);
    }
}

#[test]
fn each_copy_of_a_message_is_listed_and_has_its_own_arrow() {
    for network in [ORDERED, UNORDERED] {
        let check = ModelCheck::new(greeting(network, &[(1, HELLO); 3]));
        let shown = Shown::of(check, |s| s.network.len() == 1);
        let copies = "in flight  actor 0 → actor 1 hello; hello; hello";
        assert_eq!(shown.run.initial[3], copies);
        assert_eq!(shown.messages(DELIVERED), ["hello", "hello"]);
        assert_eq!(shown.svg.matches("hello ⇢ actor 1<").count(), 1);
    }
}

#[test]
fn messages_from_and_to_ids_that_are_not_actors_are_shown_without_arrows() {
    let request = addressed(7, 1, Raw("request"));
    let model = greeting(UNORDERED, &[(9, HELLO)])
        .init_network(Network::new_unordered_nonduplicating([request]))
        .lossy_network(LossyNetwork::Yes);
    let shown = Shown::of(ModelCheck::new(model), |s| {
        s.network.len() == 0 && *s.actor_states[1] != IDLE
    });
    let parts = [
        "actor 1 receives request from actor 7",
        "the network loses hello from actor 0 to actor 9",
    ];
    shown.text().assert_contains_all(&parts);
    shown
        .svg
        .assert_contains_all(&[">request<", "hello ⇢ actor 9"]);
    assert_eq!(shown.messages(DELIVERED), [""; 0]);
}

#[test]
fn custom_debug_output_stays_with_its_actor_and_its_message() {
    for (raw, text) in [
        ("a, b,", "a, b,"),
        (")]} ({[", ")]} ({["),
        ("\"open: 'x", "\"open: 'x"),
        ("<script>&amp;</script>", "<script>&amp;</script>"),
        ("term: 1,\nvote: 2,\nlog", "term: 1, vote: 2, log"),
        ("first,\n    second\n", "first, second"),
        ("\nfirst\r\nsecond", "first second"),
        ("  7", "7"),
        ("      7", "7"),
        ("bell\u{7}", "bell\u{fffd}"),
    ] {
        for network in NETWORKS {
            let model = greeting(network, &[(1, Raw(raw)), (2, Raw(raw))]);
            let shown = Shown::of(ModelCheck::new(model), |s| *s.actor_states[1] != IDLE);
            let mut expected = vec![
                "actor 0    idle".to_owned(),
                format!("actor 1    {text}; on disk: {text}"),
                "actor 2    idle".to_owned(),
                format!("in flight  actor 0 → actor 2 {text}"),
            ];
            if network == DUPLICATING {
                expected.insert(3, format!("in flight  actor 0 → actor 1 {text}"));
            }
            assert_eq!(shown.last_state(), expected, "{raw:?} on {network}");
            assert_eq!(shown.messages(DELIVERED), [text], "{raw:?} on {network}");
            assert!(!shown.svg.contains("<script"));
        }
    }
}

/// Imitates the fields of an `ActorModelState`, but only in the alternate format.
#[derive(Clone, Hash, PartialEq)]
struct Impostor;

impl Debug for Impostor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match f.alternate() {
            true => f.write_str("history,\nnetwork: none,\ncrashed: no"),
            false => f.write_str("short"),
        }
    }
}

#[test]
fn a_history_cannot_be_mistaken_for_the_network() {
    let model = ActorModel::new((), Impostor).actors([Greeter(vec![(1, HELLO)]), Greeter(vec![])]);
    let shown = Shown::of(ModelCheck::new(model), |s| *s.actor_states[1] != IDLE);
    let parts = [
        "actor 0 → actor 1 hello",
        "history; network: none; crashed: no",
    ];
    shown.text().assert_contains_all(&parts);
}

#[test]
fn a_panic_of_an_actor_is_reported_with_the_run_to_it() {
    let model = greeting(ORDERED, &[(1, HELLO), (1, POISON)]);
    let check = ModelCheck::new(model.property(Eventually, "goal", |_, _| false));
    let parts = [
        "The model panicked: poisoned by a message",
        "1. actor 1 receives hello from actor 0\n",
        "2. actor 1 receives poison from actor 0: the model panics",
    ];
    panic_of(|| check.assert_properties()).assert_contains_all(&parts);
}

#[test]
fn a_panic_at_the_start_of_an_actor_is_reported() {
    let model = greeting(ORDERED, &[(0, POISON)]).property(Eventually, "goal", |_, _| false);
    let report = ModelCheck::new(model).check();
    assert_eq!(report.outcome(), Outcome::NotAsExpected);
    report
        .panic
        .unwrap()
        .message
        .assert_contains("poisoned at once");
}

#[test]
fn a_run_that_stutters_shows_its_last_state_once_and_gets_no_advice_on_fairness() {
    let model = greeting(ORDERED, &[(1, HELLO)]).property(Eventually, "goal", |_, _| false);
    let message = panic_of(|| ModelCheck::new(model).assert_properties());
    message.assert_contains_all(&["stutters forever", "The goal is never reached."]);
    assert_eq!(message.matches("on disk: hello").count(), 1, "{message}");
    assert!(!message.contains("`ModelCheck::"), "{message}");
}

#[test]
fn the_names_of_lanes_stay_inside_a_narrow_diagram() {
    for (lanes, length) in itertools::iproduct!(1..=12, [1, 13, 60]) {
        let sequence = Sequence {
            lanes: vec!["#".repeat(length); lanes],
            beats: vec![Beat {
                turning_point: Some(TurningPoint::Stabilisation),
                ..Beat::default()
            }],
            flights: Vec::new(),
            outages: Vec::new(),
            spans: Vec::new(),
        };
        let svg = sequence.draw(320, Colours::Light);
        let svg = roxmltree::Document::parse(&svg).unwrap();
        let number = |of: roxmltree::Node, key| of.attribute(key).unwrap().parse::<f64>().unwrap();
        let (width, mut shown) = (number(svg.root_element(), "width"), 0);
        for node in svg.descendants().filter(|it| it.has_tag_name("text")) {
            let text = node.text().unwrap();
            let extent = 6.7 * text.len() as f64;
            if node.attribute("class") != Some("quorate-name") {
                continue;
            }
            let left = number(node, "x") - extent / 2.0;
            assert!(0.0 <= left && left + extent <= width, "{lanes}: {text}");
            shown += text.matches('#').count();
        }
        assert_eq!(shown, lanes * length);
    }
}

#[test]
fn a_panic_is_reported_with_its_place() {
    let model = greeting(ORDERED, &[(1, POISON)]);
    let check = ModelCheck::new(model.property(Eventually, "goal", |_, _| false));
    let parts = ["poisoned by a message (at ", "checker/actors.rs:"];
    panic_of(|| check.assert_properties()).assert_contains_all(&parts);
}

#[test]
fn a_run_that_violates_two_properties_is_printed_once() {
    let mut model = greeting(ORDERED, &[(1, HELLO)]);
    for name in ["first", "second"] {
        let always = stateright::Expectation::Always;
        model = model.property(always, name, |_, state| *state.actor_states[1] == IDLE);
    }
    let text = panic_of(|| ModelCheck::new(model).assert_properties());
    assert_eq!(text.matches("actor 1 receives hello").count(), 1, "{text}");
    text.assert_contains("second: violated\n  The run is the same as for “first” above.");
}
