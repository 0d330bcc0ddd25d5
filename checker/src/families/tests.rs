use stateright::Model;

use super::check::any_model;
use crate::properties::{Claimed, Condition, Property};
use crate::reports::report::Seeds;
use crate::reports::summaries::MutantSummary;
use crate::search::{Settings, Walks};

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
fn the_check_of_a_mutant_reports_only_the_property_that_it_must_violate() {
    for (property, steps) in [("below 4", Some(4)), ("below 10", None)] {
        let report = any_model(counter).check_mutant(&violating(property), &Settings::default());
        assert_eq!(
            (report.found, report.steps, report.complete),
            (steps.is_some(), steps, true)
        );
    }
}

#[test]
fn a_search_for_a_mutant_counts_its_states_and_a_simulation_counts_its_walks() {
    let mut settings = Settings {
        properties: Some(&["below 10"]),
        ..Settings::default()
    };
    let model = any_model(counter);
    assert_eq!(
        model.check_mutant(&violating("below 4"), &settings).states,
        5
    );
    settings.walks = Some(Walks {
        count: 7,
        steps: 20,
    });
    let report = model.check_instance(Default::default(), &settings);
    assert_eq!(report.seeds.map(Seeds::count), Some(7));
}
