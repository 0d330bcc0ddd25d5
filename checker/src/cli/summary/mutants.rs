//! The command `mutants`, which demands that each planted bug is found.

use std::ops::ControlFlow;

use super::finished::Finished;
use super::results::list;
use crate::cli::invocation::Invocation;
use crate::cli::layout::{counted, json};
use crate::cli::program::{Format, short_name};
use crate::cli::progress::print_between;
use crate::cli::{conclusion, interrupt, pool};
use crate::families::checks::Row;
use crate::reports::report::{MutantReport, Outcome};
use crate::reports::summaries::UsageError;

pub fn run(invocation: &Invocation) -> Result<Outcome, UsageError> {
    let (line, options) = (&invocation.line, &invocation.options);
    let rows = rows(invocation)?;
    if options.lists {
        return Ok(list(line, &rows));
    }
    interrupt::begin("mutant", rows.len());
    let lanes = options.limits.lanes(rows.len());
    let limits = options.limits.shared_by(lanes);
    let (mut outcomes, mut error) = (Vec::new(), None);
    let run = |index: usize| Finished::run(line, &rows[index], &limits);
    pool::in_order(rows.len(), lanes, run, |finished| {
        let Ok(finished) = finished.map_err(|why| error = Some(why)) else {
            return ControlFlow::Break(());
        };
        let report = report_of(&finished);
        let outcome = report.outcome();
        interrupt::note(outcome);
        outcomes.push(outcome);
        print_between(|| match options.format {
            Format::Json => json(&report),
            Format::Table => print(invocation, &finished, outcome),
        });
        if interrupt::is_set() || limits.fails_fast && outcome == Outcome::NotAsExpected {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });
    if let Some(error) = error {
        return Err(error);
    }
    if interrupt::is_set() {
        return Ok(conclusion::interrupted(options.format));
    }
    let outcome = *outcomes.iter().max().expect("there is a mutant");
    if options.format == Format::Table {
        let found = outcomes.iter().filter(|it| **it == Outcome::AsExpected);
        let all = counted(rows.len(), "mutant");
        conclusion::print_sentence(outcome, &format!("Found {} of {all}.", found.count()));
    }
    Ok(outcome)
}

/// The command that finds each selected mutant. There is at least one.
fn rows(invocation: &Invocation) -> Result<Vec<Row>, UsageError> {
    let wanted = invocation.selection.mutant.as_deref();
    let (mut rows, mut known) = (Vec::new(), Vec::new());
    for entry in invocation.models()? {
        for mutant in entry.mutants() {
            let name = mutant.mutant;
            known.push(name);
            if wanted.is_none_or(|it| it == name) {
                let flags = vec!["--mutant".to_owned(), name.to_owned()];
                let purpose = entry.purpose_of_mutant(&mutant);
                rows.push(Row::new(purpose, short_name(entry), flags));
            }
        }
    }
    match wanted {
        _ if !rows.is_empty() => Ok(rows),
        Some(name) => Err(UsageError::unknown("mutant", name, known)),
        None => Err(UsageError("there is no mutant to check".to_owned())),
    }
}

fn report_of(finished: &Finished) -> MutantReport {
    let label = finished.label();
    let mutant = label.mutant.as_ref().expect("the row has a mutant");
    let report = finished.report().cloned().unwrap_or_default();
    let mut report = report.into_mutant(mutant);
    report.breaks_title = label.presentation.title(mutant.breaks);
    if finished.searched().is_none() {
        // Random runs stop at any violation, and cannot show that there is none.
        report.found = match finished.report() {
            Some(walks) => walks.shows(mutant),
            None => finished.outcome == Outcome::NotAsExpected,
        };
        report.complete = report.found;
        report.seconds = finished.elapsed.as_secs_f64();
    }
    report
}

fn print(invocation: &Invocation, finished: &Finished, outcome: Outcome) {
    let (line, is_verbose) = (&invocation.line, invocation.options.verbose);
    let verdict = match outcome {
        Outcome::AsExpected => "found",
        Outcome::NotAsExpected => "MISSED",
        Outcome::NotExhausted => "UNDECIDED",
    };
    finished.print_line_with(line, verdict, outcome);
    if outcome != Outcome::AsExpected || is_verbose || invocation.selection.mutant.is_some() {
        finished.print_in_full(line, true, is_verbose);
    }
}
