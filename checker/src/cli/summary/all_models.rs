//! The default run. It runs the checks of all models, and sums them up in sentences.

use std::ops::ControlFlow;

use console::style;
use itertools::Itertools;

use super::finished::Finished;
use super::pace::Pace;
use super::printer::Printer;
use super::results::{draw_first, list, worst};
use super::watchdog::Watchdog;
use crate::cli::invocation::Invocation;
use crate::cli::layout::{count, paragraph};
use crate::cli::pool::as_finished;
use crate::cli::program::Format;
use crate::cli::progress::print_between;
use crate::cli::{conclusion, interrupt, tables};
use crate::families::checks::{Checks, Row};
use crate::reports::presentation::Frame;
use crate::reports::report::Outcome;
use crate::reports::summaries::UsageError;

pub fn run(invocation: &Invocation) -> Result<Outcome, UsageError> {
    let (options, models) = (&invocation.options, invocation.models()?);
    let mut checks = Vec::new();
    for entry in &models {
        let mut own = entry.checks()?;
        own.add_flags(&invocation.selection.flags.known_to(*entry));
        if !options.is_deep {
            own.deep.clear();
        }
        checks.push(own);
    }
    let mut usual = checks.iter().flat_map(|it| it.rows.clone()).collect_vec();
    // After the checks for which the first lines wait, the cheapest follow, so that a bug shows early.
    usual.sort_by(|one, other| {
        let by_rank = one.rank().total_cmp(&other.rank());
        (other.schedule.starts_first)
            .cmp(&one.schedule.starts_first)
            .then(by_rank)
    });
    let deep = checks.iter().flat_map(|it| it.deep.clone()).collect_vec();
    if options.lists {
        return Ok(list(&invocation.line, usual.iter().chain(&deep)));
    }

    let frame = checks[0].frame;
    if options.format == Format::Table && !options.verbose && !frame.introduction.is_empty() {
        paragraph(frame.introduction);
    }
    interrupt::begin("check", usual.len() + deep.len());
    let finished = run_all(invocation, &checks, &usual, &deep)?;
    if interrupt::is_set() {
        return Ok(conclusion::interrupted(options.format));
    }
    let mut outcome = worst(&finished);
    let is_whole = finished.len() == usual.len() + deep.len();
    if is_whole && (options.verbose || options.format == Format::Json) {
        let reports = finished.iter().filter_map(Finished::searched).collect_vec();
        outcome = outcome.max(tables::run(&models, &reports, options));
    }
    if options.format == Format::Table {
        conclude(&finished, outcome, frame, options.verbose);
    }
    draw_first(invocation, &finished, outcome)
}

fn run_all(
    invocation: &Invocation,
    checks: &[Checks],
    usual: &[Row],
    deep: &[Row],
) -> Result<Vec<Finished>, UsageError> {
    let mut printer = Printer::new(invocation, checks);
    let lanes = invocation.options.limits.lanes(usual.len());
    let watchdog = Watchdog::new(Pace::new(usual, lanes), usual.len());
    watchdog.during(|| {
        let mut rows = usual.to_vec();
        while !rows.is_empty() {
            run_rows(invocation, &rows, lanes, &watchdog, &mut printer)?;
            rows = watchdog.take_set_aside();
        }
        if !deep.is_empty() && printer.finished.len() == usual.len() {
            printer.begin_deep_checks();
            run_rows(invocation, deep, 1, &watchdog, &mut printer)?;
        }
        Ok::<(), UsageError>(())
    })?;
    printer.finish();
    Ok(printer.finished)
}

fn run_rows(
    invocation: &Invocation,
    rows: &[Row],
    lanes: usize,
    watchdog: &Watchdog,
    printer: &mut Printer<'_>,
) -> Result<(), UsageError> {
    let limits = invocation.options.limits.shared_by(lanes);
    let run = |index: usize| watchdog.run(&invocation.line, &rows[index], &limits);
    let mut result = Ok(());
    as_finished(rows.len(), lanes, run, |_, finished| {
        let mut is_over = false;
        match finished {
            Ok(Some(finished)) => {
                is_over = limits.fails_fast && finished.shows_bug();
                print_between(|| printer.add(finished));
            }
            Ok(None) => {}
            Err(error) => result = Err(error),
        }
        if is_over || result.is_err() {
            watchdog.stop_all();
            return ControlFlow::Break(());
        }
        ControlFlow::Continue(())
    });
    result
}

fn conclude(finished: &[Finished], outcome: Outcome, frame: Frame, is_verbose: bool) {
    if is_verbose && !frame.assumptions.is_empty() {
        paragraph(frame.assumptions);
    }
    let reports = finished.iter().filter_map(Finished::searched).collect_vec();
    if outcome != Outcome::AsExpected {
        let has_stopped = finished.iter().any(|it| it.has_stopped);
        return conclusion::print_trouble(outcome, has_stopped, &reports);
    }
    conclusion::print_boundary(&reports);
    let passed = style("Passed").green();
    let states = match reports.iter().map(|it| it.states.unique).sum::<usize>() {
        many @ 2_000_000.. if !is_verbose => format!("{} million", many / 1_000_000),
        few => count(few),
    };
    let remark = if is_verbose {
        "Random runs are no proof, and their states are not counted. Each command above prints its \
         own bounds and assumptions."
    } else {
        "--verbose lists the checks and assumptions."
    };
    paragraph(&format!("{passed}, after {states} states. {remark}"));
}
