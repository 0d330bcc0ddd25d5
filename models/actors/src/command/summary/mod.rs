//! The default command. It runs many checks at a time, and sums them up in sentences.

use std::ops::ControlFlow;

use console::style;
use quorate_checker::cli::lanes::as_finished;
use quorate_checker::cli::layout::count;
use quorate_checker::cli::progress::print_between;
use quorate_checker::cli::{Format, interrupt, paragraph, print};
use quorate_checker::report::Outcome;

use super::check::{self, Search};
use super::disks;

mod finished;
mod one_model;
mod plan;
mod printer;
mod watchdog;

use finished::Finished;
pub use one_model::run as of_model;
use printer::Printer;
use watchdog::Watchdog;

use crate::selection::summary::{ASSUMPTIONS, INTRODUCTION};
use crate::selection::{Model, Pace, Row};

pub fn run(search: &Search) -> Result<Outcome, String> {
    if search.is_special() {
        return disks::check_with_lost_writes(Model::all().into(), search);
    }
    let usual = Row::default_run();
    let deep = if search.deep { Row::deep() } else { Vec::new() };
    if search.list {
        for row in usual.iter().chain(&deep) {
            print(&command_of(row, search));
        }
        return Ok(Outcome::AsExpected);
    }

    interrupt::listen();
    if search.format == Format::Table && !search.verbose {
        paragraph(INTRODUCTION);
    }
    interrupt::begin("check", usual.len() + deep.len());
    let mut printer = Printer::new(search, [usual.as_slice(), &deep].concat());
    let lanes = search.lanes();
    let watchdog = Watchdog::new(Pace::new(&usual, lanes));
    watchdog.during(|| {
        run_rows(&usual, lanes, search, &watchdog, &mut printer)?;
        printer.begin_deep_checks();
        run_rows(&deep, 1, search, &watchdog, &mut printer)
    })?;
    let (outcome, has_stopped) = printer.finish();
    let states = printer.finished().iter().map(Finished::states).sum();
    let outcome = conclude(search, outcome, has_stopped, states);
    if let Some(file) = &search.svg {
        finished::draw_first(printer.finished(), file)?;
    }
    Ok(outcome)
}

fn conclude(search: &Search, outcome: Outcome, has_stopped: bool, states: usize) -> Outcome {
    let assumptions = search.verbose.then_some(ASSUMPTIONS);
    if outcome != Outcome::AsExpected || search.format != Format::Table || interrupt::is_set() {
        return check::conclude(search, assumptions, outcome, has_stopped);
    }
    let passed = style("Passed").green();
    if search.verbose {
        paragraph(ASSUMPTIONS);
        paragraph(&format!(
            "{passed}, after {} states. Random runs are no proof, and their states are not \
             counted. Each command above prints its own bounds and assumptions.",
            count(states)
        ));
    } else {
        paragraph(&format!(
            "{passed}, after {} million states. --verbose lists the checks and assumptions.",
            states / 1_000_000
        ));
    }
    outcome
}

/// The command that repeats a check.
fn command_of(row: &Row, search: &Search) -> String {
    format!("{} {}", super::name(), search.arguments_of(row))
}

fn run_rows(
    rows: &[Row],
    lanes: usize,
    search: &Search,
    watchdog: &Watchdog,
    printer: &mut Printer<'_>,
) -> Result<(), String> {
    let shared = search.sharing_threads(lanes);
    let run = |index: usize| watchdog.run(&rows[index], None, &shared);
    let mut result = Ok(());
    as_finished(rows.len(), lanes, run, |_, finished| match finished {
        Ok(Some(finished)) => {
            print_between(|| printer.add(finished));
            ControlFlow::Continue(())
        }
        Ok(None) => ControlFlow::Continue(()),
        Err(error) => {
            result = Err(error);
            ControlFlow::Break(())
        }
    });
    result
}
