use std::cell::RefCell;
use std::marker::PhantomData;

use clap::Args;
use serde::Serialize;
use serde_json::Value;
use stateright::Model;

use super::*;
use crate::families::check::{AnyModel, any_model};
use crate::families::entry::Entry;
use crate::families::family::Family;
use crate::families::instances::{DEFAULT, Instance};
use crate::families::request::Request;
use crate::properties::{Claimed, Condition, Property};
use crate::reports::model_view::ModelView;
use crate::reports::report::Report;
use crate::reports::summaries::MutantSummary;
use crate::search::{FingerprintBits, Settings};

thread_local! {
    /// For each search that this thread has started, whether its fingerprints have 128 bits.
    static RECEIVED: RefCell<Vec<bool>> = const { RefCell::new(Vec::new()) };
}

/// A one-state model. It records the settings of each search in `RECEIVED`.
struct Recorder;

impl Model for Recorder {
    type State = ();
    type Action = ();

    fn init_states(&self) -> Vec<()> {
        vec![()]
    }

    fn actions(&self, (): &(), _: &mut Vec<()>) {}

    fn next_state(&self, (): &(), (): ()) -> Option<()> {
        None
    }
}

fn plain() -> Box<dyn AnyModel> {
    any_model(|| Claimed {
        model: Recorder,
        properties: vec![Property::holds("true", Condition::always(|_, _| true))],
        fairness: Vec::new(),
    })
}

impl AnyModel for Recorder {
    fn run(&self, request: &Request<'_>) -> Report {
        RECEIVED.with_borrow_mut(|received| {
            received.push(request.settings.fingerprint_bits == FingerprintBits::Bits128)
        });
        plain().run(request)
    }

    fn exhibit(&self, mutant: Option<&MutantSummary>) -> ModelView {
        plain().exhibit(mutant)
    }
}

#[derive(Args, Clone, Default, Serialize)]
struct NoParameters {}

impl Family for Recorder {
    type Parameters = NoParameters;
    const NAME: &'static str = "recorder";
    const SUMMARY: &'static str = "records its settings";

    fn instances() -> Vec<Instance<NoParameters>> {
        vec![Instance::new(DEFAULT, "one state", NoParameters {})]
    }

    fn model(_: &NoParameters) -> Box<dyn AnyModel> {
        Box::new(Recorder)
    }

    fn mutants() -> Vec<MutantSummary> {
        vec![MutantSummary {
            model: Self::NAME,
            mutant: "same",
            summary: "the model itself",
            breaks: "true",
            instance: DEFAULT,
        }]
    }

    fn mutant(_: &NoParameters, _: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(Box::new(Recorder))
    }
}

/// Runs a command, and returns for each of its searches whether the fingerprints have 128 bits.
fn run(words: &str) -> Option<Vec<bool>> {
    let line = CommandLine {
        name: "test",
        about: "A test",
        version: "0",
        models: &[&Recorder],
        commands: &[],
    };
    let words = ["test"].into_iter().chain(words.split_whitespace());
    line.outcome(words.map(Into::into).collect()).ok()?;
    Some(RECEIVED.take())
}

#[test]
fn every_command_that_searches_passes_the_size_of_fingerprints_to_the_model() {
    for command in [
        "",
        "check recorder --instance default",
        "mutants",
        "simulate recorder --seeds 1",
        "simulate recorder --seeds 1 --mutant same",
    ] {
        assert_eq!(run(command).expect(command), [false], "{command}");
        let wider = format!("{command} --fingerprint 128");
        assert_eq!(run(&wider).expect(command), [true], "{wider}");
    }
}

#[test]
fn a_command_that_does_not_search_refuses_a_size_of_fingerprints() {
    for command in ["list --fingerprint 128", "--fingerprint 128 list"] {
        assert_eq!(run(command), None, "{command}");
    }
}

/// A model with two instances. Each counts to 100, which violates the invariant `count < 3`.
struct Counter<P>(PhantomData<fn() -> P>);

thread_local! {
    static BUILT: RefCell<Vec<Value>> = const { RefCell::new(Vec::new()) };
}

struct Count;

impl Model for Count {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u8, (): ()) -> Option<u8> {
        (*count < 100).then_some(count + 1)
    }
}

fn counter(expected: bool) -> Box<dyn AnyModel> {
    any_model(move || Claimed {
        model: Count,
        properties: vec![
            Property::holds("starts", Condition::sometimes(|_, count| *count == 1)),
            Property {
                expected,
                ..Property::holds("small", Condition::always(|_, count| *count < 3))
            },
        ],
        fairness: Vec::new(),
    })
}

impl<P: Args + Clone + Default + Serialize> Family for Counter<P> {
    type Parameters = P;
    const NAME: &'static str = "counter";
    const SUMMARY: &'static str = "counts too far";

    fn instances() -> Vec<Instance<P>> {
        let names = [DEFAULT, "second"];
        names
            .map(|name| Instance::new(name, "", P::default()))
            .into()
    }

    fn model(parameters: &P) -> Box<dyn AnyModel> {
        BUILT.with_borrow_mut(|built| built.push(crate::families::instances::json(parameters)));
        counter(true)
    }
}

