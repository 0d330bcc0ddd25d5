//! The command `check MODEL` without a size. It runs the default size and the protocol's checks of
//! the default run, until one of them fails.

use std::ops::ControlFlow;

use console::style;
use quorate_checker::cli::lanes::in_order;
use quorate_checker::cli::progress::print_between;
use quorate_checker::cli::{Format, interrupt, paragraph, print};
use quorate_checker::report::Outcome;

use super::command_of;
use super::finished::{self, Finished, Found};
use super::plan::Plan;
use super::watchdog::Watchdog;
use crate::command::check::{self, SMALLER_SIZE, Search};
use crate::command::report::Detail;
use crate::selection::{INSTANCE, Model, Pace, Row};

const OTHER_SIZES: &str = "If the variant is not meant for this size or this property, list its \
    own checks with `Variant::checks`.";

/// `listed` has the flags of a variant's own checks, which replace all others.
pub fn run(model: &Model, listed: Option<&[String]>, search: &Search) -> Result<Outcome, String> {
    let plan = match listed {
        Some(checks) => Plan::listed(model, checks)?,
        None => Plan::by_default(model),
    };
    let (main, others) = (plan.main.as_slice(), plan.others());
    let all = [main, &others].concat();
    if search.list {
        for row in &all {
            print(&command_of(row, search));
        }
        return Ok(Outcome::AsExpected);
    }

    interrupt::listen();
    interrupt::begin("check", all.len());
    // The main search is the longest, so it comes last and gets all threads. A program that reads
    // JSON expects its line first.
    let mut stages = [(&others[..], search.lanes()), (main, 1)];
    if search.format == Format::Json {
        stages.reverse();
    }
    let watchdog = Watchdog::new(Pace::new(&all, search.lanes()));
    let mut session = Session {
        model,
        plan: &plan,
        search,
        watchdog: &watchdog,
        finished: Vec::new(),
    };
    watchdog.during(|| {
        let mut stages = stages.into_iter();
        stages.try_for_each(|(rows, lanes)| session.run_rows(rows, lanes))
    })?;
    let outcome = session.conclude();
    if let Some(file) = &search.svg {
        // The main search has ended last, but its report is printed first.
        session.finished.sort_by_key(|it| plan.main != Some(it.row));
        finished::draw_first(&session.finished, file)?;
    }
    Ok(outcome)
}

struct Session<'a> {
    model: &'a Model,
    plan: &'a Plan,
    search: &'a Search,
    watchdog: &'a Watchdog,
    finished: Vec<Finished>,
}

impl Session<'_> {
    fn has_failed(&self) -> bool {
        let mut outcomes = self.finished.iter().map(|it| it.outcome);
        outcomes.any(|outcome| outcome == Outcome::NotAsExpected)
    }

    /// Takes the results in the order of `rows`, so that a bug always shows in the same check.
    fn run_rows(&mut self, rows: &[Row], lanes: usize) -> Result<(), String> {
        if self.has_failed() {
            return Ok(());
        }
        let (watchdog, rules) = (self.watchdog, self.model.rules());
        let limits = self.search.sharing_threads(lanes);
        let run = |index: usize| watchdog.run(&rows[index], rules, &limits);
        let mut result = Ok(());
        in_order(rows.len(), lanes, run, |finished| {
            match finished {
                Ok(Some(finished)) if !finished.is_abandoned => {
                    print_between(|| self.add(finished));
                }
                Ok(_) => {}
                Err(error) => result = Err(error),
            }
            if self.has_failed() || result.is_err() {
                watchdog.stop_all();
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(())
        });
        result
    }

    fn add(&mut self, mut finished: Finished) {
        interrupt::note(finished.outcome);
        if let Found::Search(_, report) = &mut finished.result
            && self.plan.reported().contains(&finished.row)
        {
            INSTANCE.clone_into(&mut report.instance);
        }
        if self.search.format == Format::Json {
            finished.print_json(self.search);
        } else if finished.outcome != Outcome::AsExpected {
            finished.print_line(self.search);
            finished.print_in_full(self.detail(false));
        } else if self.search.verbose || self.plan.main.is_none() {
            finished.print_line(self.search);
        }
        self.finished.push(finished);
    }

    fn detail(&self, is_alone: bool) -> Detail {
        Detail {
            is_alone,
            is_verbose: self.search.verbose,
        }
    }

    fn conclude(&self) -> Outcome {
        let outcome = self.finished.iter().map(|it| it.outcome).max();
        let outcome = outcome.unwrap_or(Outcome::NotExhausted);
        let has_stopped = self.finished.iter().any(|it| it.has_stopped);
        if self.search.format == Format::Json || interrupt::is_set() {
            return check::conclude(self.search, None, outcome, has_stopped);
        }
        if outcome == Outcome::NotAsExpected {
            if self.model.rules().is_some() && self.plan.main.is_some() {
                paragraph(OTHER_SIZES);
            }
            return check::conclude(self.search, None, outcome, has_stopped);
        }
        self.print_reports();
        let assumptions = check::assumptions(std::slice::from_ref(self.model));
        if outcome == Outcome::NotExhausted {
            return check::conclude(self.search, Some(&assumptions), outcome, has_stopped);
        }
        paragraph(&assumptions);
        paragraph(&format!("{} {}", style("Passed.").green(), self.further()));
        outcome
    }

    /// Prints the reports of the default size and the smaller ones. Those that have not passed are
    /// printed already.
    fn print_reports(&self) {
        for row in self.plan.reported() {
            let Some(finished) = self.finished.iter().find(|it| it.row == row) else {
                continue;
            };
            if finished.outcome == Outcome::AsExpected {
                let is_main = self.plan.main == Some(row);
                if !is_main {
                    paragraph(SMALLER_SIZE);
                }
                finished.print_in_full(self.detail(is_main));
            }
        }
    }

    /// The sentence about the checks that have passed without a report.
    fn further(&self) -> String {
        if self.plan.main.is_none() {
            return "Each command above prints its own properties and assumptions.".to_owned();
        }
        let further = &self.plan.further;
        let random = further.iter().filter(|row| !row.is_exhaustive()).count();
        format!(
            "So did {} further checks, {random} of them by random runs; see --list.",
            further.len()
        )
    }
}
