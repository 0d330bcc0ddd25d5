//! Promises and step properties judge the steps that change no state.

use quorate::protocol::{Effects, Input, ProcessId, Protocol, TimerKind};
use quorate_checker::check::AnyModel;
use quorate_checker::explorer::RunNumbers;
use quorate_checker::report::PropertyReport;
use quorate_checker::{Claimed, Condition, Property, Search, Settings, Walks, validate};
use quorate_system::entry::{in_actor_system, in_system};
use quorate_system::promises::promise;
use quorate_system::{Action, Application, Environment, FullLinks, NetworkKind, System};
use serde::{Deserialize, Serialize};

const ANSWERED: &str = "every Prepare is answered";
const PROPOSER: ProcessId = ProcessId(0);

#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Message {
    Prepare,
    Promise,
}

/// A proposer counts its requests, and sends Prepare for each of the first two.
#[derive(Clone, Copy)]
pub struct PhaseOne {
    pub answers: bool,
}

impl Protocol for PhaseOne {
    type State = u8;
    type Message = Message;
    type Timer = ();
    type Durable = ();
    type Request = ();
    type Output = ();

    fn processes(&self) -> usize {
        2
    }

    fn name(&self, process: ProcessId) -> String {
        ["proposer", "acceptor"][process.index()].into()
    }

    fn initial(&self, _: ProcessId) -> u8 {
        0
    }

    fn step(&self, _: ProcessId, sent: &mut u8, input: Input<Self>, out: &mut dyn Effects<Self>) {
        match input {
            Input::Submit(()) if *sent < 2 => {
                *sent += 1;
                out.send(ProcessId(1), Message::Prepare);
            }
            Input::Receive { from, message } if message == Message::Prepare && self.answers => {
                out.send(from, Message::Promise);
            }
            _ => {}
        }
    }

    fn timers(&self, _: &u8) -> Vec<()> {
        Vec::new()
    }

    fn timer_kind(&self, _: &u8, (): &()) -> TimerKind {
        TimerKind::Plain
    }

    fn durable(&self, _: &u8) {}
}

pub struct Insistent;

impl Application<PhaseOne> for Insistent {
    type View = ();

    fn initial(&self) {}

    fn requests(&self, (): &(), requests: &mut Vec<(ProcessId, ())>) {
        requests.push((PROPOSER, ()));
    }

    fn submitted(&self, (): &(), _: ProcessId, (): &()) -> Option<()> {
        None
    }

    fn told(&self, (): &(), _: ProcessId, (): &()) -> Option<()> {
        None
    }
}

pub type Model = System<PhaseOne, Insistent>;

pub fn claimed(answers: bool, properties: Vec<Property<Model>>) -> Claimed<Model> {
    Claimed {
        model: System::new(PhaseOne { answers }, Insistent, Environment::default()),
        properties,
        fairness: Vec::new(),
    }
}

fn promised(answers: bool) -> Claimed<Model> {
    let mut checked = claimed(answers, Vec::new());
    promise(&mut checked, ANSWERED, |step| {
        !matches!(step.received(), Some((_, Message::Prepare))) || step.sent().count() == 1
    });
    checked
}

fn as_step_property(answers: bool) -> Claimed<Model> {
    let is_answered = Condition::every_step(|_: &Model, _, action, next| {
        let mut in_flight = next.network.in_flight();
        !matches!(action, Action::Deliver(it) if it.message == Message::Prepare)
            || in_flight.any(|it| it.message == Message::Promise)
    });
    claimed(answers, vec![Property::holds(ANSWERED, is_answered)])
}

fn verdict(model: &dyn AnyModel, settings: &Settings<'_>) -> (PropertyReport, Option<usize>) {
    let named = ("phase one", "default".into(), serde_json::Value::Null);
    let report = model.check_instance(named, settings);
    (report.properties[0].clone(), report.tuples)
}

fn with(search: Search) -> Settings<'static> {
    Settings {
        search,
        ..Settings::default()
    }
}

