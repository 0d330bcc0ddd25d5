//! Performs one check of a list. It parses the command that `--list` prints, so that this command
//! repeats the check exactly.

use std::ffi::OsString;
use std::num::NonZeroU16;
use std::time::{Duration, Instant};

use console::style;

use crate::cli::arguments::{FirstWord, take_command, take_model};
use crate::cli::conclusion::is_cut_short;
use crate::cli::counterexample::first_shown;
use crate::cli::invocation::Invocation;
use crate::cli::layout::{count, json, print};
use crate::cli::options::Limits;
use crate::cli::program::CommandLine;
use crate::cli::report::{Printed, print_heading, print_json};
use crate::cli::search::{self, Searched};
use crate::cli::simulate::{Simulated, Simulation};
use crate::cli::sizes::{Planned, with_properties};
use crate::cli::subcommand::Verb;
use crate::cli::{interrupt, sample};
use crate::families::built::{Label, Purpose};
use crate::families::checks::Row;
use crate::reports::report::{Outcome, Report, Stop, StrayMessage};
use crate::reports::samples::SampleReport;
use crate::reports::summaries::UsageError;

/// Parses the command of a check.
pub fn parse(line: &CommandLine, row: &Row) -> Result<Invocation, UsageError> {
    let mut words = Vec::from_iter(row.words.iter().map(OsString::from));
    let FirstWord::Verb(verb) = take_command(line, &mut words) else {
        return Err(UsageError(format!("'{}' is no check", row.words[0])));
    };
    let entry = take_model(line, verb, &mut words)?;
    Ok(Invocation::parse(line, verb, entry, words)?)
}

/// The one search of a row's `check`.
pub fn planned(invocation: &Invocation) -> Result<Planned, UsageError> {
    let entry = invocation.entry.expect("a row names its model");
    let size = vec![(entry, invocation.selection.clone())];
    Ok(with_properties(size, &invocation.options)?.remove(0))
}

/// A check with its result.
pub struct Finished {
    pub row: Row,
    pub outcome: Outcome,
    /// Whether a limit or a violation has ended the check early.
    pub has_stopped: bool,
    /// Whether the check is undecided because the watchdog has stopped it.
    pub is_abandoned: bool,
    pub elapsed: Duration,
    pub result: Found,
}

pub enum Found {
    Search(Box<Searched>),
    Sample(Box<(Label, SampleReport)>),
    Walks(Box<Simulated>),
}

impl Found {
    fn of(mut invocation: Invocation, limits: &Limits) -> Result<Self, UsageError> {
        let entry = invocation.entry.expect("a row names its model");
        match invocation.verb {
            Verb::Simulate => {
                let simulated = Simulation::of(&invocation, entry)?.run(&limits.settings())?;
                Ok(Self::Walks(Box::new(simulated)))
            }
            Verb::Sample => {
                let mut sampling = sample::flags(&invocation, entry)?.sampling;
                sampling.threads = u16::try_from(limits.threads).ok().and_then(NonZeroU16::new);
                sampling.time = limits.time;
                sampling.interrupt.clone_from(&limits.stop);
                let built = entry.build(&invocation.selection, Purpose::Sample)?;
                let report = built.check.sampled(&sampling)?;
                Ok(Self::Sample(Box::new((built.label, report))))
            }
            _ => {
                let properties = planned(&invocation)?.properties;
                let built = entry.build(&invocation.selection, Purpose::Check)?;
                let options = &mut invocation.options;
                options.limits = options.limits.within(limits);
                let searched = search::run(built, properties.as_deref(), options, false)?;
                Ok(Self::Search(Box::new(searched)))
            }
        }
    }
}

impl Finished {
    pub fn run(line: &CommandLine, row: &Row, limits: &Limits) -> Result<Self, UsageError> {
        let begun = Instant::now();
        let mut result = Found::of(parse(line, row)?, limits)?;
        let (outcome, has_stopped) = match &result {
            Found::Search(it) => (it.report.outcome(), is_cut_short(&it.report)),
            Found::Sample(it) => (it.1.outcome(), it.1.stopped.is_some()),
            Found::Walks(it) => (it.conclusion().0, it.is_cut_short()),
        };
        let is_abandoned = outcome == Outcome::NotExhausted
            && limits.settings().is_interrupted()
            && !interrupt::is_set();
        if let Found::Search(searched) = &mut result {
            if let Some(name) = &row.name {
                searched.report.instance.clone_from(name);
            }
            if is_abandoned {
                searched.report.stopped = Some(Stop::Abandoned);
            }
        }
        Ok(Self {
            row: row.clone(),
            outcome,
            has_stopped,
            is_abandoned,
            elapsed: begun.elapsed(),
            result,
        })
    }

