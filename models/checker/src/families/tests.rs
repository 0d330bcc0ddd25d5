use std::sync::atomic::{AtomicU64, AtomicUsize};

use stateright::Model;

use super::check::{any_model, check_mutant, check_mutant_by, mutant_report};
use crate::properties::{Claimed, Condition, Property};
use crate::reports::listed::MutantSummary;
use crate::reports::report::{Engine, RunReport};
use crate::search::model_stepper::explore;
use crate::search::{Options, Settings, Walks};

/// Counts from 0 to 9, and panics when the count reaches `self.0`.
struct Counter(u8);

impl Model for Counter {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, count: &u8, actions: &mut Vec<()>) {
        assert!(*count < self.0, "too many");
        actions.push(());
    }

    fn next_state(&self, count: &u8, (): ()) -> Option<u8> {
        (*count < 9).then_some(count + 1)
    }
}

fn counter() -> Claimed<Counter> {
    Claimed {
        model: Counter(10),
        properties: vec![
            Property::holds("below 2", Condition::always(|_, count| *count < 2)),
            Property::holds("below 4", Condition::always(|_, count| *count < 4)),
            Property::holds("below 10", Condition::always(|_, count| *count < 10)),
            Property::holds("ends", Condition::eventually(|_, _| false)),
        ],
        fairness: Vec::new(),
    }
}

fn violating(breaks: &'static str) -> MutantSummary {
    MutantSummary {
        model: "counter",
        mutant: "wrong",
        summary: "",
        breaks,
        instance: "default",
    }
}

#[test]
fn every_way_to_check_a_mutant_reports_only_the_property_that_it_must_violate() {
    let (counter_model, options) = (counter(), Options::default());
    let (model, properties, fairness) = counter_model.parts();
    let search = |options| explore(model, properties, fairness, &options);
    for (property, steps) in [("below 4", Some(4)), ("below 10", None)] {
        let mutant = &violating(property);
        for report in [
            any_model(counter).check_mutant(mutant, &options),
            check_mutant(mutant, &counter_model, &options, RunReport::of),
            check_mutant_by(mutant, &counter_model, &options, RunReport::of, search),
            mutant_report(mutant, model, &search(options.clone()), RunReport::of),
        ] {
            assert_eq!(
                (report.found, report.steps, report.complete),
                (steps.is_some(), steps, true)
            );
        }
    }
}

#[test]
fn a_search_for_a_mutant_counts_its_states_and_a_simulation_counts_its_walks() {
    let (states, walks) = (AtomicUsize::new(0), AtomicU64::new(0));
    let mut settings = Settings::default();
    settings.mutant_states = Some(&states);
    settings.walks_taken = Some(&walks);
    settings.properties = Some(&["below 10"]);
    let model = any_model(counter);
    model.check_mutant_with(&violating("below 4"), &settings);
    settings.options.walks = Some(Walks {
        count: 7,
        steps: 20,
    });
    model.check_with(Default::default(), Engine::Quorate, &settings);
    assert_eq!((states.into_inner(), walks.into_inner()), (5, 7));
}

#[test]
fn no_walk_is_taken_for_a_mutant_that_violates_a_liveness_property() {
    let panics = Claimed {
        model: Counter(0),
        ..counter()
    };
    let options = Options {
        walks: Some(Walks { count: 1, steps: 1 }),
        ..Options::default()
    };
    let report = check_mutant(&violating("ends"), &panics, &options, RunReport::of);
    assert!(!report.found && !report.complete && report.panic.is_none());
    assert!(report.reason[0].contains("use `mutants`"));
}
