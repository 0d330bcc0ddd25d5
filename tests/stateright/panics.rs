//! A search tells the engine's own panics from the model's.

use quorate_checker::{Condition, Liveness, Property, Settings, Walks, explore, simulate};
use quorate_test_support::{Text, output_of_test, with_captured_output};

use crate::durations::GOAL;
use crate::panic_of;
use crate::sampling::{from_start, timed};
use crate::scripted::{Scripts, lossy, script};

const BLAME: &str = "the checker itself panicked at ";

/// Stands for a bug of the engine: an assertion in its source fails during a search.
fn fail_in_engine(label: &str) -> bool {
    let property = Property::<Scripts>::holds("p", Condition::stays_reachable(|_, _| true));
    property.refuse_stays_reachable(label);
    true
}

#[test]
fn a_panic_of_the_engine_is_no_result_of_a_search_a_walk_or_a_sample() {
    let model = lossy([script(&[])]);
    let properties = [Property::holds(
        "p",
        Condition::always(|_, _| fail_in_engine("a search")),
    )];
    let options = Settings::default();
    panic_of(|| explore(&model, &properties, &[], &options)).assert_contains(BLAME);
    let walks = Walks { count: 1, steps: 1 };
    panic_of(|| simulate(&model, &properties, walks, &options)).assert_contains(BLAME);
    let goal = Liveness::eventually_always(GOAL, |_| fail_in_engine("a sample"));
    panic_of(|| from_start(&timed(model).liveness(goal), [1, 1])).assert_contains(BLAME);
}

#[test]
fn a_model_is_blamed_for_its_panic_even_if_the_engine_once_had_the_same_message() {
    let model = lossy([script(&[])]);
    let search = |it| {
        explore(
            &model,
            &[Property::holds("p", it)],
            &[],
            &Settings::default(),
        )
    };
    search(Condition::always(|_, _| true));
    let message = panic_of(|| fail_in_engine("a twin"));
    let found = search(Condition::always(move |_, _| panic!("{message}")));
    assert!(found.panic.unwrap().message.starts_with("a twin"));
}

#[test]
fn a_panic_of_the_engine_in_every_fallback_ends_the_check() {
    with_captured_output(|| {
        let goal = Liveness::eventually_always(GOAL, |_| fail_in_engine("a fallback"));
        panic_of(|| timed(lossy([script(&[])])).liveness(goal).check()).assert_contains(BLAME);
    });
}

#[test]
fn the_note_on_a_fallback_blames_the_engine_for_its_panic() {
    let text = output_of_test("panics::a_panic_of_the_engine_in_every_fallback_ends_the_check");
    text.assert_contains(&format!("because {BLAME}"));
    assert!(!text.contains("the model panicked"), "{text}");
}
