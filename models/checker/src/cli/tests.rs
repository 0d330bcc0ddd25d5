use std::cell::RefCell;

use clap::Args;
use serde::Serialize;
use stateright::Model;

use super::*;
use crate::check::{AnyModel, any_model};
use crate::entry::{Family, MutantSummary};
use crate::explorer::Exhibit;
use crate::instances::{Instance, Named};
use crate::{Claimed, Condition, Property};

thread_local! {
    /// The value of `caches_properties` in each search that this thread has started.
    static RECEIVED: RefCell<Vec<bool>> = const { RefCell::new(Vec::new()) };
}

/// A model with one state, which records the settings of its searches.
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
    fn check(&self, _: Named, _: Engine, _: &Options<'_>) -> CheckReport {
        panic!("the settings were dropped")
    }

    fn check_mutant(&self, _: &MutantSummary, _: &Options<'_>) -> MutantReport {
        panic!("the settings were dropped")
    }

    fn check_with(&self, named: Named, engine: Engine, settings: &Settings<'_>) -> CheckReport {
        RECEIVED.with_borrow_mut(|received| received.push(settings.caches_properties));
        plain().check_with(named, engine, settings)
    }

    fn check_mutant_with(&self, mutant: &MutantSummary, settings: &Settings<'_>) -> MutantReport {
        RECEIVED.with_borrow_mut(|received| received.push(settings.caches_properties));
        plain().check_mutant_with(mutant, settings)
    }

    fn exhibit(&self, mutant: Option<&MutantSummary>) -> Exhibit {
        plain().exhibit(mutant)
    }
}

#[derive(Args, Clone, Serialize)]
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

/// Runs a command, and returns the value of `caches_properties` in each of its searches.
fn run(words: &str) -> Result<Vec<bool>, UsageError> {
    let line = CommandLine {
        name: "test",
        about: "A test",
        version: "0",
        models: &[&Recorder],
        commands: &[],
    };
    let words = ["test"].into_iter().chain(words.split_whitespace());
    let matches = arguments::command(&line).try_get_matches_from(words);
    dispatch(&line, &matches.expect("the flags exist"))?;
    Ok(RECEIVED.take())
}

#[test]
fn every_command_that_searches_passes_the_property_cache_setting_to_the_model() {
    for command in [
        "",
        "check recorder --instance default",
        "mutants",
        "simulate recorder --seeds 1",
        "simulate recorder --seeds 1 --mutant same",
    ] {
        assert_eq!(run(command).expect(command), [true], "{command}");
        let uncached = format!("{command} --no-property-cache");
        assert_eq!(run(&uncached).expect(command), [false], "{uncached}");
    }
}

#[test]
fn a_command_that_does_not_search_refuses_no_property_cache() {
    for command in ["list --no-property-cache", "--no-property-cache list"] {
        let UsageError(message) = run(command).expect_err(command);
        assert!(message.starts_with("--no-property-cache "), "{message}");
    }
}
