//! The command `simulate`.

use clap::ArgMatches;
use clap::parser::ValueSource;

use super::Session;
use crate::cli::line::Format;
use crate::cli::output::{self, Printer};
use crate::cli::progress::Watch;
use crate::cli::verdict::NOTHING_CHECKED;
use crate::cli::{arguments, json};
use crate::families::entry::{Entry, Subject};
use crate::reports::listed::UsageError;
use crate::reports::report::{Outcome, Report};
use crate::search::{Settings, Walks};
use crate::tell;

impl Session<'_> {
    /// Takes random walks through an instance or a mutant.
    pub fn simulate(
        &self,
        entry: &dyn Entry,
        subject: Subject<'_>,
        flags: &ArgMatches,
        walks: Walks,
        first_seed: u64,
    ) -> Result<Outcome, UsageError> {
        let watch = Watch::start(format!("{}, {subject}", entry.name()));
        let settings = Settings {
            walks: Some(walks),
            first_seed,
            progress: Some(&|progress| watch.report(progress)),
            ..self.settings.clone()
        };
        let printer = Printer::new(self.line, entry);
        match subject {
            Subject::Instance(instance) => {
                let report = entry.check(instance, flags, &settings);
                watch.finish();
                let report = report?;
                match self.format {
                    Format::Json => json(&report),
                    Format::Table => {
                        printer.bounds(&report);
                        printer.walks(&report);
                    }
                }
                let is_empty = report.properties.is_empty() && report.unchecked.is_empty();
                if is_empty && report.outcome() == Outcome::NotExhausted {
                    tell!("{NOTHING_CHECKED}");
                    return Ok(Outcome::NotExhausted);
                }
                let is_demanded = flags.value_source("seeds") == Some(ValueSource::CommandLine);
                if is_demanded && report.has_reached_limit() && !report.shows_bug() {
                    self.remark(
                        "UNDECIDED: a limit has stopped the simulation before its --seeds.",
                    );
                    return Ok(outcome_of_walks(&report).max(Outcome::NotExhausted));
                }
                Ok(outcome_of_walks(&report))
            }
            Subject::Mutant { name, instance } => {
                if instance.is_some() || arguments::has_parameters(entry, flags) {
                    let why = "a mutant is simulated in its own instance: omit --instance and all parameters";
                    return Err(UsageError(why.to_owned()));
                }
                let report = entry.check_mutant(name, &settings);
                watch.finish();
                let report = report?;
                match self.format {
                    Format::Json => json(&report),
                    Format::Table => {
                        printer.mutant(&report);
                        output::print_seeds(report.seeds, report.found);
                    }
                }
                Ok(report.outcome())
            }
        }
    }
}

/// Random walks never cover every state, so `NotExhausted` normally counts as a success. The
/// exceptions are a simulation that had no state to check, and one in which a walk gave up on a goal.
pub fn outcome_of_walks(report: &Report) -> Outcome {
    let has_given_up = report.walked.as_ref().is_some_and(|it| it.given_up > 0);
    match report.outcome() {
        Outcome::AsExpected | Outcome::NotExhausted if report.states.unique == 0 => {
            Outcome::NotExhausted
        }
        Outcome::NotExhausted if !has_given_up => Outcome::AsExpected,
        outcome => outcome,
    }
}
