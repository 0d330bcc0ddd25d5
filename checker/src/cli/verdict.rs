//! The words of a verdict.

use console::{StyledObject, style};

use super::layout::{count, counted};
use crate::properties::SAME_STEPS;
use crate::reports::report::{Outcome, PropertyReport, Report};

pub const NOTHING_CHECKED: &str =
    "No property was checked. Add one to the model; a wrapper must forward `Model::properties`.";

pub fn kind(property: &PropertyReport) -> &'static str {
    match property.kind {
        _ if property.name == SAME_STEPS => "reduction",
        "always" | "every step" => "safety",
        "sometimes" | "some step" => "witness",
        "reduction" => "reduction",
        _ => "liveness",
    }
}

/// The mark of a verdict, and the word that qualifies it, if any.
pub fn verdict(property: &PropertyReport) -> (StyledObject<char>, Option<&'static str>) {
    let is_expected = property.outcome() == Outcome::AsExpected;
    match property.holds {
        None => (style('?').yellow(), Some("undecided")),
        Some(true) if is_expected => (style('✓').green(), None),
        Some(true) if property.vacuous => (style('?').red(), Some("vacuous")),
        Some(true) => (style('✓').red(), Some("a violation was expected")),
        Some(false) if is_expected => (style('✗'), Some("expected")),
        Some(false) if kind(property) == "witness" => (style('✗').red(), Some("unreachable")),
        Some(false) => (style('✗').red(), Some("violated")),
    }
}

/// The lines that explain a verdict without a counterexample.
pub fn explanation(property: &PropertyReport) -> Vec<String> {
    // The reason of a witness says only where the search has looked for it.
    let is_explained = !property.reason.is_empty() && property.kind != "sometimes";
    let sentence = match (property.holds, property.vacuous, property.kind) {
        _ if is_explained => None,
        (None, ..) => None,
        (Some(true), ..) if property.outcome() == Outcome::AsExpected => None,
        (Some(true), true, "always") => Some("The model has no initial state."),
        (Some(true), true, "every step") => Some("The model takes no step."),
        (Some(true), true, "leads to") => Some(
            "The property is vacuously true: its trigger never occurs while its goal is false.",
        ),
        (Some(true), true, _) => Some("The property is vacuously true: no run waits for its goal."),
        (Some(true), false, "sometimes" | "some step") => Some("This event should be unreachable."),
        (Some(true), false, _) => Some("A violation was expected, but there is none."),
        _ if !property.expected => Some("No run reaches this event."),
        _ => Some("This event is unreachable. The size is too small, or the protocol has a bug."),
    };
    let lines = sentence.map(str::to_owned).into_iter();
    lines.chain(property.reason.iter().cloned()).collect()
}

/// The number of states, the time and, if the search stopped early, the reason.
pub fn search_line(report: &Report, is_verbose: bool) -> String {
    let mut line = counted(report.states.unique, "state");
    if report.is_merged {
        line += " (merged if only their messages differ)";
    } else if let Some(tuples) = report.tuples.filter(|_| is_verbose) {
        line += &format!(
            " ({} distinct apart from their messages in flight)",
            count(tuples)
        );
    }
    line += &format!(", {:.1} s", report.seconds);
    match &report.stopped {
        Some(_) if report.exhausted => line += ", within the model's boundary",
        Some(why) => line += &format!(", stopped {why}"),
        None => {}
    }
    if is_verbose && report.collision_chance > 0.0 {
        line += &format!(", collision risk {:.0e}", report.collision_chance);
    }
    line
}