    pub fn label(&self) -> &Label {
        match &self.result {
            Found::Search(searched) => &searched.label,
            Found::Sample(sampled) => &sampled.0,
            Found::Walks(simulated) => &simulated.tally.label,
        }
    }

    /// The report of an exhaustive search.
    pub fn searched(&self) -> Option<&Report> {
        match &self.result {
            Found::Search(searched) => Some(&searched.report),
            Found::Sample(_) | Found::Walks(_) => None,
        }
    }

    /// The report of a search or of walks.
    pub fn report(&self) -> Option<&Report> {
        match &self.result {
            Found::Walks(simulated) => Some(&simulated.tally.report),
            _ => self.searched(),
        }
    }

    pub fn stray_messages(&self) -> &[StrayMessage] {
        match &self.result {
            Found::Search(searched) => &searched.report.stray_messages,
            Found::Sample(sampled) => &sampled.1.stray_messages,
            Found::Walks(simulated) => &simulated.tally.report.stray_messages,
        }
    }

    /// Whether some run shows a bug. An unreachable witness has no such run.
    pub fn shows_bug(&self) -> bool {
        self.outcome == Outcome::NotAsExpected && self.searched().is_none_or(Report::shows_bug)
    }

    /// The first property that has an unexpected counterexample.
    pub fn violated(&self) -> Option<&'static str> {
        let property = first_shown(self.report()?).filter(|it| it.expected)?;
        Some(property.title)
    }

    /// Prints `verdict`, the size, the time and the command. The line is not wrapped, so that the
    /// command can be copied.
    pub fn print_line_with(&self, line: &CommandLine, verdict: &str, outcome: Outcome) {
        let verdict = style(format!("{verdict:<9}"));
        let verdict = match outcome {
            Outcome::AsExpected => verdict.green(),
            Outcome::NotAsExpected => verdict.red(),
            Outcome::NotExhausted => verdict.yellow(),
        };
        let extent = match &self.result {
            Found::Search(it) => format!("{} states", count(it.report.states.unique)),
            Found::Sample(it) => {
                let runs = it.1.distributions.iter().map(|it| it.runs).sum();
                format!("{} runs  ", count(runs))
            }
            Found::Walks(it) => format!("{} steps ", count(it.tally.report.states.generated)),
        };
        print(&format!(
            "{verdict} {extent:>16} {:>5.1} s  {}",
            self.elapsed.as_secs_f64(),
            line.command(&self.row.words),
        ));
    }

    pub fn print_line(&self, line: &CommandLine) {
        let verdict = match self.outcome {
            Outcome::AsExpected => "passed",
            Outcome::NotAsExpected => "FAILED",
            Outcome::NotExhausted => "UNDECIDED",
        };
        self.print_line_with(line, verdict, self.outcome);
    }

    /// A line of JSON that passes always describes an exhaustive search, so random runs have a line
    /// only if they do not pass.
    pub fn print_json(&self) {
        match &self.result {
            Found::Search(searched) => print_json(&searched.label, &searched.report),
            _ if self.outcome == Outcome::AsExpected => {}
            Found::Sample(sampled) => json(&sample::json_of(&sampled.0, &sampled.1)),
            Found::Walks(simulated) => simulated.print_json(),
        }
    }

    /// Prints what the check's own command would.
    pub fn print_in_full(&self, line: &CommandLine, is_alone: bool, is_verbose: bool) {
        match &self.result {
            Found::Search(searched) => {
                let Searched { label, report, .. } = &**searched;
                print_heading(label, &label.bounds);
                let printed = Printed {
                    line,
                    label,
                    report,
                    is_alone,
                    is_verbose,
                };
                printed.print();
            }
            Found::Sample(sampled) => {
                print_heading(&sampled.0, &sampled.0.bounds);
                sample::print_sample(&sampled.1, false);
            }
            Found::Walks(simulated) => {
                simulated.simulation.print_heading();
                simulated.print(line, is_verbose);
            }
        }
    }
}
