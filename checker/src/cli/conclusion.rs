//! Prints the last lines of a check.

use console::style;

use super::interrupt;
use super::layout::paragraph;
use super::program::Format;
use crate::reports::report::{Outcome, Report, Stop};
use crate::reports::summaries::UsageError;
use crate::tell;

pub const FAILED: &str = "FAILED: a verdict was unexpected.";
pub const MISSED: &str = "UNDECIDED: the planted bug has not shown.";

/// Prints `sentence` in the colour of `outcome`.
pub fn print_sentence(outcome: Outcome, sentence: &str) {
    let coloured = match outcome {
        Outcome::AsExpected => style(sentence).green(),
        Outcome::NotAsExpected => style(sentence).red(),
        Outcome::NotExhausted => style(sentence).yellow(),
    };
    paragraph(&coloured.to_string());
}

/// Passes on the error of writing a file, unless its status would hide a violation.
pub fn keeping_violation(
    written: Result<(), UsageError>,
    outcome: Outcome,
) -> Result<(), UsageError> {
    match written {
        Err(error) if outcome == Outcome::NotAsExpected => {
            tell!("error: {error}");
            Ok(())
        }
        written => written,
    }
}

/// Says how far the command has come, after Ctrl-C.
pub fn interrupted(format: Format) -> Outcome {
    match format {
        Format::Table => paragraph(&interrupt::sentence()),
        Format::Json => tell!("{}", interrupt::sentence()),
    }
    interrupt::outcome()
}

/// Whether the search ended early. A refusal does not count, because no limit would change it.
pub fn is_cut_short(report: &Report) -> bool {
    match report.outcome() {
        Outcome::NotExhausted => report.has_reached_limit(),
        _ => !report.exhausted,
    }
}

/// The conclusion of checks that have not all passed. `has_stopped` says whether one has ended early.
pub fn print_trouble(outcome: Outcome, has_stopped: bool, reports: &[&Report]) {
    let sentence = match outcome {
        Outcome::NotAsExpected => FAILED,
        _ if reports.iter().any(|it| it.stopped == Some(Stop::States)) => {
            "UNDECIDED: choose a smaller size, or raise the limit on states."
        }
        _ if has_stopped => "UNDECIDED: choose a smaller size, or raise --time or --memory.",
        _ => "UNDECIDED: the verdicts above say why.",
    };
    print_sentence(outcome, sentence);
}

/// The conclusion of searches that have all passed.
pub fn print_passed(reports: &[&Report]) {
    print_boundary(reports);
    let sentence = if reports.iter().all(|it| it.exhausted) {
        "Passed: every search was exhaustive, and no verdict was unexpected."
    } else {
        "Passed: every property was decided, and no verdict was unexpected."
    };
    match depth_bound(reports) {
        Some(why) => print_sentence(
            Outcome::AsExpected,
            &format!("Passed within a bound: the search stopped {why}, and checked no longer run."),
        ),
        None => print_sentence(Outcome::AsExpected, sentence),
    }
}

fn depth_bound(reports: &[&Report]) -> Option<Stop> {
    let mut stops = reports.iter().filter_map(|it| it.stopped);
    stops.find(|stop| matches!(stop, Stop::Depth(_)))
}

/// Says so if a model's boundary has kept a search from some states.
pub fn print_boundary(reports: &[&Report]) {
    let is_bounded = |it: &&&Report| it.exhausted && it.stopped.is_some();
    match reports.iter().filter(is_bounded).count() {
        0 => {}
        all if all == reports.len() => {
            paragraph("The verdicts cover only the states within the model's boundary.");
        }
        some => paragraph(&format!(
            "In {some} of the searches, the verdicts cover only the states within the model's \
             boundary."
        )),
    }
}
