//! The command `mutants`.

use clap::ArgMatches;

use super::{Session, worst};
use crate::cli::line::Format;
use crate::cli::output::{self, Printer};
use crate::cli::progress::Watch;
use crate::cli::{interrupt, json};
use crate::families::entry::{Entry, find};
use crate::reports::listed::UsageError;
use crate::reports::report::{MutantReport, Outcome};
use crate::search::Settings;

struct Mutant {
    entry: &'static dyn Entry,
    name: &'static str,
}

impl Session<'_> {
    /// Checks the mutants that the arguments of `mutants` select, and prints their reports.
    pub fn check_mutants(&self, matches: &ArgMatches) -> Result<Outcome, UsageError> {
        let wanted = matches.get_one::<String>("mutant");
        let mutants = self.select_mutants(matches.get_one("model"), wanted)?;
        let mut reports = Vec::new();
        interrupt::begin("mutant", mutants.len());
        for mutant in mutants {
            let report = self.check_mutant(&mutant)?;
            match self.format {
                Format::Json => json(&report),
                Format::Table => Printer::new(self.line, mutant.entry).mutant(&report),
            }
            let outcome = report.outcome();
            reports.push(report);
            if self.stops_after(outcome, outcome == Outcome::NotAsExpected) {
                break;
            }
        }
        if interrupt::is_set() && wanted.is_none() {
            return Ok(self.interrupted());
        }
        if self.format == Format::Table && wanted.is_none() {
            output::mutants(&reports);
        }
        Ok(worst(reports.iter().map(MutantReport::outcome)))
    }

    fn select_mutants(
        &self,
        model: Option<&String>,
        wanted: Option<&String>,
    ) -> Result<Vec<Mutant>, UsageError> {
        let models = match model {
            Some(name) => vec![find(self.line.models, name)?],
            None => self.line.models.to_vec(),
        };
        let mut mutants = Vec::new();
        for entry in models {
            let names = entry.mutants().into_iter().map(|it| it.mutant);
            mutants.extend(names.map(|name| Mutant { entry, name }));
        }
        let Some(wanted) = wanted else {
            return Ok(mutants);
        };
        let known = Vec::from_iter(mutants.iter().map(|it| it.name));
        mutants.retain(|it| it.name == wanted);
        if mutants.is_empty() {
            return Err(UsageError::unknown("mutant", wanted, known));
        }
        Ok(mutants)
    }

    fn check_mutant(&self, mutant: &Mutant) -> Result<MutantReport, UsageError> {
        let watch = Watch::start(format!("{} mutant {}", mutant.entry.name(), mutant.name));
        let settings = Settings {
            progress: Some(&|progress| watch.report(progress)),
            // Each mutant is meant to violate one particular property. The search may find violations
            // of other properties first, so it must not stop at the first violation.
            fails_fast: false,
            ..self.settings.clone()
        };
        let report = mutant.entry.check_mutant(mutant.name, &settings);
        watch.finish();
        report
    }
}