/// Runs a command that must fail, and returns the parameters of each instance that it checked.
fn checked(models: &'static [&'static dyn Entry], words: &str) -> Vec<Value> {
    let line = CommandLine {
        name: "test",
        about: "A test",
        version: "0",
        models,
        commands: &[],
    };
    // Use one thread. Otherwise worker threads would build the instances, and the thread-local
    // `BUILT` would miss them.
    let words = words.split(' ').chain(["--threads", "1"]);
    let outcome = line.outcome(words.map(Into::into).collect());
    assert_eq!(outcome.ok(), Some(Outcome::NotAsExpected));
    BUILT.take()
}

#[test]
fn fail_fast_skips_the_instances_after_an_unexpected_verdict() {
    const MODELS: &[&dyn Entry] = &[&Counter::<NoParameters>(PhantomData)];
    assert_eq!(checked(MODELS, "test").len(), 2);
    assert_eq!(checked(MODELS, "test --fail-fast").len(), 1);
    assert_eq!(checked(MODELS, "test check counter --fail-fast").len(), 1);
}

/// A model whose state is `(lane, count)`. A run starts in one of 1,000 lanes and increments
/// `count` up to `limit`. The invariant is `count <= safe`.
#[derive(Args, Clone, Copy, Default, Serialize)]
struct Lanes {
    #[arg(long)]
    limit: u32,
    #[arg(long)]
    safe: u32,
}

impl Model for Lanes {
    type State = (u16, u32);
    type Action = ();

    fn init_states(&self) -> Vec<(u16, u32)> {
        (0..1000).map(|lane| (lane, 0)).collect()
    }

    fn actions(&self, (_, count): &(u16, u32), actions: &mut Vec<()>) {
        actions.extend((*count < self.limit).then_some(()));
    }

    fn next_state(&self, (lane, count): &(u16, u32), (): ()) -> Option<(u16, u32)> {
        Some((*lane, count + 1))
    }
}

impl Family for Lanes {
    type Parameters = Self;
    const NAME: &'static str = "lanes";
    const SUMMARY: &'static str = "counts";

    fn instances() -> Vec<Instance<Self>> {
        let sizes = [(DEFAULT, 0), ("violated", 2), ("last", 1)];
        (sizes.map(|(name, limit)| Instance::new(name, "", Self { limit, safe: 1 }))).into()
    }

    fn model(&model: &Self) -> Box<dyn AnyModel> {
        let noted = move || {
            BUILT.with_borrow_mut(|built| built.push(model.limit.into()));
            model
        };
        any_model(move || Claimed {
            model: noted(),
            properties: vec![
                Property::holds("counts", Condition::sometimes(|_, it: &(_, u32)| it.1 == 1)),
                Property::holds(
                    "safe",
                    Condition::always(|model: &Self, it| it.1 <= model.safe),
                ),
            ],
            fairness: Vec::new(),
        })
    }
}

const LANES: &[&dyn Entry] = &[&Lanes { limit: 0, safe: 0 }];

#[test]
fn fail_fast_goes_on_after_a_missing_witness_and_stops_at_the_next_violation() {
    assert_eq!(checked(LANES, "test --fail-fast --search full"), [0, 2]);
}

#[test]
fn a_search_that_keeps_growing_ends_if_it_has_found_a_bug_and_otherwise_begins_again() {
    let endless = format!("test check lanes --limit {}", u32::MAX);
    assert_eq!(checked(LANES, &endless).last(), Some(&u32::MAX.into()));
    // The state space looks unbounded, so the checker stops the first search early. That search has
    // found no bug yet, so the checker starts again, and builds the model a second time.
    let deep = checked(LANES, "test check lanes --limit 300 --safe 299");
    assert!(deep.ends_with(&[300.into(), 300.into()]), "{deep:?}");
}

#[test]
fn fail_fast_stops_a_search_only_at_an_unexpected_violation() {
    let states = |expected, fails_fast| {
        let settings = Settings {
            fails_fast,
            ..Settings::default()
        };
        let named = ("counter", String::new(), Value::Null);
        let report = counter(expected).check_instance(named, &settings);
        report.states.unique
    };
    assert_eq!(states(true, false), 101);
    assert_eq!(states(false, true), 101);
    assert!(states(true, true) < 6);
}

#[test]
fn a_models_own_parameters_take_precedence_over_added_flags_of_the_same_name() {
    #[derive(Args, Clone, Default, Serialize)]
    struct Clashing {
        #[arg(long)]
        seed: u8,
        #[arg(long)]
        property: u8,
        #[arg(long)]
        fail_fast: u8,
    }
    const MODELS: &[&dyn Entry] = &[&Counter::<Clashing>(PhantomData)];
    let expected = serde_json::json!({ "seed": 1, "property": 2, "fail_fast": 3 });
    for command in ["check", "simulate"] {
        let words = format!("test {command} counter --seed 1 --property 2 --fail-fast 3");
        let built = checked(MODELS, &words);
        assert!(!built.is_empty() && built.iter().all(|it| *it == expected));
    }
}
