//! Prints the default run as its checks finish. A failure is printed at once. A line of the summary
//! waits for its own checks, and for the lines above it.

use std::collections::BTreeSet;
use std::time::Duration;

use console::style;
use quorate_checker::cli::{Format, interrupt, paragraph, print};
use quorate_checker::report::Outcome;

use super::command_of;
use super::finished::Finished;
use crate::command::check::Search;
use crate::command::report::Detail;
use crate::selection::Row;
use crate::selection::summary::{FURTHER, Line, SECTIONS, TOPICS};

pub struct Printer<'a> {
    search: &'a Search,
    /// Every check of the run, in the order of the JSON lines.
    rows: Vec<Row>,
    finished: Vec<Finished>,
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
    pub fn new(search: &'a Search, mut rows: Vec<Row>) -> Self {
        // Programs expect the JSON to begin with one line for each model, which covers liveness.
        for (place, section) in SECTIONS.iter().enumerate() {
            let mut lines = section.lines.iter();
            let liveness = lines.find(|line| line.text.starts_with("Liveness"));
            let first = liveness.expect("each protocol has a line on liveness").rows[0];
            rows.retain(|row| *row != first);
            rows.insert(place, first);
        }
        Self {
            search,
            rows,
            finished: Vec::new(),
            printed: 0,
            has_counted_further: false,
            lists_checks: search.verbose,
            shown: BTreeSet::new(),
        }
    }

    pub fn add(&mut self, finished: Finished) {
        if interrupt::is_set() && finished.outcome == Outcome::NotExhausted {
            return;
        }
        interrupt::note(finished.outcome);
        if self.search.format == Format::Json {
            self.finished.push(finished);
            return self.print_json_so_far();
        }
        if finished.is_abandoned {
            // `finish` lists these checks together.
        } else if finished.outcome != Outcome::AsExpected {
            self.print_failure(&finished);
        } else if self.lists_checks {
            finished.print_line(self.search);
        }
        self.finished.push(finished);
        if !self.search.verbose {
            self.print_summary_so_far();
        }
    }

    /// The checks of `--deep` have no sentences, so they are listed as commands.
    pub fn begin_deep_checks(&mut self) {
        if self.search.deep && self.search.format == Format::Table && !interrupt::is_set() {
            paragraph(&style("The checks that --deep adds").bold().to_string());
            self.lists_checks = true;
        }
    }

    /// Returns the outcome of the run, and whether a check has ended early.
    pub fn finish(&mut self) -> (Outcome, bool) {
        if self.search.format == Format::Table {
            self.print_summary_so_far();
            self.print_abandoned();
        }
        let outcome = self.finished.iter().map(|it| it.outcome).max();
        let has_stopped = self.finished.iter().any(|it| it.has_stopped);
        (outcome.unwrap_or(Outcome::NotExhausted), has_stopped)
    }

    /// The checks in the order in which they have ended.
    pub fn finished(&self) -> &[Finished] {
        &self.finished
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
            print(&format!("  {}", command_of(&finished.row, self.search)));
        }
    }

    fn result_of(&self, row: &Row) -> Option<&Finished> {
        self.finished.iter().find(|it| it.row == *row)
    }

    /// One bug fails many checks, so only the first counterexample to a property is printed.
    fn print_failure(&mut self, finished: &Finished) {
        finished.print_line(self.search);
        match finished.violated() {
            Some(property) if !self.shown.insert((finished.row.model, property)) => {
                paragraph(&format!("  This check also violates “{property}”."));
            }
            _ => finished.print_in_full(Detail {
                is_alone: false,
                is_verbose: self.search.verbose,
            }),
        }
    }

    fn print_summary_so_far(&mut self) {
        let mut lines = Vec::new();
        let further = if self.search.verbose {
            &FURTHER[..]
        } else {
            &[]
        };
        for section in SECTIONS.iter().chain(further) {
            lines.extend(section.lines.iter().enumerate().map(|it| (section, it)));
        }
        for (section, (position, line)) in lines.into_iter().skip(self.printed) {
            let results = line.rows.iter().map(|row| self.result_of(row));
            let Some(results) = results.collect::<Option<Vec<_>>>() else {
                return;
            };
            if position == 0 {
                paragraph(&format!("{}{}", style(section.name).bold(), section.size));
            }
            print_line(line, &results);
            self.printed += 1;
        }
        if !self.search.verbose && !self.has_counted_further {
            self.count_further();
        }
    }

    /// Prints one paragraph about the further checks, once all of them have finished.
    fn count_further(&mut self) {
        let rows = Row::further();
        let results = rows.iter().map(|row| self.result_of(row));
        let Some(results) = results.collect::<Option<Vec<_>>>() else {
            return;
        };
        let passed = results
            .iter()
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
        paragraph(&format!("{heading} {TOPICS}"));
        self.has_counted_further = true;
    }

    /// Programs get the lines in a fixed order.
    fn print_json_so_far(&mut self) {
        while let Some(row) = self.rows.get(self.printed)
            && let Some(finished) = self.result_of(row)
        {
            finished.print_json(self.search);
            self.printed += 1;
        }
    }
}

fn print_line(line: &Line, results: &[&Finished]) {
    if results.iter().any(|it| it.outcome != Outcome::AsExpected) {
        let text = line.text.replace("{time}", "a deadline");
        return paragraph(&format!("  {} Not shown. {text}", style('?').yellow()));
    }
    let time = results.iter().filter_map(|it| it.worst_case()).max();
    let text = line
        .text
        .replace("{time}", &seconds(time.unwrap_or_default()));
    match line.mark {
        '✓' => paragraph(&format!("  {} {text}", style('✓').green())),
        mark => paragraph(&format!("  {mark} {text}")),
    }
}

fn seconds(time: Duration) -> String {
    format!("{} s", time.as_millis() as f64 / 1000.0)
}
