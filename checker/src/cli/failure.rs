//! The message with which a failed check panics in a test.

use itertools::Itertools;

use super::counterexample::{PrintedRuns, evidence};
use super::verdict::{NOTHING_CHECKED, search_line, verdict};
use crate::reports::report::{Outcome, Report};
use crate::search::panics::with_place;

/// Why a check did not pass, with its counterexamples. `None` if it passed.
pub fn failure(report: &Report) -> Option<String> {
    let mut parts = Vec::new();
    for name in &report.unchecked {
        if !report.excused.contains(name) {
            let advice = "This search cannot check it. Use another, or call `ModelCheck::skip`.";
            parts.push((format!("{name}: not checked"), vec![advice.to_owned()]));
        }
    }
    if report.outcome() == Outcome::AsExpected && parts.is_empty() {
        return None;
    }
    if let Some(panic) = &report.panic {
        let heading = format!("The model panicked: {}", with_place(&panic.message));
        parts.push((heading, panic.lines()));
    }
    let mut printed = PrintedRuns::default();
    for property in &report.properties {
        if property.outcome() == Outcome::AsExpected {
            continue;
        }
        let lines = match printed.reference(property) {
            Some(reference) => reference,
            None if property.is_of_subsumption() && property.holds.is_none() => Vec::new(),
            None => evidence(property),
        };
        let (_, word) = verdict(property);
        let heading = format!("{}: {}", property.name, word.unwrap_or_default());
        parts.push((heading, lines));
    }
    if report.properties.is_empty() {
        parts.push((NOTHING_CHECKED.to_owned(), Vec::new()));
    }
    let search = format!("Search: {}.", search_line(report, false));
    parts.push((search, Vec::new()));
    let text = |(heading, lines)| std::iter::once(heading).chain(lines).join("\n  ");
    Some(parts.into_iter().map(text).join("\n"))
}
