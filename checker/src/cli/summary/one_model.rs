//! The command `check MODEL` without a size. It runs all default checks of that model.

use std::ops::ControlFlow;

use console::style;
use itertools::Itertools;

use super::finished::{self, Finished, Found};
use super::pace::Pace;
use super::results::{draw_first, list, worst};
use super::sentences::{print_heading, print_sentence, results_of};
use super::watchdog::Watchdog;
use crate::cli::advice::Undecided;
use crate::cli::invocation::Invocation;
use crate::cli::layout::{counted, paragraph};
use crate::cli::pool::in_order;
use crate::cli::program::{CommandLine, Format};
use crate::cli::progress::print_between;
use crate::cli::sizes::SMALLER_SIZE;
use crate::cli::{conclusion, interrupt, tables};
use crate::families::built::Purpose;
use crate::families::checks::{Checks, Row};
use crate::families::entry::Entry;
use crate::reports::report::Outcome;
use crate::reports::summaries::UsageError;
use crate::search::Engine;

pub fn run(
    invocation: &Invocation,
    entry: &'static dyn Entry,
    checks: &Checks,
) -> Result<Outcome, UsageError> {
    let (options, checks) = (&invocation.options, &checks.without_repetitions());
    if let Some(source) = checks.source {
        for row in &checks.rows {
            validate(&invocation.line, row).map_err(|why| {
                let flags = row.words[2..].join(" ");
                UsageError(format!(
                    "the check \"{flags}\" of {source} is invalid: {why}"
                ))
            })?;
        }
    }
    let (main, smaller) = checks.reported.split_at(checks.reported.len().min(1));
    let mut further = checks.rows.clone();
    further.retain(|row| !checks.reported.iter().any(|it| it.words == row.words));
    further.sort_by(|one, other| one.rank().total_cmp(&other.rank()));
    // The smaller sizes come first, because their counterexamples are the easiest to read.
    let others = [smaller, &further].concat();
    let deep = if options.is_deep {
        &checks.deep[..]
    } else {
        &[]
    };
    let all = [main, &others, deep].concat();
    if options.lists {
        return Ok(list(&invocation.line, &all));
    }

    interrupt::begin("check", all.len());
    // The main search is the longest, so it comes last and gets all threads. A program that reads
    // JSON expects its line first.
    let lanes = options.limits.lanes(others.len());
    let mut stages = [(&others[..], lanes), (main, 1)];
    if options.format == Format::Json {
        stages.swap(0, 1);
    }
    let watchdog = Watchdog::new(Pace::new(&all, lanes), all.len() - deep.len());
    let mut session = Session {
        invocation,
        entry,
        checks,
        watchdog: &watchdog,
        finished: Vec::new(),
        is_over: false,
        awaited: main.first(),
        printed: 0,
    };
    watchdog.during(|| {
        for (rows, lanes) in stages {
            session.run_rows(rows, lanes)?;
        }
        while let rows = watchdog.take_set_aside()
            && !rows.is_empty()
        {
            session.run_rows(&rows, lanes.min(rows.len()))?;
        }
        session.run_rows(deep, 1)
    })?;
    if options.format == Format::Json {
        session.print_json();
    }
    // The reports, the tables and the diagram follow the order of the list.
    let place = |it: &Finished| all.iter().position(|row| row.words == it.row.words);
    session.finished.sort_by_key(place);
    let outcome = session.conclude(session.finished.len() == all.len());
    draw_first(invocation, &session.finished, outcome)
}

/// Refuses an invalid check before any search begins.
fn validate(line: &CommandLine, row: &Row) -> Result<(), UsageError> {
    let invocation = finished::parse(line, row)?;
    invocation.options.refuse_conflicts()?;
    let planned = finished::planned(&invocation)?;
    planned.entry.build(&planned.selection, Purpose::Check)?;
    Ok(())
}

struct Session<'a> {
    invocation: &'a Invocation,
    entry: &'static dyn Entry,
    checks: &'a Checks,
    watchdog: &'a Watchdog,
    finished: Vec<Finished>,
    /// Whether a failure has ended the run.
    is_over: bool,
    /// The main check, until it has finished. The other lines of JSON wait for its line.
    awaited: Option<&'a Row>,
    /// How many of `finished` have their lines of JSON.
    printed: usize,
}

