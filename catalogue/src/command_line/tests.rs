use std::cell::RefCell;

use clap::Args;
use quorate_checker::check::{AnyModel, any_model};
use quorate_checker::cli::CommandLine;
use quorate_checker::entry::{ActorMutant, Family, MutantSummary, UsageError};
use quorate_checker::instances::{DEFAULT, Instance};
use quorate_checker::report::{AddedTable, Outcome, Report};
use quorate_checker::{Claimed, Condition, Property, Settings};
use quorate_test_support::with_captured_output;
use serde::Serialize;
use stateright::Model;

use super::dispatch;

thread_local! {
    /// The number of each model that this thread has built.
    static BUILT: RefCell<Vec<usize>> = const { RefCell::new(Vec::new()) };
}

/// A family of five instances. Each has one state, which violates the invariant.
#[derive(Args, Clone, Copy, Serialize)]
struct Five {
    #[arg(long)]
    number: usize,
}

impl Model for Five {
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

const SAME: MutantSummary = MutantSummary {
    model: Five::NAME,
    mutant: "same",
    summary: "the model itself",
    breaks: "false",
    instance: DEFAULT,
};

impl Family for Five {
    type Parameters = Self;
    const NAME: &'static str = "five";
    const SUMMARY: &'static str = "has five instances";

    fn instances() -> Vec<Instance<Self>> {
        let names = [DEFAULT, "b", "c", "d", "e"].into_iter().enumerate();
        (names.map(|(number, name)| Instance::new(name, "", Self { number }))).collect()
    }

    fn model(&model: &Self) -> Box<dyn AnyModel> {
        BUILT.with_borrow_mut(|built| built.push(model.number));
        any_model(move || Claimed {
            model,
            properties: vec![Property::holds("false", Condition::always(|_, ()| false))],
            fairness: Vec::new(),
        })
    }

    fn mutants() -> Vec<MutantSummary> {
        vec![SAME]
    }

    fn actor_mutants() -> Vec<ActorMutant> {
        vec![
            ActorMutant::Needs("other", "a disk"),
            ActorMutant::Exposed(SAME, String::new()),
        ]
    }

    fn mutant(parameters: &Self, _: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(Self::model(parameters))
    }

    fn tables(_: &[Report], _: &Settings<'_>) -> Vec<AddedTable> {
        panic!("a table was computed from a part of the instances")
    }
}

/// Runs a command, and returns the number of each instance that it checked.
fn checked(words: &str, expected: Outcome) -> Vec<usize> {
    let line = CommandLine {
        name: "test",
        about: "A test",
        version: "0",
        models: &[&Five { number: 0 }],
        commands: &[],
    };
    // Use one thread. Otherwise worker threads would build the instances, and the thread-local
    // `BUILT` would miss them.
    let arguments = ["test", "--threads", "1"]
        .into_iter()
        .chain(words.split(' '));
    let outcome = dispatch(&line, arguments.map(Into::into).collect());
    assert_eq!(outcome, Ok(expected), "{words}");
    BUILT.take()
}

#[test]
fn shards_split_only_the_mutants_that_the_framework_can_run() {
    with_captured_output(|| {
        for command in ["mutants", "mutants --mutant same"] {
            let searches = ["1/2", "2/2"].map(|shard| {
                let words = format!("{command} --framework actor-model --shard {shard}");
                checked(&words, Outcome::AsExpected).len()
            });
            assert_eq!(searches, [1, 0], "{command}");
        }
    });
}

#[test]
fn shards_check_each_instance_once_in_turn() {
    with_captured_output(|| {
        for (words, expected) in [
            ("--shard 1/2 --verbose", &[0, 2, 4][..]),
            ("check five --shard 2/2 --format json", &[1, 3]),
            ("--shard 3/3 check", &[2]),
            ("--shard 2/2 --fail-fast", &[1]),
        ] {
            assert_eq!(checked(words, Outcome::NotAsExpected), expected, "{words}");
        }
    });
}
