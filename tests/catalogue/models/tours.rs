//! Guided tours, and the texts of the Explorer's page.

use itertools::Itertools;
use quorate_checker::Settings;
use quorate_checker::explorer::{ModelView, RunNumbers, ShownRun};
use quorate_checker::report::Outcome;
use quorate_checker::shown::{Colours, Panel};
use quorate_models::catalogue::MODELS;

use serde_json::Value;

use crate::named;

#[test]
fn each_tour_walks_through_runs_that_the_models_have() {
    let mut tours = 0;
    for &entry in MODELS {
        for tour in entry.tours() {
            let stops = tour.stops(entry).unwrap_or_else(|error| panic!("{error}"));
            assert!(stops.len() > 1, "{}: {} places", tour.title, stops.len());
            if let Some(cyclic) = tour.runs.iter().find(|run| run.cycle.is_some()) {
                let selection = entry.selection().in_instance(cyclic.instance.unwrap());
                let stop = stops.iter().find(|it| it.run.contains("cycle")).unwrap();
                let opened = entry.open(&selection).unwrap();
                let run = opened.exhibit.run(&stop.run.parse().unwrap()).unwrap();
                assert!(!run.violations.is_empty(), "the cycle is unfair: {stop:?}");
            }
            for run in &tour.runs {
                let last = run.texts.last().map(|(at, _)| *at);
                assert_eq!(
                    last,
                    Some(run.actions.len()),
                    "{}: a run ends with a text",
                    tour.title
                );
            }
            tours += 1;
        }
    }
    assert_eq!(tours, 5);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_instances_that_exist_only_for_tours_have_the_expected_verdicts() {
    for (model, instance) in [
        ("two-phase-commit", "small"),
        ("raft", "figure-8"),
        ("raft", "three-to-one"),
    ] {
        let report = named::check(model, instance, "", &Settings::default()).unwrap();
        assert_eq!(report.outcome(), Outcome::AsExpected, "{report:#?}");
    }
}

/// A run that takes the first action, then the second, and so on: of each kind a few.
fn wander(exhibit: &ModelView) -> ShownRun {
    let mut numbers = RunNumbers::default();
    for choice in 0.. {
        let run = exhibit.run(&numbers).expect("a run of the model");
        let next = &run.states.last().expect("a state").next;
        let count = next.iter().filter_map(|next| next.number).count();
        if count == 0 || choice == 10 {
            exhibit
                .diagram(&numbers, 400, Colours::Light)
                .expect("the same run");
            return run;
        }
        numbers.actions.push(choice % count);
    }
    unreachable!("runs end")
}

/// All texts in a value of JSON.
fn texts(value: &Value) -> Vec<&str> {
    match value {
        Value::String(text) => vec![text],
        Value::Array(values) => values.iter().flat_map(texts).collect(),
        Value::Object(values) => values.values().flat_map(texts).collect(),
        _ => Vec::new(),
    }
}

#[test]
fn no_text_of_the_page_is_in_rusts_syntax() {
    for &entry in MODELS {
        for listed in entry.instances() {
            let selection = entry.selection().in_instance(listed.instance);
            let opened = entry.open(&selection).expect("a named instance");
            let run = wander(&opened.exhibit);
            let run = serde_json::to_value(&run).expect("plain data");
            for text in texts(&run) {
                // A map may follow a plain word, but only a struct follows a capitalised one.
                let mut words = text.split(' ').tuple_windows();
                let has_struct =
                    words.any(|(name, next)| next == "{" && name.starts_with(char::is_uppercase));
                assert!(!has_struct, "{}: {text}", entry.name());
                for syntax in ["Some(", "None", "::", "\""] {
                    assert!(
                        !text.contains(syntax),
                        "{} {}: {text}",
                        entry.name(),
                        listed.instance
                    );
                }
            }
        }
    }
}

#[test]
fn the_facts_of_a_process_have_names_and_meanings() {
    // Sketches of protocols have no paper that names their parts.
    for &entry in MODELS.iter().filter(|entry| entry.name() != "sketches") {
        let default = &entry.instances()[0];
        let selection = entry.selection().in_instance(default.instance);
        let opened = entry.open(&selection).expect("a named instance");
        let states = wander(&opened.exhibit).states;
        let panels = states.iter().flat_map(|state| &state.panels);
        // An actor that holds nothing yet has a fact without a name, such as "empty".
        let holds_nothing = |panel: &&Panel| panel.facts.iter().any(|it| it.name.is_empty());
        let processes = panels.filter(|panel| !panel.around && !holds_nothing(panel));
        let facts = processes.flat_map(|panel| &panel.facts);
        // Every actor has these three, whose names say what they are.
        let general = ["timers", "pending", "random choices"];
        let facts = facts.filter(|it| !general.contains(&&*it.name));
        let facts: Vec<_> = facts.collect();
        assert!(!facts.is_empty(), "{}", entry.name());
        for fact in facts {
            let is_explained = !fact.name.is_empty() && !fact.meaning.is_empty();
            assert!(is_explained, "{}: {fact:?}", entry.name());
        }
    }
}