impl Session<'_> {
    /// Takes the results in the order of `rows`, so that a bug always shows in the same check.
    fn run_rows(&mut self, rows: &[Row], lanes: usize) -> Result<(), UsageError> {
        if self.is_over {
            return Ok(());
        }
        let (watchdog, line) = (self.watchdog, &self.invocation.line);
        let limits = self.invocation.options.limits.shared_by(lanes);
        let run = |index: usize| watchdog.run(line, &rows[index], &limits);
        let mut result = Ok(());
        in_order(rows.len(), lanes, run, |finished| {
            match finished {
                Ok(Some(finished)) if !finished.is_abandoned => {
                    print_between(|| self.add(finished));
                }
                Ok(_) => {}
                Err(error) => result = Err(error),
            }
            if self.is_over || result.is_err() {
                watchdog.stop_all();
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(())
        });
        result
    }

    fn add(&mut self, finished: Finished) {
        let (line, options) = (&self.invocation.line, &self.invocation.options);
        interrupt::note(finished.outcome);
        self.is_over = finished.outcome == Outcome::NotAsExpected && finished.label().fails_fast
            || finished.shows_bug() && options.limits.fails_fast;
        if options.format == Format::Json {
            return self.add_json(finished);
        }
        if finished.outcome != Outcome::AsExpected {
            finished.print_line(line);
            finished.print_in_full(line, false, options.verbose);
        } else if options.verbose || self.checks.reported.is_empty() {
            finished.print_line(line);
        }
        self.finished.push(finished);
    }

    fn add_json(&mut self, finished: Finished) {
        match self.awaited.take_if(|main| **main == finished.row) {
            Some(_) => self.finished.insert(0, finished),
            None => self.finished.push(finished),
        }
        if self.awaited.is_none() {
            self.print_json();
        }
    }

    fn print_json(&mut self) {
        for finished in &self.finished[self.printed..] {
            finished.print_json();
        }
        self.printed = self.finished.len();
    }

    /// `is_whole` says whether every check has run.
    fn conclude(&self, is_whole: bool) -> Outcome {
        let options = &self.invocation.options;
        if interrupt::is_set() {
            return conclusion::interrupted(options.format);
        }
        let mut outcome = worst(&self.finished);
        let is_text = options.format == Format::Table;
        let is_tabulated = self.entry.tabulates_refuted();
        if is_text && outcome != Outcome::NotAsExpected && !is_tabulated {
            self.print_reports();
        }
        let reports = self.finished.iter().filter_map(Finished::searched);
        let reports = reports.collect_vec();
        if is_whole && (!is_text || options.verbose || is_tabulated) {
            outcome = outcome.max(tables::run(&[self.entry], &reports, options));
        }
        if !is_text {
            return outcome;
        }
        if outcome == Outcome::NotAsExpected {
            self.checks.advice.inspect(|advice| paragraph(advice));
        } else {
            let mut labels = self.finished.iter().map(Finished::label);
            (labels.find_map(|it| it.environment)).inspect(|text| paragraph(text));
            self.print_sentences();
        }
        if outcome == Outcome::AsExpected && self.finished.len() == self.checks.reported.len() {
            conclusion::print_passed(&reports);
        } else if outcome == Outcome::AsExpected {
            conclusion::print_boundary(&reports);
            paragraph(&format!("{} {}", style("Passed.").green(), self.further()));
        } else {
            self.print_advice();
            let has_stopped = self.finished.iter().any(|it| it.has_stopped);
            conclusion::print_trouble(outcome, has_stopped, &reports);
        }
        outcome
    }

    /// Prints the reports of the default size and the smaller ones. Those that have not passed are
    /// printed already.
    fn print_reports(&self) {
        let (line, is_verbose) = (&self.invocation.line, self.invocation.options.verbose);
        let reported = results_of(&self.checks.reported, &self.finished).unwrap_or_default();
        for (place, finished) in reported.into_iter().enumerate() {
            if finished.outcome == Outcome::AsExpected {
                if place > 0 {
                    paragraph(SMALLER_SIZE);
                }
                finished.print_in_full(line, place == 0, is_verbose);
            }
        }
    }

    /// Suggests what to do about the first undecided search.
    fn print_advice(&self) {
        for finished in &self.finished {
            if let Found::Search(searched) = &finished.result
                && finished.outcome == Outcome::NotExhausted
                && searched.report.engine == Engine::Quorate
            {
                return Undecided::of(self.invocation, searched).print();
            }
        }
    }

    fn print_sentences(&self) {
        let summary = &self.checks.summary;
        if !summary.lines.is_empty() {
            print_heading(summary);
        }
        for line in &summary.lines {
            if let Some(results) = results_of(&line.rows, &self.finished) {
                print_sentence(&self.invocation.line, line, &results);
            }
        }
    }

    /// The sentence about the checks that have passed without a report.
    fn further(&self) -> String {
        let reported = self.checks.reported.len();
        if reported == 0 {
            return "Each command above prints its own properties and assumptions.".to_owned();
        }
        let further = counted(self.finished.len() - reported, "further check");
        let random = self.finished.iter().filter(|it| !it.row.is_exhaustive());
        match random.count() {
            0 => format!("So did {further}; see --list."),
            random => format!("So did {further}, {random} of them by random runs; see --list."),
        }
    }
}
