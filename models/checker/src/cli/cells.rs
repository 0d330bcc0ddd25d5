//! For `--deep`, checks the instances that are generated from each model's features.
//!
//! Each such instance combines some protocol features with at most one fault, and is called a
//! *cell*. Each cell is checked in its own process.

use std::ops::ControlFlow;

use super::child::{self, Finished};
use super::interrupt;
use super::layout::{count, counted, paragraph, print};
use super::line::{CommandLine, Format};
use super::output::Printer;
use super::plan::Planned;
use super::progress::{self, Watch};
use super::{json, lanes, syntax};
use crate::families::request::Report;
use crate::reports::ending::Stop;
use crate::reports::listed::UsageError;
use crate::reports::report::{Engine, Outcome, is_liveness};
use crate::search::Settings;

/// The default state limit for each combination of features. The limit is low enough for a `--deep`
/// run to finish overnight.
const STATES_MAX: usize = 3_000_000;

/// The maximum number of failed or undecided reports to print.
const PRINTED_MAX: usize = 20;

enum Checked {
    /// A child process ran the search and found no violation.
    Passed(Finished),
    /// The report of a search in this process.
    Here(Box<Report>),
}

#[derive(Default)]
pub struct Cells {
    /// The outcome of each combination of features that was checked.
    pub outcomes: Vec<Outcome>,
    /// The number of searches that reached the state limit without finding a violation.
    pub cut_short: usize,
    states: usize,
    states_max: usize,
}

impl Cells {
    /// Checks each combination of features in `cells`. JSON output includes every report, whereas
    /// text output shows only the problems.
    pub fn check(
        line: &CommandLine,
        cells: &[&Planned<'_>],
        settings: &Settings<'_>,
        format: Format,
    ) -> Result<Self, UsageError> {
        let states_max = Some(settings.states_max).filter(|given| *given < usize::MAX);
        let states_max = states_max.unwrap_or(STATES_MAX);
        let settings = Settings {
            states_max,
            ..settings.clone()
        };
        let check = |index: usize| {
            let cell = cells[index];
            let (place, all) = (index + 1, cells.len());
            let what = format!("cell {place}/{all} {} {}", cell.entry.name(), cell.instance);
            let watch = Watch::start(what.clone());
            // Try the check in a child process first. If it does not pass there, we need a full
            // `Report` to print. The child does not return one, so repeat the check here.
            let checked = match passes_in_another_process(cell, &settings) {
                Some(passed) => Ok(passed),
                None => {
                    (cell.check(Engine::Quorate, settings.clone())).map(|r| Checked::Here(r.into()))
                }
            };
            watch.finish();
            (what, cell, checked)
        };
        let mut all = Ok(Self {
            states_max,
            ..Self::default()
        });
        lanes::in_order(
            cells.len(),
            settings.options.threads,
            check,
            |(what, cell, checked)| {
                if interrupt::is_set() {
                    return ControlFlow::Break(());
                }
                match (&mut all, checked) {
                    (Ok(all), Ok(checked)) => {
                        progress::print_between(|| all.add(line, (&what, cell), checked, format))
                    }
                    (_, checked) => all = checked.map(|_| Self::default()),
                }
                match &all {
                    Ok(all) if !settings.fails_fast || all.outcome() != Outcome::NotAsExpected => {
                        ControlFlow::Continue(())
                    }
                    _ => ControlFlow::Break(()),
                }
            },
        );
        all
    }

    fn add(
        &mut self,
        line: &CommandLine,
        (what, cell): (&str, &Planned<'_>),
        checked: Checked,
        format: Format,
    ) {
        let (states, is_at_limit, outcome) = match &checked {
            Checked::Passed(child) => (
                child.states.unique,
                child.stop == Some(Stop::States),
                Outcome::AsExpected,
            ),
            Checked::Here(report) => {
                let is_at_limit = report.stop == Some(Stop::States)
                    && !(report.properties.iter())
                        .any(|it| is_refused(it.kind, it.holds, &it.reason));
                (report.states.unique, is_at_limit, report.outcome())
            }
        };
        let is_cut_short = is_at_limit && outcome != Outcome::NotAsExpected;
        let outcome = if is_cut_short {
            Outcome::AsExpected
        } else {
            outcome
        };
        let limit = if is_cut_short {
            ", stopped at the limit"
        } else {
            ""
        };
        progress::log(&format!("{what}: {}{limit}", counted(states, "state")));
        match (checked, format) {
            (Checked::Passed(child), Format::Json) => print(child.json.trim_end()),
            (Checked::Here(report), Format::Json) => {
                json::check(&cell.entry.presentation(), &report, None)
            }
            (Checked::Here(report), Format::Table)
                if outcome != Outcome::AsExpected && self.not_passed() < PRINTED_MAX =>
            {
                Printer::new(line, cell.entry).instance(&report);
            }
            (_, Format::Table) => {}
        }
        self.states += states;
        self.cut_short += usize::from(is_cut_short);
        interrupt::note(outcome);
        self.outcomes.push(outcome);
    }

    fn not_passed(&self) -> usize {
        (self.outcomes.iter())
            .filter(|outcome| **outcome != Outcome::AsExpected)
            .count()
    }

    pub fn outcome(&self) -> Outcome {
        self.outcomes
            .iter()
            .copied()
            .max()
            .unwrap_or(Outcome::AsExpected)
    }

    pub fn print_summary(&self) {
        if !self.outcomes.is_empty() {
            let passed = self.outcomes.len() - self.not_passed() - self.cut_short;
            paragraph(&format!(
                "Matrix: {} of {} exhausted and passed, {} in all.",
                count(passed),
                counted(self.outcomes.len(), "cell"),
                counted(self.states, "state"),
            ));
        }
        if self.cut_short > 0 {
            paragraph(&format!(
                "Not exhaustive: up to {} of {}, no violation.",
                counted(self.states_max, "state"),
                counted(self.cut_short, "larger cell"),
            ));
        }
    }
}

/// Whether the checker refused to decide a liveness property. A resource limit also leaves a
/// property undecided, but only a refusal comes with a `reason`.
fn is_refused(kind: &str, holds: Option<bool>, reason: &[String]) -> bool {
    is_liveness(kind) && holds.is_none() && !reason.is_empty()
}

/// Checks `cell` in a child process. Returns `Some` if the search passes, or if it reaches the
/// state limit without a violation.
fn passes_in_another_process(cell: &Planned<'_>, settings: &Settings<'_>) -> Option<Checked> {
    let limit = format!("--{}={}", syntax::STATES_MAX_FLAG, settings.states_max);
    let arguments = [
        &limit,
        "check",
        cell.entry.name(),
        "--instance",
        &cell.instance,
    ];
    let child = child::run(&arguments, settings)?;
    let is_cut_short = child.has(Outcome::NotExhausted)
        && child.stop == Some(Stop::States)
        && !(child.properties.iter()).any(|it| is_refused(&it.kind, it.holds, &it.reason));
    (child.has(Outcome::AsExpected) || is_cut_short).then_some(Checked::Passed(child))
}
