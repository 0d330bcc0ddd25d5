//! Three searches, one state space: Quorate's, as tests/catalogue/models/counts.md has it, and Stateright's two.

use quorate_checker::report::{Outcome, Report};
use quorate_checker::{Engine, Settings};
use quorate_models::catalogue::MODELS;

use crate::named;

fn check(model: &str, instance: &str, engine: Engine) -> Report {
    let settings = Settings {
        engine,
        ..Settings::default()
    };
    named::check(model, instance, "", &settings).expect("a listed instance")
}

/// A row of the table of tests/catalogue/models/counts.md: the counts of Quorate's own search. `tools/check-catalogue` compares its states with a run.
#[derive(Debug)]
struct Row {
    states: usize,
    generated: usize,
    claims: usize,
}

fn row(model: &str, instance: &str) -> Row {
    // Read when the test runs: a new count is no reason to compile anew.
    let file = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../tests/catalogue/models/counts.md"
    );
    let results = std::fs::read_to_string(file).expect("the results");
    let mut rows = results.lines().map(|line| {
        let cells = line.split('|').map(str::trim);
        cells.skip(1).collect::<Vec<_>>()
    });
    let row = rows.find(|row| row.starts_with(&[model, instance]));
    let row = row.unwrap_or_else(|| {
        panic!("tests/catalogue/models/counts.md has no row of {model} {instance}")
    });
    let number = |cell: &str| -> usize {
        let number = cell.replace(',', "");
        number.parse().expect("a number")
    };
    Row {
        states: number(row[2]),
        generated: number(row[3]),
        claims: number(row[4]),
    }
}

/// Larger ones take minutes: they are compared if all ignored tests are asked for.
const SMALL_MAX: usize = 30_000;
/// Larger ones are compared by one of Stateright's searches: its breadth-first search is slower, and keeps more.
const BREADTH_FIRST_MAX: usize = 300_000;
/// Larger ones are not compared: Stateright's searches keep more.
const LARGE_MAX: usize = 1_000_000;

/// Compares the default instances that have so many states, and says how often.
fn compare(sizes: std::ops::RangeInclusive<usize>) -> usize {
    let listed = MODELS.iter().flat_map(|model| model.instances());
    let listed = listed.filter(|listed| listed.by_default);
    let mut compared = 0;
    for listed in listed {
        let ours = row(listed.model, listed.instance);
        if !sizes.contains(&ours.states) {
            continue;
        }
        let own = check(listed.model, listed.instance, Engine::Quorate);
        assert_eq!(
            (own.states.generated, own.properties.len()),
            (ours.generated, ours.claims),
            "{} {}: `tools/check-catalogue --write` updates the table",
            listed.model,
            listed.instance
        );
        // Subsumption counts only the maximal states.
        if own.tuples.is_some() {
            continue;
        }
        let breadth_first = (ours.states <= BREADTH_FIRST_MAX).then_some(Engine::StaterightBfs);
        for engine in [Engine::StaterightDfs].into_iter().chain(breadth_first) {
            let theirs = check(listed.model, listed.instance, engine);
            let instance = listed.instance;
            let states = (theirs.states.unique, theirs.states.generated);
            assert_eq!(
                states,
                (ours.states, ours.generated),
                "{instance} {engine:?}"
            );
            assert_eq!(theirs.outcome(), Outcome::AsExpected, "{theirs:#?}");
            let checked = theirs.properties.len() + theirs.unchecked.len();
            assert_eq!(checked, ours.claims, "{instance} {engine:?}");
            compared += 1;
        }
    }
    compared
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn three_searches_count_the_same_states_and_all_is_as_expected() {
    let compared = compare(0..=SMALL_MAX);
    assert!(compared > 40, "{compared} comparisons only");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn three_searches_or_two_count_the_same_states_of_larger_instances() {
    let compared = compare(SMALL_MAX + 1..=LARGE_MAX);
    assert!(compared > 0, "{compared} comparisons only");
}

#[test]
fn memory_that_was_resident_before_a_search_does_not_count_towards_its_limit() {
    let resident = std::hint::black_box(vec![1_u8; 400 << 20]);
    let settings = Settings {
        memory_max: 300 << 20,
        ..Settings::default()
    };
    assert!(
        named::check("3pc", "default", "", &settings)
            .unwrap()
            .exhausted
    );
    drop(resident);
}
