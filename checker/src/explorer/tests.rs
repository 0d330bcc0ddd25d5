use std::borrow::Cow;
use std::cell::Cell;
use std::net::{SocketAddr, TcpListener};

use stateright::actor::{Actor, ActorModel, Id, Out, model_timeout};
use stateright::{Expectation, Model};

use super::site::host_and_port;
use super::*;
use crate::families::check::{AnyModel, any_model};
use crate::properties::{Claimed, Condition, Fairness, Property, Run};
use crate::reports::model_view::{Found, Watched};
use crate::search::Settings;
use crate::search::as_stateright::AsStateright;
use crate::search::model_stepper::explore;

struct Counter;

impl Model for Counter {
    type State = u8;
    type Action = (&'static str, u8);

    fn init_states(&self) -> Vec<u8> {
        vec![7, 0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<Self::Action>) {
        actions.extend([("stay", 0), ("add", 1), ("stay", 1), ("add", 2)]);
    }

    fn next_state(&self, state: &u8, (what, number): Self::Action) -> Option<u8> {
        (what == "add" && state + number <= 3).then_some(state + number)
    }
}

fn claims() -> [Property<Counter>; 3] {
    [
        Property::holds("small", Condition::always(|_, state| *state < 9)),
        Property::holds(
            "grows",
            Condition::every_step(|_, before, _, after| before <= after),
        ),
        Property::holds("three", Condition::sometimes(|_, state| *state == 3)),
    ]
}

#[test]
fn stateright_gets_the_claims_about_states() {
    let explorable = AsStateright::new(Counter, &claims());
    let [small, three, _] = &explorable.properties()[..] else {
        panic!("two of the claims are about states");
    };
    assert_eq!(
        (small.name, &small.expectation),
        ("small", &Expectation::Always)
    );
    assert_eq!(
        (three.name, &three.expectation),
        ("three", &Expectation::Sometimes)
    );
    for state in 0..10 {
        assert_eq!((small.condition)(&explorable, &state), state < 9);
        assert_eq!((three.condition)(&explorable, &state), state == 3);
    }
}

#[test]
fn a_search_to_the_end_has_a_claim_more_that_nothing_decides() {
    let searched = AsStateright::new(Counter, &claims());
    let properties = searched.properties();
    let last = properties.last().expect("a claim");
    assert_eq!(
        (properties.len(), &last.expectation),
        (3, &Expectation::Always)
    );
    assert!((0..10).all(|state| (last.condition)(&searched, &state)));
    let mut actions = Vec::new();
    searched.actions(&2, &mut actions);
    assert_eq!(actions.len(), 4, "a search is given every action");
}

#[test]
fn the_address_of_a_run_leads_to_its_end() {
    let three = Property::holds(
        "three",
        Condition::sometimes(|_: &Counter, state: &u8| *state == 3),
    );
    let exploration = explore(&Counter, &[three], &[], &Settings::default());
    let run = exploration.verdicts[0]
        .witness
        .as_ref()
        .expect("a run to 3");
    let address = address_of_run("localhost:3000", &Counter, run);
    let path = address
        .strip_prefix("http://localhost:3000/#/steps/")
        .expect("an address");
    let mut indices = path
        .split('/')
        .map(|index| index.parse::<usize>().expect("an index"));
    let mut state = Counter.init_states()[indices.next().expect("an initial state")];
    for index in indices {
        state = Counter.next_steps(&state)[index].1;
    }
    assert_eq!(state, 3);
}

#[test]
fn stateright_encodes_a_path_as_the_address_of_a_run_does() {
    /// A `Counter` that lists only the actions which lead to another state, as the Explorer does.
    struct Enabled;

    impl Model for Enabled {
        type State = u8;
        type Action = (&'static str, u8);

        fn init_states(&self) -> Vec<u8> {
            Counter.init_states()
        }

        fn actions(&self, state: &u8, actions: &mut Vec<Self::Action>) {
            actions.extend(Counter.next_steps(state).into_iter().map(|step| step.0));
        }

        fn next_state(&self, state: &u8, action: Self::Action) -> Option<u8> {
            Counter.next_state(state, action)
        }
    }

    let explorable = Enabled;
    let actions = [("add", 2), ("add", 1)];
    let path = stateright::Path::from_actions(&explorable, 0, &actions).expect("a path");
    let steps = vec![(actions[0], 2), (actions[1], 3)];
    let run = Run {
        initial: 0,
        steps,
        cycle: None,
    };
    let address = address_of_run("localhost:3000", &Counter, &run);
    let expected = format!("http://localhost:3000/#/steps/{}", path.encode(&explorable));
    assert_eq!(address, expected);
}

#[test]
fn the_graph_follows_a_step_that_changes_nothing() {
    let claimed = Claimed {
        model: Counter,
        properties: claims().into(),
        fairness: Vec::new(),
    };
    let exhibit = ModelView::new(claimed, crate::reports::shown::AsTree);
    let numbers = "1/0/1000000".parse().unwrap();
    let run = trail::Trail::default()
        .follow(&exhibit, &numbers, 0)
        .unwrap();
    assert!(run.steps.len() == 2 && run.steps[0].1 == run.steps[1].1);
}

#[test]
fn a_port_in_use_is_an_error_that_names_it_and_port_0_is_a_free_one() {
    let taken = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = taken.local_addr().expect("its address").to_string();
    let error = Site::claim(&address).expect_err("it is in use");
    assert!(matches!(&error, ServeError::InUse(named) if *named == address));
    assert!(error.to_string().contains("0 for any free port"));
    let free = Site::claim("127.0.0.1:0").expect("a free port");
    assert!(!free.host_and_port().ends_with(":0"));
}

#[test]
fn what_is_no_address_is_an_error_that_shows_one() {
    for address in ["", "3000", "localhost", "localhost:port", "localhost:70000"] {
        let error = Site::claim(address).expect_err("it is no address");
        assert!(
            matches!(error, ServeError::Address(..)),
            "{address}: {error:?}"
        );
        assert!(error.to_string().contains("such as localhost:3000"));
    }
}

#[test]
fn another_machines_address_is_an_error_that_asks_for_one_of_this_machine() {
    // TEST-NET-1 (RFC 5737) is not assigned to any host.
    let error = Site::claim("192.0.2.1:3000").expect_err("it is not ours");
    assert!(matches!(error, ServeError::Other(..)), "{error:?}");
    assert!(error.to_string().contains("of this machine"));
}

#[test]
fn everywhere_is_shown_as_an_address_that_a_browser_can_open() {
    let all = SocketAddr::from(([0, 0, 0, 0], 3000));
    assert_eq!(host_and_port(all), "127.0.0.1:3000");
    let all = "[::]:3000".parse().expect("an address");
    assert_eq!(host_and_port(all), "[::1]:3000");
}

/// Sets a timer, and is done when it fires.
struct Sleeper;

impl Actor for Sleeper {
    type Msg = ();
    type State = bool;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, o: &mut Out<Self>) -> bool {
        o.set_timer((), model_timeout());
        false
    }

    fn on_timeout(&self, _: Id, is_done: &mut Cow<'_, bool>, (): &(), _: &mut Out<Self>) {
        *is_done.to_mut() = true;
    }
}

#[test]
fn an_actor_model_can_be_explored_too() {
    let build = || Claimed {
        model: ActorModel::<Sleeper, (), ()>::new((), ()).actor(Sleeper),
        properties: Vec::new(),
        fairness: Vec::new(),
    };
    let exhibit = any_model(build).exhibit(None);
    let sleeps = exhibit.run(&RunNumbers::default()).expect("it begins");
    let [next] = &sleeps.states[0].next[..] else {
        panic!("one thing may happen");
    };
    assert_eq!(
        (next.action.words.as_str(), next.number),
        ("Timeout(Id(0), ())", Some(0))
    );
    let wakes = exhibit.run(&"0/0".parse().expect("a run"));
    assert_eq!(wakes.expect("there is a step").states.len(), 2);
}

/// A cycle of four states, with an exit from the first state.
struct Square;

impl Model for Square {
    type State = u8;
    type Action = &'static str;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<Self::Action>) {
        actions.extend(["stay", "on", "out"]);
    }

    fn next_state(&self, corner: &u8, action: Self::Action) -> Option<u8> {
        match (action, corner) {
            ("on", 0..4) => Some((corner + 1) % 4),
            ("out", 0) => Some(4),
            _ => None,
        }
    }
}

fn square() -> Claimed<Square> {
    Claimed {
        model: Square,
        properties: vec![
            Property::holds("below 3", Condition::always(|_, corner| *corner != 3)),
            Property::holds("is 2", Condition::sometimes(|_, corner| *corner == 2)),
            Property::holds(
                "grows",
                Condition::every_step(|_, one, _, other| one < other),
            ),
            Property::holds("is out", Condition::eventually(|_, corner| *corner == 4)),
            Property::holds(
                "1 leads to 3",
                Condition::leads_to(1, |_, corner, _| *corner == 1, |_, corner, _| *corner == 3),
            ),
        ],
        fairness: vec![Fairness::weak("going on", |_, action| {
            (*action == "on").then_some(0)
        })],
    }
}

#[test]
fn each_claim_says_how_it_stands_at_each_state_of_a_run() {
    use Standing::{Elsewhere, Example, Holds, Idle, Met, Pending, Violated};
    let exhibit = any_model(square).exhibit(None);
    let standings = |run: &str| {
        let run = exhibit.run(&run.parse().expect("numbers"));
        let states = run.expect("a run").states;
        let claims = states
            .iter()
            .map(|state| state.claims.iter().map(|here| here.standing));
        claims.map(Iterator::collect).collect::<Vec<Vec<_>>>()
    };
    let round = [
        [Holds, Elsewhere, Holds, Pending, Idle],
        [Holds, Elsewhere, Holds, Pending, Pending],
        [Holds, Example, Holds, Pending, Pending],
        [Violated, Elsewhere, Holds, Pending, Met],
        [Holds, Elsewhere, Violated, Pending, Met],
    ];
    assert_eq!(standings("0/0/0/0/0"), round);
    // `?cycle=0` repeats the run forever. The fourth property then never reaches its goal, so it
    // changes from `Pending` to `Violated`.
    let forever = round.map(|[one, two, three, _, five]| [one, two, three, Violated, five]);
    assert_eq!(standings("0/0/0/0/0?cycle=0"), forever);
    assert_eq!(standings("0/1").pop().expect("a state")[3], Met);
}

#[test]
fn a_run_that_the_model_does_not_have_is_refused_with_the_reason() {
    let exhibit = any_model(square).exhibit(None);
    let refused = |run: &str| {
        let run = run
            .parse()
            .and_then(|numbers| exhibit.run(&numbers).map(|_| ()));
        run.expect_err("there is no such run").to_string()
    };
    for (run, reason) in [
        ("", "expected numbers such as 0/3/1"),
        ("0/-1", "expected numbers"),
        ("0/0?cycle=x", "expected numbers"),
        ("1", "the model has 1"),
        ("0/0/1", "step 2 has no action 1"),
        ("0/0?cycle=0", "no such cycle"),
        ("0/0?cycle=9", "no such cycle"),
    ] {
        let told = refused(run);
        assert!(told.contains(reason), "{run}: {told}");
    }
}

#[test]
fn fairness_that_a_cycle_keeps_is_told_from_fairness_that_it_breaks() {
    let kept = |run: &str| {
        let exhibit = any_model(square).exhibit(None);
        let run = exhibit.run(&run.parse().expect("numbers")).expect("a run");
        run.fairness
            .iter()
            .map(|kept| kept.kept)
            .collect::<Vec<_>>()
    };
    assert_eq!(kept("0/0/0/0/0?cycle=0"), [true]);
    // This run is unfair, because it stutters forever while a fair action is enabled.
    assert_eq!(kept("0/0?cycle=1"), [false]);
    assert_eq!(kept("0/0"), [true; 0]);
}

#[test]
fn an_action_that_panics_is_told_and_the_others_can_be_taken() {
    struct Brittle;

    impl Model for Brittle {
        type State = u8;
        type Action = u8;

        fn init_states(&self) -> Vec<u8> {
            vec![0]
        }

        fn actions(&self, _: &u8, actions: &mut Vec<u8>) {
            actions.extend([0, 1]);
        }

        fn next_state(&self, state: &u8, action: u8) -> Option<u8> {
            assert_ne!(action, 0, "a bug");
            Some(state + action)
        }
    }

    let build = || Claimed {
        model: Brittle,
        properties: Vec::new(),
        fairness: Vec::new(),
    };
    let run = any_model(build)
        .exhibit(None)
        .run(&"0/0".parse().expect("numbers"));
    let run = run.expect("the second action can be taken");
    let next = &run.states[1].next;
    assert!(next[0].panic.as_ref().expect("it panics").contains("a bug"));
    assert_eq!((next[0].number, next[1].number), (None, Some(0)));
}

/// Serves the `Square` model, and returns its URL.
fn serve_square() -> String {
    let site = Site::claim("127.0.0.1:0").expect("a free port");
    let url = site.url();
    let opened = Opened {
        about: About::default(),
        exhibit: any_model(square).exhibit(None),
    };
    std::thread::spawn(move || site.serve(opened, &[]));
    url
}

fn ask(request: ureq::RequestBuilder<ureq::typestate::WithoutBody>) -> (u16, serde_json::Value) {
    let request = request.config().http_status_as_error(false).build();
    let mut answer = request.call().expect("it answers");
    let body = answer.body_mut().read_to_string().expect("text");
    let body = serde_json::from_str(&body).unwrap_or(serde_json::Value::String(body));
    (answer.status().as_u16(), body)
}

#[test]
fn the_api_tells_runs_searches_beside_and_passes_stateright_on() {
    let url = serve_square();
    let get = |path: &str| ask(ureq::get(format!("{url}{path}")));
    let post = |path: &str| {
        ureq::post(format!("{url}{path}"))
            .send_empty()
            .expect("it answers")
    };
    assert_eq!(get("api/run/0/0").1["states"][1]["action"]["words"], "on");
    assert_eq!(get("api/run/0/7").0, 404);
    assert_eq!(
        get("api/diagram/0").1["error"],
        "this model has no sequence diagram"
    );
    assert_eq!(get("nowhere").0, 404);
    // The model has no catalogue `Entry` to supply titles, so `title` falls back to `name`.
    assert_eq!(
        get("api/subject").1["claims"][0],
        serde_json::json!({
            "name": "below 3",
            "title": "below 3",
            "kind": "always",
            "expected": true,
        })
    );
    let assumption = &get("api/run/0/0/0/0/0?cycle=0").1["fairness"][0];
    assert_eq!(assumption["name"], "going on");
    assert_eq!(assumption["title"], "going on");
    assert_eq!(assumption["kept"], true);
    assert_eq!(get("api/run/0/0").1.get("fairness"), None);
    assert_eq!(get("api/search").1["running"], false);
    post("api/search?claim=0");
    let found = loop {
        let search = get("api/search").1;
        if search["running"] == false {
            break search;
        }
        std::thread::yield_now();
    };
    assert_eq!(found["verdicts"][0]["run"], "0/0/0/0");
    assert_eq!(found["verdicts"][0]["holds"], false);
    // Stateright's page is served under `stateright/`, but it requests the absolute path
    // `/.status`. The server must therefore answer at the root too.
    for path in ["stateright/.status", ".status"] {
        assert_eq!(get(path).1["done"], false, "{path}");
    }
    assert_eq!(get("api/plain/0/0").1["state"], "1");
    let page = get("stateright/").1;
    assert!(page.as_str().expect("text").contains("Stateright Explorer"));
}

#[test]
fn a_search_that_has_met_a_panic_publishes_no_early_tick() {
    struct Fragile;

    impl Actor for Fragile {
        type Msg = ();
        type State = ();
        type Timer = ();
        type Random = ();
        type Storage = ();

        fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) {
            out.set_timer((), model_timeout());
        }

        fn on_timeout(&self, _: Id, _: &mut Cow<'_, ()>, (): &(), _: &mut Out<Self>) {
            panic!("a timeout");
        }
    }

    let check = crate::actors(ActorModel::new((), ()).actor(Fragile)).always("any", |_, ()| true);
    let has_tick = Cell::new(false);
    let note = |found: Found| has_tick.update(|it| it || found.verdicts[0].is_some());
    let found = check.exhibit(None).typed.search(Watched {
        settings: &Settings::default(),
        early: Some(&note),
        worst_case: &|_, _| (),
    });
    assert!(found.stopped.as_ref().unwrap().contains("a timeout"));
    note(found);
    assert!(!has_tick.get());
}
