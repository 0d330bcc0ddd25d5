//! Quorate's checker on ordinary Stateright models.

use std::panic::{AssertUnwindSafe, catch_unwind};

use reports::property;

mod actors;
mod advice;
mod any_rounds;
mod broken_links;
mod builder;
mod checker_interface;
mod checker_interface_endings;
mod clocks;
mod command_line;
mod confirmation;
mod confirmed_liveness;
mod deadlocks;
mod deaf;
mod declarations;
mod default_durations;
mod duplicates;
mod durations;
mod early_stop;
mod exact;
mod explore_counts;
mod explore_panics;
mod fairness;
mod fuse;
mod guard;
mod guard_faults;
mod ignored_messages;
mod interrupts;
mod keyed;
mod limits;
mod liveness;
mod merging;
mod misleading;
mod panics;
mod pitfalls;
mod quotient;
mod recomputed;
mod reports;
mod restrictions;
mod rounds;
mod same_search;
mod sampling;
mod scripted;
mod searches;
mod symmetry;
mod synchrony;
mod timed_runs;
mod verdicts;
mod view;
mod walks;
mod weaker_checks;
mod wrong_passes;

fn panic_of<T>(code: impl FnOnce() -> T) -> String {
    let payload = catch_unwind(AssertUnwindSafe(code)).err();
    match payload.expect("it panics").downcast::<String>() {
        Ok(message) => *message,
        Err(payload) => payload.downcast::<&str>().unwrap().to_string(),
    }
}

/// The length of a property's counterexample.
#[track_caller]
fn steps_to_violate(property: &quorate_checker::report::PropertyReport) -> usize {
    property.counterexample.as_ref().unwrap().steps.len()
}
