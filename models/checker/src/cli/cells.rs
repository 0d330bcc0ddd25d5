//! The cells of the matrices that `--deep` checks, each in a process of its own.
//!
//! A search never frees the distinct states of processes that it has met, so thousands of searches
//! do not fit into one process.

use std::ops::ControlFlow;
use std::process::{Command, Stdio};
use std::sync::atomic::Ordering;

use serde::Deserialize;

use super::interrupt;
use super::layout::{count, counted, paragraph, print};
use super::line::{CommandLine, Format};
use super::output::Printer;
use super::plan::Planned;
use super::progress::{self, Watch};
use super::{json, lanes, syntax};
use crate::families::request::Report;
use crate::reports::listed::UsageError;
use crate::reports::report::{Engine, Outcome};
use crate::search::memory_limit::MemoryLimit;
use crate::search::{FingerprintBits, Settings};

/// The default limit on the states of a cell, with which `--deep` takes a night.
const STATES_MAX: usize = 3_000_000;

/// At most this many cells that did not pass are printed.
const PRINTED_MAX: usize = 20;

/// The fields that the totals need, from a cell's JSON.
#[derive(Deserialize)]
struct Size {
    exhausted: bool,
    states: States,
}

#[derive(Deserialize)]
struct States {
    unique: usize,
}

enum Checked {
    /// The line of JSON of a search in another process, which found no violation.
    Passed(String, Size),
    /// The report of a search in this process.
    Here(Box<Report>),
}

/// The results of cells.
#[derive(Default)]
pub struct Cells {
    /// One for each cell that was checked.
    pub outcomes: Vec<Outcome>,
    /// The number of searches that reached the limit without a violation.
    pub cut_short: usize,
    states: usize,
    states_max: usize,
}

impl Cells {
    /// Checks the cells, and prints their JSON or their findings.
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
            // A search that does not pass is repeated here, because its report needs the model.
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
        let (states, is_exhausted, outcome) = match &checked {
            Checked::Passed(_, size) => (size.states.unique, size.exhausted, Outcome::AsExpected),
            Checked::Here(report) => (report.states.unique, report.exhausted, report.outcome()),
        };
        let is_cut_short =
            !is_exhausted && states > self.states_max && outcome != Outcome::NotAsExpected;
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
            (Checked::Passed(json, _), Format::Json) => print(json.trim_end()),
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

    /// Prints the cells' lines of the summary, if there are cells.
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
                "Not exhaustive: the nearest {} of {}, no violation.",
                counted(self.states_max, "state"),
                counted(self.cut_short, "larger cell"),
            ));
        }
    }
}

/// Runs this program on one cell. `None` unless the search passes, or reaches the limit on states.
fn passes_in_another_process(cell: &Planned<'_>, settings: &Settings<'_>) -> Option<Checked> {
    let options = &settings.options;
    if options
        .interrupt
        .is_some_and(|flag| flag.load(Ordering::Relaxed))
    {
        return None;
    }
    // The processes share a container's memory.
    let memory_max = (options.memory_max).min(MemoryLimit::share(usize::MAX, options.threads));
    let mut command = Command::new(std::env::current_exe().ok()?);
    command
        .args(["--format=json", "--threads=1"])
        .arg(format!(
            "--{}={}",
            syntax::STATES_MAX_FLAG,
            settings.states_max
        ))
        .arg(format!("--memory={}", (memory_max >> 20).max(1)))
        .args(
            options
                .time_max
                .map(|time| format!("--time={}", time.as_secs())),
        )
        .args((options.fingerprint_bits == FingerprintBits::Bits128).then_some("--fingerprint=128"))
        .args((!settings.caches_properties).then_some("--no-property-cache"))
        .args(["check", cell.entry.name(), "--instance", &cell.instance]);
    let output = command
        .stdin(Stdio::null())
        .stderr(Stdio::null())
        .output()
        .ok()?;
    let json = String::from_utf8(output.stdout).ok()?;
    let size: Size = serde_json::from_str(&json).ok()?;
    let is_cut_short = output.status.code() == Some(Outcome::NotExhausted.exit_code().into())
        && !size.exhausted
        && size.states.unique > settings.states_max;
    (output.status.success() || is_cut_short).then_some(Checked::Passed(json, size))
}