#[track_caller]
fn assert_ignores_prepare(verdict: &PropertyReport) {
    assert_eq!((verdict.name, verdict.holds), (ANSWERED, Some(false)));
    let steps = &verdict.counterexample.as_ref().unwrap().steps;
    assert_eq!(steps.len(), 2);
    assert_eq!(steps[1].action, "acceptor receives Prepare from proposer");
    assert_eq!(steps[1].state, steps[0].state);
}

#[test]
fn every_search_finds_that_an_ignored_prepare_breaks_a_promise() {
    for search in [Search::Full, Search::Subsumption, Search::Merging] {
        let (broken, tuples) = verdict(&*in_system(|| promised(false)), &with(search));
        assert_ignores_prepare(&broken);
        assert_eq!(tuples.is_some(), search != Search::Full);
        let (kept, _) = verdict(&*in_system(|| promised(true)), &with(search));
        assert_eq!(kept.holds, Some(true));
    }
}

#[test]
fn an_ignored_prepare_violates_a_step_property_with_and_without_the_cache() {
    for caches in [true, false] {
        let mut settings = with(Search::Automatic);
        settings.caches_properties = caches;
        assert_ignores_prepare(&verdict(&*in_system(|| as_step_property(false)), &settings).0);
        let (kept, _) = verdict(&*in_system(|| as_step_property(true)), &settings);
        assert_eq!(kept.holds, Some(true));
    }
}

#[test]
fn random_walks_and_the_actor_model_find_an_ignored_prepare() {
    let walks = Settings {
        walks: Some(Walks { count: 3, steps: 9 }),
        ..Settings::default()
    };
    for build in [promised, as_step_property] {
        assert_ignores_prepare(&verdict(&*in_system(move || build(false)), &walks).0);
        let actors = in_actor_system(move || build(false));
        assert_ignores_prepare(&verdict(&*actors, &with(Search::Full)).0);
    }
}

#[test]
fn the_explorer_opens_a_run_that_ends_with_a_step_that_changes_nothing() {
    let model = in_system(|| promised(false));
    let address = verdict(&*model, &with(Search::Full)).0.address.unwrap();
    let numbers: RunNumbers = address.split_once("#/steps/").unwrap().1.parse().unwrap();
    let run = model.exhibit(None).run(&numbers).unwrap();
    assert_eq!(run.states[2].claims[0].words, "false for the last step");
}

#[test]
fn a_step_that_changes_nothing_is_an_example_and_its_run_is_valid() {
    let is_ignored = Condition::some_step(|_: &Model, from, _, to| from == to);
    let checked = claimed(false, vec![Property::holds("ignored", is_ignored)]);
    let (model, properties) = (&checked.model, &checked.properties);
    let found = quorate_system::explore(model, properties, &[], &Settings::default());
    let run = found.verdicts[0].witness.as_ref().unwrap();
    assert_eq!(validate(model, &properties[0], &[], run), Ok(()));
    assert_eq!((run.steps.len(), found.progress.unique), (2, 3));
}

#[test]
fn an_action_that_a_full_link_holds_up_is_not_judged() {
    let model = in_system(|| {
        let environment = Environment {
            network: NetworkKind::Fifo,
            link_max: 1,
            full_links: FullLinks::HoldUp,
            ..Environment::default()
        };
        // The second request would not fit the link until the first Prepare is delivered.
        let sends = Condition::every_step(|_: &Model, from, _, to| {
            from != to || from.processes[0].state() == Some(&2)
        });
        Claimed {
            model: System::new(PhaseOne { answers: false }, Insistent, environment),
            ..claimed(false, vec![Property::holds("sends", sends)])
        }
    });
    assert_eq!(verdict(&*model, &with(Search::Full)).0.holds, Some(true));
    let walks = Settings {
        walks: Some(Walks { count: 9, steps: 9 }),
        ..Settings::default()
    };
    assert_eq!(verdict(&*model, &walks).0.holds, None);
}
