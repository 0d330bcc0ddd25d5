//! Prints the default run as its checks finish. A failure is printed at once. A line of the summary
//! waits for its own checks, and for the lines above it.

use std::collections::BTreeSet;

use console::style;
use itertools::Itertools;

use super::finished::Finished;
use super::sentences::{print_heading, print_sentence, results_of};
use crate::cli::interrupt;
use crate::cli::invocation::Invocation;
use crate::cli::layout::{paragraph, print};
use crate::cli::options::Options;
use crate::cli::program::{CommandLine, Format};
use crate::cli::report::print_stray_messages;
use crate::families::checks::{Checks, Row};
use crate::reports::report::Outcome;

pub struct Printer<'a> {
    line: &'a CommandLine,
    options: &'a Options,
    /// The checks of each model.
    checks: &'a [Checks],
    /// Every check of the run, in the order of the JSON lines.
    rows: Vec<&'a Row>,
    /// The checks in the order in which they have ended.
    pub finished: Vec<Finished>,
    /// How many lines of the summary, or of JSON, are printed.
    printed: usize,
    /// Whether the paragraph about the further checks is printed.
    has_counted_further: bool,
    /// Whether each check is printed as a command, with its verdict.
    lists_checks: bool,
    /// The models and properties whose counterexample is printed.
    shown: BTreeSet<(&'static str, &'static str)>,
}

impl<'a> Printer<'a> {
    pub fn new(invocation: &'a Invocation, checks: &'a [Checks]) -> Self {
        // Programs expect the JSON to begin with one line for each model.
        let mut rows = Vec::from_iter(checks.iter().filter_map(|it| it.rows.first()));
        rows.extend(checks.iter().flat_map(|it| it.rows.iter().skip(1)));
        rows.extend(checks.iter().flat_map(|it| &it.deep));
        Self {
            line: &invocation.line,
            options: &invocation.options,
            checks,
            rows,
            finished: Vec::new(),
            printed: 0,
            has_counted_further: false,
            lists_checks: invocation.options.verbose,
            shown: BTreeSet::new(),
        }
    }

    pub fn add(&mut self, finished: Finished) {
        interrupt::note(finished.outcome);
        if self.options.format == Format::Json {
            self.finished.push(finished);
            return self.print_json_so_far();
        }
        if interrupt::is_set() && finished.outcome == Outcome::NotExhausted {
            return;
        }
        if finished.is_abandoned {
            // `finish` lists these checks together.
        } else if finished.outcome != Outcome::AsExpected {
            self.print_failure(&finished);
        } else if self.lists_checks || !finished.stray_messages().is_empty() {
            finished.print_line(self.line);
            print_stray_messages(finished.stray_messages());
        }
        self.finished.push(finished);
        if !self.options.verbose {
            self.print_summary_so_far();
        }
    }

    /// The checks of `--deep` have no sentences, so they are listed as commands.
    pub fn begin_deep_checks(&mut self) {
        if self.options.format == Format::Table && !interrupt::is_set() {
            paragraph(&style("The checks that --deep adds").bold().to_string());
            self.lists_checks = true;
        }
    }

    /// Prints what has waited for checks that did not run.
    pub fn finish(&mut self) {
        if self.options.format == Format::Table {
            self.print_summary_so_far();
            return self.print_abandoned();
        }
        while self.printed < self.rows.len() {
            self.printed += 1;
            self.print_json_so_far();
        }
    }

    fn print_abandoned(&self) {
        let abandoned = Vec::from_iter(self.finished.iter().filter(|it| it.is_abandoned));
        if abandoned.is_empty() {
            return;
        }
        paragraph(
            "A bug can make a check endless, so the run keeps to its usual time after a failure. \
             It did not finish these checks:",
        );
        for finished in abandoned {
            print(&format!("  {}", self.line.command(&finished.row.words)));
        }
    }

    /// One bug fails many checks, so only the first counterexample to a property is printed.
    fn print_failure(&mut self, finished: &Finished) {
        finished.print_line(self.line);
        match finished.violated() {
            Some(property) if !self.shown.insert((finished.label().model, property)) => {
                paragraph(&format!("  This check also violates “{property}”."));
            }
            _ => finished.print_in_full(self.line, false, self.options.verbose),
        }
    }

    fn print_summary_so_far(&mut self) {
        let mut sections = Vec::from_iter(self.checks.iter().map(|it| &it.summary));
        if self.options.verbose {
            sections.extend(self.checks.iter().map(|it| &it.further));
        }
        let mut lines = Vec::new();
        for section in sections {
            lines.extend(section.lines.iter().enumerate().map(|it| (section, it)));
        }
        for (section, (position, line)) in lines.into_iter().skip(self.printed) {
            let Some(results) = results_of(&line.rows, &self.finished) else {
                return;
            };
            if position == 0 {
                print_heading(section);
            }
            print_sentence(self.line, line, &results);
            self.printed += 1;
        }
        if !self.options.verbose && !self.has_counted_further {
            self.count_further();
        }
    }

    /// Prints one paragraph about the further checks, once all of them have finished.
    fn count_further(&mut self) {
        let sections = self.checks.iter().map(|it| &it.further);
        let rows = sections.flat_map(|it| &it.lines).flat_map(|it| &it.rows);
        let rows = rows.cloned().collect_vec();
        let Some(results) = results_of(&rows, &self.finished).filter(|it| !it.is_empty()) else {
            return;
        };
        let results = results.iter();
        let passed = results
            .filter(|it| it.outcome == Outcome::AsExpected)
            .count();
        let random = rows.iter().filter(|row| !row.is_exhaustive()).count();
        let heading = if passed == rows.len() {
            format!(
                "{}: {} cover every run, and {random} try random runs.",
                style(format!("{passed} further checks pass")).bold(),
                passed - random
            )
        } else {
            let heading = format!("{passed} of {} further checks pass.", rows.len());
            style(heading).bold().to_string()
        };
        let topics = self.checks[0].frame.topics;
        paragraph(format!("{heading} {topics}").trim_end());
        self.has_counted_further = true;
    }

    /// Programs get the lines in a fixed order.
    fn print_json_so_far(&mut self) {
        while let Some(row) = self.rows.get(self.printed)
            && let Some(finished) = self.finished.iter().find(|it| it.row.words == row.words)
        {
            finished.print_json();
            self.printed += 1;
        }
    }
}
