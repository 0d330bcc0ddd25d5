//! What the commands that run a list of checks have in common.

use super::finished::Finished;
use crate::cli::diagram;
use crate::cli::invocation::Invocation;
use crate::cli::layout::print;
use crate::cli::program::CommandLine;
use crate::families::checks::Row;
use crate::reports::report::Outcome;
use crate::reports::summaries::UsageError;

/// Prints the command of each check, for `--list`.
pub fn list<'a>(line: &CommandLine, rows: impl IntoIterator<Item = &'a Row>) -> Outcome {
    for row in rows {
        print(&line.command(&row.words));
    }
    Outcome::AsExpected
}

/// A run without a check is undecided.
pub fn worst(finished: &[Finished]) -> Outcome {
    let outcomes = finished.iter().map(|it| it.outcome);
    outcomes.max().unwrap_or(Outcome::NotExhausted)
}

/// See [`diagram::draw_first`].
pub fn draw_first(
    invocation: &Invocation,
    finished: &[Finished],
    outcome: Outcome,
) -> Result<Outcome, UsageError> {
    let checks = finished.iter();
    let checks = checks.filter_map(|it| Some((it.label(), it.report()?)));
    diagram::draw_first(invocation, checks, outcome)
}
