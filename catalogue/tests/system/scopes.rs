//! A scoped predicate keeps its scope through the library's wrappers, and loses it with a note.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use quorate_checker::quotient::Quotient;
use quorate_checker::{Condition, Property, Settings};
use quorate_system::scoped::{self, All, on_classes, without_network};
use quorate_system::{Searchable, explore};

use super::stuttering::{Model, claimed};

/// An invariant of the only view, and the number of its evaluations.
fn counted() -> (Property<Model>, Arc<AtomicUsize>) {
    let calls = Arc::new(AtomicUsize::new(0));
    let own = Arc::clone(&calls);
    let holds = move |_: &Model, (): &()| own.fetch_add(1, Ordering::Relaxed) < usize::MAX;
    (Property::holds("counted", scoped::views(All, holds)), calls)
}

fn holds<M: Searchable + Sync>(model: &M, property: Property<M>) -> bool {
    let found = explore(model, &[property], &[], &Settings::default());
    assert_eq!(found.progress.unique, 5);
    found.verdicts[0].holds()
}

fn model() -> Model {
    claimed(true, Vec::new()).model
}

#[test]
fn the_wrappers_of_the_library_keep_a_scope() {
    let (property, calls) = counted();
    assert!(holds(&model(), without_network(property.clone())));
    assert_eq!(calls.swap(0, Ordering::Relaxed), 1);
    let classes = Quotient::new(model(), |_, state| state.clone());
    assert!(holds(&classes, on_classes(without_network(property))));
    assert_eq!(calls.load(Ordering::Relaxed), 1);
}

#[test]
fn a_wrapper_that_reads_more_is_evaluated_on_every_state() {
    let Condition::Always(inner) = counted().0.condition else {
        unreachable!()
    };
    let wrapper = Condition::always(move |model: &Model, state| {
        inner(model, state) && state.processes[0].state() != Some(&2)
    });
    assert!(!holds(&model(), Property::holds("wrapper", wrapper)));
    assert!(holds(&model(), counted().0));
}
